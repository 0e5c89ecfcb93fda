package health

import (
	"context"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// QueryExposure asks for the cluster's exposure: how many of the seats in use would be lost in a network partition
// (rule S6). It returns nil if the cluster has one site, or doesn't respond.
func (s *Snapshot) QueryExposure(ctx context.Context, c *client.Client) *apiv1.Exposure {
	if len(noun.Sites(s.Members)) < 2 {
		return nil
	}
	request := func(node *client.Client, ctx context.Context) (*client.Answer[apiv1.Exposure], error) {
		return node.Exposure(ctx, client.Stale())
	}
	return queryAnyNode(ctx, c, s.Nodes, request)
}

// CheckExposure reports the seats that would be lost in a network partition, by cause. exposure may be nil.
func (p *Problems) CheckExposure(exposure *apiv1.Exposure) {
	if exposure == nil {
		return
	}
	causes := []struct {
		seats        uint64
		reason, next string
	}{
		{
			exposure.NoRideOut, "the pool has no partition grace period (`ride_out`)",
			"Set one with `licet pool update NAME --ride-out 4h`.",
		},
		{
			exposure.Away, "the program renews at another site's node",
			"Check that each site's node is running and is listed in the desktops' connection file. " +
				"Programs then switch to it within 30 minutes.",
		},
		{
			exposure.Unanchored, "the lease has no home node",
			"This is normal for a seat that was checked out by hand, with `licet checkout`. " +
				"If you have just set `ride_out` or restored a backup, wait for the next renewal. " +
				"For other programs, see docs/high-availability.md.",
		},
	}
	inUse := exposure.Safe + exposure.NoRideOut + exposure.Away + exposure.Unanchored
	for _, cause := range causes {
		if cause.seats > 0 {
			p.add(cause.next, "%d of %s in use would be lost if a network partition isolated the user's site: %s",
				cause.seats, humanize.Plural(inUse, "seat"), cause.reason)
		}
	}
}

// checkSiteNetworks reports the exposure of a cluster whose members are all present. licet finds a program's site by
// its IP address, using one group of networks for each site. So this check also compares the sites that have such a
// group (exposure.Sites) with the sites that have a node (sites).
func (r *Report) checkSiteNetworks(exposure *apiv1.Exposure, sites []string) {
	var problems Problems
	problems.CheckExposure(exposure)
	for _, site := range subtractSites(exposure.Sites, sites) {
		problems.add("Correct the group's name, or install a node at that site.",
			"group %s%s lists networks, but no node responds at site %[2]s; the sites are %s",
			seats.SiteGroupPrefix, site,
			strings.Join(sites, ", "))
	}
	detail := "no seats are in use"
	caveat := ". To let licet tell which site a program is at, "
	if exposure.Safe > 0 {
		detail = "of " + humanize.Plural(exposure.Safe, "seat") + " in use, none would be lost in a network partition"
		caveat = ", assuming that each program's fastest node is at its own site. To be sure, "
	}
	if unlisted := subtractSites(sites, exposure.Sites); len(unlisted) > 0 {
		detail += caveat + "list the networks of " + strings.Join(unlisted, ", ") +
			": `licet group create " + seats.SiteGroupPrefix + unlisted[0] + " --network NETWORK`"
	}
	r.warnOrOK(partitionCheck, problems, "%s", detail)
}

// subtractSites returns the sites that are not among the others, ignoring case.
func subtractSites(sites, others []string) []string {
	return slices.DeleteFunc(slices.Clone(sites), func(site string) bool {
		return slices.ContainsFunc(others, func(other string) bool { return strings.EqualFold(site, other) })
	})
}
