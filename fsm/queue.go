package fsm

import (
	"bytes"
	"math"
	"sort"

	"github.com/licet/licet/fsm/fsmpb"
)

// Ticket is a checkout that waits for seats, or one that seats are offered to; immutable (rules Q1 to Q5).
type Ticket struct {
	// ID orders the queue: first come, first served.
	ID      uint64
	Ask     *fsmpb.Checkout
	SinceMs int64
	// EndsMs is on the lease clock: when the ticket is dropped, or its offer ends.
	EndsMs  int64
	Offered bool
	// held are the seats of the offer.
	held seats
	// pool is the pool's number.
	pool uint64
	// apiToken is the number of the API token that made it, if that has limits.
	apiToken uint64
	hashed
}

func (t *Ticket) message(e *encoder) (recordKind, message) { return 43, t.record(&e.ticket) }

func (t *Ticket) proto() *fsmpb.TicketRecord { return t.record(new(fsmpb.TicketRecord)) }

func (t *Ticket) record(into *fsmpb.TicketRecord) *fsmpb.TicketRecord {
	*into = fsmpb.TicketRecord{
		Id: t.ID, Ask: t.Ask, SinceMs: t.SinceMs, EndsMs: t.EndsMs, Offered: t.Offered,
		Reserved: t.held.reserved, Reservation: t.held.reservation, ApiToken: t.apiToken,
	}
	return into
}

func ticketFromProto(r *fsmpb.TicketRecord, p *Pool) *Ticket {
	t := &Ticket{ID: r.Id, pool: p.ID, Ask: r.Ask, SinceMs: r.SinceMs, EndsMs: r.EndsMs, Offered: r.Offered, apiToken: r.ApiToken}
	if t.Offered {
		t.held = seats{r.GetAsk().GetCount(), r.Reserved, r.Reservation}
	}
	return t
}

// waits is false for an offer, and for no ticket.
func (t *Ticket) waits() bool { return t != nil && !t.Offered }

func (t *Ticket) shift() shift {
	if !t.Offered {
		return shift{waiting: 1}
	}
	by := t.held.taken()
	by.offered = by.used
	return by
}

// setTicket puts a ticket in place of another, or of none.
func (s *State) setTicket(p *Pool, old, next *Ticket) {
	by := next.shift()
	if old != nil {
		by = by.plus(old.shift().negative())
	}
	s.tickets.set(&s.digest, next.ID, next)
	s.reindexTicket(p, old, next)
	if by.waiting > 0 && s.use(p).waiting == 0 {
		s.beginPace(p)
	}
	s.take(p, next.Ask.Product, by)
}

// removeTicket purges a ticket, without offering what it frees.
func (s *State) removeTicket(p *Pool, x *Ticket) {
	s.tickets.delete(&s.digest, x.ID)
	s.reindexTicket(p, x, nil)
	s.take(p, x.Ask.Product, x.shift().negative())
	s.unmarkEnding(p)
}

// ticketOver reports whether a ticket has reached its end, applied or not: what is over is never offered
// or kept (rule Q3).
func (t *tables) ticketOver(x *Ticket) bool { return t.clock.LeaseMs() >= x.EndsMs }

// inForce is for tickets that may be nil.
func (t *tables) inForce(x *Ticket) bool { return x != nil && !t.ticketOver(x) }

// enqueue makes a ticket of a request that found no seats (rule Q1).
func (s *State) enqueue(o *fsmpb.Outcome, r *request) *fsmpb.Refusal {
	for _, check := range queueConditions {
		if refusal := check(r); refusal != nil {
			return refusal
		}
	}
	total := s.use(r.pool)
	s.counters.lastTicket++
	t := &Ticket{ID: s.counters.lastTicket, pool: r.pool.ID, Ask: r.ask, SinceMs: s.clock.WallMs, EndsMs: s.ticketEnd(r.pool), apiToken: r.by.number()}
	if r.stale != nil {
		s.removeTicket(r.pool, r.stale)
	}
	s.setTicket(r.pool, nil, t)
	if r.stale != nil {
		s.schedule(r.pool)
		s.ticketResult(o, t)
		return nil
	}
	// All who wait are before it, so that they need not be looked for.
	o.Result = &fsmpb.Outcome_Ticket{Ticket: s.statusBehind(t, total.waiting)}
	return nil
}

func (s *State) ticketEnd(p *Pool) int64 { return s.clock.LeaseMs() + int64(p.TicketTtl)*1000 }

// askAgain answers a user who waits already, by the first rules. On the same client the new handle takes
// the old one's place: its holder may have forgotten it.
func (s *State) askAgain(o *fsmpb.Outcome, t *Ticket, ask *fsmpb.Checkout) {
	p := s.poolNumbered(t.pool)
	if t.Ask.Client == ask.Client {
		next := edit(t)
		next.Ask = clone(t.Ask)
		next.Ask.Holder = ask.Holder
		if !t.Offered {
			next.EndsMs = s.ticketEnd(p)
		}
		s.setTicket(p, t, next)
		t = next
	}
	s.ticketResult(o, t)
}

// ticketOf finds the first ticket that a user has for a product of a pool, nil if there is none.
func (t *tables) ticketOf(ask *fsmpb.Checkout) (found *Ticket) {
	p, ok := t.pools.get(ask.Pool)
	if !ok {
		return nil
	}
	t.ticketsOfUser(p, ask.User, func(x *Ticket) bool {
		if x.Ask.Product == ask.Product {
			found = x
		}
		return found == nil
	})
	return found
}

// ticketsOfUser goes through a user's tickets in a pool, in the order of the queue, as long as it is wanted.
func (t *tables) ticketsOfUser(p *Pool, user string, more func(*Ticket) bool) {
	from := userKey{p.ID, hash64(user), 0}
	t.ticketUsers.keys.Ascend(from, func(k userKey) bool {
		if k.pool != from.pool || k.user != from.user {
			return false
		}
		x, _ := t.tickets.get(k.id)
		return x.Ask.User != user || more(x)
	})
}

// waitsInPool counts the tickets in force that a user has in a pool, up to a number (rule Q5).
func (t *tables) waitsInPool(p *Pool, user string, most uint64) (n uint64) {
	t.ticketsOfUser(p, user, func(x *Ticket) bool {
		if t.inForce(x) {
			n++
		}
		return n < most
	})
	return n
}

// withdrawOffers turns offers back into waiting tickets, which keep their places (rule P6). Offers
// that are over are purged.
func (s *State) withdrawOffers(p *Pool, changed *fsmpb.PoolChanged) {
	for _, t := range s.poolTickets(p, math.MaxInt) {
		switch {
		case !t.Offered:
		case s.ticketOver(t):
			s.removeTicket(p, t)
			nameID(&changed.Tickets, &changed.TicketsTotal, t.ID)
		default:
			next := edit(t)
			next.Offered, next.held, next.EndsMs = false, seats{}, s.ticketEnd(p)
			s.setTicket(p, t, next)
		}
	}
}

// heldTicket finds a ticket for who shows its handle: offers are claimed by the ticket's holder alone.
func (t *tables) heldTicket(id uint64, holder []byte) (*Ticket, *Pool, *fsmpb.Refusal) {
	if err := checkHolder(holder); err != nil {
		return nil, nil, invalid(err)
	}
	x, refusal := t.ticket(id)
	if refusal != nil {
		return nil, nil, refusal
	}
	if !bytes.Equal(x.Ask.Holder, holder) {
		return nil, nil, refuse(NotTicketHolder, "ticket", id)
	}
	return x, t.poolNumbered(x.pool), nil
}

// ticket finds a ticket that is in force. One that was given out and is not there any more is gone.
func (t *tables) ticket(id uint64) (*Ticket, *fsmpb.Refusal) {
	x, ok := t.tickets.get(id)
	if ok && !t.ticketOver(x) {
		return x, nil
	}
	if id != 0 && id <= t.counters.lastTicket {
		return nil, refuse(TicketGone, "ticket", id)
	}
	return nil, refuse(TicketNotFound, "ticket", id)
}

// keepTicket notes that the holder still waits (rule Q3). It does not lengthen an offer.
func (s *State) keepTicket(o *fsmpb.Outcome, cmd *fsmpb.KeepTicket) {
	t, p, refusal := s.heldTicket(cmd.Ticket, cmd.Holder)
	if refusal != nil {
		o.Refusal = refusal
		return
	}
	if !t.Offered {
		next := edit(t)
		next.EndsMs = s.ticketEnd(p)
		s.tickets.set(&s.digest, t.ID, next)
		s.reindexTicket(p, t, next)
		t = next
	}
	s.ticketResult(o, t)
}

// claimOffer turns an offer into a lease (rule Q2).
func (s *State) claimOffer(o *fsmpb.Outcome, cmd *fsmpb.ClaimOffer) {
	t, p, refusal := s.heldTicket(cmd.Ticket, cmd.Holder)
	if refusal == nil && !t.Offered {
		refusal = refuse(NotOffered, "ticket", t.ID, "ahead", s.ahead(t))
	}
	if refusal != nil {
		o.Refusal = refusal
		return
	}
	r := &request{t: &s.tables, ask: t.Ask, by: s.limited(s.actor)}
	// The pool may have changed since, and somebody else may have opened the project.
	if o.Refusal = r.decide(claiming); o.Refusal != nil {
		s.noteDenial(p, t.Ask.Product, o.Refusal.Code)
		return
	}
	s.removeTicket(p, t)
	var l *Lease
	if t.Ask.Project != "" {
		l = s.connect(r, t.held)
	} else {
		l = s.addLease(r, t.held)
	}
	if r.project != nil {
		// The project has a token; the offered one goes to the next.
		s.schedule(p)
	}
	s.leaseResult(o, p, l)
}

// leaveQueue gives up a ticket or declines its offer (rule Q2). To leave what is gone is no fault.
func (s *State) leaveQueue(o *fsmpb.Outcome, cmd *fsmpb.LeaveQueue) {
	t, p, refusal := s.heldTicket(cmd.Ticket, cmd.Holder)
	switch {
	case refusal.GetCode() == string(TicketGone):
		o.Result = &fsmpb.Outcome_Ticket{Ticket: &fsmpb.TicketStatus{Ticket: &fsmpb.TicketRecord{Id: cmd.Ticket}, Gone: true}}
	case refusal != nil:
		o.Refusal = refusal
	default:
		s.dropTicket(p, t)
		o.Result = &fsmpb.Outcome_Ticket{Ticket: &fsmpb.TicketStatus{Ticket: withoutHolder(t), Gone: true}}
	}
}

// dropTicket purges a ticket and offers what it held, or held back, to the next.
func (s *State) dropTicket(p *Pool, t *Ticket) {
	s.removeTicket(p, t)
	s.schedule(p)
}

func withoutHolder(t *Ticket) *fsmpb.TicketRecord {
	record, ask := t.proto(), t.Ask
	record.Ask = &fsmpb.Checkout{
		Pool: ask.Pool, Product: ask.Product, User: ask.User, Client: ask.Client, Count: ask.Count, Ttl: ask.Ttl, Project: ask.Project,
		Groups: ask.Groups, BorrowDays: ask.BorrowDays, Queue: ask.Queue, ReleasedMs: ask.ReleasedMs,
	}
	return record
}

func (s *State) ticketResult(o *fsmpb.Outcome, t *Ticket) {
	// An offer may have been made since.
	if now, ok := s.tickets.get(t.ID); ok {
		t = now
	}
	o.Result = &fsmpb.Outcome_Ticket{Ticket: s.ticketStatus(t)}
}

func (t *tables) ticketStatus(x *Ticket) *fsmpb.TicketStatus { return t.statusBehind(x, t.ahead(x)) }

// statusBehind is the status of a ticket that has so many ahead.
func (t *tables) statusBehind(x *Ticket, ahead uint64) *fsmpb.TicketStatus {
	p := t.poolNumbered(x.pool)
	c, _ := t.contracts.get(p.Contract)
	status := &fsmpb.TicketStatus{Ticket: withoutHolder(x), Ahead: ahead, EndsMs: min(x.EndsMs+t.clock.PauseMs, p.endsMs(c))}
	if !x.Offered {
		status.WaitMs = t.wait(x.pool, ahead)
	}
	return status
}

// ahead is how many tickets wait before one in its pool; an offer has none.
func (t *tables) ahead(x *Ticket) uint64 {
	if x.Offered {
		return 0
	}
	return uint64(t.rank(x.key()) - t.rank(ticketKey{x.pool, 0})) //nolint:gosec // G115: a count or a length is not negative
}

// rank is how many waiting tickets are before a place in the order of all pools' queues.
func (t *tables) rank(k ticketKey) int {
	return sort.Search(t.waiting.keys.Len(), func(i int) bool {
		at, _ := t.waiting.keys.GetAt(i)
		return !at.less(k)
	})
}

func (t *tables) poolTickets(p *Pool, limit int) (list []*Ticket) {
	if limit <= 0 {
		return nil
	}
	t.byPool.keys.Ascend(ticketKey{p.ID, 0}, func(k ticketKey) bool {
		if k.pool != p.ID {
			return false
		}
		x, _ := t.tickets.get(k.id)
		list = append(list, x)
		return len(list) < limit
	})
	return list
}

func (t *tables) hasTickets(p *Pool) bool { return len(t.poolTickets(p, 1)) > 0 }

// Ticket returns a ticket by its id, or the refusal that says why there is none.
func (v *View) Ticket(id uint64) (*fsmpb.TicketStatus, *fsmpb.Refusal) {
	x, refusal := v.ticket(id)
	if refusal != nil {
		return nil, refusal
	}
	return v.ticketStatus(x), nil
}

// Tickets returns up to limit tickets of a pool whose ids come after the given one, in the order of the queue.
func (v *View) Tickets(pool string, after uint64, limit int) []*fsmpb.TicketStatus {
	var list []*fsmpb.TicketStatus
	p, ok := v.pools.get(pool)
	if limit <= 0 || !ok {
		return nil
	}
	v.byPool.keys.Ascend(ticketKey{p.ID, after + 1}, func(k ticketKey) bool {
		if k.pool != p.ID {
			return false
		}
		x, _ := v.tickets.get(k.id)
		list = append(list, v.ticketStatus(x))
		return len(list) < limit
	})
	return list
}
