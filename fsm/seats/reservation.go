package seats

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Seats in use are not tied to one reservation (rule P7). They record the set of reservations that their user matches,
// and a pool counts its seats by these sets. An Assignment of those counts says how many reserved seats are idle.
//
// Claims, lanes and rows name a set by a text: "" for none, or setPrefix and a hexadecimal mask of positions in the
// product's list. Before rules.AllReservationsCount, the text was the name of one reservation.
const setPrefix = "#"

func isSet(reservation string) bool { return strings.HasPrefix(reservation, setPrefix) }

// maskOf reads the text of a set. It leaves out reservations that the product doesn't have.
func maskOf(product *fsmpb.PoolProduct, reservation string) (mask uint64) {
	list := product.GetReservations()
	if isSet(reservation) {
		mask, _ = strconv.ParseUint(reservation[len(setPrefix):], 16, 64)
		return mask & (1<<len(list) - 1)
	}
	if i := slices.IndexFunc(list, func(r *fsmpb.Reservation) bool { return r.Name == reservation }); i >= 0 {
		return 1 << i
	}
	return 0
}

// reservationFor returns the set of the product's reservations that match the requester.
func (r *Requester) reservationFor(product *fsmpb.PoolProduct) string {
	var mask uint64
	for i, reservation := range product.GetReservations() {
		if !r.Matches(WhoOf(reservation)) {
			continue
		}
		if !r.Tables.HasRule(rules.AllReservationsCount) {
			return reservation.Name
		}
		mask |= 1 << i
	}
	if mask == 0 {
		return ""
	}
	return setPrefix + strconv.FormatUint(mask, 16)
}

// ReservationFor is like Requester.reservationFor, but costs nothing for a product without reservations.
func (t *Tables) ReservationFor(p *Pool, product *fsmpb.PoolProduct, ask *fsmpb.Checkout) string {
	if len(product.GetReservations()) == 0 {
		return ""
	}
	return t.RequesterOf(p, ask).reservationFor(product)
}

// ReservedSeats adds up the reservations of a product, except those of a set.
func ReservedSeats(product *fsmpb.PoolProduct, except string) (n uint64) {
	mask := maskOf(product, except)
	for i, r := range product.Reservations {
		if mask>>i&1 == 0 {
			n += r.Seats
		}
	}
	return n
}

func seatsReservedFor(product *fsmpb.PoolProduct, reservation string) uint64 {
	return ReservedSeats(product, "") - ReservedSeats(product, reservation)
}

// Assignment puts as many seats as possible into the reservations of their users. The total doesn't depend on the order
// of the reservations, or on that of the calls to Add.
type Assignment struct {
	Idle  [MaxReservations]uint64 // by position; it begins as the size of each reservation
	parts []assignedSeats
	stuck uint64 // the reservations that are full, and whose seats can't move anywhere
}

// assignedSeats are n seats in the reservation at a position, whose users match the reservations of a mask.
type assignedSeats struct {
	mask, n uint64
	at      int
}

// Add assigns up to n seats to the reservations of a mask, and returns how many it could. If Ann is in the designers'
// reservation and has one of her own, she moves there to make room for another designer.
func (a *Assignment) Add(mask, n uint64) (added uint64) {
	var via [MaxReservations]int
	for added < n {
		end, found := a.findIdle(mask, &via)
		if !found {
			break
		}

		amount := min(n-added, a.Idle[end])
		for at := end; mask>>at&1 == 0; at = a.parts[via[at]].at {
			amount = min(amount, a.parts[via[at]].n)
		}

		a.Idle[end] -= amount
		added += amount
		if mask>>end&1 == 1 {
			a.parts = append(a.parts, assignedSeats{mask, amount, end})
			continue
		}
		for ; mask>>end&1 == 0; end = a.parts[via[end]].at {
			a.parts[via[end]].n -= amount
			a.put(a.parts[via[end]].mask, amount, end)
		}
		a.put(mask, amount, end)
	}
	return added
}

// findIdle searches breadth first for an idle seat, from the reservations of a mask to those into which their seats
// could move. For each of the latter, it sets via to the part that would move.
func (a *Assignment) findIdle(mask uint64, via *[MaxReservations]int) (at int, found bool) {
	seen := mask | a.stuck
	for level := mask &^ a.stuck; level != 0; {
		for rest := level; rest != 0; rest &= rest - 1 {
			if at := bits.TrailingZeros64(rest); a.Idle[at] > 0 {
				return at, true
			}
		}

		before := seen
		for i, part := range a.parts {
			if part.n == 0 || level>>part.at&1 == 0 {
				continue
			}
			for rest := part.mask &^ seen; rest != 0; rest &= rest - 1 {
				via[bits.TrailingZeros64(rest)] = i
			}
			seen |= part.mask
		}
		level = seen &^ before
	}
	a.stuck = seen
	return 0, false
}

func (a *Assignment) put(mask, n uint64, at int) {
	if i := slices.IndexFunc(a.parts, func(x assignedSeats) bool { return x.mask == mask && x.at == at }); i >= 0 {
		a.parts[i].n += n
	} else {
		a.parts = append(a.parts, assignedSeats{mask, n, at})
	}
}

// assign distributes a product's seats in use, and returns how many of them are in reservations.
func (a *Assignment) assign(product *fsmpb.PoolProduct, inUse base.Quantities) (n uint64) {
	for i, r := range product.GetReservations() {
		a.Idle[i] = r.Seats
	}
	a.parts = make([]assignedSeats, 0, len(inUse)+1)
	for _, x := range inUse {
		n += a.Add(maskOf(product, x.Name), x.N)
	}
	return n
}

// freeReservedSeats includes the seats that a monitored server reserves.
func (p *Pool) freeReservedSeats(x *fsmpb.PoolProduct, inUse base.Quantities) uint64 {
	reserved := lists.Sum(x.GetReservations(), (*fsmpb.Reservation).GetSeats)
	return p.Monitoring.GetReserved() + reserved - new(Assignment).assign(x, inUse)
}

// freeInReservation returns how many idle reserved seats the users of a set can get, after those of the sets in rivals
// have taken all that they can.
func (t *Tables) freeInReservation(p *Pool, product, reservation string, rivals ...string) uint64 {
	counts := t.UseOf(p).ofProduct(product)
	if reservation == "" || counts.freeReserved == 0 {
		return 0
	}

	var a Assignment
	x := p.Product(product)
	a.assign(x, counts.reservedInUse)
	for _, rival := range rivals {
		a.Add(maskOf(x, rival), math.MaxUint64)
	}
	return a.Add(maskOf(x, reservation), math.MaxUint64)
}

// fitsReservation reports whether a claim needs only reserved seats that the users of the sets in rivals can't use.
func (c *Claim) fitsReservation(t *Tables, rivals ...string) bool {
	return c.weight <= t.freeInReservation(c.pool, c.Ask.Product, c.reservation, rivals...)
}

func (t *Tables) seatsFromPool(p *Pool, product, reservation string, weight uint64) SeatCount {
	seats := SeatCount{Count: weight, reservation: reservation}
	if !isSet(reservation) {
		seats.reserved = min(t.freeInReservation(p, product, reservation), weight)
		if seats.reserved == 0 {
			seats.reservation = ""
		}
	}
	return seats
}

// reservable returns how much of the seats may count towards their reservations.
func (x SeatCount) reservable() uint64 {
	if isSet(x.reservation) {
		return x.Count
	}
	return x.reserved
}

// reservesAlike reports whether two definitions give everybody the same set of reservations.
func reservesAlike(old, next *Pool) bool {
	if old.lookup.reserved+next.lookup.reserved == 0 {
		return true
	}

	same := func(a, b *fsmpb.Reservation) bool { return a == b || proto.Equal(a, b) }
	differs := func(x *fsmpb.PoolProduct) bool {
		before := x.Reservations
		return len(before) > 0 && !slices.EqualFunc(before, next.Product(x.Name).GetReservations(), same)
	}
	return old.lookup.reserved == next.lookup.reserved && old.Domain() == next.Domain() &&
		old.TrustsCaller() == next.TrustsCaller() && !slices.ContainsFunc(old.Products, differs)
}

// rematchReservations gives a pool's seats in use the sets that their users match now. Shared seats go by their first
// session.
func (s *State) rematchReservations(p *Pool) {
	if !s.HasRule(rules.AllReservationsCount) {
		return
	}

	for _, occ := range s.occupants(p, func(*contracts.Contract) bool { return true }) {
		held, product := occ.held, p.Product(occ.product)
		held.reserved = 0
		switch {
		case occ.offer != nil:
			held.reservation = s.ReservationFor(p, product, occ.offer.Ask)
		case occ.holding != nil:
			held.reservation = s.HolderOf(p, s.sessionsOf(occ.holding.Key(), 1)[0]).reservationFor(product)
		case occ.lease.Standby() == nil:
			held.reservation = s.HolderOf(p, occ.lease).reservationFor(product)
		}
		if held != occ.held {
			s.addUse(p, occ.product, occ.held.reservedDelta().negative())
			s.addUse(p, occ.product, held.reservedDelta())
			s.setHeld(occ, held)
		}
	}
}

// reserverKey returns the entry of Tables.reservers for a lease or a project. That index groups the seats of a set by
// their weight, so that the weight of the older ones can be added up without reading them.
func reserverKey(pool, product string, held SeatCount, age uint64) PoolKey {
	return PoolKey{store.Hash64(pool + " " + product + held.reservation), held.Count, age}
}

func (l *Lease) reserverKey() PoolKey { return reserverKey(l.Pool, l.Product, l.Held, l.ID) }

func (x *Holding) reserverKey() PoolKey {
	age := uint64(x.SinceMs)<<20 | store.Hash64(x.rowKey())>>44 //nolint:gosec // G115: a time is not negative
	return reserverKey(x.Pool, x.Product, x.Held, age)
}

func (t *Tables) indexReserver(d store.Direction, held SeatCount, key func() PoolKey) {
	if isSet(held.reservation) {
		store.UpdateIndex(&t.reservers, d, key())
	}
}

// shownReservation returns how much of some seats is in reservations at present, and the name of the first of them. Of
// the seats with the same set, the oldest count as the reserved ones.
func (t *Tables) shownReservation(p *Pool, product string, held SeatCount, key func() PoolKey) (n uint64, name string) {
	if !isSet(held.reservation) {
		return held.reserved, held.reservation
	}

	own, older := key(), uint64(0)
	for first := range firstOfEachGroup(t.reservers, own.Pool) {
		if first.ID < own.ID {
			older += first.group * store.CountBetween(t.reservers, first, PoolKey{own.Pool, first.group, own.ID})
		}
	}

	var a Assignment
	x := p.Product(product)
	a.assign(x, t.UseOf(p).ofProduct(product).reservedInUse)
	for _, part := range a.parts {
		if part.mask != maskOf(x, held.reservation) {
			continue
		}
		if part.n > older {
			n = min(held.Count, n+part.n-older)
			name = cmp.Or(name, x.Reservations[part.at].Name)
		}
		older = contracts.Excess(older, part.n)
	}
	return n, name
}
