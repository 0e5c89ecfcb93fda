package seats

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// If Ann has two tickets and the first gets a seat, the second can join her holding. It gets an invitation, for as long
// as the holding has room (rule H3). Suppose that a seat allows 2 sessions, Ann runs one, and her tickets A and B wait:
//
//	event                                    invited  waiting
//	the holding has room for 1 session       A        B
//	her ticket P arrives, with priority      P        A, B
//	her session ends, and so does the seat   nobody   P, A, B

// IsInvited reports whether the ticket has an invitation. It returns false for nil.
func (t *Ticket) IsInvited() bool { return t != nil && t.Offered && t.Held.Count == 0 }

// placeOf returns the hash under which indexes list a holding and the tickets that might join it. Different holdings
// can have the same place. A project has its name in place of the product.
func placeOf(product, user, machine string, count uint64) uint64 {
	return store.Hash64(product+"\x00"+person.Login(user)+"\x00"+machine) + count
}

func (x *Holding) place() uint64 {
	return placeOf(cmp.Or(x.Project, x.Product), x.User, x.Machine, x.seatsPerSession)
}

// placesOf returns a request's place for each way of sharing seats, because the contract's terms may change.
func placesOf(ask *fsmpb.Checkout) []uint64 {
	if ask.Project != "" {
		return []uint64{placeOf(ask.Project, "", "", 0)}
	}
	return []uint64{
		placeOf(ask.Product, ask.User, "", ask.Count),
		placeOf(ask.Product, "", machineOf(ask), ask.Count),
		placeOf(ask.Product, ask.User, machineOf(ask), ask.Count),
	}
}

func (t *Tables) indexPlaces(d store.Direction, pool uint64, ticket *Ticket) {
	for _, place := range append(placesOf(ticket.Ask), lingerPlace(ticket.Ask.Product, ticket.Ask.User)) {
		store.UpdateIndex(&t.ticketPlaces, d, ticketKey{pool, place, ticket.turn()})
		if t.holdingPlaces.Keys.Len() > 0 {
			t.updateAwaitedPlace(PoolKey{Pool: pool, group: place})
		}
	}
}

func (t *Tables) indexInvitation(d store.Direction, ticket *Ticket) {
	for _, place := range placesOf(ticket.Ask) {
		store.UpdateIndex(&t.invitations, d, ticketKey{ticket.PoolID, place, ticket.turn()})
	}
}

// holdingPlace lists the key of some holdings under their pool and, as the group, their place.
type holdingPlace struct {
	PoolKey
	key string
}

func (a holdingPlace) less(b holdingPlace) bool {
	return a.PoolKey.less(b.PoolKey) || a.PoolKey == b.PoolKey && a.key < b.key
}

// indexHolding records that a holding has opened or closed.
func (t *Tables) indexHolding(d store.Direction, x *Holding) {
	if x.Project != "" {
		t.OpenProjects += int(d)
		store.UpdateIndex(&t.projectPools, d, store.OwnedName{Owner: x.Project, Name: x.Pool})
	}
	if x.Number == 0 {
		place := PoolKey{Pool: t.PoolDefinition(x.Pool).ID, group: x.place()}
		store.UpdateIndex(&t.holdingPlaces, d, holdingPlace{place, x.Key()})
		t.updateAwaitedPlace(place)
	}
}

func (t *Tables) updateAwaitedPlace(place PoolKey) {
	holding, _ := store.FirstFrom(t.holdingPlaces, holdingPlace{PoolKey: place})
	ticket, _ := store.FirstFrom(t.ticketPlaces, ticketKey{pool: place.Pool, nameHash: place.group})
	awaited := holding.PoolKey == place && ticket.pool == place.Pool && ticket.nameHash == place.group
	store.UpdateIndex(&t.awaitedPlaces, store.AddIf(awaited), place)
}

// invitedTo yields in queue order the tickets that are invited to a holding. Like any offer, an expired invitation
// counts until it is dropped.
func (t *Tables) invitedTo(p *Pool, ref holdingRef) iter.Seq[*Ticket] {
	joins := func(ticket *Ticket) bool { return t.holdingRefOf(p, ticket.Ask).key == ref.key }
	return lists.Where(t.ticketsUnder(t.invitations, p, ref.place), joins)
}

// waitingFor yields in queue order the tickets that would join a holding, but have no offer.
func (t *Tables) waitingFor(p *Pool, ref holdingRef) iter.Seq[*Ticket] {
	joins := func(ticket *Ticket) bool {
		return t.ticketAlive(ticket) && t.holdingRefOf(p, ticket.Ask).key == ref.key
	}
	return lists.Where(t.ticketsUnder(t.ticketPlaces, p, ref.place), joins)
}

// invitationsBefore counts the invitations to a holding that are ahead of a request's ticket, which may be nil. They
// all are if the ticket has been offered seats of its own.
func (t *Tables) invitationsBefore(p *Pool, ref holdingRef, own *Ticket) (n uint64) {
	var firstWaiting *Ticket
	if !t.HasRule(rules.QueuesAreServedLast) {
		firstWaiting = lists.First(t.waitingFor(p, ref))
	}
	for ticket := range t.invitedTo(p, ref) {
		if own != nil && own.Held.Count == 0 && inTurn(own, ticket) <= 0 ||
			firstWaiting != nil && inTurn(firstWaiting, ticket) < 0 {
			break
		}
		n++
	}
	return n
}

// updateInvitations invites as many tickets as a request's holding has room for, and withdraws the other invitations.
func (s *State) updateInvitations(p *Pool, mark holdingMark) {
	if !s.HasRule(rules.TicketsJoinSharedSeats) || !s.HasTickets(p) || !s.servesQueue(p) {
		return
	}
	ref := s.holdingRefOf(p, mark.ask)
	if ref.key == "" {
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
func (t *Tables) withoutLingeringSession(p *Pool, ref holdingRef) *Tables {
	l := t.lingeringInHolding(ref.key)
	if l == nil || len(p.Limits) == 0 || !t.HasRule(rules.QueuesAreServedLast) {
		return t
	}
	scratch := t.withScratchCounts()
	scratch.tallyLease(store.Remove, l)
	return scratch
}

// contendersFor returns in queue order the tickets that may gain or lose a holding's room, and the next that waits.
func (t *Tables) contendersFor(
	p *Pool, ref holdingRef, room uint64, mark holdingMark, mayJoin func(*Ticket) bool,
) (tickets []*Ticket) {
	if !mark.onlyAdds || room != unlimitedRoom {
		tickets = slices.Collect(t.invitedTo(p, ref))
	}
	for ticket := range t.waitingFor(p, ref) {
		tickets = append(tickets, ticket)
		if room == 0 {
			break
		}
		if mayJoin(ticket) {
			room--
		}
	}

	slices.SortFunc(tickets, inTurn)
	return tickets
}

// invitationsToChange gives a holding's room to the first tickets that can join it, and returns those that change.
func (t *Tables) invitationsToChange(p *Pool, ref holdingRef, mark holdingMark) (list []*Ticket) {
	holding := t.Holding(ref.key)
	room := t.roomIn(p, holding, ref)
	limits := t.withoutLingeringSession(p, ref)
	mayJoin := func(ticket *Ticket) bool {
		// Limits can prevent a new invitation, but don't withdraw an existing one.
		return room > 0 && ticket.Ask.Product == holding.Product && !t.contractsKeepOut(p, holding, ticket.Ask) &&
			(ticket.IsInvited() || !limits.ticketExceedsLimit(p, ticket, ref))
	}

	for _, ticket := range t.contendersFor(p, ref, room, mark, mayJoin) {
		invites := mayJoin(ticket)
		if invites {
			room--
		}
		if invites != ticket.IsInvited() && !t.ticketExpired(ticket) {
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

func (s *State) markInvitationsOfLease(p *Pool, l *Lease, freed uint64) {
	ask := &fsmpb.Checkout{Product: l.Product, User: l.User, Client: l.Client, Project: l.Project()}
	if l.Project() == "" {
		ask.Machine = l.session.machine
		ask.Count = l.session.sharedSeats // only sessions that ask for the same number of seats share them
	}
	// Invitations change if the holding is gone, or if the session has made room for another. Room doesn't matter to a
	// holding that takes any number of sessions, as a project's does.
	holdingEnded := freed > 0 || s.Holding(l.HoldingKey()) == nil // a holding on a borrow frees no seats
	if holdingEnded || l.Project() == "" && s.sharingOf(p, l.Product).sessionsPerSeat != 0 {
		s.markInvitationsStale(p, ask)
	}
}

func (s *State) updatePoolInvitations(p *Pool, onlyAdds bool) {
	if !s.HasRule(rules.TicketsJoinSharedSeats) || s.HoldingTable.Len() == 0 {
		return
	}
	// If the terms have changed who shares a seat, an invited ticket can be anywhere in the queue.
	readAll := s.HasRule(rules.NewTermsCheckAllInvitations)
	updatedHoldings := map[string]bool{}
	for _, ticket := range s.ticketsAtHoldings(p, onlyAdds) {
		key := s.holdingRefOf(p, ticket.Ask).key
		switch {
		case key == "" && ticket.IsInvited() && !s.ticketExpired(ticket):
			s.withdrawInvitation(p, ticket) // the request no longer shares a seat, so it has to wait for its own
		case !updatedHoldings[key]:
			updatedHoldings[key] = true
			s.updateInvitations(p, holdingMark{ask: ticket.Ask, onlyAdds: onlyAdds, readAll: readAll})
		}
	}
}

// ticketsAtHoldings returns a waiting ticket for each of a pool's holdings that has one and has room, and the invited
// tickets unless onlyWaiting is set.
func (t *Tables) ticketsAtHoldings(p *Pool, onlyWaiting bool) (list []*Ticket) {
	if !t.HasRule(rules.CommandsReachFewTickets) {
		return t.PoolTickets(p, math.MaxInt)
	}
	for place := range firstOfEachGroup(t.awaitedPlaces, p.ID) {
		inPlace := func(k holdingPlace) bool { return k.PoolKey == place }
		for k := range store.KeysWhile(t.holdingPlaces, holdingPlace{PoolKey: place}, inPlace) {
			holding := t.Holding(k.key)
			ref := holdingRef{key: k.key, place: place.group}
			if holding.Project == "" {
				ref.sharing = t.sharingOf(p, holding.Product)
			}
			if t.roomIn(p, holding, ref) > 0 {
				list = append(list, lists.UpTo(1, t.waitingFor(p, ref))...)
			}
		}
	}
	if !onlyWaiting {
		inPool := func(k ticketKey) (uint64, bool) { return k.id, k.pool == p.ID }
		list = slices.AppendSeq(list, store.RowsBy(t.TicketTable, t.invitations, ticketKey{pool: p.ID}, inPool))
	}
	slices.SortFunc(list, func(a, b *Ticket) int { return cmp.Compare(a.ID, b.ID) })
	return slices.Compact(list)
}
