package seats

import (
	"cmp"
	"iter"
	"math"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Several running programs can share one seat. For example, if a contract counts people and allows 2 sessions per seat,
// Ann's first program opens a seat, her second joins it, and her third needs another. The shared seat is a Holding, its
// leases are its sessions, and Holding.Connections counts them. This file decides whether a request (ask) joins an
// existing ("open") holding.
//
// A holding can also belong to a project: a named piece of work, which takes one seat (its token) while anybody has it
// open. The product's model then says whether it allows one session (Mono) or any number (Team).
//
//	Holding of           A request that can't join
//	a person or machine  needs a seat of its own
//	a project            is denied, because a project has at most one seat in a pool

// checkHolding sets r.joinedHolding if the request can join a holding. It denies only a request that can't join its
// open project (rules T2, T3, T4). In all other cases it returns nil, and the checkout continues.
func (r *Request) checkHolding() *fsmpb.Refusal {
	if r.Ask.Project == "" && len(r.contract.Doc.Terms) == 0 {
		// Outside a project, only a contract's terms can let sessions share a seat.
		return nil
	}
	r.holdingRef = r.Tables.holdingRefOf(r.pool, r.Ask)
	if r.holdingRef.key == "" {
		return nil
	}
	open := r.Tables.Holding(r.holdingRef.key)
	if open == nil {
		return nil
	}
	isProject := open.Project != ""
	if isProject {
		if refusal := r.openProjectRefusal(open); refusal != nil {
			return refusal
		}
	}
	// The contracts that the seat is charged to must cover this session too. For a project, what matters is the
	// program's version (its release), and releaseRefusal says why that is not covered.
	if !r.Tables.mayJoinHolding(r.pool, open, r.Ask) {
		if isProject {
			return r.Tables.releaseRefusal(r.pool, open, r.Ask)
		}
		// The session needs a seat of another contract.
		return nil
	}
	if r.hasRoomIn(open) {
		r.joinHolding(open)
	}
	return nil
}

// openProjectRefusal denies a request if its project is open with another product, or allows only one session.
func (r *Request) openProjectRefusal(open *Holding) *fsmpb.Refusal {
	facts := []any{"project", open.Project, "pool", open.Pool, "product", open.Product, "connections", open.Connections}
	switch {
	case open.Product != r.product.Name:
		return refusals.New(projectOpenCodes[r.Tables.projectModel(r.pool, open.Product)], facts...)
	case r.model == signed.Mono:
		return refusals.New(refusals.ProjectBusy, facts...)
	}
	return nil
}

// hasRoomIn reports whether a holding, which may be nil, has room for the request. Earlier requests in the queue may
// have been offered a place in it (an invitation). They come first, so there must be more room than they need.
func (r *Request) hasRoomIn(open *Holding) bool {
	room := r.Tables.roomIn(r.pool, open, r.holdingRef)
	if room == unlimitedRoom {
		return true
	}
	return room > 0 && room > r.Tables.invitationsBefore(r.pool, r.holdingRef, r.TicketID)
}

// joinHolding lets a request share an open holding. r.reusedLease is a lease that the request replaces, and whose seats
// count as free for it. A lease of the same holding frees no seats, so joinHolding clears r.reusedLease in that case.
func (r *Request) joinHolding(open *Holding) {
	r.joinedHolding = open
	if r.reusedLease != nil && r.reusedLease.HoldingKey() == r.holdingRef.key {
		r.reusedLease = nil
	}
}

// holdingRef says which holding a request belongs to. The zero value means that the request shares no seats.
type holdingRef struct {
	key string
	sharing
	user, machine string
}

// holdingRefOf finds the key of the holding that a request would open or join (rules T1, H1).
func (t *Tables) holdingRefOf(p *Pool, ask *fsmpb.Checkout) holdingRef {
	if ask.Project != "" {
		return holdingRef{key: projectKey(p.Name, ask.Project)}
	}
	ref := holdingRef{sharing: t.sharingOf(p, ask.Product)}
	// With SeatSession, each session takes its own seat. So does a borrow, because it outlasts all sessions, and nobody
	// can count those that use it offline.
	if ref.kind == signed.SeatSession || ask.BorrowDays > 0 {
		return holdingRef{}
	}
	if ref.kind != signed.SeatMachine {
		ref.user = t.personIn(p, ask.User)
	}
	if ref.kind != signed.SeatPerson {
		ref.machine = machineOf(ask)
	}
	if ref.machine == "localhost" {
		// Many different machines have this name, and they must not share a seat.
		return holdingRef{}
	}
	// Sessions share only if they ask for the same number of seats.
	ref.key = seatKey(p.Name, ask.Product, ref.user, ref.machine, ask.Count)
	return ref
}

// unlimitedRoom is the room in a holding that takes any number of sessions.
const unlimitedRoom = math.MaxUint64

// roomIn returns how many more sessions a holding takes. The holding may be nil.
func (t *Tables) roomIn(p *Pool, holding *Holding, ref holdingRef) uint64 {
	switch {
	case holding == nil:
		return 0
	case holding.Project != "" && t.projectModel(p, holding.Product) == signed.Mono:
		// Such a project allows only the one session that it already has.
		return 0
	case ref.sessionsPerSeat == 0:
		return unlimitedRoom
	case t.lingeringInHolding(ref.key) != nil:
		// A lingering session was checked in, but keeps the seat for its user. Only a holding's last session lingers,
		// and a new one replaces it, so all places are free.
		return uint64(ref.sessionsPerSeat)
	}
	return uint64(ref.sessionsPerSeat) - min(uint64(ref.sessionsPerSeat), holding.Connections)
}

// machineOf returns the canonical name of a request's machine (rule N1).
func machineOf(ask *fsmpb.Checkout) string { return cmp.Or(ask.Machine, plain.Lower(ask.Client)) }

// A contract can let Ann's running programs (her sessions) share a seat. That seat is a Holding, and its key says whose
// it is. With at most two sessions per seat, her third session opens a second holding under the same key. Only the last
// holding gains and loses sessions.
//
// Each seat is charged to contracts, and "allows" a session if those contracts would grant its checkout. Sessions
// belong to the key, not to one holding, so each of Ann's holdings must allow all of her sessions (rules H1, U1).
//
// For example, Ann runs release 2024 on a seat whose contract covers nothing newer. She starts release 2025, which
// can't join, and so gets a free seat of a newer contract. If that seat allows release 2024 too, both sessions share it
// and the old seat becomes free. Otherwise, the new session keeps the new seat to itself.

// placeSession is called just before a session's lease is created, if the request has been given newSeats because it
// could not join the last holding. That holding was full, or did not allow the session, or its room was kept for queued
// requests. placeSession has the final say, with three outcomes:
//
//	it sets r.joinedHolding  the session joins that holding after all
//	it clears r.holdingRef   the session keeps newSeats to itself
//	it leaves r as it is     the session opens another holding with newSeats
func (s *State) placeSession(r *Request, newSeats SeatCount) {
	p := r.pool
	last := s.Holding(r.holdingRef.key)
	if last == nil {
		return
	}
	hasRoom := s.roomIn(p, last, r.holdingRef) > 0
	oldSeatsAllowSession := s.mayJoinHolding(p, last, r.Ask)
	existingSessions := holdingOccupant(last)
	switch {
	case hasRoom && oldSeatsAllowSession:
		// Only queued requests kept the session out. Trade with them: it takes the room, and leaves them newSeats. Only
		// the last holding gains sessions, so opening another would leave this room unused for good (rule H3).
		r.joinedHolding = last
		return
	case !s.HasRule(rules.SessionsFitTheirSeats):
		// This case only replays old log entries, which always opened another holding.
		return
	case !s.chargeAllowsSessions(p, newSeats, existingSessions):
		// The new seats don't allow the existing sessions, so they can neither replace a holding nor become one.
		r.holdingRef = holdingRef{}
		return
	}
	// newSeats can replace just one holding. Any others would stay on their old contracts.
	isOnlyHolding := last.Number == 0
	if hasRoom && isOnlyHolding {
		// As in the example, only the new seats allow all sessions, so move the holding to them. Contracts can price a
		// seat in units, say 2 in the old one and 3 in the new. The swap fails if there is no room for the third unit.
		if swapped := s.tryRecharge(p, existingSessions, newSeats); swapped {
			r.joinedHolding = s.Holding(r.holdingRef.key)
			return
		}
	}
	// Sessions aren't tied to one holding, so a key's holdings must be interchangeable. Open another only if the old
	// seats allow the new session too, and both take the same number of seats or units (Count).
	if !oldSeatsAllowSession || newSeats.Count != last.Held.Count {
		r.holdingRef = holdingRef{}
	}
}

// withRelease returns a holding's seats with the release date of a joining session's program, if that is the newest so
// far. It only serves to replay old log entries. Today, each lease keeps its own release date.
func (x SeatCount) withRelease(releasedMs int64) SeatCount {
	if x.Charge != nil && x.Charge.ReleasedMs < releasedMs {
		x.Charge = store.Clone(x.Charge)
		x.Charge.ReleasedMs = releasedMs
	}
	return x
}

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
	holdingEnded := freed > 0 || s.Holding(l.HoldingKey()) == nil // a holding on a borrow frees no seats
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
