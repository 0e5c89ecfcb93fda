package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// MoveToFront puts a waiting ticket ahead of all others in its queues (rule Q11). An offer stays as it is.
func (s *State) MoveToFront(cmd *fsmpb.MoveToFront) (fsmpb.Result, *fsmpb.Refusal) {
	ticket, refusal := s.FindTicket(cmd.Ticket)
	if refusal != nil {
		return nil, refusal
	}
	if ticket.Offered {
		return s.ticketResult(ticket), nil
	}

	// A shared seat's room goes to the earliest tickets, so those that are invited to it must stay ahead of this one.
	var invited []*Ticket
	turnMs := int64(0)
	for _, p := range lists.Map(ticket.PoolIDs(), s.PoolByID) {
		first, _ := store.FirstFrom(s.WaitingTickets, ticketKey{pool: p.ID})
		firstTicket, _ := s.TicketTable.Get(first.id)
		turnMs = min(turnMs, firstTicket.TurnMs)
		if ref := s.holdingRefOf(p, ticket.Ask); ref.key != "" {
			invited = slices.AppendSeq(invited, s.invitedTo(p, ref))
		}
	}

	s.markTicket(ticket)
	slices.Reverse(invited)
	for _, old := range append([]*Ticket{ticket}, invited...) {
		turnMs--
		next := store.Edit(old)
		next.TurnMs = turnMs
		s.replaceTicket(old, next)
	}
	return s.ticketResult(ticket), nil
}

// WasMovedToFront reports whether an administrator has given the ticket a turn before that of any arrival.
func (t *Ticket) WasMovedToFront() bool { return t.TurnMs < 0 }

// FrontOfQueue returns the first waiting tickets of a pool in queue order, each as it stands in this pool.
func (t *Tables) FrontOfQueue(p *Pool, limit int) []*fsmpb.TicketStatus {
	return t.statusesIn(p, lists.UpTo(limit, t.ticketsUnder(t.WaitingTickets, p, 0)))
}
