package seats

import (
	"cmp"
	"iter"
	"math"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A ticket that can join an open holding needs no seat of its own. It gets an invitation, which is an offer without
// seats, for as long as the holding has room for it (rule H3).
//
// A holding is a seat that several leases (sessions) of one person, host or project share. Follows reports
// whether the cluster has adopted a change of the rules; until then, the earlier behaviour applies.

// IsInvited reports whether the ticket has an invitation.
func (t *Ticket) IsInvited() bool { return t.Offered && t.Held.Count == 0 }

// projectOrHost returns the project of a request, or else its host.
func projectOrHost(ask *fsmpb.Checkout) string { return cmp.Or(ask.Project, machineOf(ask)) }

// holdingTickets yields in queue order the tickets that wait for a holding or are invited to it. project is empty
// unless the holding is a project's.
func (t *Tables) holdingTickets(p *Pool, ref holdingRef, project string) iter.Seq[*Ticket] {
	// One index has the tickets by project or host, and the other by user. Both only narrow the search.
	index := t.ticketPlaces
	name := project + ref.machine // at most one of the two is set
	if ref.user != "" {
		index = t.ticketUsers
		name = LoginOf(ref.user)
	}
	return lists.Where(t.ticketsUnder(index, p, store.Hash64(name)), func(ticket *Ticket) bool {
		stillWaits := ticket.IsWaiting() && !t.ticketExpired(ticket)
		return (ticket.IsInvited() || stillWaits) && t.holdingRefOf(p, ticket.Ask).key == ref.key
	})
}

// invitationsBefore counts the invitations to a person's or host's holding that come before the ticket with the id
// before. Like any offer, an expired invitation counts until it is dropped.
func (t *Tables) invitationsBefore(p *Pool, ref holdingRef, before uint64) (n uint64) {
	for ticket := range t.holdingTickets(p, ref, "") {
		// Under the earlier rules, counting stops at the first ticket without an invitation.
		pastInvitations := !ticket.IsInvited() && !t.Follows(rules.QueuesAreServedLast)
		if ticket.ID == before || pastInvitations {
			break
		}
		if ticket.IsInvited() {
			n++
		}
	}
	return n
}

// updateInvitations invites as many tickets as the holding of a request has room for, and withdraws the other
// invitations.
func (s *State) updateInvitations(p *Pool, ask *fsmpb.Checkout) {
	const stopEarly = false
	s.inviteInOrder(p, ask, stopEarly)
}

// inviteInOrder implements updateInvitations. Invited tickets normally come first, so it stops at the first ticket for
// which there is no room, unless readAll is set.
func (s *State) inviteInOrder(p *Pool, ask *fsmpb.Checkout, readAll bool) {
	if !s.Follows(rules.TicketsJoinSharedSeats) || !s.HasTickets(p) || !p.Active || s.PoolHasEnded(p) {
		return
	}
	ref := s.holdingRefOf(p, ask)
	if ref.key == "" {
		return // the request shares no seat
	}
	for _, ticket := range s.invitationsToChange(p, ref, ask.Project, readAll) {
		if ticket.IsInvited() {
			s.returnToQueues(p, ticket)
		} else {
			s.makeOffer(p, ticket, SeatCount{})
		}
	}
}

// invitationsToChange returns the tickets that have an invitation to a holding and shouldn't, or that lack one.
func (s *State) invitationsToChange(p *Pool, ref holdingRef, project string, readAll bool) (mismatched []*Ticket) {
	open := s.Holding(ref.key)
	room := s.roomIn(p, open, ref)
	servedLast := s.Follows(rules.QueuesAreServedLast)
	if l := s.lingeringIn(ref.key); l != nil && servedLast {
		// A lingering lease keeps the seat after its check-in. The next session replaces that lease, so leave it out
		// of the counts while the limits are checked.
		s.tallyLease(store.Remove, l)
		defer s.tallyLease(store.Add, l)
	}
	// A limit, a contract's terms or a project's product can keep one ticket out while a later one is invited. All
	// tickets must then be read.
	someMayNotJoin := servedLast && (len(p.Limits) > 0 || len(p.MoreContracts) > 0)
	readAll = readAll || project != "" || someMayNotJoin
	forEachTicket := s.holdingTickets(p, ref, project)
	forEachTicket(func(ticket *Ticket) (readNext bool) {
		fits := room > 0 && s.ticketCanJoin(p, open, ref, ticket)
		if fits {
			room--
		}
		if fits != ticket.IsInvited() && !s.ticketExpired(ticket) {
			mismatched = append(mismatched, ticket)
		}
		// A ticket that gets the last place may have overtaken one that was invited to it.
		mayHaveOvertaken := fits && s.Follows(rules.OvertakenInvitationsEnd)
		nextMayBeInvited := ticket.IsInvited() || mayHaveOvertaken
		return room > 0 || nextMayBeInvited || readAll
	})
	return mismatched
}

// ticketCanJoin reports whether a ticket can join an open holding that has room.
func (t *Tables) ticketCanJoin(p *Pool, open *Holding, ref holdingRef, ticket *Ticket) bool {
	if ticket.Ask.Product != open.Product {
		return false
	}
	if !ticket.IsInvited() && t.atLimit(p, ticket, ref) {
		return false
	}
	return !t.Follows(rules.SessionsFitTheirSeats) || t.mayJoin(p, open, ticket.Ask)
}

// markHoldingOf schedules an update of the invitations to the holding of a lease that was checked in or has ended.
// freed is the number of seats that became free.
func (s *State) markHoldingOf(p *Pool, l *Lease, freed uint64) {
	ask := &fsmpb.Checkout{Product: l.Product, User: l.User, Client: l.Client, Project: l.Project}
	if l.Project == "" {
		ask.Machine = l.session.machine
		ask.Count = l.session.count
	}
	// If the holding takes any number of sessions, only its end changes its invitations.
	holdingEnded := freed > 0
	limitsSessions := func() bool { return l.Project == "" && s.sharingOf(p, l.Product).sessions != 0 }
	if holdingEnded || limitsSessions() {
		s.markHolding(p, ask)
	}
}

// updatePoolInvitations brings a pool's invitations up to date after a change of the pool or its contract.
func (s *State) updatePoolInvitations(p *Pool) {
	if !s.Follows(rules.TicketsJoinSharedSeats) || s.HoldingTable.Len() == 0 {
		return
	}
	seen := map[string]bool{}
	for _, ticket := range s.PoolTickets(p, math.MaxInt) {
		key := s.holdingRefOf(p, ticket.Ask).key
		switch {
		case key == "" && ticket.IsInvited() && !s.ticketExpired(ticket):
			// The request no longer shares a seat, so it has to wait for its own.
			s.returnToQueues(p, ticket)
		case !seen[key]:
			seen[key] = true
			// If the terms have changed who shares a seat, an invited ticket can be anywhere in the queue.
			readAll := s.Follows(rules.NewTermsCheckAllInvitations)
			s.inviteInOrder(p, ticket.Ask, readAll)
		}
	}
}
