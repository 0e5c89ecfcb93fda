package noun

import (
	"strings"

	"github.com/licet/licet/api/apiv1"
)

// Blocks has the columns of the people who are blocked.
var Blocks = Table[apiv1.Block]{
	{"user", inBoth, "User", func(x apiv1.Block) any { return x.Name }},
	{"since", inBoth, "Since", func(x apiv1.Block) any { return x.Since }},
	{"customer", inBoth, "Customer", func(x apiv1.Block) any { return x.Customer }},
	{"by", inBoth, "Blocked by", func(x apiv1.Block) any { return either(x.ByOperator, "operator", "customer") }},
}

// BlockEffects calls say with a verb and its object for each thing that a block does.
func BlockEffects(x apiv1.BlockChange, report func(verb, object string)) {
	reportIf := func(applies bool, verb, object string) {
		if applies {
			report(verb, object)
		}
	}
	report("block", Joined(" of customer ", x.Name+" in all pools and instances", x.Customer))
	reportIf(x.Leases > 0, "revoke", Count(x.Leases, "lease")+"; a running program stops at its next renewal")
	reportIf(x.Tickets > 0, "remove", Count(x.Tickets, "queued request"))
	reportIf(len(x.Instances) > 0, "block", "their named-user license on "+strings.Join(x.Instances, ", "))
	reportIf(len(x.Tokens) > 0, "revoke", Count(len(x.Tokens), "token")+": "+strings.Join(x.Tokens, ", "))
	reportIf(len(x.Pools) > 0, "remove", "them from the reservations of pool "+strings.Join(x.Pools, ", "))
}
