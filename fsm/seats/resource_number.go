package seats

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A pool of shared resources has one product, and each of its seats is a numbered thing, such as a test rig. The pool
// decides a request by counting seats, like any other, and picks the numbers only when it creates the lease. Counting
// is not enough if a request names a resource, or if some are out of service. A reservation keeps a number of seats,
// not particular rigs: if 1 of 3 is reserved for QA and another is broken, Ann can't get 2 until it is repaired.

// sizeInService returns how many seats of a pool can be in use now. A resource that was taken out of service while in
// use still counts until its holder checks it in (rule V7).
func (t *Tables) sizeInService(p *Pool) uint64 {
	if len(p.Seats) == 0 {
		return p.Size
	}
	size := uint64(len(p.Seats))
	for _, resource := range p.lookup.outOfService {
		if _, taken := t.holderOfResource(p.ID, resource.Number); !taken {
			size--
		}
	}
	return size
}

func (t *Tables) resourceToRepair(p *Pool, ask *fsmpb.Checkout, reservation string) *fsmpb.OwnSeat {
	if len(p.lookup.outOfService) == 0 {
		return nil
	}
	if resource := p.findResource(ask.Seat); resource.GetOutOfService() != "" {
		return resource
	}
	reservedForOthers := ReservedSeats(p.Products[0], reservation)
	if ask.Count <= seatsReservedFor(p.Products[0], reservation) && t.HasRule(rules.ReservationsGiveWay) {
		// A request that fits into its own reservation needn't leave seats for the other reservations (rule P7).
		reservedForOthers = 0
	}
	if ask.Count+reservedForOthers+uint64(len(p.lookup.outOfService)) > p.Size {
		// Too few are in service: Ann's 2 + 1 reserved + 1 broken exceed 3. Any repair would help, so name the first.
		return p.lookup.outOfService[0]
	}
	return nil
}

func (t *Tables) awaitedRepair(p *Pool, ticket *Ticket) *fsmpb.OwnSeat {
	if len(p.lookup.outOfService) == 0 {
		return nil
	}
	return t.resourceToRepair(p, ticket.Ask, t.waiterKeyOf(p, ticket).reservation)
}

// awaitedResource returns why a claim must wait for one particular resource, which is in use or out of service (rules
// V6, V7), or nil. The resources of the lease own, which may be nil, count as free.
func (t *Tables) awaitedResource(c *Claim, own *Lease) *Shortage {
	if resource := t.resourceToRepair(c.pool, c.Ask, c.reservation); resource != nil {
		return &Shortage{Code: refusals.SeatOutOfService, awaitedResource: resource}
	}
	if resource := c.pool.findResource(c.Ask.Seat); resource != nil {
		if lease, taken := t.holderOfResource(c.pool.ID, resource.Number); taken && (own == nil || own.ID != lease) {
			return &Shortage{Code: refusals.SeatInUse, awaitedResource: resource}
		}
	}
	return nil
}

// isOverbooked reports whether a pool has more reserved seats than seats in service (rule P7).
func (t *Tables) isOverbooked(p *Pool) bool {
	return len(p.lookup.outOfService) > 0 && t.HasRule(rules.ReservationsGiveWay) &&
		ReservedSeats(p.Products[0], "")+uint64(len(p.lookup.outOfService)) > p.Size
}

func (t *Tables) leaseOnResource(p *Pool, ask *fsmpb.Checkout) *Lease {
	resource := p.findResource(ask.Seat)
	if resource == nil {
		return nil
	}
	id, _ := t.holderOfResource(p.ID, resource.Number)
	l, _ := t.LeaseTable.Get(id)
	return l
}

// needsRoomForResource reports whether later requests must leave room, which means one free seat, for a claim that
// waits for a named resource (rule V6). The caller has found that the resource is taken, by a lease or an offer.
//
// Say all 3 rigs work, and Ann waits for rig 1. She needs both that rig and an unreserved seat:
//
//	rig 1 is held with   its check-in frees            so later requests
//	an unreserved seat   the rig and a seat for Ann    may take all free seats
//	QA's reserved seat   the rig and a seat for QA     must leave Ann one unreserved seat
func (t *Tables) needsRoomForResource(c *Claim) bool {
	p := c.pool
	if len(p.Products[0].Reservations) == 0 || !t.HasRule(rules.TicketsKeepTheirRoom) {
		return false
	}
	holder := t.leaseOnResource(p, c.Ask)
	if holder == nil {
		return true // An offer has the resource, possibly under another reservation.
	}
	reserved, name := t.shownReservation(p, holder.Product, holder.Held, holder.reserverKey)
	return reserved == holder.Held.Count && maskOf(c.product, name)&maskOf(c.product, c.reservation) == 0
}

// takesRoomOf reports whether a later claim would take the seat that is kept for a ticket like Ann's. While QA holds
// rig 1, Bob may have one of the 2 unreserved seats, but not both. Only one is kept, however many tickets wait.
func (t *Tables) takesRoomOf(ticketReservations []string, c *Claim) bool {
	// A ticket competes with the claim if they have a reservation in common, or if both need unreserved seats.
	competes := func(reservation string) bool {
		return reservation == c.reservation || maskOf(c.product, reservation)&maskOf(c.product, c.reservation) != 0 ||
			t.freeInReservation(c.pool, c.Ask.Product, reservation) == 0 && !c.fitsReservation(t)
	}
	return slices.ContainsFunc(ticketReservations, competes) &&
		(t.awaitedResource(c, nil) != nil || t.poolShortage(c.pool, c.product, c.reservation, c.weight+1) != nil)
}

func (p *Pool) canReuse(l *Lease, ask *fsmpb.Checkout) bool {
	inLease := func(x *fsmpb.OwnSeat) bool { return slices.Contains(l.ResourceNumbers(), x.GetNumber()) }
	return (ask.Seat == "" || inLease(p.findResource(ask.Seat))) && !slices.ContainsFunc(p.lookup.outOfService, inLease)
}

// WithdrawOffersWithoutSeat puts tickets back into the queue if their offers can't be honoured any more, the latest
// first. That happens when an offered rig breaks, or when a pool that monitors another license server shrinks.
func (s *State) WithdrawOffersWithoutSeat(p *Pool) {
	// A pool that monitors another license server has a resource contract too.
	if !contracts.IsResourceContract(p.Contract) || !s.HasRule(rules.ResourcesHaveNames) {
		return
	}
	for _, ticket := range slices.Backward(s.PoolTickets(p, math.MaxInt)) {
		if !ticket.Offered || s.ticketExpired(ticket) {
			continue
		}
		// The resource that the ticket named may have been removed or renumbered.
		resource := p.findResource(ticket.Ask.Seat)
		lost := resource.GetNumber() != ticket.ResourceNumber || resource.GetOutOfService() != ""
		if lost || s.UseOf(p).Used+p.Monitoring.GetReserved() > s.sizeInService(p) {
			s.returnToQueues(p, ticket)
		}
	}
}

// assignResources takes resources that are in service for a new lease: the one that the request names, then those that
// the user had before, and then the lowest free ones.
func (t *Tables) assignResources(c *Claim, l *Lease) {
	p := c.pool
	details := store.Edit(l.details())
	needsMore := func() bool { return uint64(len(details.resourceNumbers)) < l.Held.Count }
	takeIfFree := func(seat *fsmpb.OwnSeat) {
		if seat == nil || seat.OutOfService != nil || !needsMore() {
			return
		}
		if _, taken := t.holderOfResource(p.ID, seat.Number); !taken {
			t.indexResource(store.Add, resourceKey{pool: p.ID, number: seat.Number, leaseID: l.ID})
			details.resourceNumbers = append(details.resourceNumbers, seat.Number)
		}
	}
	takeIfFree(p.findResource(c.Ask.Seat))
	for _, n := range c.Ask.Replaces.GetSeatNumbers() {
		takeIfFree(p.resourceNumbered(n))
	}
	if t.HasRule(rules.ResourcesHaveNames) {
		for _, n := range slices.Concat(lists.Map(c.reusedLeases(), (*Lease).ResourceNumbers)...) {
			takeIfFree(p.resourceNumbered(n))
		}
	}
	for i := 0; i < len(p.Seats) && needsMore(); i++ {
		takeIfFree(p.Seats[i])
	}
	for needsMore() { // a pool that doesn't list its resources has only numbers
		takeIfFree(&fsmpb.OwnSeat{Number: t.lowestFreeResource(p.ID)})
	}
	slices.Sort(details.resourceNumbers)
	l.Details = details
}

// resourceKey is the index key for one of a pool's shared resources (rule V5).
type resourceKey struct {
	pool    uint64
	number  uint32
	leaseID uint64 // the lease that has the resource, or 0; less ignores it
}

func (a resourceKey) less(b resourceKey) bool {
	return a.pool < b.pool || a.pool == b.pool && a.number < b.number
}

// ResourceNumbers returns the numbers of the lease's shared resources in ascending order, or nil (rule V5).
func (l *Lease) ResourceNumbers() []uint32 { return l.details().resourceNumbers }

// holderOfResource reports whether a resource is taken, and by which lease. lease is 0 if an offer has it.
func (t *Tables) holderOfResource(pool uint64, n uint32) (lease uint64, taken bool) {
	x, taken := t.TakenSeatNumbers.Keys.Get(resourceKey{pool: pool, number: n})
	return x.leaseID, taken
}

// lowestFreeResource returns 1, or else the first gap. There is one, after the highest taken number.
func (t *Tables) lowestFreeResource(pool uint64) uint32 {
	if _, taken := t.holderOfResource(pool, 1); !taken {
		return 1
	}
	gap, _ := store.FirstFrom(t.SeatNumberGaps, resourceKey{pool: pool, number: 1})
	return gap.number
}

// indexResource marks a number as taken or free, even twice. Taking 3 closes any gap at 3, and opens one at 4 if 4 is
// free. Freeing 3 does the reverse.
func (t *Tables) indexResource(d store.Direction, x resourceKey) {
	store.UpdateIndex(&t.TakenSeatNumbers, d, x)
	if _, taken := t.holderOfResource(x.pool, x.number-1); taken {
		store.UpdateIndex(&t.SeatNumberGaps, -d, resourceKey{pool: x.pool, number: x.number})
	}
	if _, taken := t.holderOfResource(x.pool, x.number+1); !taken {
		store.UpdateIndex(&t.SeatNumberGaps, d, resourceKey{pool: x.pool, number: x.number + 1})
	}
}

// indexOfferedResource marks the resource that is offered to a ticket, if any, as taken or free. x may be nil.
func (t *Tables) indexOfferedResource(d store.Direction, x *Ticket) {
	if x != nil && x.ResourceNumber != 0 {
		t.indexResource(d, resourceKey{pool: x.PoolID, number: x.ResourceNumber})
	}
}
