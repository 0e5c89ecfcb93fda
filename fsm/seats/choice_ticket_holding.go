package seats

import (
	"slices"
)

// inviteArrivedTickets lets the tickets that have come to a pool join their holdings there (rule H3).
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
