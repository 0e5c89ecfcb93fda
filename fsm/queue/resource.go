package queue

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// An offer keeps particular resources, but can move to others until it is claimed (rule V10). Suppose that Ann accepts
// any rig and is offered the only one with CAN. Then a plain rig becomes free, and Bob asks for CAN. Ann's offer moves
// to the plain rig, and both can work. Such a chain of moves is an augmenting path of a bipartite matching.

// MaxOffersMoved is how many offered resources one request examines for a move.
const MaxOffersMoved = 64

// ResourceRequest asks for particular resources of a pool.
type ResourceRequest struct {
	Pool     *pools.Pool
	Ask      *fsmpb.Checkout
	Own      []uint32          // the resources that the request gives back, and prefers
	HeldBack pools.ResourceSet // those that earlier tickets wait for
}

// resourceSearch plans the moves that free enough resources for a request. It doesn't change the tables.
type resourceSearch struct {
	tables *Tables
	pool   *pools.Pool
	// free and movable have the resources that nobody has and those that are offered, unless they are held back.
	free, movable pools.ResourceSet
	tried         pools.ResourceSet // the offered resources that the search for the current chain has reached
	steps         int
	moves         []offerMove
	planned       []filledSlot // the slots that the search has filled or moved, the latest last

	chosen    []uint32          // the resources that the request gets in any case
	available pools.ResourceSet // those from which it gets the rest
}

type offerMove struct {
	ticket   *Ticket
	from, to uint32
}

// slot is one seat of an offer, or of the request itself if ticket is nil.
type slot struct {
	ticket  *Ticket
	accepts pools.ResourceSet
}

type filledSlot struct {
	slot
	number uint32
}

// CountAvailable returns how many matching resources a request could get now, up to the number that it asks for.
func (t *Tables) CountAvailable(r ResourceRequest) uint64 {
	search := t.searchResources(r)
	return min(uint64(len(search.chosen))+search.available.Len(), r.Ask.Count)
}

// WantedResources returns the resources that a request would get in any case, above all those that it has had before.
func (t *Tables) WantedResources(r ResourceRequest) []uint32 { return t.searchResources(r).chosen }

// ResourcesToKeep returns what later requests must leave to a request with several parts, so that it loses none of the
// parts that it could have now (rule V13).
func (t *Tables) ResourcesToKeep(r ResourceRequest) pools.ResourceSet {
	filled := t.searchResources(r).planned
	return pools.SetOf(lists.Map(filled, func(x filledSlot) uint32 { return x.number })...)
}

// ChooseResources returns the resources for a lease or an offer in ascending order, and moves other offers off them.
// The request's own resources must be free by now. put stores a changed offer.
func (s *State) ChooseResources(r ResourceRequest, put func(old, next *Ticket)) []uint32 {
	search := s.searchResources(r)
	for _, move := range search.moves {
		old := s.ticketTable.Row(move.ticket.ID)
		next := store.Edit(old)
		next.Resources = old.Resources.Without(pools.SetOf(move.from)).Or(pools.SetOf(move.to))
		put(old, next)
	}

	missing := r.Ask.Count - uint64(len(search.chosen))
	numbers := slices.Concat(search.chosen, s.leastNeeded(r.Pool, search.available, missing))
	// The first rules honour an offer although its pool has shrunk.
	for n := uint32(1); uint64(len(numbers)) < r.Ask.Count; n++ {
		if _, taken := s.HolderOfResource(r.Pool.ID, n); !taken && !slices.Contains(numbers, n) {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return numbers
}

// ResourcesToOffer is ChooseResources for an offer in any kind of pool.
func (s *State) ResourcesToOffer(r ResourceRequest, put func(old, next *Ticket)) pools.ResourceSet {
	if r.Pool.HasResources() && s.HasRule(rules.RequestsSelectResources) {
		return pools.SetOf(s.ChooseResources(r, put)...)
	}
	return earlierOfferedResources(r)
}

func (t *Tables) searchResources(r ResourceRequest) *resourceSearch {
	p := r.Pool
	wanted := slices.Concat(r.Ask.Replaces.GetSeatNumbers(), r.Own)
	usable := p.InService().Without(r.HeldBack.Without(pools.SetOf(wanted...)))
	taken, offered := t.TakenResources(p)
	x := &resourceSearch{
		tables: t, pool: p, free: usable.Without(taken.Without(pools.SetOf(r.Own...))), movable: usable.And(offered),
	}

	matching := p.Matching(r.Ask)
	if slots := p.Slots(r.Ask); slots != nil {
		x.fillSlots(slots, pools.SetOf(wanted...).And(matching))
		return x
	}
	for _, n := range wanted {
		if uint64(len(x.chosen)) < r.Ask.Count && matching.Has(n) && (x.free.Has(n) || x.vacate(n)) {
			x.choose(n)
		}
	}
	x.available = x.free.And(matching)
	x.free = x.free.Without(x.available) // to move an offer to one of those would gain nothing
	for n := range x.movable.And(matching).Numbers {
		if uint64(len(x.chosen))+x.available.Len() >= r.Ask.Count || len(x.free) == 0 || x.steps == MaxOffersMoved {
			break
		}
		if x.vacate(n) {
			x.choose(n)
		}
	}
	return x
}

func (x *resourceSearch) choose(n uint32) {
	x.chosen = append(x.chosen, n)
	x.free = x.free.Without(pools.SetOf(n))
	x.tried = nil
}

// fillSlots chooses resources for as many slots of the request as possible, and prefers the wanted ones. The request's
// own slots can move too: if Ann needs any rig and one with CAN, the first must leave the only CAN rig to the second.
func (x *resourceSearch) fillSlots(slots []pools.ResourceSet, wanted pools.ResourceSet) {
	for n := range wanted.Without(x.free).Numbers {
		x.tried = nil
		if x.vacate(n) {
			x.free = x.free.Or(pools.SetOf(n))
		}
	}
	numbers := pools.Assign(slots, wanted.And(x.free))
	for i, n := range numbers {
		x.fill(slot{accepts: slots[i]}, n)
	}
	for i, n := range numbers {
		x.tried = nil
		if n == 0 {
			x.fill(slot{accepts: slots[i]}, x.findResource(slots[i]))
		}
	}

	for _, filled := range x.planned {
		if x.slotOn(filled.number).ticket == nil {
			lists.AddOnce(&x.chosen, filled.number)
		}
	}
}

// fill plans that a slot has a resource, unless its number is 0.
func (x *resourceSearch) fill(s slot, n uint32) {
	if n != 0 {
		x.planned = append(x.planned, filledSlot{s, n})
		x.free = x.free.Without(pools.SetOf(n))
		x.movable = x.movable.Or(pools.SetOf(n))
	}
}

// findResource returns a free resource among the accepted ones, or else one that it could vacate, or else 0.
func (x *resourceSearch) findResource(accepted pools.ResourceSet) uint32 {
	if free := x.tables.leastNeeded(x.pool, accepted.And(x.free), 1); len(free) > 0 {
		return free[0]
	}
	return lists.First(lists.Where(accepted.And(x.movable).Without(x.tried).Numbers, x.vacate))
}

// vacate tries to move the slot that has a resource to another, and reports whether it could.
func (x *resourceSearch) vacate(n uint32) bool {
	if !x.movable.Has(n) || x.tried.Has(n) {
		return false
	}
	s := x.slotOn(n)
	if s.ticket != nil {
		if x.steps == MaxOffersMoved {
			return false
		}
		x.steps++
	}
	x.tried = x.tried.Or(pools.SetOf(n))

	to := x.findResource(s.accepts)
	if to == 0 {
		return false
	}
	if s.ticket != nil {
		x.moves = append(x.moves, offerMove{s.ticket, n, to})
	}
	x.movable = x.movable.Without(pools.SetOf(n))
	x.fill(s, to)
	return true
}

// slotOn returns the slot that has a resource after the planned moves.
func (x *resourceSearch) slotOn(n uint32) slot {
	for _, filled := range slices.Backward(x.planned) {
		if filled.number == n {
			return filled.slot
		}
	}

	ticket := x.tables.OfferOn(x.pool, n)
	slots := x.pool.Slots(ticket.Ask)
	if slots == nil {
		return slot{ticket, x.pool.Matching(ticket.Ask)}
	}
	if i := slices.Index(pools.Assign(slots, ticket.Resources), n); i >= 0 {
		return slot{ticket, slots[i]}
	}
	return slot{ticket: ticket} // the offer is about to be withdrawn
}

// OfferOn returns the ticket whose offer has a resource, or nil.
func (t *Tables) OfferOn(p *pools.Pool, n uint32) *Ticket {
	return t.ticketTable.Row(t.TicketOnResource(p.ID, n))
}
