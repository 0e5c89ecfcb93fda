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
// Waiting tickets are grouped into lanes. The tickets of a lane compete for the same seats, and are ordered by their
// turns, which are their places in the queue.
//
// To add an index over leases or tickets, add a field to Tables, list it in Each, and fill it in indexLease or
// indexTicket. Loading, copying and checking then need no further code.

// indexLease adds a lease to the indexes or removes it. It does not change the seat counts.
func (t *Tables) indexLease(d store.Direction, l *Lease) {
	store.UpdateIndex(&t.leasesByPool, d, l.poolKey())
	store.UpdateIndex(&t.leaseTerms, d, newLeaseNameKey(l.User, l.ID))
	if l.Project != "" {
		store.UpdateIndex(&t.leaseTerms, d, newLeaseNameKey(l.Project, l.ID))
	}
	// Only these leases can share a seat with others, or be idle.
	if l.Project != "" || l.session != nil {
		t.indexSession(d, l)
	}
	if l.apiToken != 0 {
		store.UpdateCount(t.TokenLeases, d, l.apiToken, 1)
	}
	// The tallies count seats towards the limits that pools set. They are kept only while some pool has a limit.
	if t.LimitCount > 0 {
		t.tallyLease(d, l)
	}
	if l.Details != nil {
		for _, n := range l.Details.resourceNumbers {
			t.indexResource(d, resourceKey{l.PoolID, n, l.ID})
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
	if standby := l.Standby(); standby != nil {
		store.UpdateIndex(&t.standby, d, PoolKey{Pool: l.PoolID, ID: l.ID})
		if !standby.Abandoned {
			site := l.Client // a standby lease has its site in place of a host
			store.UpdateCount(t.standbyCounts, d, standbyKey(l.Pool, l.Product, site), 1)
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
		t.indexChoice(d, ticket) // the request leaves the choice of a pool to licet
	}
}

// indexTicketInPool is the part of indexTicket for one of the pools in which a ticket waits.
func (t *Tables) indexTicketInPool(d store.Direction, pool uint64, ticket *Ticket) {
	user := loginHash(ticket.Ask.User)
	store.UpdateIndex(&t.TicketsByPool, d, PoolKey{Pool: pool, ID: ticket.ID})
	store.UpdateIndex(&t.ticketUsers, d, ticketKey{pool, user, ticket.turn()})
	nameHash := store.Hash64(projectOrHost(ticket.Ask))
	store.UpdateIndex(&t.ticketsByProjectOrHost, d, ticketKey{pool, nameHash, ticket.turn()})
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
	t.indexOfferedResource(store.Remove, old)
	t.indexOfferedResource(store.Add, next)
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
	if old.IsWaiting() == next.IsWaiting() {
		return
	}
	switch {
	case next == nil:
		t.indexWaiting(store.Remove, p, old)
	case next.IsWaiting():
		t.indexWaiting(store.Add, p, next)
	default:
		t.indexWaiting(store.Remove, p, next)
	}
}

// indexWaiting adds or removes the entries that a ticket has only while it waits for an offer.
func (t *Tables) indexWaiting(d store.Direction, p *Pool, ticket *Ticket) {
	t.indexLane(d, p, ticket)
	store.UpdateIndex(&t.WaitingTickets, d, ticketKey{pool: p.ID, turn: ticket.turn()})
}

// indexLane adds a ticket to its lane, or removes it.
func (t *Tables) indexLane(d store.Direction, p *Pool, ticket *Ticket) {
	w := t.waiterKeyOf(p, ticket)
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
	if a.group != b.group {
		return a.group < b.group
	}
	return a.ID < b.ID
}

// rowsIn yields the rows that an index has for a pool, from one key on.
func rowsIn[R store.Row](table store.Table[uint64, R], index store.Index[PoolKey], from PoolKey) iter.Seq[R] {
	return store.RowsBy(table, index, from, func(k PoolKey) (id uint64, inPool bool) {
		return k.ID, k.Pool == from.Pool
	})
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

// waiterKey is a waiting ticket's key in the index of lanes. The tickets of a lane have the same pool, product,
// reservation and kind.
type waiterKey struct {
	pool                 uint64
	product, reservation string
	kind                 askKind
	// count is the number of requested seats in the index WaiterCounts, and 0 in the index waiters.
	count uint64
	turn
}

func (a waiterKey) less(b waiterKey) bool {
	if a.pool != b.pool {
		return a.pool < b.pool
	}
	if a.product != b.product {
		return a.product < b.product
	}
	if a.reservation != b.reservation {
		return a.reservation < b.reservation
	}
	if a.kind != b.kind {
		x, y := a.kind, b.kind
		return cmp.Or(
			cmp.Compare(x.releasedMs, y.releasedMs),
			cmp.Compare(x.count, y.count),
			cmp.Compare(x.trustedKeys, y.trustedKeys),
			cmp.Compare(x.resourceName, y.resourceName)) < 0
	}
	if a.count != b.count {
		return a.count < b.count
	}
	return a.compare(b.turn) < 0
}

// askKind holds the fields that decide which of a pool's contracts or shared resources could serve a ticket.
type askKind struct {
	// releasedMs is the release date of the requesting program, and count is the number of requested seats.
	releasedMs int64
	count      uint64
	// trustedKeys lists the keys that the program trusts to sign a proof of its seat. It is empty if no proof is
	// needed.
	trustedKeys  string
	resourceName string
}

// kindOfAsk returns what separates a request's lane from others for the same product and reservation. It is empty if
// the pool can serve all such requests from the same seats.
func kindOfAsk(p *Pool, ask *fsmpb.Checkout) askKind {
	// If the request names a shared resource, or some are out of service, the resources are not interchangeable.
	if ask.Seat != "" || len(p.lookup.outOfService) > 0 {
		return askKind{count: ask.Count, resourceName: ask.Seat}
	}
	// In a pool with several contracts, tickets that different contracts would serve get different lanes (rule Q1).
	// Apart turns this on. It is false only in tickets from before revision 5 of the rules.
	if len(p.MoreContracts) == 0 || !ask.Apart {
		return askKind{}
	}
	kind := askKind{releasedMs: ask.ReleasedMs, count: ask.Count}
	if ask.Proof {
		kind.trustedKeys = "by " + strings.Join(ask.TrustedKeys, " ") // not empty, even without keys
	}
	return kind
}

// waiterKeyOf returns a ticket's key in the index of lanes.
func (t *Tables) waiterKeyOf(p *Pool, ticket *Ticket) waiterKey {
	w := waiterKey{pool: p.ID, product: ticket.Ask.Product, kind: kindOfAsk(p, ticket.Ask), turn: ticket.turn()}
	if product := p.Product(ticket.Ask.Product); product != nil {
		// Use the pool's copy of the name: strings with the same pointer compare faster.
		w.product = product.Name
		w.reservation = t.ReservationFor(p, product, ticket.Ask)
	}
	return w
}

// reassignLanes reassigns a pool's waiting tickets to lanes after its reservations have changed.
func (t *Tables) reassignLanes(p *Pool) {
	inPool := func(w waiterKey) bool { return w.pool == p.ID }
	for _, w := range slices.Collect(store.KeysWhile(t.waiters, waiterKey{pool: p.ID}, inPool)) {
		// indexLane can't remove the old entries, because it would compute their keys from the new reservations.
		t.waiters.Keys.Delete(w)
		ticket, _ := t.TicketTable.Get(w.id)
		w.count = ticket.Ask.Count
		t.WaiterCounts.Keys.Delete(w)
		t.indexLane(store.Add, p, ticket)
	}
}
