package seats

import (
	"slices"
)

// The leases of one project, person or host can share a seat, which is called a holding. A queued request (a ticket)
// that can join a holding needs no free seat. It gets an invitation, which is an offer without seats of its own.
//
// This file invites the tickets that wait in several pools, because their holding can be in any of them.

// inviteArrivedTickets invites each ticket that has just entered a pool's queue, if its holding is in that pool (rule
// H3).
func (s *State) inviteArrivedTickets() {
	for len(s.arrivedTickets) > 0 {
		k := s.arrivedTickets[0]
		s.arrivedTickets = s.arrivedTickets[1:]
		if ticket, _ := s.TicketTable.Get(k.ID); ticket.IsWaiting() && ticket.isQueuedIn(k.Pool) {
			p := s.PoolByID(k.Pool)
			s.updateInvitations(p, ticket.AskIn(p))
		}
	}
}

// switchToOpenHolding turns an offer into an invitation if its holding has opened in another pool
// meanwhile, so that a project or person doesn't take a second seat. It returns the ticket and its current pool.
func (s *State) switchToOpenHolding(ticket *Ticket, from *Pool) (*Ticket, *Pool) {
	joinsHolding := func(p *Pool) bool {
		r := &Request{Tables: s.Tables, Ask: ticket.AskIn(p), apiToken: s.TokenWithLimits(s.Actor), TicketID: ticket.ID}
		return r.Decide(phaseClaim) == nil && r.joinedHolding != nil
	}
	if s.HoldingTable.Len() == 0 || joinsHolding(from) {
		return ticket, from
	}
	pools := s.candidatePools(ticket.choice.scope, ticket.Ask)
	i := slices.IndexFunc(pools, joinsHolding)
	if i < 0 {
		return ticket, from
	}
	waiting := s.withdrawOffer(from, ticket)
	invitation := s.makeOffer(pools[i], waiting, SeatCount{})
	return invitation, pools[i]
}
