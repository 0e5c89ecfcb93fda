package leases

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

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
func (t *Tables) describeRisk(l *Lease, counter SeatCounter, homeNodes []string, awaited bool) *fsmpb.RiskRecord {
	r := &fsmpb.RiskRecord{
		Lease: l.ID, Pool: l.Pool, Product: l.Product, Leases: 1, Seats: counter.AddLease(t, l).Seats(),
		InUse: t.mayBeInUse(l), HomeNodes: homeNodes, AwaitsHomeNodes: awaited,
	}
	if l.Standby() == nil {
		r.User, r.Client = l.User, l.Client
	}
	if l.Borrow {
		r.BorrowEndsMs = l.EndsMs
	}
	if len(homeNodes) > 0 && !awaited {
		r.GraceEndsMs = l.KeptUntilMs() + t.Now.PauseMs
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
	return t.Now.WallMs < t.WallEndMs(l)
}

// RisksOfEnding describes the leases whose seats EndLease would free before their programs have stopped.
func (t *Tables) RisksOfEnding(leases []*Lease, cause fsmpb.SeatCause, by Ender) (records []*fsmpb.RiskRecord) {
	counter := SeatCounter{}
	for _, l := range leases {
		awaitsHomeNodes, awaitsHolder := t.AwaitedAtEnd(l, cause, by)
		nodes := t.extendingNodes(l, AllIsolated)
		if !awaitsHolder && (t.mayBeInUse(l) || len(nodes) > 0 && !awaitsHomeNodes) {
			records = append(records, t.describeRisk(l, counter, nodes, awaitsHomeNodes))
		}
	}
	return records
}

// RisksOfDropping describes the leases that are freed too early if home nodes are removed from them although they are
// still running, as marking a site as down and a recovery do.
func (t *Tables) RisksOfDropping(dropped Isolated) []*fsmpb.RiskRecord {
	var leases []*Lease
	for k := range t.firstHomeNodeKeys {
		if dropped(k.node) {
			leases = append(leases, t.LeasesOfHomeNode(k.node)...)
		}
	}
	slices.SortFunc(leases, byAge)
	notExtended := func(l *Lease) bool { return len(t.extendingNodes(l, dropped)) == 0 }
	return t.risksOfLosing(slices.DeleteFunc(slices.Compact(leases), notExtended), dropped)
}

func (t *Tables) risksOfLosing(leases []*Lease, isolated Isolated) (records []*fsmpb.RiskRecord) {
	counter := SeatCounter{}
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
		same, ok := restored.leaseTable.Get(l.ID)
		if !ok || same.HandleHash != l.HandleHash {
			return false
		}
		dropsHomeNodes := len(same.HomeNodes.GetAnchors()) < len(l.HomeNodes.GetAnchors())
		if dropsHomeNodes && len(t.extendingNodes(l, isolated)) > 0 {
			return false
		}
		// The restore can also end the lease, for example if the backup's pool has expired.
		ends := restored.LeaseHasEnded(same) && !t.LeaseHasEnded(l)
		return !ends || l.Borrow || len(Risks(t.RisksOfEnding([]*Lease{l}, CauseRevoked, ByOthers), isolated)) == 0
	}
	return Risks(t.risksOfLosing(slices.DeleteFunc(t.leaseTable.Values(), isKept), isolated), isolated)
}
