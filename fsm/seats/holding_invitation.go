package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// invitationsBefore counts the invitations to a holding that are ahead of a request's ticket, which may be nil. They
// all are if the ticket has been offered seats of its own.
func (t *Tables) invitationsBefore(p *pools.Pool, ref leases.HoldingRef, own *queue.Ticket) (n uint64) {
	end := t.earlierEndOfInvitations(p, ref)
	for ticket := range t.InvitedTo(p, ref) {
		if own != nil && own.Held.Count == 0 && queue.InTurn(own, ticket) <= 0 || end.Compare(ticket.Turn()) < 0 {
			break
		}
		n++
	}
	return n
}

// updateInvitations invites as many tickets as a request's holding has room for, and withdraws the other invitations.
func (s *State) updateInvitations(p *pools.Pool, mark holdingMark) {
	if !s.HasRule(rules.TicketsJoinSharedSeats) || !s.HasTickets(p) || !s.ServesQueue(p) {
		return
	}
	ref := s.HoldingRefOf(p, mark.ask)
	if ref.Key == "" {
		return
	}
	// A ticket may be excluded while a later one is invited: by a limit, by the terms of one of several contracts, or
	// because a project's tickets ask for different products.
	mark.readAll = mark.readAll || mark.ask.Project != "" ||
		s.HasRule(rules.QueuesAreServedLast) && (len(p.Limits) > 0 || len(p.MoreContracts) > 0)
	for _, ticket := range s.invitationsToChange(p, ref, mark) {
		if ticket.IsInvited() {
			s.withdrawInvitation(p, ticket)
		} else {
			s.makeOffer(p, ticket, placement{})
		}
	}
}

// withoutLingeringSession leaves a holding's lingering lease out of the limits, because the next session replaces it.
func (t *Tables) withoutLingeringSession(p *pools.Pool, ref leases.HoldingRef) *Tables {
	l := t.LingeringInHolding(ref.Key)
	if l == nil || len(p.Limits) == 0 || !t.HasRule(rules.QueuesAreServedLast) {
		return t
	}
	scratch := t.withScratchCounts()
	scratch.queue().TallyLease(store.Remove, l)
	return scratch.Tables
}

// contendersFor returns in queue order the tickets that may gain or lose a holding's room, and the next that waits.
func (t *Tables) contendersFor(
	p *pools.Pool, ref leases.HoldingRef, room uint64, mark holdingMark, mayJoin func(*queue.Ticket) bool,
) (tickets []*queue.Ticket) {
	if !mark.onlyAdds || room != leases.UnlimitedRoom {
		tickets = slices.Collect(t.InvitedTo(p, ref))
	}
	for ticket := range t.WaitingFor(p, ref) {
		tickets = append(tickets, ticket)
		if room == 0 {
			break
		}
		if mayJoin(ticket) {
			room--
		}
	}

	slices.SortFunc(tickets, queue.InTurn)
	return tickets
}

// invitationsToChange gives a holding's room to the first tickets that can join it, and returns those that change.
func (t *Tables) invitationsToChange(p *pools.Pool, ref leases.HoldingRef, mark holdingMark) (list []*queue.Ticket) {
	holding := t.Holding(ref.Key)
	room := t.RoomIn(p, holding, ref)
	limits := t.withoutLingeringSession(p, ref)
	mayJoin := func(ticket *queue.Ticket) bool {
		// Limits can prevent a new invitation, but don't withdraw an existing one.
		return room > 0 && ticket.Ask.Product == holding.Product && !t.contractsKeepOut(p, holding, ticket.Ask) &&
			(ticket.IsInvited() || !limits.joiningExceedsLimit(p, ticket, ref))
	}

	for _, ticket := range t.contendersFor(p, ref, room, mark, mayJoin) {
		invites := mayJoin(ticket)
		if invites {
			room--
		}
		if invites != ticket.IsInvited() && !t.TicketExpired(ticket) {
			list = append(list, ticket)
		}
		// Once the room is used up, only invitations to withdraw are left to find. They come first in the queue, apart
		// from a ticket that has just displaced them.
		displaces := invites && t.HasRule(rules.OvertakenInvitationsEnd)
		if room == 0 && !mark.readAll && !ticket.IsInvited() && !displaces {
			break
		}
	}
	return list
}

func (s *State) markInvitationsOfLease(p *pools.Pool, l *leases.Lease, freed uint64) {
	ask := &fsmpb.Checkout{Product: l.Product, User: l.User, Client: l.Client, Project: l.Project()}
	if l.Project() == "" {
		ask.Machine = l.Session.Machine
		ask.Count = l.Session.SharedSeats // only sessions that ask for the same number of seats share them
	}
	// Invitations change if the holding is gone, or if the session has made room for another. Room doesn't matter to a
	// holding that takes any number of sessions, as a project's does.
	holdingEnded := freed > 0 || s.Holding(l.HoldingKey()) == nil // a holding on a borrow frees no seats
	if holdingEnded || l.Project() == "" && s.SharingOf(p, l.Product).SessionsPerSeat != 0 {
		s.markInvitationsStale(p, ask)
	}
}

func (s *State) updatePoolInvitations(p *pools.Pool, onlyAdds bool) {
	if !s.HasRule(rules.TicketsJoinSharedSeats) || s.HoldingTable().Len() == 0 {
		return
	}
	// If the terms have changed who shares a seat, an invited ticket can be anywhere in the queue.
	readAll := s.HasRule(rules.NewTermsCheckAllInvitations)
	updatedHoldings := map[string]bool{}
	for _, ticket := range s.TicketsAtHoldings(p, onlyAdds) {
		key := s.HoldingRefOf(p, ticket.Ask).Key
		switch {
		case key == "" && ticket.IsInvited() && !s.TicketExpired(ticket):
			s.withdrawInvitation(p, ticket) // the request no longer shares a seat, so it has to wait for its own
		case !updatedHoldings[key]:
			updatedHoldings[key] = true
			s.updateInvitations(p, holdingMark{ask: ticket.Ask, onlyAdds: onlyAdds, readAll: readAll})
		}
	}
}
