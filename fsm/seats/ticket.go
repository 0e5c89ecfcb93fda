package seats

import (
	"cmp"
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Ticket is a checkout that waits for seats or has an offer (rules Q1 to Q5). It is immutable.
type Ticket struct {
	ID      uint64
	Ask     *fsmpb.Checkout
	SinceMs int64
	// TurnMs is the ticket's time of arrival, moved earlier by any priority (HeadStart). TurnMs and ID order the queue.
	TurnMs int64
	// EndsMs is when the ticket is dropped or its offer ends, on the lease clock.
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

// queueRefusal returns why a claim can't get a ticket, or nil: the pool, the user, the API token and a hosted customer
// each have a limit (rules Q1, Q5). The ticket would take the place of expired, which is normally nil.
func (c *Claim) queueRefusal(expired *Ticket) *fsmpb.Refusal {
	t := c.tables
	waiting := t.UseOf(c.pool).Waiting
	if expired.IsWaiting() {
		waiting--
	}
	if waiting >= uint64(c.pool.QueueLimit) {
		return c.queueFullRefusal(waiting, uint64(c.pool.QueueLimit))
	}
	if limit := int(c.pool.QueueLimitEach); limit != 0 {
		own := lists.Where(t.ticketsOfUser(c.pool, c.Ask.User), t.ticketAlive)
		if len(lists.UpTo(limit, own)) == limit {
			return refusals.New(refusals.UserQueueFull,
				"user", c.Ask.User, "pool", c.pool.Name, "tickets", int64(limit), "limit", int64(limit))
		}
	}
	if c.token != nil {
		held, _ := t.tokenTickets.Get(c.token.ID)
		replaces := expired != nil && expired.apiToken == c.token.ID
		if refusal := c.token.CheckLimit("tickets", held, replaces, c.token.MaxTickets); refusal != nil {
			return refusal
		}
	}
	return c.customerQueuesRefusal()
}

// customerQueuesRefusal limits the total length of a customer's queues, whoever asks. The denial is that of a full
// queue, so that jobs try again and reports count the request.
func (c *Claim) customerQueuesRefusal() *fsmpb.Refusal {
	t, customer := c.tables, c.contract.Customer()
	if t.WaitingTickets.Keys.Len() < contracts.MaxCustomerTickets || !t.QuotasApplyTo(customer, roles.Scope{}) {
		return nil
	}
	waiting := lists.Sum(t.CustomerPools(customer), func(p *Pool) uint64 { return t.UseOf(p).Waiting })
	if waiting < contracts.MaxCustomerTickets {
		return nil
	}
	return addFacts(c.queueFullRefusal(waiting, contracts.MaxCustomerTickets), "of", "customer")
}

func (c *Claim) queueFullRefusal(tickets, limit uint64) *fsmpb.Refusal {
	total := c.tables.UseOf(c.pool)
	return refusals.New(refusals.QueueFull, "pool", c.pool.Name, "product", c.product.Name, "ahead", tickets,
		"limit", limit, "asked", c.Ask.Count, "used", total.Used, "offered", total.Offered)
}

// enqueue creates a ticket for a claim that has no queueRefusal.
func (s *State) enqueue(c *Claim, expired *Ticket) fsmpb.Result {
	ahead := s.UseOf(c.pool).Waiting
	s.Counters.LastTicket++
	ticket := &Ticket{
		ID:       s.Counters.LastTicket,
		PoolID:   c.pool.ID,
		Ask:      c.Ask,
		SinceMs:  s.Now.WallMs,
		TurnMs:   s.turnMsOf(c.Ask),
		EndsMs:   s.newTicketEndMs(c.pool),
		apiToken: c.token.IDOrZero(),
	}
	if expired != nil {
		s.removeTicket(c.pool, expired, CauseRanOut)
	}
	s.setTicket(c.pool, nil, ticket)
	if c.Ask.HeadStart > 0 {
		s.markInvitationsStale(c.pool, c.Ask) // the ticket may be ahead of one that is invited to the same holding
	} else if expired == nil {
		return &fsmpb.Outcome_Ticket{Ticket: s.ticketStatusAt(c.pool, ticket, ahead)} // it is last in the queue
	}
	s.WakePool(c.pool)
	return s.ticketResult(ticket)
}

// makeOffer keeps seats of a pool for a waiting ticket, which leaves all other queues. An offer without seats is an
// invitation.
func (s *State) makeOffer(p *Pool, ticket *Ticket, placed placement) *Ticket {
	s.makeMoves(placed.moves)
	if ticket.choice != nil {
		ticket = s.requeue(ticket, ticket.choice.scope, []uint64{p.ID}, 0)
	}
	next := store.Edit(ticket)
	next.Offered = true
	next.Held = placed.seats
	next.ResourceNumber = p.findResource(ticket.Ask.Seat).GetNumber()
	next.EndsMs = s.Now.LeaseMs() + int64(p.OfferTtl)*1000
	s.setTicket(p, ticket, next)
	if !next.IsInvited() {
		s.timeOffer(p)
	}
	s.OfferWaits = append(s.OfferWaits, max(0, s.Now.WallMs-ticket.SinceMs))
	return next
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
		ticket, p = s.switchToOpenHolding(ticket, p)
	}
	d := s.decideOffer(p, ticket) // the pool may have changed since the offer
	if refusal = d.Refusal(); refusal != nil {
		s.noteDenial(p, ticket.Ask, refusal, s.Now.WallMs)
		s.recordRequest(ticket.Ask)
		return nil, refusal
	}
	if ticket.IsInvited() && d.joins == nil {
		return nil, refusals.New(refusals.NotOffered, "ticket", ticket.ID, "ahead", uint64(0))
	}
	s.removeTicket(p, ticket, causeClaimed)
	d.seats = ticket.Held
	l := s.createLease(d)
	if d.joins != nil {
		s.WakePool(p) // the offered seats are free again
	}
	return d.grantResult(l), nil
}

func (s *State) decideOffer(p *Pool, ticket *Ticket) *Decision {
	return s.Decide(Request{Ask: ticket.AskIn(p), Ticket: ticket, purpose: forOffer, token: s.TokenWithLimits(s.Actor)})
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
	s.recheckEndingPool(p)
	if ticket.choice != nil {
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

// deadline returns the ticket's key in the index of expiry times, which tickets share with leases.
func (t *Ticket) deadline() base.LeaseDeadline {
	return base.LeaseDeadline{Ms: t.EndsMs, TaggedID: t.ID<<1 | 1} // the lowest bit is 0 for a lease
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
	if ticket.choice != nil {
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
