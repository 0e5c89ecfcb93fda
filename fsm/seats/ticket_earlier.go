package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// answerWithExistingTicket answers a checkout with the ticket (the place in the queue) that its user already has. Only
// revision 0 of the rules does so.
//
// A program proves that it owns a ticket with a secret handle, whose hash is Holder. If the checkout comes from the
// ticket's host, the ticket gets the checkout's handle, because the program may have lost the old one.
func (s *State) answerWithExistingTicket(ticket *Ticket, ask *fsmpb.Checkout) fsmpb.Result {
	if ticket.Ask.Client == ask.Client {
		p := s.PoolByID(ticket.PoolID)
		next := store.Edit(ticket)
		next.Ask = store.Clone(ticket.Ask)
		next.Ask.Holder = ask.Holder
		if !ticket.Offered {
			next.EndsMs = s.newTicketEndMs(p)
		}
		s.setTicket(p, ticket, next)
	}
	return s.ticketResult(ticket)
}
