package seats

import (
	"cmp"
	"iter"

	"github.com/licet/licet/fsm/store"
)

// This file maintains the indexes over leases and tickets. A ticket is a queued request: its Ask is the checkout that
// waits, and its turn is its place in the queue. A function with a store.Direction either adds entries or removes them.
//
// The indexes answer these questions without a scan:
//
//	leasesByPool, TicketsByPool           Which leases or tickets does a pool have?
//	leaseTerms                            Which leases match a search term, which is a user or a project?
//	ticketUsers, ticketPlaces   What is this user, project or host waiting for?
//	WaitingTickets                        Which tickets have no offer of seats yet?
//	TokenLeases, tokenTickets             How close is an API token to its limits?
//	LeaseDue                              Which lease or ticket expires next?
//	Deadlines                             Which borrow (a lease for offline use) expires next?
//	LingeringLeases                       Which seats are still kept for a user after a check-in?
//	lingerWaits                           Who has both such a seat and a ticket that might use it?
//	standby, standbyCounts                Which seats are set aside to be granted during a network partition?
//
// To add an index over leases or tickets, add a field to Tables, list it in Tables.Each, and fill it in indexLease or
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

// indexLeaseEnd is the part of indexLease for all the fields that can change during a lease: its end, whether it
// lingers, its home nodes (which may extend it during a network partition), and whether it is a standby seat.
func (t *Tables) indexLeaseEnd(d store.Direction, l *Lease) {
	// A borrow ends on a date. Other leases, and tickets, expire by a clock that stops while the cluster has no leader.
	// Times on the two clocks can't be compared, so each clock has its own index.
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
	store.UpdateIndex(&t.ticketPlaces, d, ticketKey{pool, nameHash, ticket.turn()})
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
	default: // the ticket has got an offer; next has the same request and turn as old, and so the same keys
		t.indexWaiting(store.Remove, p, next)
	}
}

// indexWaiting adds or removes the entries that a ticket has only while it waits for an offer. Its lane is the part of
// the queue that competes for the same seats: the tickets with the same product, reservation and kind of request.
func (t *Tables) indexWaiting(d store.Direction, p *Pool, ticket *Ticket) {
	t.indexLane(d, p, ticket)
	store.UpdateIndex(&t.WaitingTickets, d, ticketKey{pool: p.ID, turn: ticket.turn()})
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
