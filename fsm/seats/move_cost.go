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

// tryRecharge charges an occupant to other contracts: it replaces the current seats, occ.held, with newSeats, and
// updates all counts. If the new seats cost more (3 units each in the example), the pool and its limits must have room
// for the difference. Without that room, it returns false and changes nothing.
func (s *State) tryRecharge(p *Pool, occ occupant, newSeats SeatCount) bool {
	// A charge names the contracts of the seats. The new charge keeps the release date of the program's version from
	// the checkout, because a later move needs it to choose a contract. Moved makes renewals send the program the
	// vendor's values from the new contract. Only log entries under older rules skip this step.
	if s.Follows(rules.SeatsMoveAsRequests) {
		newSeats.Charge = store.Clone(newSeats.Charge)
		newSeats.Charge.ReleasedMs = occ.held.Charge.GetReleasedMs()
		newSeats.Charge.Moved = true
	}
	next := occ
	next.held = newSeats
	costChange := newSeats.takenDelta().used - occ.held.takenDelta().used
	if costChange != 0 && !s.canChangeCost(p, occ, newSeats.Count) {
		return false
	}
	s.changeUse(p, occ.product, occ.useDelta().negative())
	s.changeUse(p, occ.product, next.useDelta())
	if occ.holding != nil && s.needsMarks() {
		// Tickets are waiting (needsMarks), and may be able to share the holding under its new contracts. Mark the pool
		// to have them checked.
		lists.AddOnce(&s.joinable, holdingMark{pool: p.ID})
	}
	if costChange == 0 {
		s.setHeld(occ, newSeats)
	} else {
		s.setHeldAtNewCost(occ, newSeats, costChange)
	}
	return true
}

// setHeldAtNewCost is like setHeld, for seats that take costChange more units than before. It also updates the counts
// for the limits on users and groups, and records the change in the audit trail.
func (s *State) setHeldAtNewCost(occ occupant, newSeats SeatCount, costChange int64) {
	s.tallyOccupant(store.Remove, occ)
	updated := s.setHeld(occ, newSeats)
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
		// A person or host with more sessions than one seat allows has several holdings, which must all cost the same.
		// t.Holding returns the last of them, so a Number above 0 means that there are several.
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
