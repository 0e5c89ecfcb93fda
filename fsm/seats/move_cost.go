package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file has the last step of moving seats to another contract: updating the counts. The seats belong to an
// occupant, which is a lease, an offer to a queued request (a ticket), or a holding that several leases share.
//
// A move can change how much of the pool the seats take. For example, a product that is priced in units may cost 5
// units per seat in the old contract, and 8 in the new one.

// tryRecharge replaces an occupant's seats with held, and updates all counts. If the new seats cost more, the pool and
// its limits must have room for the difference. Without that room, it returns false and changes nothing.
func (s *State) tryRecharge(p *Pool, occ occupant, held SeatCount) bool {
	if s.Follows(rules.SeatsMoveAsRequests) {
		held.Charge = store.Clone(held.Charge)
		held.Charge.ReleasedMs = occ.held.Charge.GetReleasedMs()
		held.Charge.Moved = true
	}
	next := occ
	next.held = held
	costChange := held.takenDelta().used - occ.held.takenDelta().used
	if costChange != 0 && !s.canChangeCost(p, occ, held.Count) {
		return false
	}
	s.changeUse(p, occ.product, occ.useDelta().negative())
	s.changeUse(p, occ.product, next.useDelta())
	if occ.holding != nil && s.needsMarks() {
		// Under its new contracts, waiting tickets may be able to join the holding. Mark the pool to have them checked.
		lists.AddOnce(&s.joinable, holdingMark{pool: p.ID})
	}
	if costChange == 0 {
		s.setHeld(occ, held)
	} else {
		s.setHeldAtNewCost(occ, held, costChange)
	}
	return true
}

// setHeldAtNewCost is like setHeld, for seats that take costChange more units than before. It also updates the counts
// for the limits on users and groups, and records the change in the audit trail.
func (s *State) setHeldAtNewCost(occ occupant, held SeatCount, costChange int64) {
	s.tallyOccupant(store.Remove, occ)
	updated := s.setHeld(occ, held)
	s.tallyOccupant(store.Add, updated)
	if occ.offer != nil {
		s.recordTicket(CostChanged, NoCause, occ.offer, costChange)
	} else {
		s.recordLease(CostChanged, NoCause, s.leasesOf(occ)[0], costChange)
	}
}

// canChangeCost reports whether the cost of an occupant's seats can change to count units.
func (t *Tables) canChangeCost(p *Pool, occ occupant, count uint64) bool {
	increase := Claimant{product: occ.product, count: contracts.Excess(count, occ.held.Count)}
	switch {
	case occ.holding != nil && t.Holding(occ.holding.Key()).Number > 0:
		// The same person or host has several holdings, numbered from 0, and they must all cost the same.
		return false
	case increase.count == 0:
		return true
	case p.Product(occ.product) == nil:
		return false // the pool no longer has the product
	case occ.offer != nil && t.RequesterOf(p, occ.offer.Ask).wouldExceedLimit(occ.product, increase.count):
		return false
	}
	_, shortage := t.fitPool(p, increase)
	atLimit := func(l *Lease) bool { return t.HolderOf(p, l).wouldExceedLimit(occ.product, increase.count) }
	return shortage == nil && !slices.ContainsFunc(t.leasesOf(occ), atLimit)
}
