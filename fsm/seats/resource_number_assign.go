package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// In a pool of shared resources, each seat is a thing such as a test rig or a phone (fsmpb.OwnSeat), and has a number.
// The pool may list its resources with their names in Pool.Seats. This file keeps track of the numbers that are taken.
//
// The pool decides whether to grant a request by counting seats, like any other pool. It picks the numbers only when it
// creates the lease, and the counts guarantee that enough numbers are free. An offer to a ticket (a queued request)
// therefore has no number, unless the ticket asks for one particular resource.

// assignResources picks the resources for a new lease, and marks them as taken. It prefers the resource that the
// request names, then those that the user had before, and then the lowest free ones. It skips any that are out of
// service.
func (t *Tables) assignResources(r *Request, l *Lease) {
	p := r.pool
	details := new(LeaseDetails)
	if l.Details != nil {
		details = store.Edit(l.Details)
	}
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
	takeIfFree(p.findResource(r.Ask.Seat))
	for _, n := range r.Ask.Replaces.GetSeatNumbers() {
		takeIfFree(p.resourceNumbered(n))
	}
	if r.reusedLease != nil && t.HasRule(rules.ResourcesHaveNames) {
		for _, n := range r.reusedLease.ResourceNumbers() {
			takeIfFree(p.resourceNumbered(n))
		}
	}
	for i := 0; i < len(p.Seats) && needsMore(); i++ {
		takeIfFree(p.Seats[i])
	}
	// A pool that doesn't list its resources has only numbers.
	for needsMore() {
		takeIfFree(&fsmpb.OwnSeat{Number: t.lowestFreeResource(p.ID)})
	}
	slices.Sort(details.resourceNumbers)
	l.Details = details
}

// resourceKey is the index key for one of a pool's shared resources (rule V5).
type resourceKey struct {
	pool   uint64
	number uint32
	// leaseID is the id of the lease that has the resource, or 0 if no lease has it. less ignores this field.
	leaseID uint64
}

func (a resourceKey) less(b resourceKey) bool {
	return a.pool < b.pool || a.pool == b.pool && a.number < b.number
}

// ResourceNumbers returns the numbers of the lease's shared resources in ascending order, or nil (rule V5).
func (l *Lease) ResourceNumbers() []uint32 {
	if l.Details == nil {
		return nil
	}
	return l.Details.resourceNumbers
}

// holderOfResource reports whether a resource is taken, and by which lease. lease is 0 if an offer has it.
func (t *Tables) holderOfResource(pool uint64, n uint32) (lease uint64, taken bool) {
	x, taken := t.TakenSeatNumbers.Keys.Get(resourceKey{pool: pool, number: n})
	return x.leaseID, taken
}

// lowestFreeResource returns a pool's lowest free number: 1, or else the first gap. A gap is a free number after a
// taken one.
func (t *Tables) lowestFreeResource(pool uint64) uint32 {
	if _, taken := t.holderOfResource(pool, 1); !taken {
		return 1
	}
	// The search always succeeds, because the number after the highest taken one is a gap.
	gap, _ := t.SeatNumberGaps.FirstFrom(resourceKey{pool: pool, number: 1})
	return gap.number
}

// indexResource marks a number as taken (store.Add) or free (store.Remove). Doing so twice changes nothing.
// It also updates the gaps: taking 3 closes any gap at 3, and opens one at 4 if 4 is free.
// Freeing 3 does the reverse.
func (t *Tables) indexResource(d store.Direction, x resourceKey) {
	store.UpdateIndex(&t.TakenSeatNumbers, d, x)
	if _, taken := t.holderOfResource(x.pool, x.number-1); taken {
		opposite := -d
		store.UpdateIndex(&t.SeatNumberGaps, opposite, resourceKey{pool: x.pool, number: x.number})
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
