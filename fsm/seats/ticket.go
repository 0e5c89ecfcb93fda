package seats

import (
	"bytes"
	"cmp"
	"iter"
	"math"
	"sort"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A ticket is a place in a pool's queue. A checkout that finds no free seats gets one (enqueue), and its program keeps
// it alive (KeepTicket). When seats become free, the ticket gets an offer, which the program turns into a lease
// (ClaimOffer).
//
// Several leases can share one seat, which is then called a holding. An offer to join a holding is an invitation. Some
// pools have shared resources instead of licenses: numbered things, such as test rigs.
//
// Today, nothing in this file makes offers: that happens at the end of each command, and WakePool does nothing. Its
// calls only serve to replay old log entries, whose rules made offers at once.

// Ticket is a checkout that waits for seats or has an offer (rules Q1 to Q5). It is immutable.
type Ticket struct {
	ID      uint64
	Ask     *fsmpb.Checkout // the request
	SinceMs int64
	// TurnMs is the ticket's time of arrival, moved earlier by any priority (HeadStart). TurnMs and ID order the queue.
	TurnMs int64
	// EndsMs is when the ticket is dropped or its offer ends. It is on the lease clock (Now.LeaseMs), which stands
	// still while the cluster has no leader.
	EndsMs  int64
	Offered bool
	// Held is the seats that are kept for the offer.
	Held SeatCount
	// ResourceNumber is the shared resource that is kept for the offer, or 0 if any will do (rule V6).
	ResourceNumber uint32
	// PoolID is the pool that the ticket belongs to, even if it also waits in others.
	PoolID uint64
	// apiToken is the id of the API token that created the ticket, or 0 if that token has no limits.
	apiToken uint64
	// choice is set if the request named no pool. The ticket then waits in several pools at once (rule Q7).
	choice *ticketChoice
	store.Hashed
}

// enqueue creates a ticket for a request that found no seats (rule Q1).
func (s *State) enqueue(r *Request) (fsmpb.Result, *fsmpb.Refusal) {
	if refusal := r.queueRefusal(); refusal != nil {
		return nil, refusal
	}
	useBefore := s.UseOf(r.pool)
	s.Counters.LastTicket++
	ticket := &Ticket{
		ID:       s.Counters.LastTicket,
		PoolID:   r.pool.ID,
		Ask:      r.Ask,
		SinceMs:  s.Now.WallMs,
		TurnMs:   s.turnMsOf(r.Ask),
		EndsMs:   s.newTicketEndMs(r.pool),
		apiToken: r.apiToken.IDOrZero(),
	}
	if r.expiredTicket != nil {
		// The new ticket replaces the user's expired one.
		s.removeTicket(r.pool, r.expiredTicket, CauseRanOut)
	}
	s.setTicket(r.pool, nil, ticket)
	hasPriority := r.Ask.HeadStart > 0
	if hasPriority {
		// The new ticket may be ahead of one that is invited to the same holding, so have the invitations checked.
		s.markInvitationsStale(r.pool, r.Ask)
	}
	if r.expiredTicket != nil || hasPriority {
		// The order of the queue has changed, so the ticket's position must be looked up.
		s.WakePool(r.pool)
		return s.ticketResult(ticket), nil
	}
	// The new ticket is last in the queue, so its position needs no search.
	return &fsmpb.Outcome_Ticket{Ticket: s.ticketStatusAt(r.pool, ticket, useBefore.Waiting)}, nil
}

// newTicketEndMs returns when a waiting ticket expires if it is created or extended now, on the lease clock.
func (s *State) newTicketEndMs(p *Pool) int64 { return s.Now.LeaseMs() + int64(p.TicketTtl)*1000 }

// KeepTicket extends a waiting ticket (rule Q3). It does not extend an offer.
func (s *State) KeepTicket(cmd *fsmpb.KeepTicket) (fsmpb.Result, *fsmpb.Refusal) {
	ticket, p, refusal := s.ticketOfHolder(cmd.Ticket, cmd.Holder)
	if refusal != nil {
		return nil, refusal
	}
	if !ticket.Offered {
		// Only the expiry changes, so setTicket's counting and recording are not needed.
		next := store.Edit(ticket)
		next.EndsMs = s.newTicketEndMs(p)
		s.TicketTable.Set(&s.Checksum, ticket.ID, next)
		s.reindexTicket(p, ticket, next)
	}
	return s.ticketResult(ticket), nil
}

// ClaimOffer turns an offer into a lease (rule Q2).
func (s *State) ClaimOffer(cmd *fsmpb.ClaimOffer) (fsmpb.Result, *fsmpb.Refusal) {
	ticket, p, refusal := s.ticketOfHolder(cmd.Ticket, cmd.Holder)
	if refusal != nil {
		return nil, refusal
	}
	if !ticket.Offered {
		return nil, refusals.New(refusals.NotOffered, "ticket", ticket.ID, "ahead", s.TicketStatus(ticket).Ahead)
	}
	if ticket.choice != nil && !ticket.IsInvited() {
		// If a holding that the request can join has opened in another pool, use it instead of a second seat.
		ticket, p = s.switchToOpenHolding(ticket, p)
	}
	r := &Request{Tables: s.Tables, Ask: ticket.Ask, apiToken: s.TokenWithLimits(s.Actor), TicketID: ticket.ID}
	// Check again, because the pool may have changed since the offer. If the request can now join a holding, Decide
	// sets r.joinedHolding.
	if refusal = r.Decide(phaseClaim); refusal != nil {
		s.noteDenial(p, ticket.Ask, refusal, s.Now.WallMs)
		s.recordRequest(ticket.Ask)
		return nil, refusal
	}
	if ticket.IsInvited() && r.joinedHolding == nil {
		// The request can no longer join the holding, and an invitation has no seats of its own.
		return nil, refusals.New(refusals.NotOffered, "ticket", ticket.ID, "ahead", uint64(0))
	}
	s.removeTicket(p, ticket, causeClaimed)
	l := s.createLease(r, ticket.Held)
	if r.joinedHolding != nil {
		// The holding already has its seats, so the offered ones are free.
		s.WakePool(p)
	}
	return r.grantResult(l), nil
}

// LeaveQueue gives up a ticket or declines its offer (rule Q2). It also succeeds if the ticket is already gone.
func (s *State) LeaveQueue(cmd *fsmpb.LeaveQueue) (fsmpb.Result, *fsmpb.Refusal) {
	gone := &fsmpb.TicketStatus{Ticket: &fsmpb.TicketRecord{Id: cmd.Ticket}, Gone: true}
	ticket, p, refusal := s.ticketOfHolder(cmd.Ticket, cmd.Holder)
	if refusal == nil {
		s.DropTicket(p, ticket, CauseReturned)
		gone.Ticket = publicTicket(ticket)
	} else if refusals.Code(refusal.Code) != refusals.TicketGone {
		return nil, refusal
	}
	return &fsmpb.Outcome_Ticket{Ticket: gone}, nil
}

// DropTicket is removeTicket for a ticket that leaves without a lease. Its invitation, if any, can go to another
// ticket.
func (s *State) DropTicket(p *Pool, ticket *Ticket, cause fsmpb.SeatCause) {
	s.removeTicket(p, ticket, cause)
	if ticket.IsInvited() {
		s.markInvitationsStale(p, ticket.Ask)
	}
	s.WakePool(p)
}

// IsWaiting reports whether the ticket is still waiting for an offer. It returns false for nil.
func (t *Ticket) IsWaiting() bool { return t != nil && !t.Offered }

// useDelta returns what the ticket adds to its pool's counts. The seats of an offer count as both used and offered.
func (t *Ticket) useDelta() useDelta {
	if !t.Offered {
		return useDelta{waiting: 1}
	}
	delta := t.Held.takenDelta()
	delta.offered = delta.used
	return delta
}

// setTicket stores next in place of old, which may be nil. It updates the indexes and seat counts.
func (s *State) setTicket(p *Pool, old, next *Ticket) {
	delta := next.useDelta()
	if old != nil {
		delta = delta.plus(old.useDelta().negative())
	}
	s.TicketTable.Set(&s.Checksum, next.ID, next)
	s.reindexTicket(p, old, next)
	if delta.waiting > 0 && s.UseOf(p).Waiting == 0 {
		// Waiting times are estimated from how fast the queue moves. The time for which it was empty must not count.
		s.startTimingQueue(p)
	}
	s.changeUse(p, next.Ask.Product, delta)
	s.recordTicketChange(old, next, delta.used)
}

// removeTicket deletes a ticket, and updates the indexes and seat counts.
func (s *State) removeTicket(p *Pool, ticket *Ticket, cause fsmpb.SeatCause) {
	if ticket.choice != nil {
		p = s.PoolByID(ticket.PoolID) // the caller may have passed any of the pools in which the ticket waits
	}
	s.TicketTable.Delete(&s.Checksum, ticket.ID)
	s.reindexTicket(p, ticket, nil)
	s.changeUse(p, ticket.Ask.Product, ticket.useDelta().negative())
	s.recordTicket(TicketEnded, cause, ticket, -ticket.useDelta().used)
	// If the pool has ended and is being emptied, this ticket may have been the last thing in it.
	s.recheckEndingPool(p)
	if ticket.choice != nil {
		// Have the ticket's other queues served again, because it may have held requests back there.
		s.markLeftQueues(ticket.choice.otherPoolIDs)
	}
}

// ticketExpired reports whether a ticket has expired, even if no Expire command has removed it yet. An expired
// ticket gets no offer and can't be kept alive (rule Q3).
func (t *Tables) ticketExpired(x *Ticket) bool { return t.Now.LeaseMs() >= x.EndsMs }

// ticketAlive reports whether x is not nil and has not expired.
func (t *Tables) ticketAlive(x *Ticket) bool { return x != nil && !t.ticketExpired(x) }

func (s *State) ticketResult(t *Ticket) fsmpb.Result {
	// The ticket may have received an offer in the meantime.
	stored, _ := s.TicketTable.Get(t.ID)
	return &fsmpb.Outcome_Ticket{Ticket: s.TicketStatus(cmp.Or(stored, t))}
}

// TicketStatus returns a ticket's status, with its position in the queue in which it is furthest ahead.
func (t *Tables) TicketStatus(x *Ticket) *fsmpb.TicketStatus {
	queuePool, ahead := t.shortestQueue(x)
	return t.ticketStatusAt(queuePool, x, ahead)
}

// ticketStatusAt returns a ticket's status when the number of tickets ahead of it in a pool is known.
func (t *Tables) ticketStatusAt(queuePool *Pool, ticket *Ticket, ahead uint64) *fsmpb.TicketStatus {
	p := t.PoolByID(ticket.PoolID)
	wallEndsMs := ticket.EndsMs + t.Now.PauseMs // from the lease clock to the wall clock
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

// deadline returns the ticket's key in the index of expiry times, which tickets share with leases.
func (t *Ticket) deadline() base.LeaseDeadline {
	const ticketTag = 1 // the lowest bit is 0 for a lease
	return base.LeaseDeadline{Ms: t.EndsMs, TaggedID: t.ID<<1 | ticketTag}
}

// This part looks up and lists tickets. A ticket is the place of a request (Ask) in a pool's queue, and has an offer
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

// Message returns the ticket's record for snapshots and the checksum. The record is stored in e.
func (t *Ticket) Message(e *store.Encoder) (store.RecordKind, store.Message) {
	return store.KindTicket, t.record(&e.TicketRecord)
}

// Proto returns the ticket as a new record, which shares the ticket's request.
func (t *Ticket) Proto() *fsmpb.TicketRecord { return t.record(new(fsmpb.TicketRecord)) }

func (t *Ticket) record(into *fsmpb.TicketRecord) *fsmpb.TicketRecord {
	*into = fsmpb.TicketRecord{
		Id:          t.ID,
		Ask:         t.Ask,
		SinceMs:     t.SinceMs,
		TurnMs:      t.TurnMs,
		EndsMs:      t.EndsMs,
		Offered:     t.Offered,
		Reserved:    t.Held.reserved,
		Reservation: t.Held.reservation,
		Charge:      t.Held.Charge,
		ApiToken:    t.apiToken,
		Joins:       t.IsInvited(),
		SeatNumber:  t.ResourceNumber,
	}
	if c := t.choice; c != nil {
		into.Choice = c.scope
		into.OtherPools = c.otherPoolIDs
		into.WakeMs = c.nextContractStartMs
	}
	return into
}

func ticketFromProto(r *fsmpb.TicketRecord, p *Pool) *Ticket {
	ticket := &Ticket{
		ID:             r.Id,
		PoolID:         p.ID,
		Ask:            r.Ask,
		SinceMs:        r.SinceMs,
		TurnMs:         r.TurnMs,
		EndsMs:         r.EndsMs,
		Offered:        r.Offered,
		ResourceNumber: r.SeatNumber,
		apiToken:       r.ApiToken,
	}
	if r.Choice != nil {
		ticket.choice = &ticketChoice{scope: r.Choice, otherPoolIDs: r.OtherPools, nextContractStartMs: r.WakeMs}
	}
	if ticket.Offered && !r.Joins { // an offer to join a seat that is already in use holds no seats
		ticket.Held = newSeatCount(r.GetAsk().GetCount(), r.Reserved, r.Reservation, r.Charge)
	}
	return ticket
}

// withdrawOffers turns a pool's offers back into waiting tickets, which keep their places (rule
// P6). It deletes expired offers.
func (s *State) withdrawOffers(p *Pool, changed *fsmpb.PoolChanged) {
	for _, ticket := range s.PoolTickets(p, math.MaxInt) {
		switch {
		case !ticket.Offered:
			// The ticket is waiting already.
		case s.ticketExpired(ticket):
			s.removeTicket(p, ticket, CauseRanOut)
			countAndListID(&changed.Tickets, &changed.TicketsTotal, ticket.ID)
		default:
			s.returnToQueues(p, ticket)
		}
	}
}

// withdrawDisallowedOffers withdraws the offers that their contracts would no longer grant. Another contract of the
// pool may serve their tickets (rule U1).
func (s *State) withdrawDisallowedOffers(p *Pool) {
	if len(p.MoreContracts) == 0 || !s.HasRule(rules.SeatsMoveAsRequests) {
		return
	}
	for _, ticket := range s.PoolTickets(p, math.MaxInt) {
		if ticket.Held.Count > 0 && !s.ticketExpired(ticket) && !s.chargeAllows(p, ticket.Held, ticket.Ask) {
			s.returnToQueues(p, ticket)
		}
	}
}

// returnToQueues withdraws an offer. Its ticket waits again in its place, in all the queues that could serve it.
func (s *State) returnToQueues(p *Pool, ticket *Ticket) {
	ticket = s.withdrawOffer(p, ticket)
	if ticket.choice != nil { // the request named no pool
		s.UpdateTicketQueues(ticket)
	}
}

// withdrawInvitation is returnToQueues for an invitation to share a seat. The pool may have changed since the ticket
// last needed a seat of its own, and a ticket that can never get one would block the queue.
func (s *State) withdrawInvitation(p *Pool, ticket *Ticket) {
	waiting := store.Edit(ticket)
	waiting.Offered = false
	if s.HasRule(rules.UninvitedTicketsAreChecked) && s.ticketRefusal(p, waiting) != nil {
		s.rejectTicket(p, ticket, causeImpossible)
		return
	}
	s.returnToQueues(p, ticket)
}

// withdrawOffer turns an offer back into a ticket that waits in the same pool, and returns that ticket.
func (s *State) withdrawOffer(p *Pool, ticket *Ticket) *Ticket {
	next := store.Edit(ticket)
	next.Offered = false
	next.Held = SeatCount{}
	next.ResourceNumber = 0
	next.EndsMs = s.newTicketEndMs(p)
	s.setTicket(p, ticket, next)
	return next
}
