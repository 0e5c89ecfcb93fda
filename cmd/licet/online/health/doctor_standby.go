package health

import (
	"maps"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
)

// standbyGrace is the partition grace period that covers a night and the next working day, in seconds.
const standbyGrace = 24 * 3600

// examineStandby warns of standby seats that wouldn't be there when they are needed (rule S8).
func (d *doctor) examineStandby(pool apiv1.PoolDefinition, sites []string) {
	wanted := map[string]uint64{}
	for _, x := range pool.Products {
		maps.Copy(wanted, x.Standby)
	}
	update := "`licet pool update " + pool.Name
	for _, site := range slices.Sorted(maps.Keys(wanted)) {
		if len(sites) > 0 && !slices.Contains(sites, site) {
			d.warn("pools", "Add a node at that site, or run "+update+" --standby "+site+"=0`.",
				"pool %s asks for standby seats at site %s, which has no node; the sites are: %s",
				pool.Name, site, noun.Some(sites))
		}
	}
	if len(wanted) > 0 && pool.RideOut < standbyGrace {
		d.warn("pools", "Run "+update+" --ride-out 24h`; docs/isolated-site.md explains the trade-off.",
			"pool %s has standby seats, but a partition grace period of less than 24 hours, "+
				"so they may expire overnight", pool.Name)
	}
}
