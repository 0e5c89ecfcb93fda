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

// TicketStatus returns a ticket's status, with its position in the queue in which it is furthest ahead.
func (t *Tables) TicketStatus(x *Ticket) *fsmpb.TicketStatus {
	queuePool, ahead := t.shortestQueue(x)
	return t.ticketStatusAt(queuePool, x, ahead)
}

// ticketStatusAt returns a ticket's status when the number of tickets ahead of it in a pool is known.
func (t *Tables) ticketStatusAt(queuePool *Pool, ticket *Ticket, ahead uint64) *fsmpb.TicketStatus {
	p := t.PoolByID(ticket.PoolID)
	wallEndsMs := ticket.EndsMs + t.Now.PauseMs
	endsMs := min(wallEndsMs, p.endsMs(t.LastContract(p)))
	status := &fsmpb.TicketStatus{Ticket: publicTicket(ticket), Ahead: ahead, EndsMs: endsMs}
	status.Units = t.unitsOf(p, ticket)
	if !ticket.Offered {
		status.WaitMs = t.estimateWaitMs(queuePool.ID, ahead)
		// If the ticket needs a shared resource that is out of service, pass on the operator's note about it.
		status.OutOfService = t.awaitedRepair(queuePool, ticket).GetOutOfService()
	}
	return status
}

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

// unitsOf returns the units that a ticket waits for or is offered, or 0 if its product isn't priced in units.
func (t *Tables) unitsOf(p *Pool, ticket *Ticket) uint64 {
	switch {
	case p.Stock == nil:
		return 0
	case ticket.Offered:
		return ticket.Held.seats() * ticket.Held.Charge.GetCost()
	}
	return ticket.Ask.Count * t.leadContract(p, ticket.Ask).Doc.Terms[ticket.Ask.Product].Cost
}

// paceWeight is roughly the number of intervals between offers that a pace averages.
const paceWeight = 8

// queuePace measures how fast a pool's queue moves, as the moving mean of the intervals between offers (rule Q3).
type queuePace struct {
	*fsmpb.PaceRecord
	store.Hashed
}

// Message implements store.Row.
func (x *queuePace) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindPace, x.PaceRecord
}

// startTimingQueue starts an interval when a ticket enters an empty queue, so that idle time does not count.
func (s *State) startTimingQueue(p *Pool) {
	old := s.paceOf(p.ID)
	s.setPace(&fsmpb.PaceRecord{Pool: p.ID, SinceMs: s.Now.LeaseMs(), MeanMs: old.MeanMs, Offers: old.Offers})
}

// timeOffer ends the current interval, and updates the moving mean.
func (s *State) timeOffer(p *Pool) {
	old := s.paceOf(p.ID)
	mean := s.Now.LeaseMs() - old.SinceMs
	if old.Offers > 0 {
		mean = old.MeanMs + (mean-old.MeanMs)/paceWeight
	}
	s.setPace(&fsmpb.PaceRecord{Pool: p.ID, SinceMs: s.Now.LeaseMs(), MeanMs: mean, Offers: old.Offers + 1})
}

func (s *State) setPace(r *fsmpb.PaceRecord) {
	s.PaceTable.Set(&s.Checksum, r.Pool, &queuePace{PaceRecord: r})
}

func (t *Tables) paceOf(pool uint64) *fsmpb.PaceRecord {
	if x, ok := t.PaceTable.Get(pool); ok {
		return x.PaceRecord
	}
	return &fsmpb.PaceRecord{SinceMs: t.Now.LeaseMs()}
}

// estimateWaitMs estimates how long a ticket will wait for its offer, or returns 0 if the pool has never made one. If
// the current interval is already longer than the mean, it uses that interval instead.
func (t *Tables) estimateWaitMs(pool, ahead uint64) int64 {
	x := t.paceOf(pool)
	if x.Offers == 0 {
		return 0
	}
	intervalMs := max(x.MeanMs, t.Now.LeaseMs()-x.SinceMs, 1)
	return int64(ahead+1) * intervalMs //nolint:gosec // G115: a number of tickets is far below 2^63
}
