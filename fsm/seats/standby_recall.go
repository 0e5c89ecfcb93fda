package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/internal/lists"
)

// A standby seat is a lease that a node takes in advance, to grant it during a network partition. Only that node knows
// whether the seat is unused. So the cluster never takes one back by itself, but recalls it, and the node releases it
// (rule S9).

// recallTimeoutMs is how long commands wait for a node to release a recalled seat.
const recallTimeoutMs = 2000

// ignoresRecall reports whether a standby lease's node should have released it by now. A node can't release an
// abandoned lease, because it no longer has the lease's handle.
func (t *Tables) ignoresRecall(l *Lease) bool {
	standby := l.Standby()
	wasRecalled := standby.RecalledMs != 0
	return wasRecalled && !standby.Abandoned && t.Now.LeaseMs() >= standby.RecalledMs+recallTimeoutMs
}

// isRecallable reports whether a standby lease's node can be expected to release it.
func (t *Tables) isRecallable(l *Lease) bool {
	return !l.Standby().Abandoned && !l.Withdrawn() && t.Now.LeaseMs() < l.EndsMs && !t.ignoresRecall(l)
}

// RecallableStandby returns the standby leases of the nodes that seem to be connected. A node that ignores one
// recall counts as isolated, and all its leases are left out.
func (t *Tables) RecallableStandby() []*Lease {
	isolatedNodes := map[string]bool{}
	for l := range lists.Where(t.standbyLeases(), t.ignoresRecall) {
		isolatedNodes[l.Standby().Node] = true
	}
	responds := func(l *Lease) bool { return t.isRecallable(l) && !isolatedNodes[l.Standby().Node] }
	return slices.Collect(lists.Where(t.standbyLeases(), responds))
}

// StandbyToRecallFor returns the recallable leases whose release may free a seat for a request, the most promising
// first. These are the leases of the requested product, and those whose pool shares a contract with the requested pool.
// Either name may be empty. Without a pool, all recallable leases are returned.
func (t *Tables) StandbyToRecallFor(pool, product string) []*Lease {
	p := t.PoolDefinition(pool)
	list := t.RecallableStandby()
	if p != nil {
		unrelated := func(l *Lease) bool {
			return l.Product != product && !slices.ContainsFunc(p.Contracts(), t.PoolByID(l.PoolID).DrawsOn)
		}
		list = slices.DeleteFunc(list, unrelated)
	}
	slices.SortStableFunc(list, func(a, b *Lease) int {
		return cmp.Compare(recallPenalty(a, pool, product), recallPenalty(b, pool, product))
	})
	return list
}

// recallPenalty rates how badly a standby lease suits a request for a pool and a product. The best leases get 0.
func recallPenalty(l *Lease, pool, product string) (penalty int) {
	// Each penalty outweighs the smaller ones together.
	const (
		otherProduct    = 4
		otherPool       = 2
		alreadyRecalled = 1 // the lease's seat is meant for another request
	)
	if l.Product != product {
		penalty += otherProduct
	}
	if l.Pool != pool {
		penalty += otherPool
	}
	if l.Standby().RecalledMs != 0 {
		penalty += alreadyRecalled
	}
	return penalty
}

// RecallStandby asks a standby lease's node to release it. A repeated recall keeps the time of the first.
func (s *State) RecallStandby(l *Lease) {
	next := l.editStandby()
	if l.Standby().RecalledMs == 0 {
		next.Standby().RecalledMs = s.Now.LeaseMs()
	}
	s.ReplaceLease(l, next)
}
