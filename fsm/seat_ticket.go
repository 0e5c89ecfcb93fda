package fsm

import (
	"bytes"
	"cmp"
	"iter"
	"math"
	"sort"

	"github.com/licet/licet/fsm/fsmpb"
)

// Ticket is a checkout that waits for seats or has an offer (rules Q1 to Q5). It is immutable.
type Ticket struct {
	ID      uint64
	Ask     *fsmpb.Checkout
	SinceMs int64
	// turnMs and ID order the queue.
	turnMs int64
	// EndsMs is when the ticket is dropped or its offer ends, on the lease clock.
	EndsMs  int64
	Offered bool
	// held is the seats that are kept for the offer.
	held seats
	// number is the own seat that is kept for the offer, or 0 if any will do (rule V6).
	number uint32
	// pool is the pool's id.
	pool uint64
	// apiToken is the id of the API token that created the ticket, or 0 if that token has no
	// limits.
	apiToken uint64
	// choice is nil unless the request named no pool (rule Q7).
	choice *ticketChoice
	hashed
}

func (t *Ticket) message(e *encoder) (recordKind, message) { return 43, t.record(&e.ticket) }

func (t *Ticket) proto() *fsmpb.TicketRecord { return t.record(new(fsmpb.TicketRecord)) }

func (t *Ticket) record(into *fsmpb.TicketRecord) *fsmpb.TicketRecord {
	*into = fsmpb.TicketRecord{
		Id: t.ID, Ask: t.Ask, SinceMs: t.SinceMs, TurnMs: t.turnMs, EndsMs: t.EndsMs, Offered: t.Offered,
		Reserved: t.held.reserved, Reservation: t.held.reservation, Charge: t.held.charge, ApiToken: t.apiToken, Joins: t.joins(),
		SeatNumber: t.number,
	}
	if c := t.choice; c != nil {
		into.Choice, into.OtherPools, into.WakeMs = c.among, c.others, c.wakeMs
	}
	return into
}

func ticketFromProto(r *fsmpb.TicketRecord, p *Pool) *Ticket {
	t := &Ticket{ID: r.Id, pool: p.ID, Ask: r.Ask, SinceMs: r.SinceMs, turnMs: r.TurnMs, EndsMs: r.EndsMs, Offered: r.Offered, number: r.SeatNumber, apiToken: r.ApiToken}
	if r.Choice != nil {
		t.choice = &ticketChoice{r.Choice, r.OtherPools, r.WakeMs}
	}
	if t.Offered && !r.Joins {
		t.held = heldSeats(r.GetAsk().GetCount(), r.Reserved, r.Reservation, r.Charge)
	}
	return t
}

// waits reports whether the ticket is still waiting for an offer. It returns false for nil.
func (t *Ticket) waits() bool { return t != nil && !t.Offered }

func (t *Ticket) shift() useDelta {
	if !t.Offered {
		return useDelta{waiting: 1}
	}
	by := t.held.taken()
	by.offered = by.used
	return by
}

// setTicket stores next in place of old, which may be nil. It updates the indexes and seat counts.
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
	s.tellTicketChange(old, next, by.used)
}

// removeTicket deletes a ticket. It does not offer any freed seats to the queue.
func (s *State) removeTicket(p *Pool, x *Ticket, cause fsmpb.SeatCause) {
	if x.choice != nil {
		p = s.poolNumbered(x.pool)
		defer s.leftQueues(x.choice.others)
	}
	s.tickets.delete(&s.digest, x.ID)
	s.reindexTicket(p, x, nil)
	s.take(p, x.Ask.Product, x.shift().negative())
	s.tellTicket(ticketEnded, cause, x, -x.shift().used)
	s.unmarkEnding(p)
}

// ticketOver reports whether a ticket has expired, even if no Expire command has removed it yet. An
// expired ticket gets no offer and can't be kept alive (rule Q3).
func (t *tables) ticketOver(x *Ticket) bool { return t.clock.LeaseMs() >= x.EndsMs }

// inForce reports whether x is not nil and has not expired.
func (t *tables) inForce(x *Ticket) bool { return x != nil && !t.ticketOver(x) }

// enqueue creates a ticket for a request that found no seats (rule Q1).
func (s *State) enqueue(r *request) (fsmpb.Result, *fsmpb.Refusal) {
	if refusal := r.queueRefusal(); refusal != nil {
		return nil, refusal
	}
	total := s.use(r.pool)
	s.counters.lastTicket++
	t := &Ticket{
		ID: s.counters.lastTicket, pool: r.pool.ID, Ask: r.ask, SinceMs: s.clock.WallMs, turnMs: s.turnMsOf(r.ask), EndsMs: s.ticketEnd(r.pool),
		apiToken: r.by.number(),
	}
	if r.stale != nil {
		s.removeTicket(r.pool, r.stale, causeRanOut)
	}
	s.setTicket(r.pool, nil, t)
	if r.ask.HeadStart > 0 {
		// It may now stand before a ticket that is invited to their holding.
		s.holdingChanged(r.pool, r.ask)
	}
	if r.stale != nil || r.ask.HeadStart > 0 {
		s.wake(r.pool)
		return s.ticketResult(t), nil
	}
	// The new ticket is last in the queue, so its position needs no search.
	return &fsmpb.Outcome_Ticket{Ticket: s.statusBehind(r.pool, t, total.waiting)}, nil
}

func (s *State) ticketEnd(p *Pool) int64 { return s.clock.LeaseMs() + int64(p.TicketTtl)*1000 }

// askAgain answers a user who already has a ticket, under revision 0 of the rules. On the same
// client, the new handle replaces the old one, which the program may have lost.
func (s *State) askAgain(t *Ticket, ask *fsmpb.Checkout) fsmpb.Result {
	if p, next := s.poolNumbered(t.pool), edit(t); t.Ask.Client == ask.Client {
		next.Ask = clone(t.Ask)
		next.Ask.Holder = ask.Holder
		if !t.Offered {
			next.EndsMs = s.ticketEnd(p)
		}
		s.setTicket(p, t, next)
	}
	return s.ticketResult(t)
}

// ticketOf returns the user's first ticket for the pool and product, or nil.
func (t *tables) ticketOf(ask *fsmpb.Checkout) *Ticket {
	p, ok := t.pools.get(ask.Pool)
	if !ok {
		return nil
	}
	return firstOf(where(t.ticketsOfUser(p, ask.User), func(x *Ticket) bool { return x.Ask.Product == ask.Product }))
}

// ticketsUnder yields in queue order the tickets of a pool that an index keeps under the hash of a name.
func (t *tables) ticketsUnder(x index[ticketKey], p *Pool, name uint64) iter.Seq[*Ticket] {
	return rowsBy(t.tickets, x, ticketKey{pool: p.ID, user: name}, func(k ticketKey) (uint64, bool) { return k.id, k.pool == p.ID && k.user == name })
}

// ticketsOfUser yields a person's tickets in a pool, in queue order.
func (t *tables) ticketsOfUser(p *Pool, user string) iter.Seq[*Ticket] {
	return where(t.ticketsUnder(t.ticketUsers, p, loginHash(user)), func(x *Ticket) bool { return t.personIn(p, x.Ask.User) == t.personIn(p, user) })
}

// withdrawOffers turns a pool's offers back into waiting tickets, which keep their places (rule
// P6). It deletes expired offers.
func (s *State) withdrawOffers(p *Pool, changed *fsmpb.PoolChanged) {
	for _, t := range s.poolTickets(p, math.MaxInt) {
		switch {
		case !t.Offered:
		case s.ticketOver(t):
			s.removeTicket(p, t, causeRanOut)
			nameID(&changed.Tickets, &changed.TicketsTotal, t.ID)
		default:
			s.putBack(p, t)
		}
	}
}

// withdrawUnborne withdraws the offers that their contracts would no longer grant. Others may (rule U1).
func (s *State) withdrawUnborne(p *Pool) {
	if len(p.MoreContracts) == 0 || !s.follows(seatsMoveAsRequests) {
		return
	}
	for _, t := range s.poolTickets(p, math.MaxInt) {
		if t.held.count > 0 && !s.ticketOver(t) && !s.bears(p, t.held, t.Ask) {
			s.putBack(p, t)
		}
	}
}

// putBack withdraws an offer. Its ticket waits again in its place, in all the queues that could serve it.
func (s *State) putBack(p *Pool, t *Ticket) {
	if t = s.withdraw(p, t); t.choice != nil {
		s.spread(t)
	}
}

// withdraw turns an offer back into a waiting ticket.
func (s *State) withdraw(p *Pool, t *Ticket) *Ticket {
	next := edit(t)
	next.Offered, next.held, next.number, next.EndsMs = false, seats{}, 0, s.ticketEnd(p)
	s.setTicket(p, t, next)
	return next
}

// heldTicket finds a ticket and checks the caller's handle.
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

// ticket finds a ticket that has not expired. A missing ticket with an issued id is reported as
// gone.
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

// keepTicket extends a waiting ticket (rule Q3). It does not extend an offer.
func (s *State) keepTicket(cmd *fsmpb.KeepTicket) (fsmpb.Result, *fsmpb.Refusal) {
	t, p, refusal := s.heldTicket(cmd.Ticket, cmd.Holder)
	if refusal != nil {
		return nil, refusal
	}
	if !t.Offered {
		next := edit(t)
		next.EndsMs = s.ticketEnd(p)
		s.tickets.set(&s.digest, t.ID, next)
		s.reindexTicket(p, t, next)
	}
	return s.ticketResult(t), nil
}

// claimOffer turns an offer into a lease (rule Q2).
func (s *State) claimOffer(cmd *fsmpb.ClaimOffer) (fsmpb.Result, *fsmpb.Refusal) {
	t, p, refusal := s.heldTicket(cmd.Ticket, cmd.Holder)
	if refusal == nil && !t.Offered {
		refusal = refuse(NotOffered, "ticket", t.ID, "ahead", s.ticketStatus(t).Ahead)
	}
	if refusal != nil {
		return nil, refusal
	}
	if t.choice != nil && !t.joins() {
		t, p = s.followHolding(t, p)
	}
	r := &request{t: &s.tables, ask: t.Ask, by: s.limited(s.actor), claims: t.ID}
	// Check again: the pool may have changed, or somebody else may have opened the project.
	if refusal = r.decide(claiming); refusal != nil {
		s.noteDenial(p, t.Ask.Product, refusal.Code)
		s.tellAsk(t.Ask)
		return nil, refusal
	}
	if t.joins() && r.holding == nil {
		return nil, refuse(NotOffered, "ticket", t.ID, "ahead", uint64(0))
	}
	s.removeTicket(p, t, causeClaimed)
	l := s.admit(r, t.held)
	if r.holding != nil {
		// The holding already has its seats, so the offered ones go to the next ticket.
		s.wake(p)
	}
	return r.grantResult(l), nil
}

// leaveQueue gives up a ticket or declines its offer (rule Q2). It also succeeds if the ticket is
// already gone.
func (s *State) leaveQueue(cmd *fsmpb.LeaveQueue) (fsmpb.Result, *fsmpb.Refusal) {
	gone := &fsmpb.TicketStatus{Ticket: &fsmpb.TicketRecord{Id: cmd.Ticket}, Gone: true}
	if t, p, refusal := s.heldTicket(cmd.Ticket, cmd.Holder); refusal == nil {
		s.dropTicket(p, t, causeReturned)
		gone.Ticket = withoutHolder(t)
	} else if Code(refusal.Code) != TicketGone {
		return nil, refusal
	}
	return &fsmpb.Outcome_Ticket{Ticket: gone}, nil
}

// dropTicket deletes a ticket and offers the seats that it held or blocked to the queue.
func (s *State) dropTicket(p *Pool, t *Ticket, cause fsmpb.SeatCause) {
	s.removeTicket(p, t, cause)
	if t.joins() {
		s.holdingChanged(p, t.Ask)
	}
	s.wake(p)
}

func withoutHolder(t *Ticket) *fsmpb.TicketRecord {
	record := t.proto()
	record.Ask, record.TurnMs = publicAsk(t.Ask), 0
	if t.choice != nil {
		record.Choice, record.OtherPools, record.WakeMs = new(fsmpb.Choice), nil, 0
	}
	return record
}

// publicAsk copies a request without its holder.
func publicAsk(ask *fsmpb.Checkout) *fsmpb.Checkout {
	return &fsmpb.Checkout{
		Pool: ask.Pool, Product: ask.Product, User: ask.User, Client: ask.Client, Count: ask.Count, Ttl: ask.Ttl, Project: ask.Project,
		Groups: ask.Groups, BorrowDays: ask.BorrowDays, Queue: ask.Queue, ReleasedMs: ask.ReleasedMs, CostCentre: ask.CostCentre,
		Machine: ask.Machine, Seat: ask.Seat, Job: ask.Job, HeadStart: ask.HeadStart,
		Fingerprint: ask.Fingerprint, Portable: ask.Portable, Move: ask.Move, MayRevoke: ask.MayRevoke,
	}
}

func (s *State) ticketResult(t *Ticket) fsmpb.Result {
	// The ticket may have received an offer in the meantime.
	now, _ := s.tickets.get(t.ID)
	return &fsmpb.Outcome_Ticket{Ticket: s.ticketStatus(cmp.Or(now, t))}
}

func (t *tables) ticketStatus(x *Ticket) *fsmpb.TicketStatus {
	in, ahead := t.nearest(x)
	return t.statusBehind(in, x, ahead)
}

// statusBehind returns a ticket's status when the number of tickets ahead of it in a pool is known.
func (t *tables) statusBehind(in *Pool, x *Ticket, ahead uint64) *fsmpb.TicketStatus {
	p := t.poolNumbered(x.pool)
	status := &fsmpb.TicketStatus{Ticket: withoutHolder(x), Ahead: ahead, EndsMs: min(x.EndsMs+t.clock.PauseMs, p.endsMs(t.lastContract(p)))}
	status.Units = t.unitsOf(p, x)
	if !x.Offered {
		status.WaitMs = t.wait(in.ID, ahead)
		status.OutOfService = t.awaitedRepair(in, x).GetOutOfService()
	}
	return status
}

// aheadIn returns how many tickets wait before x in a pool. It returns 0 for an offer.
func (t *tables) aheadIn(p *Pool, x *Ticket) uint64 {
	if x.Offered {
		return 0
	}
	return uint64(t.rank(ticketKey{pool: p.ID, turn: x.turn()}) - t.rank(ticketKey{pool: p.ID})) //nolint:gosec // G115: a count or a length is not negative
}

// rank returns the position of k in the index of all waiting tickets.
func (t *tables) rank(k ticketKey) int {
	return sort.Search(t.waiting.keys.Len(), func(i int) bool {
		at, _ := t.waiting.keys.GetAt(i)
		return !at.less(k)
	})
}

func (t *tables) poolTickets(p *Pool, limit int) []*Ticket {
	return upTo(limit, rowsIn(t.tickets, t.byPool, poolKey{pool: p.ID}))
}

func (t *tables) hasTickets(p *Pool) bool { return len(t.poolTickets(p, 1)) > 0 }

// Ticket looks up a ticket by its id. It returns a refusal if the ticket is gone or never existed.
func (v *View) Ticket(id uint64) (*fsmpb.TicketStatus, *fsmpb.Refusal) {
	x, refusal := v.ticket(id)
	if refusal != nil {
		return nil, refusal
	}
	return v.ticketStatus(x), nil
}

// Tickets returns up to limit tickets of a pool in the order of their ids, starting after the given id. A
// ticket that waits in several pools is shown as it stands in this one.
func (v *View) Tickets(pool string, after uint64, limit int) []*fsmpb.TicketStatus {
	p, ok := v.pools.get(pool)
	if !ok {
		return nil
	}
	return mapped(upTo(limit, rowsIn(v.tickets, v.byPool, poolKey{pool: p.ID, id: after + 1})), func(x *Ticket) *fsmpb.TicketStatus {
		status := v.statusBehind(p, x, v.aheadIn(p, x))
		status.Ticket.Ask.Pool = p.Name
		return status
	})
}
