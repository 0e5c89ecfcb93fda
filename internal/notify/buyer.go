package notify

import (
	"cmp"
	"fmt"

	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/humanize"
)

// composeMail is Compose for an e-mail. A private buyer has bought a license for a program, and knows nothing of
// contracts, pools or the console.
func composeMail(letter *notices.Letter) Wording {
	n := letter.Notice
	if len(letter.Bought) == 0 {
		return Compose(n)
	}

	license := "Your license for " + cmp.Or(n.Product, humanize.AbbreviateList(letter.Bought))
	const renew = "To keep using the program, ask the vendor to renew your license. Your license key stays the same."
	const buyMore = "If you need more seats, ask the vendor."
	say := func(headline, next, format string, args ...any) Wording {
		return Wording{license + " " + headline, license + " " + fmt.Sprintf(format, args...), next}
	}
	switch n.Kind {
	case notices.ContractExpires, notices.PoolExpires:
		return say("expires in "+formatDays(n.Days), renew, "expires on %s.", formatTime(n.EndMs))
	case notices.GraceBegun:
		return say("has expired", renew, "has expired, but keeps working until %s.", formatTime(n.EndMs))
	case notices.ContractOver:
		return say("has ended", renew, "ended on %s.", formatTime(n.EndMs))
	case notices.PoolShrinks:
		return say("will have fewer seats in "+formatDays(n.Days), buyMore,
			"goes from %d to %s on %s.", n.Size, humanize.Plural(n.Allocation, "seat"), formatTime(n.EndMs))
	case notices.PoolFilling:
		return say("is nearly used up", buyMore, "has %d of its %d seats in use.", n.Used, n.Size)
	case notices.SeatsDenied:
		return say("has no free seat", buyMore,
			"had no free seat when somebody started the program, first on %s.", formatTime(n.SinceMs))
	}
	return Compose(n)
}
