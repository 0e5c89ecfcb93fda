package seats

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// occupant is what has seats: a lease, a holding or an offer. Exactly one of the last three fields is set.
type occupant struct {
	product string
	held    SeatCount
	lease   *Lease
	holding *Holding
	offer   *Ticket
}

// occupantOf returns the occupant of the seats that a lease uses, which is the lease itself unless it shares them.
func (t *Tables) occupantOf(l *Lease) occupant {
	if key := l.HoldingKey(); key != "" {
		return t.seatsOf(t.Holding(key))
	}
	return occupant{product: l.Product, held: l.Held, lease: l}
}

// seatsOf returns the occupant of the seats that a holding's sessions use: a borrow, or else the holding itself.
func (t *Tables) seatsOf(x *Holding) occupant {
	if borrow := t.borrowUnder(x); borrow != nil {
		return t.occupantOf(borrow)
	}
	return holdingOccupant(x)
}

func holdingOccupant(x *Holding) occupant {
	return occupant{product: x.Product, held: x.Held, holding: x}
}

// leasesOf returns the leases that use an occupant's seats.
func (t *Tables) leasesOf(occ occupant) []*Lease {
	switch {
	case occ.holding != nil:
		return t.sessionsOf(occ.holding.Key(), math.MaxInt)
	case occ.lease != nil:
		return []*Lease{occ.lease}
	}
	return nil
}

// occupants returns a pool's occupants that have seats of a matching contract: first running programs, the oldest
// first, then lingering leases, then offers. It reads all leases of the pool, which is too slow for a checkout or a
// renewal.
func (t *Tables) occupants(p *Pool, matches func(*contracts.Contract) bool) (list []occupant) {
	add := func(occ occupant) {
		if occ.held.Count > 0 && slices.ContainsFunc(t.contractsOfCharge(p, occ.held.Charge), matches) {
			list = append(list, occ)
		}
	}
	leases := t.LeasesByAge(p)
	seenKeys := map[string]bool{}
	addOccupantsOf := func(l *Lease) {
		key := l.HoldingKey()
		if key == "" {
			add(t.occupantOf(l))
		} else if !seenKeys[key] {
			seenKeys[key] = true
			// More leases than one seat allows take several holdings, which have the same key.
			for _, x := range t.HoldingsOf(key) {
				add(holdingOccupant(x))
			}
		}
	}
	for _, l := range leases {
		if !l.Lingering {
			addOccupantsOf(l)
		}
	}
	for _, l := range leases {
		if l.Lingering {
			addOccupantsOf(l)
		}
	}
	for _, x := range t.PoolTickets(p, math.MaxInt) {
		// add skips the tickets without an offer, which have no seats.
		add(occupant{product: x.Ask.Product, held: x.Held, offer: x})
	}
	return list
}

// requestOf returns the request that another contract must be able to grant to take an occupant over. It combines the
// requirements of all the occupant's sessions, such as the latest release date. A borrow asks for its remaining days.
func (t *Tables) requestOf(occ occupant) *fsmpb.Checkout {
	if occ.offer != nil {
		return occ.offer.Ask
	}
	ask := &fsmpb.Checkout{Product: occ.product, Count: occ.held.seats(), ReleasedMs: occ.held.Charge.GetReleasedMs()}
	for _, l := range t.leasesOf(occ) {
		if details := l.Details; details != nil && t.HasRule(rules.SeatsMoveAsRequests) {
			ask.ReleasedMs = max(ask.ReleasedMs, details.releasedMs)
			ask.Proof = ask.Proof || details.needsProof
			ask.TrustedKeys = append(ask.TrustedKeys, details.trustedKeys...)
		}
		if l.Borrow {
			ask.Fingerprint = l.lockedFingerprint()
			daysLeft := t.daysUntil(l.EndsMs)
			ask.BorrowDays = uint32(max(1, daysLeft)) //nolint:gosec // G115: at most MaxCheckoutDays
		}
	}
	return ask
}

// useDelta returns the change that an occupant makes to the seat counts.
func (occ occupant) useDelta() useDelta {
	delta := occ.held.takenDelta()
	if occ.offer != nil {
		delta.offered = delta.used
	} else if occ.lease != nil && occ.lease.Borrow {
		delta.borrowed = delta.used
	}
	delta.isStandby = occ.lease != nil && occ.lease.Standby() != nil
	return delta
}

// tryRecharge replaces an occupant's seats with newSeats, and updates all counts. If they weigh more, and the pool or
// its limits have no room for that, it returns false and changes nothing.
func (s *State) tryRecharge(p *Pool, occ occupant, newSeats SeatCount) bool {
	if s.HasRule(rules.SeatsMoveAsRequests) && newSeats.Charge != nil {
		newSeats.Charge = store.Clone(newSeats.Charge)
		newSeats.Charge.ReleasedMs = occ.held.Charge.GetReleasedMs()
		newSeats.Charge.Moved = true // renewals then send the program the new contract's values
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
		// The new contract may let a ticket join the holding.
		lists.AddOnce(&s.joinable, holdingMark{pool: p.ID})
	}
	if costChange == 0 {
		s.setHeld(occ, newSeats)
	} else {
		s.setHeldAtNewCost(occ, newSeats, costChange)
	}
	return true
}

// canChangeCost reports whether the weight of an occupant's seats can change.
func (t *Tables) canChangeCost(p *Pool, occ occupant, weight uint64) bool {
	increase := contracts.Excess(weight, occ.held.Count)
	switch {
	case occ.holding != nil && t.Holding(occ.holding.Key()).Number > 0:
		return false // all holdings of a key must weigh the same
	case increase == 0:
		return true
	case p.Product(occ.product) == nil,
		occ.offer != nil && t.RequesterOf(p, occ.offer.Ask).roomFor(occ.product) < increase:
		return false
	}
	atLimit := func(l *Lease) bool { return t.HolderOf(p, l).roomFor(occ.product) < increase }
	return t.poolShortage(p, p.Product(occ.product), "", increase) == nil &&
		!slices.ContainsFunc(t.leasesOf(occ), atLimit)
}

// setHeldAtNewCost is like setHeld, for seats that take costChange more units than before. It also updates the counts
// for the limits on users and groups, and records the change in the audit trail.
func (s *State) setHeldAtNewCost(occ occupant, newSeats SeatCount, costChange int64) {
	s.tallyOccupant(store.Remove, occ)
	updated := s.setHeld(occ, newSeats)
	s.tallyOccupant(store.Add, updated)
	switch {
	case occ.offer != nil:
		s.recordTicket(CostChanged, NoCause, occ.offer, costChange)
	case newSeats.Count == 0:
		s.recordLease(borrowShared, NoCause, s.leasesOf(occ)[0], costChange)
	case occ.held.Count == 0:
		s.recordLease(borrowUnshared, NoCause, s.leasesOf(occ)[0], costChange)
	default:
		s.recordLease(CostChanged, NoCause, s.leasesOf(occ)[0], costChange)
	}
}

// setHeld stores an occupant with other seats, and returns it. It does not change any count.
func (s *State) setHeld(occ occupant, held SeatCount) occupant {
	occ.held = held
	switch {
	case occ.lease != nil:
		s.indexClass(store.Remove, occ.lease)
		occ.lease = store.Edit(occ.lease)
		occ.lease.Held = held
		s.LeaseTable.Set(&s.Checksum, occ.lease.ID, occ.lease)
		s.indexClass(store.Add, occ.lease)
	case occ.holding != nil:
		occ.holding = store.Edit(occ.holding)
		occ.holding.Held = held
		occ.holding.Borrow = 0
		s.setHolding(occ.holding)
	default:
		occ.offer = store.Edit(occ.offer)
		occ.offer.Held = held
		s.TicketTable.Set(&s.Checksum, occ.offer.ID, occ.offer)
	}
	return occ
}

// tallyOccupant adds an occupant's seats to the counts for the pool's limits on users and groups, or removes them.
func (t *Tables) tallyOccupant(d store.Direction, occ occupant) {
	t.tallyOffer(d, occ.offer)
	for _, l := range t.leasesOf(occ) {
		t.tallyLease(d, l)
	}
}

// endsBy reports whether an occupant can be made to stop by a wall time. A borrow works offline, and so can't be
// stopped before its own end.
func (occ occupant) endsBy(ms int64) bool {
	return occ.lease == nil || !occ.lease.Borrow || occ.lease.EndsMs <= ms
}
