package noun

import (
	"cmp"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// DenialColumns defines how recently denied requests for a seat are displayed. Each [Column] has a name for the
// command line, its visibility there, a title for the console, and a value.
var DenialColumns = Table[apiv1.Denial]{
	{"user", inList, "User", func(x apiv1.Denial) any { return cmp.Or(x.User, "(hidden)") }},
	{"product", inList, "Product", func(x apiv1.Denial) any { return x.Product }},
	{"pool", inList, "Pool", func(x apiv1.Denial) any { return x.Pool }},
	{"reason", inList, "Why", func(x apiv1.Denial) any { return x.Code }},
	{"host", inList, "", func(x apiv1.Denial) any { return x.Client }},
	{"last denied", inList, "Last denied", func(x apiv1.Denial) any { return x.Last }},
	{"times", inList, "Times", func(x apiv1.Denial) any { return x.Times }},
	{"state", inList, "State", func(x apiv1.Denial) any {
		if x.Served != nil {
			return "got a seat"
		}
		if x.Queued {
			return "joined the queue"
		}
		return "no seat"
	}},
}

// MissingDenialsNote says what a list of denials leaves out, or returns "".
func MissingDenialsNote(list apiv1.DenialList) string {
	switch {
	case list.Unavailable:
		return "licet lists denials once the cluster's upgrade is finalised."
	case list.Total > uint64(len(list.Denials)):
		return fmt.Sprintf("These are the newest %d of %d entries.", len(list.Denials), list.Total)
	}
	return ""
}

// PeopleWere returns "1 person was" or, for example, "2 people were".
func PeopleWere(n uint64) string {
	return humanize.FormatUint(n) + " " + humanize.PluralWord(n, "person was", "people were")
}
