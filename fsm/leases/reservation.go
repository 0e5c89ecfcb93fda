package leases

import (
	"cmp"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// reserverKey returns the entry of Tables.reservers for a lease or a project. That index groups the seats of a set by
// their weight, so that the weight of the older ones can be added up without reading them.
func reserverKey(pool, product string, held pools.SeatCount, age uint64) PoolKey {
	return PoolKey{store.Hash64(pool + " " + product + held.Reservation), held.Count, age}
}

// ReserverKey identifies the lease for ShownReservation.
func (l *Lease) ReserverKey() PoolKey { return reserverKey(l.Pool, l.Product, l.Held, l.ID) }

func (x *Holding) reserverKey() PoolKey {
	age := uint64(x.SinceMs)<<20 | store.Hash64(x.RowKey())>>44 //nolint:gosec // G115: a time is not negative
	return reserverKey(x.Pool, x.Product, x.Held, age)
}

func (s *State) indexReserver(d store.Direction, held pools.SeatCount, key func() PoolKey) {
	if pools.IsSet(held.Reservation) {
		s.UpdateIndex(&s.reservers, d, key())
	}
}

// ShownReservation returns how much of some seats is in reservations at present, and the name of the first of them. Of
// the seats with the same set, the oldest count as the reserved ones.
func (t *Tables) ShownReservation(
	p *pools.Pool, product string, held pools.SeatCount, key func() PoolKey,
) (n uint64, name string) {
	if !pools.IsSet(held.Reservation) {
		return held.Reserved, held.Reservation
	}

	own, older := key(), uint64(0)
	for first := range FirstOfEachGroup(t.reservers, own.Pool) {
		if first.ID < own.ID {
			older += first.Group * store.CountBetween(t.reservers, first, PoolKey{own.Pool, first.Group, own.ID})
		}
	}

	var a pools.Assignment
	x := p.Product(product)
	a.Assign(x, t.UseOf(p).OfProduct(product).ReservedInUse)
	for _, part := range a.Parts {
		if part.Mask != pools.MaskOf(x, held.Reservation) {
			continue
		}
		if part.N > older {
			n = min(held.Count, n+part.N-older)
			name = cmp.Or(name, x.Reservations[part.At].Name)
		}
		older = contracts.Excess(older, part.N)
	}
	return n, name
}
