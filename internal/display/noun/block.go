package noun

import (
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// BlockColumns defines how blocked users are displayed. Each [Column] has a name for the command line, its
// visibility there, a title for the console, and a value.
var BlockColumns = Table[apiv1.Block]{
	{"user", inBoth, "User", func(x apiv1.Block) any { return x.Name }},
	{"since", inBoth, "Since", func(x apiv1.Block) any { return x.Since }},
	{"customer", inBoth, "Customer", func(x apiv1.Block) any { return x.Customer }},
	{"by", inBoth, "Blocked by", func(x apiv1.Block) any {
		if x.ByOperator {
			return "operator"
		}
		return "customer"
	}},
}

// BlockEffects calls report for each effect of blocking a user, such as ("remove", "2 queued requests").
// The verb is separate, so that the caller can choose its tense.
func BlockEffects(change apiv1.BlockChange, report func(verb, object string)) {
	reportIf := func(applies bool, verb, object string) {
		if applies {
			report(verb, object)
		}
	}
	report("block", humanize.JoinNonEmpty(" of customer ", change.Name+" in all pools and instances", change.Customer))
	leases := humanize.Plural(change.Leases, "lease")
	reportIf(change.Leases > 0, "revoke", leases+"; a running program stops at its next renewal")
	reportIf(change.Tickets > 0, "remove", humanize.Plural(change.Tickets, "queued request"))
	reportIf(len(change.Instances) > 0, "block", "their named-user license on "+strings.Join(change.Instances, ", "))
	tokens := humanize.Plural(len(change.Tokens), "token")
	reportIf(len(change.Tokens) > 0, "revoke", tokens+": "+strings.Join(change.Tokens, ", "))
	reportIf(len(change.Pools) > 0, "remove", "them from the reservations of pool "+strings.Join(change.Pools, ", "))
}
