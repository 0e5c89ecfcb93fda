package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/seats"
)

// SeatsAtRisk converts a list of risks for a response, the longest first. It returns nil for an empty list.
func SeatsAtRisk(risks []leases.Risk) *apiv1.SeatsAtRisk {
	if len(risks) == 0 {
		return nil
	}
	out := &apiv1.SeatsAtRisk{Leases: []apiv1.LeaseAtRisk{}}
	longestFirst := func(a, b leases.Risk) int { return cmp.Compare(b.UntilMs, a.UntilMs) }
	for _, risk := range slices.SortedStableFunc(slices.Values(risks), longestFirst) {
		out.Seats += risk.Seats
		out.LeasesTotal += risk.Leases
		if risk.Lease == 0 || len(out.Leases) == seats.MaxNamedRisks {
			continue
		}
		lease := apiv1.LeaseAtRisk{
			Lease: risk.Lease, Pool: risk.Pool, Product: risk.Product, Seats: risk.Seats,
			User: risk.User, Client: risk.Client, Site: risk.Site, Until: convert.OptionalTime(risk.UntilMs),
		}
		if lease.Until != nil {
			lease.Until = new(lease.Until.Truncate(time.Second))
		}
		out.Leases = append(out.Leases, lease)
	}
	return out
}

// seatsAtRisk names the seats that a successful command has freed, or in a dry run would free, while their programs may
// still be running.
func (s *service) seatsAtRisk(c *call, outcome *fsmpb.Outcome) *apiv1.SeatsAtRisk {
	// Only if the command has overridden a home node is it worth waiting for that node to respond.
	overridden := slices.ContainsFunc(outcome.GetRisks(), func(r *fsmpb.RiskRecord) bool { return r.GraceEndsMs != 0 })
	known := map[string]bool{}
	isolated := func(homeNode string) bool {
		if _, ok := known[homeNode]; !ok {
			site, _, _ := leases.SplitHomeNodeName(homeNode)
			known[homeNode] = s.isSiteIsolated(c, site) || overridden && !s.Node.IsHomeNodeReachable(c.ctx, homeNode)
		}
		return known[homeNode]
	}
	return SeatsAtRisk(leases.Risks(outcome.GetRisks(), isolated))
}
