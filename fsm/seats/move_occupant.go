package seats

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Seats in use are charged to contracts of their pool, and can move to others (move.go). This file lets a move treat
// everything that has seats alike, as an occupant.

// occupant is a lease, a holding (a seat that several leases share), or an offer to a queued request. Exactly one of
// the last three fields is set.
type occupant struct {
	product string
	held    SeatCount
	lease   *Lease
	holding *Holding
	offer   *Ticket
}

// isMovable reports whether an occupant may continue under another contract. Three kinds of lease may not: a borrow,
// which works offline; a lingering lease, which was checked in but is kept for its user; and a withdrawn lease, which
// was ended but whose program may still be running. A holding may, unless all its leases are withdrawn.
func (t *Tables) isMovable(occ occupant) bool {
	if occ.holding != nil && t.HasRule(rules.SharedSeatsAwaitHomeNodes) {
		return slices.ContainsFunc(t.leasesOf(occ), func(l *Lease) bool { return !l.Withdrawn() })
	}
	if occ.lease == nil {
		return true
	}
	return !occ.lease.Borrow && !occ.lease.Lingering && !occ.lease.Withdrawn()
}

// occupantOf returns the occupant of the seats that a lease uses: its holding, or else the lease itself.
func (t *Tables) occupantOf(l *Lease) occupant {
	if key := l.HoldingKey(); key != "" {
		return holdingOccupant(t.Holding(key))
	}
	return occupant{product: l.Product, held: l.Held, lease: l}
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

// endsBy reports whether an occupant can be made to stop by a wall time. A borrow works offline, and so can't be
// stopped before its own end.
func (occ occupant) endsBy(ms int64) bool {
	return occ.lease == nil || !occ.lease.Borrow || occ.lease.EndsMs <= ms
}

// chargeOf returns the contracts to which a lease's seats are charged. It returns nil for a pool without a Stock, which
// charges everything to its only contract.
func (t *Tables) chargeOf(p *Pool, l *Lease) *fsmpb.Charge {
	if p.Stock == nil {
		return nil
	}
	return t.occupantOf(l).held.Charge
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

// setHeld stores an occupant with other seats, and returns it. It does not change any count.
func (s *State) setHeld(occ occupant, held SeatCount) occupant {
	occ.held = held
	switch {
	case occ.lease != nil:
		occ.lease = store.Edit(occ.lease)
		occ.lease.Held = held
		s.LeaseTable.Set(&s.Checksum, occ.lease.ID, occ.lease)
	case occ.holding != nil:
		occ.holding = store.Edit(occ.holding)
		occ.holding.Held = held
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
