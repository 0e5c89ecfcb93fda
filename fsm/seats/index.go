package seats

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// This file maintains the indexes over leases and tickets. A ticket is a queued request, and its Ask is the checkout
// that waits. A function with a store.Direction either adds entries or removes them.
//
// To add an index over leases or tickets, add a field to Tables, list it in Each, and fill it in indexLease or
// indexTicket. Loading, copying and checking then need no further code.

// indexLease adds a lease to the indexes or removes it. It does not change the seat counts.
func (t *Tables) indexLease(d store.Direction, l *Lease) {
	store.UpdateIndex(&t.leasesByPool, d, l.poolKey())
	// leaseTerms finds leases by a search term: the name of their user or project.
	store.UpdateIndex(&t.leaseTerms, d, termOf(l.User, l.ID))
	if l.Project != "" {
		store.UpdateIndex(&t.leaseTerms, d, termOf(l.Project, l.ID))
	}
	if l.Project != "" || l.session != nil {
		t.indexSession(d, l)
	}
	if l.apiToken != 0 {
		store.UpdateCount(t.TokenLeases, d, l.apiToken, 1)
	}
	if t.LimitCount > 0 {
		t.tallyLease(d, l)
	}
	if l.Details != nil {
		for _, n := range l.Details.numbers {
			t.indexNumber(d, seatNumber{l.PoolID, n, l.ID})
		}
	}
	t.indexLeaseEnd(d, l)
}

// indexLeaseEnd updates the indexes for the fields that change during a lease: its end, its
// home nodes, whether it lingers, and whether it is a standby seat for a network partition.
func (t *Tables) indexLeaseEnd(d store.Direction, l *Lease) {
	if l.Borrow {
		store.UpdateIndex(&t.Deadlines, d, borrowDeadline(l))
		t.indexBorrow(d, l)
	} else {
		store.UpdateIndex(&t.LeaseDue, d, l.deadline())
	}
	if l.Lingering {
		user := loginHash(l.User)
		store.UpdateIndex(&t.LingeringLeases, d, lingerKey{l.PoolID, user, l.Product, l.ID})
		t.updateLingerWaits(l.PoolID, user)
	}
	if l.HomeNodes != nil {
		t.indexHomeNodes(d, l)
	}
	if x := l.Standby(); x != nil {
		store.UpdateIndex(&t.standby, d, PoolKey{Pool: l.PoolID, ID: l.ID})
		if !x.Abandoned {
			store.UpdateCount(t.standbyCounts, d, standbyKey(l.Pool, l.Product, l.Client), 1)
		}
	}
}

// indexTicket adds or removes the index entries that stay the same during a ticket's life.
func (t *Tables) indexTicket(d store.Direction, ticket *Ticket) {
	t.indexTicketInPool(d, ticket.PoolID, ticket)
	if ticket.apiToken != 0 {
		store.UpdateCount(t.tokenTickets, d, ticket.apiToken, 1)
	}
	if ticket.choice != nil {
		t.indexChoice(d, ticket)
	}
}

// indexTicketInPool is the part of indexTicket for one of the pools in which a ticket waits.
func (t *Tables) indexTicketInPool(d store.Direction, pool uint64, ticket *Ticket) {
	user := loginHash(ticket.Ask.User)
	store.UpdateIndex(&t.TicketsByPool, d, PoolKey{Pool: pool, ID: ticket.ID})
	store.UpdateIndex(&t.ticketUsers, d, ticketKey{pool, user, ticket.turn()})
	store.UpdateIndex(&t.ticketPlaces, d, ticketKey{pool, store.Hash64(projectOrHost(ticket.Ask)), ticket.turn()})
	t.updateLingerWaits(pool, user)
}

// reindexTicket updates the indexes when next replaces old. Either may be nil; otherwise both have
// the same id, pool and user. It touches only the entries that differ, and does not change the seat
// counts.
func (t *Tables) reindexTicket(p *Pool, old, next *Ticket) {
	if t.LimitCount > 0 {
		t.tallyOffer(store.Remove, old)
		t.tallyOffer(store.Add, next)
	}
	t.indexOffer(store.Remove, old)
	t.indexOffer(store.Add, next)
	switch {
	case old == nil:
		t.indexTicket(store.Add, next)
		store.UpdateIndex(&t.LeaseDue, store.Add, next.deadline())
	case next == nil:
		t.indexTicket(store.Remove, old)
		store.UpdateIndex(&t.LeaseDue, store.Remove, old.deadline())
	case old.EndsMs != next.EndsMs:
		store.UpdateIndex(&t.LeaseDue, store.Remove, old.deadline())
		store.UpdateIndex(&t.LeaseDue, store.Add, next.deadline())
	}
	// A ticket that is nil or has an offer is not waiting.
	if old.IsWaiting() != next.IsWaiting() {
		ticket := next
		if ticket == nil {
			ticket = old
		}
		t.indexWaiting(store.AddIf(next.IsWaiting()), p, ticket)
	}
}

// indexWaiting adds or removes the entries that a ticket has only while it waits for an offer.
func (t *Tables) indexWaiting(d store.Direction, p *Pool, x *Ticket) {
	t.indexLane(d, p, x)
	store.UpdateIndex(&t.WaitingTickets, d, ticketKey{pool: p.ID, turn: x.turn()})
}

// indexLane adds a ticket to its lane, or removes it. A lane has the tickets that compete for the same seats.
func (t *Tables) indexLane(d store.Direction, p *Pool, ticket *Ticket) {
	w := t.waiter(p, ticket)
	store.UpdateIndex(&t.waiters, d, w)
	if p.PassFor > 0 {
		// The pool lets smaller requests pass a ticket that doesn't fit (rule Q6), so order the lane by size too.
		w.count = ticket.Ask.Count
		store.UpdateIndex(&t.WaiterCounts, d, w)
	}
}

// PoolKey orders the leases or tickets of a pool by their ids. An index that keeps some of them together gives them
// the same group, such as the hash of their user's name.
type PoolKey struct{ Pool, group, ID uint64 }

func (a PoolKey) less(b PoolKey) bool {
	if a.Pool != b.Pool {
		return a.Pool < b.Pool
	}
	return a.group < b.group || a.group == b.group && a.ID < b.ID
}

// rowsIn yields the rows that an index has for a pool, from one key on.
func rowsIn[R store.Row](t store.Table[uint64, R], x store.Index[PoolKey], from PoolKey) iter.Seq[R] {
	return store.RowsBy(t, x, from, func(k PoolKey) (uint64, bool) { return k.ID, k.Pool == from.Pool })
}

// ticketKey orders the tickets of a pool by their turns. An index that keeps those of each user, project or
// machine together sets nameHash to the hash of that name.
type ticketKey struct {
	pool, nameHash uint64
	turn
}

func (a ticketKey) less(b ticketKey) bool {
	return cmp.Or(cmp.Compare(a.pool, b.pool), cmp.Compare(a.nameHash, b.nameHash), a.compare(b.turn)) < 0
}

// waiter is the index key that groups waiting tickets into lanes. The tickets of a lane have the same pool, product,
// reservation (the field lane) and kind, so they compete for the same seats. turn is the ticket's place in the queue.
type waiter struct {
	pool          uint64
	product, lane string
	kind          askKind
	// count is 0 except in WaiterCounts.
	count uint64
	turn
}

func (a waiter) less(b waiter) bool {
	if a.pool != b.pool {
		return a.pool < b.pool
	}
	if a.product != b.product {
		return a.product < b.product
	}
	if a.lane != b.lane {
		return a.lane < b.lane
	}
	if a.kind != b.kind {
		x, y := a.kind, b.kind
		return cmp.Or(
			cmp.Compare(x.releasedMs, y.releasedMs),
			cmp.Compare(x.count, y.count),
			cmp.Compare(x.proof, y.proof),
			cmp.Compare(x.seat, y.seat)) < 0
	}
	if a.count != b.count {
		return a.count < b.count
	}
	return a.compare(b.turn) < 0
}

// askKind holds the fields that decide which of a pool's contracts or shared resources could serve a ticket.
type askKind struct {
	releasedMs int64
	count      uint64
	// proof is empty if the ticket needs none, and otherwise names the keys that it trusts.
	proof string
	seat  string
}

// kindOfAsk returns what separates a request's lane from others for the same product and reservation. It is empty if
// the pool can serve all such requests from the same seats.
func kindOfAsk(p *Pool, ask *fsmpb.Checkout) askKind {
	// If the request names a shared resource, or some are out of service, the resources are not interchangeable.
	if ask.Seat != "" || len(p.names.outOfService) > 0 {
		return askKind{count: ask.Count, seat: ask.Seat}
	}
	// In a pool with several contracts, a ticket waits apart from those that other contracts would serve (rule Q1).
	// Tickets from before revision 5 of the rules don't have Apart set.
	if len(p.MoreContracts) == 0 || !ask.Apart {
		return askKind{}
	}
	kind := askKind{releasedMs: ask.ReleasedMs, count: ask.Count}
	if ask.Proof {
		kind.proof = "by " + strings.Join(ask.TrustedKeys, " ")
	}
	return kind
}

// waiter returns a ticket's key in the index of lanes.
func (t *Tables) waiter(p *Pool, ticket *Ticket) waiter {
	w := waiter{pool: p.ID, product: ticket.Ask.Product, kind: kindOfAsk(p, ticket.Ask), turn: ticket.turn()}
	if product := p.Product(ticket.Ask.Product); product != nil {
		// Use the pool's copy of the name: strings with the same pointer compare faster.
		w.product = product.Name
		w.lane = t.Lane(p, product, ticket.Ask)
	}
	return w
}

// reassignLanes reassigns a pool's waiting tickets to lanes after its reservations have changed.
func (t *Tables) reassignLanes(p *Pool) {
	inPool := func(w waiter) bool { return w.pool == p.ID }
	for _, w := range slices.Collect(store.KeysWhile(t.waiters, waiter{pool: p.ID}, inPool)) {
		t.waiters.Keys.Delete(w)
		ticket, _ := t.TicketTable.Get(w.id)
		w.count = ticket.Ask.Count
		t.WaiterCounts.Keys.Delete(w)
		t.indexLane(store.Add, p, ticket)
	}
}
