package health

import (
	"fmt"
	"maps"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/noun"
)

// cuts reports the seats that ride out a cut, once for each site (rule S2). The majority's figures
// come first, because a node that is cut off hears of no revocation.
func (f *findings) cuts(nodes []Asked) {
	sites, alive := map[string]apiv1.RidingSite{}, map[string]bool{}
	for _, x := range nodes {
		if x.Value == nil || x.Value.Riding == nil {
			continue
		}
		for _, r := range *x.Value.Riding {
			if known, ok := sites[r.Site]; !ok || known.Here {
				sites[r.Site] = r
			}
			alive[r.Site] = alive[r.Site] || r.Here
		}
	}
	for _, site := range slices.Sorted(maps.Keys(sites)) {
		r, next := sites[site], "Repair the line, or start the other nodes. Tell people there to keep their programs open."
		if !alive[site] {
			next = "Repair the line. If the site has lost power and no program runs there, `licet cluster mark-down " + site + "` frees the seats."
		}
		rides, revoked := "ride", ""
		if r.Seats == 1 {
			rides = "rides"
		}
		if r.Revoked > 0 {
			revoked = fmt.Sprintf("; %s will end when it is back", noun.Count(r.Revoked, "revoked lease"))
		}
		f.add(next, "site %s is cut off: %s %s out the cut until %s%s", site, noun.Count(r.Seats, "seat"), rides, noun.When(r.Until), revoked)
	}
}
