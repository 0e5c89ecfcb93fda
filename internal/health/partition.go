package health

import (
	"fmt"
	"maps"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
)

// unreachableSites merges the nodes' reports, and says which of the sites are known to be running. The quorum's
// numbers take precedence, because an isolated node doesn't learn of revocations.
func unreachableSites(nodes []Asked) (sites map[string]apiv1.RidingSite, alive map[string]bool) {
	sites = map[string]apiv1.RidingSite{}
	alive = map[string]bool{}
	for _, x := range nodes {
		if x.Value == nil || x.Value.Riding == nil {
			continue
		}
		for _, r := range *x.Value.Riding {
			if known, ok := sites[r.Site]; !ok || known.Here {
				sites[r.Site] = r
			}
			alive[r.Site] = alive[r.Site] || r.Here || r.Running
		}
	}
	return sites, alive
}

// partitions reports the seats that are kept through a network partition, once for each site (rule S2).
func (f *diagnosis) partitions(nodes []Asked) {
	sites, alive := unreachableSites(nodes)
	for _, site := range slices.Sorted(maps.Keys(sites)) {
		r := sites[site]
		markDown := "`licet cluster mark-down " + site + "` frees the seats."
		var next string
		switch {
		case r.Gone:
			f.add("If the programs that used the old node have stopped, "+markDown,
				"a node at site %s was removed or replaced: its leases block %s until %s",
				site, noun.Count(r.Seats, "seat"), noun.When(r.Until))
			continue
		case QuorumLost(nodes) != nil:
			f.add("Recover the cluster before then. Tell users to keep their programs open.",
				"programs at site %s keep %s without a quorum, until %s",
				site, noun.Count(r.Seats, "seat"), noun.When(r.Until))
			continue
		case alive[site]:
			next = "Restore the network connection, or start the other nodes. " +
				"Tell users at the site to keep their programs open."
		default:
			next = "Restore the network connection. If the site has lost power and no program is running there, " +
				markDown
		}
		stay, revoked := "stay", ""
		if r.Seats == 1 {
			stay = "stays"
		}
		if r.Revoked > 0 {
			revoked = fmt.Sprintf("; %s will end when the site reconnects", noun.Count(r.Revoked, "revoked lease"))
		}
		f.add(next, "site %s is unreachable: %s %s in use for the partition grace period, until %s at the latest%s", site,
			noun.Count(r.Seats, "seat"), stay, noun.When(r.Until), revoked)
	}
}
