package seats

import (
	"math"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A ticket is a place in a pool's queue, and has an offer once seats are kept for it. This file takes offers back after
// a pool or its contracts have changed.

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
