package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
)

// A standby seat is a lease that a node takes in advance, to grant it during a network partition. Only that node knows
// whether the seat is unused. So the cluster never takes one back by itself, but recalls it, and the node releases it
// (rule S9).

// recallMs is how long commands wait for a node to release a recalled seat.
const recallMs = 2000

// ignoresRecall reports whether a standby lease's node should have released it by now.
func (t *Tables) ignoresRecall(l *Lease) bool {
	x := l.Standby()
	return x.RecalledMs != 0 && !x.Abandoned && t.Now.LeaseMs() >= x.RecalledMs+recallMs
}

// isRecallable reports whether a standby lease's node can be expected to release it.
func (t *Tables) isRecallable(l *Lease) bool {
	return !l.Standby().Abandoned && !l.Withdrawn() && t.Now.LeaseMs() < l.EndsMs && !t.ignoresRecall(l)
}

// RecallableStandby returns the standby leases of the nodes that seem to be connected. A node that ignores one
// recall counts as isolated, and all its leases are left out.
func (t *Tables) RecallableStandby() []*Lease {
	silent := map[string]bool{}
	for l := range lists.Where(t.standbyLeases(), t.ignoresRecall) {
		silent[l.Standby().Node] = true
	}
	responds := func(l *Lease) bool { return t.isRecallable(l) && !silent[l.Standby().Node] }
	return slices.Collect(lists.Where(t.standbyLeases(), responds))
}

// StandbyNear returns the recallable leases that may compete with a pool or a product, the most likely ones first.
// Either name may be empty.
func (t *Tables) StandbyNear(pool, product string) []*Lease {
	p := t.PoolDefinition(pool)
	unrelated := func(l *Lease) bool {
		if p == nil || l.Product == product {
			return false
		}
		sharesContract := slices.ContainsFunc(p.Contracts(), t.PoolByID(l.PoolID).DrawsOn)
		return !sharesContract
	}
	list := slices.DeleteFunc(t.RecallableStandby(), unrelated)
	distance := func(l *Lease) (n int) {
		const otherProduct, otherPool, alreadyRecalled = 4, 2, 1 // Each outweighs all the later ones.
		if l.Product != product {
			n += otherProduct
		}
		if l.Pool != pool {
			n += otherPool
		}
		// A lease that is already recalled is meant for another request.
		if l.Standby().RecalledMs != 0 {
			n += alreadyRecalled
		}
		return n
	}
	slices.SortStableFunc(list, func(a, b *Lease) int { return distance(a) - distance(b) })
	return list
}

// Recall asks a standby lease's node to release it. A repeated recall keeps the time of the first.
func (s *State) Recall(l *Lease) {
	next := l.editStandby()
	next.Standby().RecalledMs = cmp.Or(l.Standby().RecalledMs, s.Now.LeaseMs())
	s.ReplaceLease(l, next)
}

// LacksPurchasedSeats reports whether a checkout would find no seats, or only an overdraft. It changes nothing.
func (s *State) LacksPurchasedSeats(cmd *fsmpb.Checkout) bool {
	// Prepare the request as a real checkout does. If it is invalid or has no pool, more seats wouldn't help.
	ask, err := normaliseCheckout(cmd)
	if err != nil {
		return false
	}
	s.AddObservedOrigin(ask)
	if ask.Choice != nil {
		ask, _, _ = s.choosePool(ask, s.Actor)
	}
	if ask == nil {
		return false
	}
	s.chooseBorrowDays(ask, s.Actor)
	r := &Request{Tables: s.Tables, Ask: ask}
	refusal := r.Decide(PhaseCheckout)
	if LacksSeats(refusal) {
		return true
	}
	return refusal == nil && !s.isPurchased(r.pool, ask.Product, r.seats)
}

// IsOverdrawn reports whether a lease is charged to a contract whose overdraft is in use. l may be nil.
func (t *Tables) IsOverdrawn(l *fsmpb.LeaseRecord) bool {
	// The lease is charged to the contract's units if its product is priced in units, and otherwise to the product.
	line := cmp.Or(l.GetCharge().GetUnits(), l.GetProduct())
	return slices.ContainsFunc(l.GetCharge().GetContracts(), func(part *fsmpb.Quantity) bool {
		return t.ContractNamed(part.Name).Overdrawn(line, t.ContractDraw(part.Name, line).inUse()) > 0
	})
}
