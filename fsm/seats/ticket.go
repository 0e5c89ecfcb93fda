package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// queueRefusal returns why a claim can't get a ticket, or nil: the pool, the user, the API token and a hosted customer
// each have a limit (rules Q1, Q5). The ticket would take the place of expired, which is normally nil.
func (c *Claim) queueRefusal(expired *queue.Ticket) *fsmpb.Refusal {
	t := c.tables
	waiting := t.UseOf(c.pool).Waiting
	if expired.IsWaiting() {
		waiting--
	}
	if waiting >= uint64(c.pool.QueueLimit) {
		return c.queueFullRefusal(waiting, uint64(c.pool.QueueLimit))
	}
	if limit := int(c.pool.QueueLimitEach); limit != 0 {
		own := lists.Where(t.TicketsOfUser(c.pool, c.Ask.User), t.TicketAlive)
		if len(lists.UpTo(limit, own)) == limit {
			return refusals.New(refusals.UserQueueFull,
				"user", c.Ask.User, "pool", c.pool.Name, "tickets", int64(limit), "limit", int64(limit))
		}
	}
	if c.token != nil {
		held := t.TicketsOfToken(c.token.ID)
		replaces := expired != nil && expired.APIToken == c.token.ID
		if refusal := c.token.CheckLimit("tickets", held, replaces, c.token.MaxTickets); refusal != nil {
			return refusal
		}
	}
	// Whoever asks, a customer's quota gives the denial of a full queue, so that jobs try again and reports count it.
	customer := c.contract.Customer()
	if t.QueueEntryCount() < contracts.MaxCustomerTickets || !t.QuotasApplyTo(customer, roles.Scope{}) {
		return nil
	}
	waiting = lists.Sum(t.CustomerPools(customer), func(p *pools.Pool) uint64 { return t.UseOf(p).Waiting })
	if waiting < contracts.MaxCustomerTickets {
		return nil
	}
	return refusals.AddFacts(c.queueFullRefusal(waiting, contracts.MaxCustomerTickets), "of", "customer")
}

func (c *Claim) queueFullRefusal(tickets, limit uint64) *fsmpb.Refusal {
	total := c.tables.UseOf(c.pool)
	return refusals.New(refusals.QueueFull, "pool", c.pool.Name, "product", c.product.Name, "ahead", tickets,
		"limit", limit, "asked", c.Ask.Count, "used", total.Used, "offered", total.Offered)
}

// enqueue creates a ticket for a claim that has no queueRefusal.
func (s *State) enqueue(c *Claim, expired *queue.Ticket) fsmpb.Result {
	ahead := s.UseOf(c.pool).Waiting
	s.Counters.LastTicket++
	ticket := &queue.Ticket{
		ID: s.Counters.LastTicket, PoolID: c.pool.ID, Ask: c.Ask, APIToken: c.token.IDOrZero(),
		SinceMs: s.Now.WallMs, TurnMs: s.TurnMsOf(c.Ask), EndsMs: s.NewTicketEndMs(c.pool),
	}
	if expired != nil {
		s.removeTicket(expired, leases.CauseRanOut)
	}
	s.setTicket(nil, ticket)
	if c.Ask.HeadStart > 0 {
		s.markInvitationsStale(c.pool, c.Ask) // the ticket may be ahead of one that is invited to the same holding
	} else if expired == nil {
		return &fsmpb.Outcome_Ticket{Ticket: s.TicketStatusAt(c.pool, ticket, ahead)} // it is last in the queue
	}
	return s.TicketResult(ticket)
}

// makeOffer keeps seats of a pool for a waiting ticket, or invites it. The ticket leaves all other queues. It gets
// the resources of the lingering leases that have ended for it, if any.
func (s *State) makeOffer(
	p *pools.Pool, ticket *queue.Ticket, placed placement, reused ...*leases.Lease,
) *queue.Ticket {
	s.makeMoves(placed.moves)
	if ticket.Choice != nil {
		ticket = s.requeue(ticket, ticket.Choice.Scope, []uint64{p.ID}, 0)
	}
	next := store.Edit(ticket)
	next.Offered = true
	next.Held = placed.seats
	next.Resources = s.queue().ResourcesToOffer(resourceRequest(p, ticket.Ask, placed.heldBack, reused), s.PutTicket)
	next.EndsMs = s.Now.LeaseMs() + int64(p.OfferTtl)*1000
	s.setTicket(ticket, next)
	if !next.IsInvited() {
		s.queue().TimeOffer(p)
	}
	s.OfferWaits = append(s.OfferWaits, max(0, s.Now.WallMs-ticket.SinceMs))
	return next
}

// ClaimOffer turns an offer into a lease (rule Q2).
func (s *State) ClaimOffer(cmd *fsmpb.ClaimOffer) (fsmpb.Result, *fsmpb.Refusal) {
	ticket, p, refusal := s.TicketOfHolder(cmd.Ticket, cmd.Holder)
	if refusal != nil {
		return nil, refusal
	}
	if s.FollowMaintenance(p) {
		return s.ClaimOffer(cmd) // a window that has just begun may have withdrawn the offer
	}
	if !ticket.Offered {
		return nil, refusals.New(refusals.NotOffered, "ticket", ticket.ID, "ahead", s.TicketStatus(ticket).Ahead)
	}
	if ticket.Choice != nil && !ticket.IsInvited() {
		ticket, p = s.switchToOpenHolding(ticket, p)
	}
	d := s.decideOffer(p, ticket) // the pool may have changed since the offer
	if refusal = d.Refusal(); refusal != nil {
		s.usage().NoteDenial(p, ticket.Ask, refusal, s.Now.WallMs)
		s.recordRequest(ticket.Ask)
		return nil, refusal
	}
	if ticket.IsInvited() && d.joins == nil {
		return nil, refusals.New(refusals.NotOffered, "ticket", ticket.ID, "ahead", uint64(0))
	}
	s.removeTicket(ticket, leases.CauseClaimed)
	d.seats = ticket.Held
	return d.grantResult(s.createLease(d)), nil
}

func (s *State) decideOffer(p *pools.Pool, ticket *queue.Ticket) *Decision {
	token := s.tokens.TokenWithLimits(s.Actor)
	return s.Decide(Request{Ask: ticket.AskIn(p), Ticket: ticket, purpose: forOffer, token: token})
}

// KeepTicket extends a waiting ticket (rule Q3). It does not extend an offer.
func (s *State) KeepTicket(cmd *fsmpb.KeepTicket) (fsmpb.Result, *fsmpb.Refusal) {
	ticket, p, refusal := s.TicketOfHolder(cmd.Ticket, cmd.Holder)
	if refusal != nil {
		return nil, refusal
	}
	if !ticket.Offered {
		next := store.Edit(ticket)
		next.EndsMs = s.NewTicketEndMs(p)
		s.PutTicket(ticket, next)
	}
	return s.TicketResult(ticket), nil
}

// LeaveQueue gives up a ticket or declines its offer (rule Q2). It also succeeds if the ticket is already gone.
func (s *State) LeaveQueue(cmd *fsmpb.LeaveQueue) (fsmpb.Result, *fsmpb.Refusal) {
	gone := &fsmpb.TicketStatus{Ticket: &fsmpb.TicketRecord{Id: cmd.Ticket}, Gone: true}
	ticket, p, refusal := s.TicketOfHolder(cmd.Ticket, cmd.Holder)
	if refusal == nil {
		s.DropTicket(p, ticket, leases.CauseReturned)
		s.queue().RememberCancellation(ticket)
		gone.Ticket = queue.PublicTicket(ticket)
	} else if refusals.Code(refusal.Code) != refusals.TicketGone {
		return nil, refusal
	}
	return &fsmpb.Outcome_Ticket{Ticket: gone}, nil
}

// DropTicket is removeTicket for a ticket that leaves without a lease. Its invitation can go to another ticket.
func (s *State) DropTicket(p *pools.Pool, ticket *queue.Ticket, cause fsmpb.SeatCause) {
	s.removeTicket(ticket, cause)
	if ticket.IsInvited() {
		s.markInvitationsStale(p, ticket.Ask)
	}
	s.WakePool(p)
}

// setTicket is PutTicket for a ticket that begins, or gains or loses its offer. It records that in the outcome.
func (s *State) setTicket(old, next *queue.Ticket) {
	s.PutTicket(old, next)
	taken := next.UseDelta().Used - old.UseDelta().Used
	switch {
	case s.Recorder.Outcome == nil:
	case old == nil:
		*s.Recorder.add() = fsmpb.SeatChange{Event: leases.TicketBegan, Lacks: s.Recorder.queueReason}
		s.recordHostGroups(0, next.ID, s.RecordedRequester(next), false)
	case next.Offered && !old.Offered:
		s.recordTicket(leases.OfferMade, leases.NoCause, next, taken)
	case old.Offered && !next.Offered:
		s.recordTicket(leases.OfferWithdrawn, leases.NoCause, next, taken)
	}
}

func (s *State) removeTicket(ticket *queue.Ticket, cause fsmpb.SeatCause) {
	s.PutTicket(ticket, nil)
	s.recordTicket(leases.TicketEnded, cause, ticket, -ticket.UseDelta().Used)
}

// withdrawOffers returns a pool's offers to their places in the queue, and deletes the expired ones (rule P6).
func (s *State) withdrawOffers(p *pools.Pool, changed *fsmpb.PoolChanged) {
	for _, ticket := range s.Offers(p) {
		if s.TicketExpired(ticket) {
			s.removeTicket(ticket, leases.CauseRanOut)
			countAndListID(&changed.Tickets, &changed.TicketsTotal, ticket.ID)
		} else {
			s.returnToQueues(p, ticket)
		}
	}
}

// withdrawDisallowedOffers withdraws what its contracts would no longer grant. Another may serve the ticket (rule U1).
func (s *State) withdrawDisallowedOffers(p *pools.Pool) {
	if len(p.MoreContracts) == 0 || !s.HasRule(rules.SeatsMoveAsRequests) {
		return
	}
	for _, ticket := range s.Offers(p) {
		if ticket.Held.Count > 0 && !s.TicketExpired(ticket) && !s.chargeAllows(p, ticket.Held, ticket.Ask) {
			s.returnToQueues(p, ticket)
		}
	}
}

// returnToQueues withdraws an offer. Its ticket waits again in its place, in all the queues that could serve it.
func (s *State) returnToQueues(p *pools.Pool, ticket *queue.Ticket) {
	ticket = s.withdrawOffer(p, ticket)
	if ticket.Choice != nil {
		s.UpdateTicketQueues(ticket)
	}
}

// withdrawInvitation is returnToQueues for an invitation to share a seat. The pool may have changed since the ticket
// last needed a seat of its own, and a ticket that can never get one would block the queue.
func (s *State) withdrawInvitation(p *pools.Pool, ticket *queue.Ticket) {
	waiting := store.Edit(ticket)
	waiting.Offered = false
	if s.HasRule(rules.UninvitedTicketsAreChecked) && s.ticketRefusal(p, waiting) != nil {
		s.rejectTicket(p, ticket, leases.CauseImpossible)
		return
	}
	s.returnToQueues(p, ticket)
}

func (s *State) withdrawOffer(p *pools.Pool, ticket *queue.Ticket) *queue.Ticket {
	next := store.Edit(ticket)
	next.Offered = false
	next.Held = pools.SeatCount{}
	next.Resources = nil
	next.EndsMs = s.NewTicketEndMs(p)
	s.setTicket(ticket, next)
	return next
}

// MoveToFront puts a waiting ticket ahead of all others in its queues (rule Q11). An offer stays as it is.
func (s *State) MoveToFront(cmd *fsmpb.MoveToFront) (fsmpb.Result, *fsmpb.Refusal) {
	ticket, refusal := s.FindTicket(cmd.Ticket)
	if refusal != nil {
		return nil, refusal
	}
	if ticket.Offered {
		return s.TicketResult(ticket), nil
	}

	// A shared seat's room goes to the earliest tickets, so those that are invited to it must stay ahead of this one.
	var invited []*queue.Ticket
	turnMs := int64(0)
	for _, p := range lists.Map(ticket.PoolIDs(), s.PoolByID) {
		turnMs = min(turnMs, s.FirstWaiting(p).TurnMs)
		if ref := s.HoldingRefOf(p, ticket.Ask); ref.Key != "" {
			invited = slices.AppendSeq(invited, s.InvitedTo(p, ref))
		}
	}

	s.markTicket(ticket)
	slices.Reverse(invited)
	for _, old := range append([]*queue.Ticket{ticket}, invited...) {
		turnMs--
		next := store.Edit(old)
		next.TurnMs = turnMs
		s.PutTicket(old, next)
	}
	return s.TicketResult(ticket), nil
}

// RevokeTicket takes a ticket out of the queue, or withdraws its offer, without its handle (rule Q13).
func (s *State) RevokeTicket(cmd *fsmpb.RevokeTicket) (fsmpb.Result, *fsmpb.Refusal) {
	if err := plain.CheckOptional(plain.CheckLine, "reason", cmd.Reason); err != nil {
		return nil, refusals.BadInput(err)
	}
	ticket, refusal := s.FindTicket(cmd.Ticket)
	if refusal != nil {
		return nil, refusal
	}

	s.DropTicket(s.PoolByID(ticket.PoolID), ticket, leases.CauseRevoked)
	s.queue().RememberCancellation(ticket)
	return &fsmpb.Outcome_Ticket{Ticket: &fsmpb.TicketStatus{Ticket: queue.PublicTicket(ticket), Gone: true}}, nil
}
