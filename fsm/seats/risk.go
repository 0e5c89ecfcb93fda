package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// Some actions of an operator free seats whose programs may still be running (rule S5). A command records those seats
// in its outcome, so that its dry run, its response and a retry agree. Only a node knows which home nodes are isolated,
// and it applies that knowledge to the records with Risks.

// MaxNamedRisks limits the leases that an outcome or a response names as being at risk.
const MaxNamedRisks = 100

// Risk describes seats that can be in use twice after an operator's action.
type Risk struct {
	*fsmpb.RiskRecord
	Site string // the site of an isolated home node that may be extending the lease, or ""
	// UntilMs is the wall time at which a borrow or the site's partition grace period ends. It is 0 for other
	// leases, whose programs find out at their next renewal.
	UntilMs int64
}

// Isolated reports whether a home node can't be reached.
type Isolated func(homeNode string) bool

// AllIsolated assumes that no home node can be reached.
func AllIsolated(string) bool { return true }

// Risks returns those of the records whose seats can be in use twice while the given home nodes are isolated.
func Risks(records []*fsmpb.RiskRecord, isolated Isolated) (list []Risk) {
	for _, r := range records {
		i := slices.IndexFunc(r.HomeNodes, isolated)
		switch {
		case i >= 0 && !r.AwaitsHomeNodes:
			site, _, _ := SplitHomeNodeName(r.HomeNodes[i])
			list = append(list, Risk{RiskRecord: r, Site: site, UntilMs: r.GraceEndsMs})
		case i < 0 && r.InUse:
			list = append(list, Risk{RiskRecord: r, UntilMs: r.BorrowEndsMs})
		}
	}
	return list
}

// describeRisk describes a lease whose seats are freed now, or as soon as its home nodes confirm if they are awaited.
func (t *Tables) describeRisk(l *Lease, counter seatCounter, homeNodes []string, awaited bool) *fsmpb.RiskRecord {
	r := &fsmpb.RiskRecord{
		Lease: l.ID, Pool: l.Pool, Product: l.Product, Leases: 1, Seats: counter.addLease(t, l).seats(),
		InUse: t.mayBeInUse(l), HomeNodes: homeNodes, AwaitsHomeNodes: awaited,
	}
	if l.Standby() == nil {
		r.User, r.Client = l.User, l.Client
	}
	if l.Borrow {
		r.BorrowEndsMs = l.EndsMs
	}
	if len(homeNodes) > 0 && !awaited {
		r.GraceEndsMs = l.keptUntilMs() + t.Now.PauseMs
	}
	return r
}

func (t *Tables) extendingNodes(l *Lease, isolated Isolated) (nodes []string) {
	for _, anchor := range l.HomeNodes.GetAnchors() {
		if anchor.UntilMs > t.Now.LeaseMs() && isolated(anchor.Node) {
			nodes = append(nodes, anchor.Node)
		}
	}
	return nodes
}

// mayBeInUse reports whether a program may be using a lease that no isolated node extends.
func (t *Tables) mayBeInUse(l *Lease) bool {
	if l.Lingering || l.IsExternal() || l.Standby() != nil || l.Withdrawn() && !l.HomeNodes.AwaitsHolder {
		return false
	}
	return t.Now.WallMs < t.wallEndMs(l)
}

// risksOfEnding describes the leases whose seats EndLease would free before their programs have stopped.
func (t *Tables) risksOfEnding(leases []*Lease, cause fsmpb.SeatCause, by Ender) (records []*fsmpb.RiskRecord) {
	counter := seatCounter{}
	for _, l := range leases {
		awaitsHomeNodes, awaitsHolder := t.awaitedAtEnd(l, cause, by)
		nodes := t.extendingNodes(l, AllIsolated)
		if !awaitsHolder && (t.mayBeInUse(l) || len(nodes) > 0 && !awaitsHomeNodes) {
			records = append(records, t.describeRisk(l, counter, nodes, awaitsHomeNodes))
		}
	}
	return records
}

// RecordRisks records in the command's outcome the risks of ending leases. Call it before any of them ends.
func (s *State) RecordRisks(leases []*Lease, cause fsmpb.SeatCause, by Ender) {
	s.addRisks(s.risksOfEnding(leases, cause, by))
}

// recordRisksOfExpiry is for a pool whose expiry is brought forward. A program that renews before learns of it in time.
func (s *State) recordRisksOfExpiry(old *Pool, expiryMs int64) {
	if old == nil || expiryMs == 0 || old.ValidUntilMs != 0 && old.ValidUntilMs <= expiryMs {
		return
	}
	endsInTime := func(l *Lease) bool { return s.wallEndMs(l) <= expiryMs }
	s.RecordRisks(slices.DeleteFunc(s.PoolLeases(old, math.MaxInt), endsInTime), CausePoolEnded, ByOthers)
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

// RisksOfDropping describes the leases that are freed too early if home nodes are removed from them although they are
// still running, as marking a site as down and a recovery do.
func (t *Tables) RisksOfDropping(dropped Isolated) []*fsmpb.RiskRecord {
	var leases []*Lease
	for k := range t.firstHomeNodeKeys {
		if dropped(k.node) {
			leases = append(leases, t.leasesOfHomeNode(k.node)...)
		}
	}
	slices.SortFunc(leases, byAge)
	notExtended := func(l *Lease) bool { return len(t.extendingNodes(l, dropped)) == 0 }
	return t.risksOfLosing(slices.DeleteFunc(slices.Compact(leases), notExtended), dropped)
}

func (t *Tables) risksOfLosing(leases []*Lease, isolated Isolated) (records []*fsmpb.RiskRecord) {
	counter := seatCounter{}
	for _, l := range leases {
		if nodes := t.extendingNodes(l, isolated); len(nodes) > 0 || t.mayBeInUse(l) {
			records = append(records, t.describeRisk(l, counter, nodes, false))
		}
	}
	return records
}

// RisksOfRestoring returns the seats that the restored state doesn't keep for their programs (rule K14).
func (t *Tables) RisksOfRestoring(restored *Tables, isolated Isolated) []Risk {
	isKept := func(l *Lease) bool {
		same, ok := restored.LeaseTable.Get(l.ID)
		if !ok || same.HandleHash != l.HandleHash {
			return false
		}
		dropsHomeNodes := len(same.HomeNodes.GetAnchors()) < len(l.HomeNodes.GetAnchors())
		if dropsHomeNodes && len(t.extendingNodes(l, isolated)) > 0 {
			return false
		}
		// The restore can also end the lease, for example if the backup's pool has expired.
		ends := restored.LeaseHasEnded(same) && !t.LeaseHasEnded(l)
		return !ends || l.Borrow || len(Risks(t.risksOfEnding([]*Lease{l}, CauseRevoked, ByOthers), isolated)) == 0
	}
	return Risks(t.risksOfLosing(slices.DeleteFunc(t.LeaseTable.Rows.Values(), isKept), isolated), isolated)
}
