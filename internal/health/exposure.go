package health

import (
	"context"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health/topology"
)

// exposureOf asks what a network partition would do to the seats in use (rule S6). It returns nil if the cluster
// has one site, or doesn't respond.
func exposureOf(ctx context.Context, c *client.Client, nodes []Asked, members []apiv1.Member) *apiv1.Exposure {
	if len(noun.Sites(members)) < 2 {
		return nil
	}
	return askLed(ctx, c, nodes, func(ctx context.Context, one *client.Client) (*client.Answer[apiv1.Exposure], error) {
		return one.Exposure(ctx, client.Stale())
	})
}

// exposure reports the seats that would be lost in a network partition. x may be nil.
func (f *diagnosis) exposure(x *apiv1.Exposure) {
	if x == nil {
		return
	}
	for _, part := range []struct {
		seats     uint64
		why, next string
	}{
		{
			x.NoRideOut, "the pool has no partition grace period (`ride_out`)",
			"Set one with `licet pool update NAME --ride-out 4h`.",
		},
		{
			x.Away, "the program renews at another site's node",
			"Check that each site's node is running and is listed in the desktops' connection file. " +
				"Programs then switch to it within 30 minutes.",
		},
		{
			x.Unanchored, "the lease has no home node",
			"This is normal for a seat that was checked out by hand, with `licet checkout`. " +
				"If you have just set `ride_out` or restored a backup, wait for the next renewal. " +
				"For other programs, see docs/high-availability.md.",
		},
	} {
		if part.seats > 0 {
			f.add(part.next, "%d of %s in use would be lost if a network partition isolated the user's site: %s",
				part.seats, noun.Count(x.Safe+x.NoRideOut+x.Away+x.Unanchored, "seat"), part.why)
		}
	}
}

// examinePartitions reports the partitions that are going on, and what another one would do.
func (d *doctor) examinePartitions(ongoing diagnosis, x *apiv1.Exposure, members topology.Cluster) {
	missing := members.Where(func(m apiv1.Member) bool { return !m.Healthy && m.Index == nil }).IDs()
	if x != nil && len(missing) > 0 && len(ongoing.wrong) == 0 {
		ongoing.add("Start the missing nodes, or restore the network connection to them.",
			"these nodes are down, or isolated by a network partition: %s", strings.Join(missing, ", "))
	}
	if len(missing) > 0 || len(ongoing.wrong) > 0 || x == nil {
		// The sites of missing members are unknown, so the groups of networks can't be checked.
		ongoing.exposure(x)
		d.warnOf("cuts", ongoing)
		return
	}
	d.examineExposure(x, members)
}

func (d *doctor) examineExposure(x *apiv1.Exposure, members []apiv1.Member) {
	lacking := func(list, others []string) []string {
		return slices.DeleteFunc(slices.Clone(list), func(a string) bool {
			return slices.ContainsFunc(others, func(b string) bool { return strings.EqualFold(a, b) })
		})
	}
	var f diagnosis
	f.exposure(x)
	sites := noun.Sites(members)
	guessed := ""
	unlisted := ""
	for _, site := range lacking(x.Sites, sites) {
		f.add("Correct the group's name, or install a node at that site.",
			"group %s%s lists networks, but no node responds at site %[2]s; the sites are %s", seats.SiteGroup, site,
			strings.Join(sites, ", "))
	}
	if unnamed := lacking(sites, x.Sites); len(unnamed) > 0 {
		list := "list the networks of " + strings.Join(unnamed, ", ") +
			": `licet group create " + seats.SiteGroup + unnamed[0] + " --network NETWORK`"
		guessed = ", assuming that each program's fastest node is at its own site. To be sure, " + list
		unlisted = ". To let licet tell which site a program is at, " + list
	}
	if x.Safe == 0 {
		d.took("cuts", f, "no seats are in use%s", unlisted)
		return
	}
	d.took("cuts", f, "of %s in use, none would be lost in a network partition%s", noun.Count(x.Safe, "seat"), guessed)
}

// examineRideOut names the pools that have no partition grace period.
func (d *doctor) examineRideOut(pools []apiv1.Pool) {
	var without []string
	for _, x := range pools {
		if x.Definition.RideOut == 0 && (x.State == apiv1.PoolStateActive || x.State == apiv1.PoolStateInactive) && x.Watch == nil {
			without = append(without, x.Definition.Name)
		}
	}
	if len(without) > 0 {
		d.warn("cuts",
			"`licet pool update "+without[0]+" --ride-out 4h` keeps users working through a partition for four hours; "+
				"docs/high-availability.md explains the trade-off.",
			"these pools have no partition grace period: %s", strings.Join(without, ", "))
	}
}
