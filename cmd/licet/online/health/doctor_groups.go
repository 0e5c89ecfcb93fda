package health

import (
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/noun"
)

// examineTrust names the pools that believe the groups in a request (rule W2). That is a warning
// only where a group gets anything.
func (d *doctor) examineTrust(pools []apiv1.Pool) {
	var harmless []string
	for _, x := range pools {
		switch p, groups := x.Definition, noun.GroupsOf(x.Definition); {
		case !noun.TrustsCaller(p):
		case len(groups) == 0:
			harmless = append(harmless, p.Name)
		default:
			d.warn("groups", "List the members with `licet group create`, then run `licet pool update "+p.Name+" --trust-caller-groups=false`.",
				"pool %s believes any caller who claims to be in a group: %s", p.Name, strings.Join(groups, ", "))
		}
	}
	if len(harmless) > 0 {
		d.ok("groups", "these pools believe the groups that a caller names, but have no rule about one: %s", strings.Join(harmless, ", "))
	}
}
