package run

import (
	"slices"
	"strings"

	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/humanize"
)

// prefixOf returns the prefix of the environment variables for one of a job's products.
func prefixOf(product string) string {
	return "LICET_OF_" + strings.NewReplacer("-", "_", ".", "_").Replace(strings.ToUpper(product)) + "_"
}

// environ returns the program's environment: the inherited one, plus the variables that describe the job's seats.
// Each product gets LICET_OF_PRODUCT_*, and the main product also gets LICET_*. LICET_HELD is for nested jobs.
func (x *seatSet) environ(inherited []string) []string {
	environ := slices.Clone(inherited)
	held := x.s.Getenv(heldVariable)
	for _, k := range x.kinds {
		l := k.began
		prefix := prefixOf(k.ask.Product)
		environ = seatrequest.WithLease(environ, prefix, l)
		environ = seatrequest.WithoutVariables(environ, prefix+"POOL=")
		environ = append(environ, prefix+"POOL="+l.Pool)
		if k.ask.Product == x.first {
			environ = seatrequest.WithLease(environ, "LICET_", l)
		}
		if !l.Borrow || l.SeatNumbers != nil {
			held = humanize.JoinNonEmpty(",", held, outerOf(l).String())
		}
	}
	return append(seatrequest.WithoutVariables(environ, heldVariable+"="), heldVariable+"="+held)
}
