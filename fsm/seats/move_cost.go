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
// A move can change how much of the pool the seats take. Suppose that 2 seats cost 5 units each in contract A, and 8 in
// contract B:
//
//	seats     Charge names  Count (takenDelta().used is the same number, but signed)
//	occ.held  A             10
//	newSeats  B             16
//
// costChange is then 6.

// tryRecharge replaces an occupant's seats with newSeats, and updates all counts. If the pool or its limits have no
// room for the 6 additional units, it returns false and changes nothing.
func (s *State) tryRecharge(p *Pool, occ occupant, newSeats SeatCount) bool {
	// HasRule is true today. Only old log entries skip this block.
	if s.HasRule(rules.SeatsMoveAsRequests) {
		newSeats.Charge = store.Clone(newSeats.Charge)
		// Keep the program's release date, so that a later move can choose a contract that covers this version.
		newSeats.Charge.ReleasedMs = occ.held.Charge.GetReleasedMs()
		// Make renewals send the program the vendor's custom values from B.
		newSeats.Charge.Moved = true
	}
	next := occ
	next.held = newSeats
	costChange := newSeats.takenDelta().used - occ.held.takenDelta().used
	if costChange != 0 && !s.canChangeCost(p, occ, newSeats.Count) {
		return false
	}
	// Return 10 units to A, and take 16 from B. useDelta also says whether they are borrowed or offered.
	s.changeUse(p, occ.product, occ.useDelta().negative())
	s.changeUse(p, occ.product, next.useDelta())
	if occ.holding != nil && s.needsMarks() {
		// B's terms may let a ticket share the holding where A's didn't. If any tickets exist (needsMarks), have the
		// pool's queue checked at the end of the command.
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
		// A user with 3 sessions, at 2 per seat, has holdings 0 and 1 under one key, and t.Holding returns the last.
		// All of them must cost the same, so one can't change its cost alone.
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
