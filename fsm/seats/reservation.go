package seats

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
)

// fitsReservation reports whether a claim needs only reserved seats that the users of the sets in rivals can't use.
func (c *Claim) fitsReservation(t *Tables, rivals ...string) bool {
	return c.weight <= t.FreeInReservation(c.pool, c.Ask.Product, c.reservation, rivals...)
}

// reservesAlike reports whether two definitions give everybody the same set of reservations.
func reservesAlike(old, next *pools.Pool) bool {
	if old.Lookup.Reserved+next.Lookup.Reserved == 0 {
		return true
	}

	same := func(a, b *fsmpb.Reservation) bool { return a == b || proto.Equal(a, b) }
	differs := func(x *fsmpb.PoolProduct) bool {
		before := x.Reservations
		return len(before) > 0 && !slices.EqualFunc(before, next.Product(x.Name).GetReservations(), same)
	}
	return old.Lookup.Reserved == next.Lookup.Reserved && old.Domain() == next.Domain() &&
		old.TrustsCaller() == next.TrustsCaller() && !slices.ContainsFunc(old.Products, differs)
}

// rematchReservations gives a pool's seats in use the sets that their users match now. Shared seats go by their first
// session.
func (s *State) rematchReservations(p *pools.Pool) {
	if !s.HasRule(rules.AllReservationsCount) {
		return
	}

	for _, occ := range s.occupants(p, func(*contracts.Contract) bool { return true }) {
		held, product := occ.held, p.Product(occ.product)
		held.Reserved = 0
		switch {
		case occ.offer != nil:
			held.Reservation = s.ReservationFor(p, product, occ.offer.Ask)
		case occ.holding != nil:
			held.Reservation = s.HolderOf(p, s.SessionsOf(occ.holding.Key(), 1)[0]).ReservationFor(product)
		case occ.lease.Standby() == nil:
			held.Reservation = s.HolderOf(p, occ.lease).ReservationFor(product)
		}
		if held != occ.held {
			s.quietly(func() { s.setHeld(occ, held) })
		}
	}
}
