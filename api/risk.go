package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// maxListedRisks limits the leases that a response names as being at risk.
const maxListedRisks = 100

// SeatsAtRisk converts a list of risks for a response, the longest first. It returns nil for an empty list.
func SeatsAtRisk(risks []seats.Risk) *apiv1.SeatsAtRisk {
	if len(risks) == 0 {
		return nil
	}
	out := &apiv1.SeatsAtRisk{LeasesTotal: uint64(len(risks))}
	longestFirst := func(a, b seats.Risk) int { return cmp.Compare(b.UntilMs, a.UntilMs) }
	for _, risk := range slices.SortedStableFunc(slices.Values(risks), longestFirst) {
		out.Seats += risk.Seats
		if len(out.Leases) == maxListedRisks {
			continue
		}
		lease := apiv1.LeaseAtRisk{
			Lease: risk.ID, Pool: risk.Pool, Product: risk.Product, Seats: risk.Seats,
			Site: risk.Site, Until: convert.OptionalTime(risk.UntilMs),
		}
		if lease.Until != nil {
			lease.Until = new(lease.Until.Truncate(time.Second))
		}
		if risk.Standby() == nil {
			lease.User, lease.Client = risk.User, risk.Client
		}
		out.Leases = append(out.Leases, lease)
	}
	return out
}

// seatsAtRisk names the seats that a successful command has freed, or in a dry run would free, while their programs may
// still be running. before is the state before the command.
func (s *service) seatsAtRisk(c *call, before *fsm.View, body *fsmpb.Body) *apiv1.SeatsAtRisk {
	command, err := fsm.NewCommand(c.actor, c.requestID, body)
	if err != nil {
		return nil
	}
	command.Customer = c.customer
	known := map[string]bool{}
	isolated := func(homeNode string) bool {
		if _, ok := known[homeNode]; !ok {
			site, _, _ := seats.SplitHomeNodeName(homeNode)
			// Only force overrides a home node, so only then is it worth waiting for that node to respond.
			known[homeNode] = s.isSiteIsolated(c, site) ||
				body.GetRevoke().GetForce() && !s.Node.IsHomeNodeReachable(c.ctx, homeNode)
		}
		return known[homeNode]
	}
	return SeatsAtRisk(before.RisksOf(command, body, s.Node.Wall().UnixMilli(), isolated))
}
