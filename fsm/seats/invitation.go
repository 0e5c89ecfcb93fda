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

// A holding is a seat that several leases (sessions) of one person, host or project share. A ticket is a request (Ask)
// that waits in a queue. If Ann has two tickets and the first gets a seat, the second can join her holding and needs no
// seat of its own. It gets an invitation, which is an offer without seats, for as long as the holding has room (rule
// H3).
//
// Suppose that a seat allows 2 sessions. Ann runs one, and her tickets A and B wait in that order:
//
//	event                                    invited  waiting
//	the holding has room for 1 session       A        B
//	her ticket P arrives, with priority      P        A, B
//	her session ends, and so does the seat   nobody   P, A, B
//
// A holdingRef identifies the holding that a request would join, whether or not that holding exists. It has fields for
// the user and the host, but none for the project, which is therefore passed separately.
//
// Every call of HasRule is true today, and the other case only replays old log entries. QueuesAreServedLast stands for
// a broad revision of the queues, so it guards more than its name says.

// IsInvited reports whether the ticket has an invitation.
func (t *Ticket) IsInvited() bool { return t.Offered && t.Held.Count == 0 }

// projectOrHost returns the project of a request, or else its host.
func projectOrHost(ask *fsmpb.Checkout) string { return cmp.Or(ask.Project, machineOf(ask)) }

// holdingTickets yields in queue order the tickets that wait for a holding or are invited to it. project is empty
// unless the holding is a project's.
func (t *Tables) holdingTickets(p *Pool, ref holdingRef, project string) iter.Seq[*Ticket] {
	// An index narrows the search to the tickets of the holding's project, host or user.
	index := t.ticketPlaces
	name := cmp.Or(project, ref.machine)
	if ref.user != "" {
		index = t.ticketUsers
		name = LoginOf(ref.user)
	}
	return lists.Where(t.ticketsUnder(index, p, store.Hash64(name)), func(ticket *Ticket) bool {
		stillWaits := ticket.IsWaiting() && !t.ticketExpired(ticket)
		return (ticket.IsInvited() || stillWaits) && t.holdingRefOf(p, ticket.Ask).key == ref.key
	})
}

// invitationsBefore counts the invitations to a person's or host's holding that are ahead of the given ticket in the
// queue. Like any offer, an expired invitation counts until it is dropped.
func (t *Tables) invitationsBefore(p *Pool, ref holdingRef, ticketID uint64) (n uint64) {
	for ticket := range t.holdingTickets(p, ref, "") {
		// Under the earlier rules, counting stops at the first ticket without an invitation.
		pastInvitations := !ticket.IsInvited() && !t.HasRule(rules.QueuesAreServedLast)
		if ticket.ID == ticketID || pastInvitations {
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
	s.inviteInOrder(p, ask, frontOfQueue)
}

// invitationSearch says how much of a queue is searched for invitations that must change.
type invitationSearch int

const (
	// frontOfQueue stops when the holding is full and the invited tickets, which normally come first, have been seen.
	frontOfQueue invitationSearch = iota
	wholeQueue
)

// inviteInOrder is like updateInvitations, but lets the caller choose how far to search.
func (s *State) inviteInOrder(p *Pool, ask *fsmpb.Checkout, search invitationSearch) {
	if !s.HasRule(rules.TicketsJoinSharedSeats) || !s.HasTickets(p) || !p.Active || s.PoolHasEnded(p) {
		return
	}
	ref := s.holdingRefOf(p, ask)
	if ref.key == "" {
		return // the request shares no seat
	}
	for _, ticket := range s.invitationsToChange(p, ref, ask.Project, search) {
		if ticket.IsInvited() {
			s.withdrawInvitation(p, ticket)
		} else {
			s.makeOffer(p, ticket, SeatCount{}) // an offer without seats is an invitation
		}
	}
}

// invitationsToChange gives a holding's room to the first tickets that can join it. It returns the tickets for which
// that is a change. When P arrives in the example, there is room for 1 session:
//
//	ticket  is invited  should be  returned  read on
//	P       no          yes        yes       yes: P may have displaced somebody
//	A       yes         no         yes       yes: more invitations may follow
//	B       no          no         no        no: invited tickets come first, unless readAll is set
func (s *State) invitationsToChange(p *Pool, ref holdingRef, project string, search invitationSearch) []*Ticket {
	holding := s.Holding(ref.key) // nil if nobody has the seat; room is then 0
	room := s.roomIn(p, holding, ref)
	if l := s.lingeringInHolding(ref.key); l != nil && s.HasRule(rules.QueuesAreServedLast) {
		// A lingering lease keeps the seat after its check-in. The next session replaces that lease, so leave it out
		// of the counts while ticketCanJoin checks the pool's limits for users and groups.
		s.tallyLease(store.Remove, l)
		defer s.tallyLease(store.Add, l)
	}
	readAll := search == wholeQueue || s.invitationsMaySkipTickets(p, project)
	var toChange []*Ticket
	forEachTicket := s.holdingTickets(p, ref, project)
	forEachTicket(func(ticket *Ticket) (readNext bool) {
		shouldBeInvited := room > 0 && s.ticketCanJoin(p, holding, ref, ticket)
		if shouldBeInvited {
			room--
		}
		if shouldBeInvited != ticket.IsInvited() && !s.ticketExpired(ticket) {
			toChange = append(toChange, ticket)
		}
		if room > 0 || readAll {
			return true
		}
		// The room is used up, so only invitations to withdraw are left to find. See the table's last column.
		return ticket.IsInvited() || (shouldBeInvited && s.HasRule(rules.OvertakenInvitationsEnd))
	})
	return toChange
}

// invitationsMaySkipTickets reports whether a ticket may be unable to join a holding while a later ticket is invited.
func (t *Tables) invitationsMaySkipTickets(p *Pool, project string) bool {
	if project != "" {
		return true // a project's tickets can ask for different products
	}
	// A limit, or the terms of one of several contracts, can exclude some tickets and allow others.
	return t.HasRule(rules.QueuesAreServedLast) && (len(p.Limits) > 0 || len(p.MoreContracts) > 0)
}

// ticketCanJoin reports whether a ticket can join an existing holding that has room.
func (t *Tables) ticketCanJoin(p *Pool, holding *Holding, ref holdingRef, ticket *Ticket) bool {
	if ticket.Ask.Product != holding.Product {
		return false
	}
	// The limits for users and groups can prevent a new invitation, but don't withdraw an existing one.
	if !ticket.IsInvited() && t.ticketExceedsLimit(p, ticket, ref) {
		return false
	}
	// The contracts to which the seat is charged must also allow the request. Earlier rules don't check this.
	return !t.HasRule(rules.SessionsFitTheirSeats) || t.mayJoinHolding(p, holding, ticket.Ask)
}

// markInvitationsOfLease schedules an update of the invitations to the holding of a lease that was checked in or has
// ended. freed is the number of seats that became free.
func (s *State) markInvitationsOfLease(p *Pool, l *Lease, freed uint64) {
	// markInvitationsStale identifies a holding by a request for it, so rebuild the lease's request.
	ask := &fsmpb.Checkout{Product: l.Product, User: l.User, Client: l.Client, Project: l.Project}
	if l.Project == "" {
		ask.Machine = l.session.machine
		ask.Count = l.session.sharedSeats // only sessions that ask for the same number of seats share them
	}
	// Invitations change if the holding is gone, or if the session has made room for another. Room doesn't matter to a
	// holding that takes any number of sessions, as a project's does.
	holdingEnded := freed > 0
	limitsSessions := func() bool { return l.Project == "" && s.sharingOf(p, l.Product).sessionsPerSeat != 0 }
	if holdingEnded || limitsSessions() {
		s.markInvitationsStale(p, ask)
	}
}

// updatePoolInvitations brings a pool's invitations up to date after a change of the pool or its contract.
func (s *State) updatePoolInvitations(p *Pool) {
	if !s.HasRule(rules.TicketsJoinSharedSeats) || s.HoldingTable.Len() == 0 {
		return
	}
	search := frontOfQueue
	if s.HasRule(rules.NewTermsCheckAllInvitations) {
		// If the terms have changed who shares a seat, an invited ticket can be anywhere in the queue.
		search = wholeQueue
	}
	updatedHoldings := map[string]bool{}
	for _, ticket := range s.PoolTickets(p, math.MaxInt) {
		key := s.holdingRefOf(p, ticket.Ask).key
		switch {
		case key == "" && ticket.IsInvited() && !s.ticketExpired(ticket):
			// The request no longer shares a seat, so it has to wait for its own.
			s.withdrawInvitation(p, ticket)
		case !updatedHoldings[key]:
			// One call covers all tickets of the holding. It does nothing for a request that shares no seat.
			updatedHoldings[key] = true
			s.inviteInOrder(p, ticket.Ask, search)
		}
	}
}
