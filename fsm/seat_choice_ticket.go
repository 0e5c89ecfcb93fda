package fsm

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// A ticket whose request named no pool stands in the queue of every pool that could serve it (rule
// Q7). Its turn gives it the same place in each. It is still one row, which belongs to one pool, its
// home. The other pools count and index it as they do their own tickets.

// ticketChoice is what a ticket has if its request named no pool. It is immutable.
type ticketChoice struct {
	// among is the caller's scope and the vendor.
	among *fsmpb.Choice
	// others holds the ids of the pools in which it waits besides its home, in ascending order. An
	// offer has none.
	others []uint64
	// wakeMs is the wall time at which the contract of a further pool starts, or 0.
	wakeMs int64
}

// queues returns the ids of the pools in which a ticket stands, its home first.
func (t *Ticket) queues() []uint64 {
	if t.choice == nil {
		return []uint64{t.pool}
	}
	return append([]uint64{t.pool}, t.choice.others...)
}

func (t *Ticket) standsIn(pool uint64) bool {
	_, found := slices.BinarySearch(t.choice.others, pool)
	return found || t.pool == pool
}

// askIn returns a ticket's request as it would be in one of its pools.
func (t *Ticket) askIn(p *Pool) *fsmpb.Checkout {
	if t.pool == p.ID {
		return t.Ask
	}
	ask := clone(t.Ask)
	ask.Pool = p.Name
	return ask
}

func choosersOf(vendor, product string) string { return vendor + "\x00" + product }

// indexChoice adds a ticket to the queues of its other pools, or removes it from them.
func (t *tables) indexChoice(d direction, x *Ticket) {
	updateIndex(&t.choosers, d, owned{choosersOf(x.choice.among.GetVendor(), x.Ask.Product), x.ID})
	if x.choice.wakeMs != 0 {
		updateIndex(&t.due, d, deadline{ms: x.choice.wakeMs, kind: ticketWakes, id: x.ID})
	}
	t.extraPlaces += int(d) * len(x.choice.others)
	for _, id := range x.choice.others {
		p := t.poolNumbered(id)
		t.indexPlace(d, id, x)
		t.indexWaiting(d, p, x)
		t.shiftUse(p, x.Ask.Product, useDelta{waiting: int64(d)})
	}
}

// waitAnywhere lets a new ticket wait in all pools of a choice. The vendor of its first pool stays
// its vendor, whoever sells a product of that name later.
func (s *State) waitAnywhere(t *Ticket, c *fsmpb.Choice) *Ticket {
	vendor := VendorOf(s.poolNumbered(t.pool).Contract)
	among := &fsmpb.Choice{Pools: c.Pools, Site: c.Site, Customer: c.Customer, Vendor: &vendor}
	for _, id := range c.VendorKeys {
		// One key is enough to remember that the program needs a proof.
		if owner, known := s.VendorOfKey(id); known && owner == vendor {
			among.VendorKeys = []string{id}
		}
	}
	pools, wakeMs := s.queuesFor(t, among)
	return s.requeue(t, among, pools, wakeMs)
}

// queuesFor returns the pools that could serve a ticket, active or not, in the order of trying.
// wakeMs is when the contract of a further one starts, or 0.
func (t *tables) queuesFor(x *Ticket, among *fsmpb.Choice) (pools []uint64, wakeMs int64) {
	x = edit(x)
	x.Offered = false
	for _, p := range t.candidates(among, x.Ask) {
		switch refusal := t.standingRefusal(p, x); {
		case refusal == nil:
			pools = append(pools, p.ID)
		case refusal.Code == string(ContractPending):
			wakeMs = min(cmp.Or(wakeMs, t.startOf(p, x.Ask)), t.startOf(p, x.Ask))
		}
	}
	return pools, wakeMs
}

// startOf returns when the contract starts that a request waits for in a pool.
func (t *tables) startOf(p *Pool, ask *fsmpb.Checkout) int64 {
	return t.leadContract(p, ask).startMs()
}

// spread puts a waiting ticket into the queues that could serve it now.
func (s *State) spread(t *Ticket) {
	pools, wakeMs := s.queuesFor(t, t.choice.among)
	s.requeue(t, t.choice.among, pools, wakeMs)
}

// requeue makes a waiting ticket stand in exactly the given pools. It keeps its home if that is
// among them, and moves to the first one otherwise. If there is none, the ticket stays where it is
// until those pools turn it away.
func (s *State) requeue(old *Ticket, among *fsmpb.Choice, pools []uint64, wakeMs int64) *Ticket {
	if len(pools) == 0 {
		pools = old.queues()
	}
	from, next, was := s.poolNumbered(old.pool), edit(old), old.queues()
	to := from
	if !slices.Contains(pools, from.ID) {
		to = s.poolNumbered(pools[0])
		next.pool, next.Ask = to.ID, old.askIn(to)
	}
	others := slices.DeleteFunc(slices.Sorted(slices.Values(pools)), func(id uint64) bool { return id == to.ID })
	next.choice = &ticketChoice{among, others, wakeMs}
	for _, id := range pools {
		if p := s.poolNumbered(id); !slices.Contains(was, id) {
			s.arrivals = append(s.arrivals, poolKey{pool: id, id: old.ID})
			if addOnce(&s.stirred, id); s.use(p).waiting == 0 {
				s.beginPace(p)
			}
		}
	}
	s.reindexTicket(from, old, nil)
	s.shiftUse(from, old.Ask.Product, useDelta{waiting: -1})
	s.tickets.set(&s.digest, next.ID, next)
	s.reindexTicket(to, nil, next)
	s.shiftUse(to, next.Ask.Product, useDelta{waiting: 1})
	s.leftQueues(slices.DeleteFunc(was, next.standsIn))
	if to != from {
		s.tellMove(next)
	}
	return next
}

// leftQueues notes that a ticket has left some pools, where it may have held others back.
func (s *State) leftQueues(pools []uint64) {
	for _, id := range pools {
		addOnce(&s.stirred, id)
		s.unmarkEnding(s.poolNumbered(id))
	}
}

// inviteArrivals lets the tickets that have come to a pool join their holdings there (rule H3).
func (s *State) inviteArrivals() {
	for len(s.arrivals) > 0 {
		k := s.arrivals[0]
		s.arrivals = s.arrivals[1:]
		if t, _ := s.tickets.get(k.id); t.waits() && t.standsIn(k.pool) {
			p := s.poolNumbered(k.pool)
			s.invite(p, t.askIn(p))
		}
	}
}

// followHolding turns an offer into an invitation if its holding has opened in another pool
// meanwhile, so that a project or person doesn't take a second seat.
func (s *State) followHolding(t *Ticket, from *Pool) (*Ticket, *Pool) {
	joins := func(p *Pool) bool {
		r := &request{t: &s.tables, ask: t.askIn(p), by: s.limited(s.actor), claims: t.ID}
		return r.decide(claiming) == nil && r.holding != nil
	}
	if s.holdings.len() == 0 || joins(from) {
		return t, from
	}
	pools := s.candidates(t.choice.among, t.Ask)
	i := slices.IndexFunc(pools, joins)
	if i < 0 {
		return t, from
	}
	return s.offer(pools[i], s.withdraw(from, t), seats{}), pools[i]
}

// turnAway takes a ticket out of a pool that can't serve it, and reports whether that ended it. A
// ticket whose request named no pool keeps its place in the others.
func (s *State) turnAway(p *Pool, t *Ticket, cause fsmpb.SeatCause) (ended bool) {
	if t.choice != nil && (!t.Offered || !s.ticketOver(t)) {
		pools, wakeMs := s.queuesFor(t, t.choice.among)
		if pools = slices.DeleteFunc(pools, func(id uint64) bool { return id == p.ID }); len(pools) > 0 {
			if t.Offered {
				t = s.withdraw(p, t)
			}
			s.requeue(t, t.choice.among, pools, wakeMs)
			return false
		}
	}
	s.removeTicket(p, t, cause)
	return true
}

// widenQueues lets tickets that named no pool into those of a contract's pools that have become able
// to serve them. It makes no offers.
func (s *State) widenQueues(contract string) {
	if s.choosers.keys.Len() == 0 {
		return
	}
	for _, p := range s.contractPools(contract) {
		s.widenQueue(p)
	}
}

// widenQueue is like widenQueues, for one pool.
func (s *State) widenQueue(p *Pool) {
	for _, x := range p.Products {
		for _, t := range rowsOwned(s.tickets, s.choosers, []string{choosersOf(VendorOf(p.Contract), x.Name)}, 0, math.MaxInt) {
			if s.wouldTake(p, t) {
				s.spread(t)
			}
		}
	}
}

// wouldTake reports whether a ticket is not yet in a pool that could serve it, now or from the
// start of its contract.
func (t *tables) wouldTake(p *Pool, x *Ticket) bool {
	if x.Offered || x.standsIn(p.ID) || !t.allows(x.choice.among, p) {
		return false
	}
	refusal := t.standingRefusal(p, x)
	return refusal == nil || refusal.Code == string(ContractPending)
}

// nearest returns the pool in which the fewest tickets wait before x, and their number. An active
// pool goes before an inactive one.
func (t *tables) nearest(x *Ticket) (p *Pool, ahead uint64) {
	p = t.poolNumbered(x.pool)
	if ahead = t.aheadIn(p, x); x.choice == nil {
		return p, ahead
	}
	for _, id := range x.choice.others {
		other := t.poolNumbered(id)
		if n := t.aheadIn(other, x); other.Active && (n < ahead || !p.Active) {
			p, ahead = other, n
		}
	}
	return p, ahead
}
