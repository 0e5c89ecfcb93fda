package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
)

// Some actions of an operator free seats whose programs may still be running (rule S5). A command records those seats
// in its outcome, so that its dry run, its response and a retry agree. Only a node knows which home nodes are isolated,
// and it applies that knowledge to the records with Risks.

// MaxNamedRisks limits the leases that an outcome or a response names as being at risk.
const MaxNamedRisks = 100

// RecordRisks records in the command's outcome the risks of ending leases. Call it before any of them ends.
func (s *State) RecordRisks(list []*leases.Lease, cause fsmpb.SeatCause, by leases.Ender) {
	s.addRisks(s.RisksOfEnding(list, cause, by))
}

// recordRisksOfExpiry is for a pool whose expiry is brought forward. A program that renews before learns of it in time.
func (s *State) recordRisksOfExpiry(old *pools.Pool, expiryMs int64) {
	if old == nil || expiryMs == 0 || old.ValidUntilMs != 0 && old.ValidUntilMs <= expiryMs {
		return
	}
	endsInTime := func(l *leases.Lease) bool { return s.WallEndMs(l) <= expiryMs }
	s.RecordRisks(slices.DeleteFunc(s.PoolLeases(old, math.MaxInt), endsInTime), leases.CausePoolEnded, leases.ByOthers)
}

// addRisks names the longest risks in the command's outcome. It sums up the others by their home nodes, so that a node
// can still leave out an isolated site's. Beyond MaxNamedRisks sums, the last one takes the rest.
func (s *State) addRisks(records []*fsmpb.RiskRecord) {
	outcome := s.Recorder.Outcome
	if outcome == nil || !s.HasRule(rules.OutcomesNameRisks) {
		return
	}
	slices.SortStableFunc(records, func(a, b *fsmpb.RiskRecord) int {
		return cmp.Compare(max(b.BorrowEndsMs, b.GraceEndsMs), max(a.BorrowEndsMs, a.GraceEndsMs))
	})
	var sums []*fsmpb.RiskRecord
	for _, r := range records {
		if len(outcome.Risks) < MaxNamedRisks && !s.Recorder.NearlyFull() {
			outcome.Risks = append(outcome.Risks, r)
			s.Recorder.Bytes += r.SizeVT()
			continue
		}
		i := slices.IndexFunc(sums, func(x *fsmpb.RiskRecord) bool { return slices.Equal(x.HomeNodes, r.HomeNodes) })
		if i < 0 {
			if len(sums) < MaxNamedRisks {
				sums = append(sums,
					&fsmpb.RiskRecord{InUse: r.InUse, HomeNodes: r.HomeNodes, AwaitsHomeNodes: r.AwaitsHomeNodes})
			}
			i = len(sums) - 1
		}
		sums[i].Leases += r.Leases
		sums[i].Seats += r.Seats
	}
	outcome.Risks = append(outcome.Risks, sums...)
}
