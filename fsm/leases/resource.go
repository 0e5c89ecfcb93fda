package leases

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A pool of shared resources has one product, and each of its seats is a numbered thing, such as a test rig. The pool
// decides a request by counting seats, like any other, and picks the numbers only when it creates the lease. Counting
// is not enough if a request names a resource, or if some are out of service. A reservation keeps a number of seats,
// not particular rigs: if 1 of 3 is reserved for QA and another is broken, Ann can't get 2 until it is repaired.

// SizeInService returns how many seats of a pool can be in use now. A resource that was taken out of service while in
// use still counts until its holder checks it in (rule V7).
func (t *Tables) SizeInService(p *pools.Pool) uint64 {
	if len(p.Seats) == 0 {
		return p.Size
	}
	size := uint64(len(p.Seats))
	for _, resource := range p.Lookup.OutOfService {
		if _, taken := t.HolderOfResource(p.ID, resource.Number); !taken {
			size--
		}
	}
	return size
}

// LeaseOnResource returns the lease that has the resource which a request names, or nil.
func (t *Tables) LeaseOnResource(p *pools.Pool, ask *fsmpb.Checkout) *Lease {
	resource := p.FindResource(ask.Seat)
	if resource == nil {
		return nil
	}
	id, _ := t.HolderOfResource(p.ID, resource.Number)
	l, _ := t.LeaseTable.Get(id)
	return l
}

// Suits reports whether a lease of pool p has the resource that a request names, and none that is out of service.
func (l *Lease) Suits(p *pools.Pool, ask *fsmpb.Checkout) bool {
	inLease := func(x *fsmpb.OwnSeat) bool { return slices.Contains(l.ResourceNumbers(), x.GetNumber()) }
	return (ask.Seat == "" || inLease(p.FindResource(ask.Seat))) && !slices.ContainsFunc(p.Lookup.OutOfService, inLease)
}

// AssignResources takes resources that are in service for a new lease: the one that the request names, then those that
// the user had before, and then the lowest free ones.
func (t *Tables) AssignResources(p *pools.Pool, l *Lease, ask *fsmpb.Checkout, reused []*Lease) {
	details := store.Edit(l.DetailsOrNone())
	needsMore := func() bool { return uint64(len(details.resourceNumbers)) < l.Held.Count }
	takeIfFree := func(seat *fsmpb.OwnSeat) {
		if seat == nil || seat.OutOfService != nil || !needsMore() {
			return
		}
		if _, taken := t.HolderOfResource(p.ID, seat.Number); !taken {
			t.indexResource(store.Add, resourceKey{pool: p.ID, number: seat.Number, leaseID: l.ID})
			details.resourceNumbers = append(details.resourceNumbers, seat.Number)
		}
	}
	takeIfFree(p.FindResource(ask.Seat))
	for _, n := range ask.Replaces.GetSeatNumbers() {
		takeIfFree(p.ResourceNumbered(n))
	}
	if t.HasRule(rules.ResourcesHaveNames) {
		for _, n := range slices.Concat(lists.Map(reused, (*Lease).ResourceNumbers)...) {
			takeIfFree(p.ResourceNumbered(n))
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
func (l *Lease) ResourceNumbers() []uint32 { return l.DetailsOrNone().resourceNumbers }

// HolderOfResource reports whether a resource is taken, and by which lease. lease is 0 if an offer has it.
func (t *Tables) HolderOfResource(pool uint64, n uint32) (lease uint64, taken bool) {
	x, taken := t.takenResources.Keys.Get(resourceKey{pool: pool, number: n})
	return x.leaseID, taken
}

// lowestFreeResource returns 1, or else the first gap. There is one, after the highest taken number.
func (t *Tables) lowestFreeResource(pool uint64) uint32 {
	if _, taken := t.HolderOfResource(pool, 1); !taken {
		return 1
	}
	gap, _ := store.FirstFrom(t.resourceGaps, resourceKey{pool: pool, number: 1})
	return gap.number
}

// indexResource marks a number as taken or free, even twice. Taking 3 closes any gap at 3, and opens one at 4 if 4 is
// free. Freeing 3 does the reverse.
func (t *Tables) indexResource(d store.Direction, x resourceKey) {
	store.UpdateIndex(&t.takenResources, d, x)
	if _, taken := t.HolderOfResource(x.pool, x.number-1); taken {
		store.UpdateIndex(&t.resourceGaps, -d, resourceKey{pool: x.pool, number: x.number})
	}
	if _, taken := t.HolderOfResource(x.pool, x.number+1); !taken {
		store.UpdateIndex(&t.resourceGaps, d, resourceKey{pool: x.pool, number: x.number + 1})
	}
}

// IndexOfferedResource marks a resource as taken by an offer, or as free again.
func (t *Tables) IndexOfferedResource(d store.Direction, pool uint64, number uint32) {
	t.indexResource(d, resourceKey{pool: pool, number: number})
}

// StillSuits is suits, and also requires that the pool still has all the lease's resources.
func (l *Lease) StillSuits(p *pools.Pool, ask *fsmpb.Checkout) bool {
	removed := func(n uint32) bool { return p.ResourceNumbered(n) == nil }
	return l.Suits(p, ask) && !slices.ContainsFunc(l.ResourceNumbers(), removed)
}
