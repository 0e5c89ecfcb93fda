package seats

import (
	"bytes"
	"iter"
	"sort"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// This file looks up and lists tickets. A ticket is the place of a request (Ask) in a pool's queue, and has an offer
// once seats are kept for it. A ticket's turn decides its order in the queue.

// FindTicket finds a ticket that has not expired. A missing ticket with an issued id is reported as gone.
func (t *Tables) FindTicket(id uint64) (*Ticket, *fsmpb.Refusal) {
	ticket, ok := t.TicketTable.Get(id)
	if ok && !t.ticketExpired(ticket) {
		return ticket, nil
	}
	if !ok && id != 0 && id <= t.Meta.LostLeases.GetLastTicket() {
		// A restore or a recovery has lost the ticket (rule K14).
		return nil, refusals.New(refusals.TicketGone, "ticket", id, "cause", "forgotten")
	}
	if id != 0 && id <= t.Counters.LastTicket {
		return nil, refusals.New(refusals.TicketGone, "ticket", id)
	}
	return nil, refusals.New(refusals.TicketNotFound, "ticket", id)
}

// ticketOfHolder finds a ticket, and checks that it belongs to the caller. holder is the hash of the secret handle that
// the caller has presented.
func (t *Tables) ticketOfHolder(id uint64, holder []byte) (*Ticket, *Pool, *fsmpb.Refusal) {
	if err := checkHandleHash(holder); err != nil {
		return nil, nil, refusals.BadInput(err)
	}
	ticket, refusal := t.FindTicket(id)
	if refusal != nil {
		return nil, nil, refusal
	}
	if !bytes.Equal(ticket.Ask.Holder, holder) {
		return nil, nil, refusals.New(refusals.NotTicketHolder, "ticket", id)
	}
	return ticket, t.PoolByID(ticket.PoolID), nil
}

// firstTicketFor returns the user's first ticket for the pool and product, or nil.
func (t *Tables) firstTicketFor(ask *fsmpb.Checkout) *Ticket {
	p, ok := t.PoolTable.Get(ask.Pool)
	if !ok {
		return nil
	}
	sameProduct := func(x *Ticket) bool { return x.Ask.Product == ask.Product }
	return lists.First(lists.Where(t.ticketsOfUser(p, ask.User), sameProduct))
}

// ticketsOfUser yields a person's tickets in a pool, in queue order.
func (t *Tables) ticketsOfUser(p *Pool, user string) iter.Seq[*Ticket] {
	samePerson := func(x *Ticket) bool { return t.personIn(p, x.Ask.User) == t.personIn(p, user) }
	return lists.Where(t.ticketsUnder(t.ticketUsers, p, loginHash(user)), samePerson)
}

// ticketsUnder yields a pool's tickets for one name, such as a user's login, in queue order. index holds only hashes of
// the names, so the caller must compare the name itself.
func (t *Tables) ticketsUnder(index store.Index[ticketKey], p *Pool, nameHash uint64) iter.Seq[*Ticket] {
	idWhileInRange := func(k ticketKey) (uint64, bool) { return k.id, k.pool == p.ID && k.nameHash == nameHash }
	return store.RowsBy(t.TicketTable, index, ticketKey{pool: p.ID, nameHash: nameHash}, idWhileInRange)
}

// PoolTickets returns up to limit tickets of a pool in id order, including offers and expired tickets.
func (t *Tables) PoolTickets(p *Pool, limit int) []*Ticket {
	return lists.UpTo(limit, rowsIn(t.TicketTable, t.TicketsByPool, PoolKey{Pool: p.ID}))
}

// HasTickets reports whether a pool has any ticket, including offers and expired tickets.
func (t *Tables) HasTickets(p *Pool) bool { return len(t.PoolTickets(p, 1)) > 0 }

// Ticket looks up a ticket by its id. It returns a refusal if the ticket is gone or never existed.
func (t *Tables) Ticket(id uint64) (*fsmpb.TicketStatus, *fsmpb.Refusal) {
	ticket, refusal := t.FindTicket(id)
	if refusal != nil {
		return nil, refusal
	}
	return t.TicketStatus(ticket), nil
}

// Tickets returns up to limit tickets of a pool in the order of their ids, starting after the given id. A
// ticket that waits in several pools is shown as it stands in this one.
func (t *Tables) Tickets(pool string, after uint64, limit int) []*fsmpb.TicketStatus {
	p, ok := t.PoolTable.Get(pool)
	if !ok {
		return nil
	}
	tickets := rowsIn(t.TicketTable, t.TicketsByPool, PoolKey{Pool: p.ID, ID: after + 1})
	return lists.Map(lists.UpTo(limit, tickets), func(ticket *Ticket) *fsmpb.TicketStatus {
		status := t.ticketStatusAt(p, ticket, t.aheadIn(p, ticket))
		status.Ticket.Ask.Pool = p.Name
		return status
	})
}

// aheadIn returns how many tickets wait before this one in a pool. It returns 0 for an offer.
func (t *Tables) aheadIn(p *Pool, ticket *Ticket) uint64 {
	if ticket.Offered {
		return 0
	}
	// The index is sorted by pool and then by turn, so a key without a turn marks the start of the pool's queue.
	position := t.waitingRank(ticketKey{pool: p.ID, turn: ticket.turn()})
	queueStart := t.waitingRank(ticketKey{pool: p.ID})
	return uint64(position - queueStart) //nolint:gosec // G115: a count is not negative
}

// waitingRank returns the position of k in the index of all waiting tickets.
func (t *Tables) waitingRank(k ticketKey) int {
	return sort.Search(t.WaitingTickets.Keys.Len(), func(i int) bool {
		at, _ := t.WaitingTickets.Keys.GetAt(i)
		return !at.less(k)
	})
}

// publicTicket returns a ticket's record without the hash of its handle, its turn and the pools that it may choose
// from.
func publicTicket(ticket *Ticket) *fsmpb.TicketRecord {
	record := ticket.Proto()
	record.Ask = PublicAsk(ticket.Ask)
	record.TurnMs = 0
	if ticket.choice != nil {
		record.Choice = new(fsmpb.Choice) // shows only that the request named no pool
		record.OtherPools = nil
		record.WakeMs = 0
	}
	return record
}

// PublicAsk copies the fields of a request that results may show. It leaves out the hash of the handle, and what
// only the state machine needs.
func PublicAsk(ask *fsmpb.Checkout) *fsmpb.Checkout {
	return &fsmpb.Checkout{
		Pool: ask.Pool, Product: ask.Product, Count: ask.Count, Seat: ask.Seat, ReleasedMs: ask.ReleasedMs,
		User: ask.User, Client: ask.Client, Machine: ask.Machine, Groups: ask.Groups,
		Project: ask.Project, CostCentre: ask.CostCentre, Job: ask.Job,
		Ttl: ask.Ttl, Queue: ask.Queue, HeadStart: ask.HeadStart,
		BorrowDays: ask.BorrowDays, Fingerprint: ask.Fingerprint, Portable: ask.Portable,
		Move: ask.Move, MoveFrom: ask.MoveFrom, MayRevoke: ask.MayRevoke,
	}
}
