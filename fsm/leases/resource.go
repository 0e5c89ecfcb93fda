package leases

import (
	"iter"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// A pool of shared resources has one product, and each of its seats is a numbered thing, such as a test rig. A
// reservation keeps a number of seats, not particular rigs: if 1 of 3 is reserved for QA and another is broken, Ann
// can't get 2 until it is repaired.

// SizeInService returns how many seats of a pool can be in use now. A resource that was taken out of service while in
// use still counts until its holder checks it in (rule V7).
func (t *Tables) SizeInService(p *pools.Pool) uint64 {
	if len(p.Lookup.OutOfService) == 0 {
		return p.Size
	}
	taken, _ := t.TakenResources(p)
	return p.Size - p.Lookup.OutOfService.Without(taken).Len()
}

// LeasesOnResources yields for each of some resources the lease that has it, if any.
func (t *Tables) LeasesOnResources(p *pools.Pool, set pools.ResourceSet) iter.Seq[*Lease] {
	return func(yield func(*Lease) bool) {
		taken, offered := t.TakenResources(p)
		for n := range set.And(taken).Without(offered).Numbers {
			id, _ := t.HolderOfResource(p.ID, n)
			if l, ok := t.leaseTable.Get(id); ok && !yield(l) {
				return
			}
		}
	}
}

// Suits reports whether a request could take over a lease of pool p. None of the lease's resources may be out of
// service, and either all of them or enough for the request must match.
func (l *Lease) Suits(p *pools.Pool, ask *fsmpb.Checkout) bool {
	if !pools.Selects(ask) && len(p.Lookup.OutOfService) == 0 {
		return true
	}
	own := pools.SetOf(l.ResourceNumbers()...)
	matches := !pools.Selects(ask) || p.CountUsable(ask, own) >= max(min(own.Len(), ask.Count), 1)
	return matches && len(own.And(p.Lookup.OutOfService)) == 0
}

// StillSuits is Suits, and also requires that the pool still has all the lease's resources.
func (l *Lease) StillSuits(p *pools.Pool, ask *fsmpb.Checkout) bool {
	removed := func(n uint32) bool { return p.ResourceNumbered(n) == nil }
	return l.Suits(p, ask) && !slices.ContainsFunc(l.ResourceNumbers(), removed)
}

// ResourceNumbers returns the numbers of the lease's shared resources in ascending order, or nil (rule V5).
func (l *Lease) ResourceNumbers() []uint32 { return l.DetailsOrNone().resourceNumbers }

// SetResources gives a new lease its shared resources, in ascending order.
func (l *Lease) SetResources(numbers []uint32) {
	l.Details = store.Edit(l.DetailsOrNone())
	l.Details.resourceNumbers = numbers
}

// resourceKey is the index key for one of a pool's shared resources (rule V5).
type resourceKey struct {
	pool   uint64
	number uint32
	// One of these has the resource. less ignores them.
	leaseID, ticketID uint64
}

func (a resourceKey) less(b resourceKey) bool {
	return a.pool < b.pool || a.pool == b.pool && a.number < b.number
}

// resourceUse has the resources of a pool that leases or offers have taken, and those of the offers alone.
type resourceUse struct{ taken, offered pools.ResourceSet }

// Equal lets a recount compare the index.
func (a resourceUse) Equal(b resourceUse) bool {
	return slices.Equal(a.taken, b.taken) && slices.Equal(a.offered, b.offered)
}

// TakenResources returns the resources of a pool that leases or offers have, and those of the offers alone.
func (t *Tables) TakenResources(p *pools.Pool) (taken, offered pools.ResourceSet) {
	use, _ := t.resourceUses.Get(p.ID)
	return use.taken, use.offered
}

// HolderOfResource reports whether a resource is taken, and by which lease. lease is 0 if an offer has it.
func (t *Tables) HolderOfResource(pool uint64, n uint32) (lease uint64, taken bool) {
	x, taken := t.takenResources.Keys.Get(resourceKey{pool: pool, number: n})
	return x.leaseID, taken
}

// TicketOnResource returns the id of the ticket whose offer has a resource, or 0.
func (t *Tables) TicketOnResource(pool uint64, n uint32) uint64 {
	x, _ := t.takenResources.Keys.Get(resourceKey{pool: pool, number: n})
	return x.ticketID
}

// IndexOfferedResources marks resources as taken by a ticket's offer, or as free again.
func (s *State) IndexOfferedResources(d store.Direction, pool, ticket uint64, set pools.ResourceSet) {
	s.indexResources(d, resourceKey{pool: pool, ticketID: ticket}, set)
}

func (s *State) indexResources(d store.Direction, holder resourceKey, set pools.ResourceSet) {
	if len(set) == 0 {
		return
	}
	for holder.number = range set.Numbers {
		s.UpdateIndex(&s.takenResources, d, holder)
	}

	use, _ := s.resourceUses.Get(holder.pool)
	switch {
	case d == store.Remove:
		use = resourceUse{use.taken.Without(set), use.offered.Without(set)}
	case holder.ticketID == 0:
		use = resourceUse{use.taken.Or(set), use.offered.Without(set)}
	default:
		use = resourceUse{use.taken.Or(set), use.offered.Or(set)}
	}
	s.SetOrDelete(len(use.taken) > 0, &s.resourceUses, holder.pool, use)
}
