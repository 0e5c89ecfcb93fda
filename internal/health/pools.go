package health

import (
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
)

// examineTrust lists the pools that trust the groups in a request (rule W2). It warns only about
// pools that have rules for groups.
func (d *doctor) examineTrust(pools []apiv1.Pool) {
	var harmless []string
	for _, x := range pools {
		switch p, groups := x.Definition, noun.GroupsOf(x.Definition); {
		case !noun.TrustsCaller(p):
		case len(groups) == 0:
			harmless = append(harmless, p.Name)
		default:
			next := "List the members with `licet group create`, " +
				"then run `licet pool update " + p.Name + " --trust-caller-groups=false`."
			d.warn("groups", next,
				"pool %s trusts the groups that clients send, so anybody can claim to be in these groups: %s", p.Name,
				strings.Join(groups, ", "))
		}
	}
	if len(harmless) > 0 {
		d.ok("groups", "these pools trust the groups that clients send, but have no rules for groups: %s",
			strings.Join(harmless, ", "))
	}
}
