package health

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// checkPools checks the settings and the supply of all pools. sites are the sites that have a node. It reports nothing
// if the token may not read pools.
func (r *Report) checkPools(ctx context.Context, c *client.Client, sites []string) {
	pools, err := allPools(ctx, c)
	if err != nil {
		return
	}
	for _, pool := range pools {
		r.checkRestrictions(pool.Definition)
		r.checkStandby(pool.Definition, sites)
		r.addPoolWarnings(noun.PoolWarnings(pool, time.Now()))
		r.addPoolWarnings(noun.StoppedPoolWarnings(pool))
	}
	r.addPoolWarnings(noun.StaleServerWarnings(pools))
	r.addPoolWarnings(noun.LicenseExpiryWarnings(pools, time.Now()))
	r.checkTrustedGroups(pools)
	if len(sites) > 1 {
		r.checkGracePeriods(pools)
	}
}

func (r *Report) addPoolWarnings(warnings []noun.Warning) {
	for _, warning := range warnings {
		r.Warn("pools", warning.Next, "%s", warning.What)
	}
}

// minStandbyGraceSeconds is the partition grace period that covers a night and the next working day, in seconds.
const minStandbyGraceSeconds = 24 * 3600

// checkStandby checks a pool's standby seats, which a site's node keeps so that it can grant them while it is isolated
// (rule S8). It warns if the site has no node, or if the partition grace period (RideOut) is too short.
func (r *Report) checkStandby(pool apiv1.PoolDefinition, sites []string) {
	standbySites := map[string]uint64{} // only the keys matter
	for _, product := range pool.Products {
		maps.Copy(standbySites, product.Standby)
	}
	update := "`licet pool update " + pool.Name
	for _, site := range slices.Sorted(maps.Keys(standbySites)) {
		if len(sites) > 0 && !slices.Contains(sites, site) {
			r.Warn("pools", "Add a node at that site, or run "+update+" --standby "+site+"=0`.",
				"pool %s asks for standby seats at site %s, which has no node; the sites are: %s",
				pool.Name, site, humanize.AbbreviateList(sites))
		}
	}
	if len(standbySites) > 0 && pool.RideOut < minStandbyGraceSeconds {
		r.Warn("pools", "Run "+update+" --ride-out 24h`; docs/isolated-site.md explains the trade-off.",
			"pool %s has standby seats, but a partition grace period of less than 24 hours, "+
				"so they may expire overnight", pool.Name)
	}
}

// checkTrustedGroups lists the pools that trust the groups in a request (rule W2). It warns only about pools that
// have rules for groups.
func (r *Report) checkTrustedGroups(pools []apiv1.Pool) {
	var harmless []string
	for _, pool := range pools {
		name := pool.Definition.Name
		switch groups := noun.GroupsOf(pool.Definition); {
		case !noun.TrustsClientGroups(pool.Definition):
		case len(groups) == 0:
			harmless = append(harmless, name)
		default:
			next := "List the members with `licet group create`, " +
				"then run `licet pool update " + name + " --trust-caller-groups=false`."
			r.Warn("groups", next,
				"pool %s trusts the groups that clients send, so anybody can claim to be in these groups: %s", name,
				strings.Join(groups, ", "))
		}
	}
	if len(harmless) > 0 {
		r.OK("groups", "these pools trust the groups that clients send, but have no rules for groups: %s",
			strings.Join(harmless, ", "))
	}
}

// checkGracePeriods names the pools that have no partition grace period. Monitored pools need none.
func (r *Report) checkGracePeriods(pools []apiv1.Pool) {
	var exposed []string
	for _, pool := range pools {
		isCurrent := pool.State == apiv1.PoolStateActive || pool.State == apiv1.PoolStateInactive
		isMonitored := pool.Watch != nil
		if pool.Definition.RideOut == 0 && isCurrent && !isMonitored {
			exposed = append(exposed, pool.Definition.Name)
		}
	}
	if len(exposed) > 0 {
		r.Warn(partitionCheck,
			"`licet pool update "+exposed[0]+" --ride-out 4h` keeps users working through a partition for four hours; "+
				"docs/high-availability.md explains the trade-off.",
			"these pools have no partition grace period: %s", strings.Join(exposed, ", "))
	}
}
