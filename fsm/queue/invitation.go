package queue

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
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

// placesOf returns a request's place for each way of sharing seats, because the contract's terms may change.
func placesOf(ask *fsmpb.Checkout) []uint64 {
	if ask.Project != "" {
		return []uint64{leases.PlaceOf(ask.Project, "", "", 0)}
	}
	return []uint64{
		leases.PlaceOf(ask.Product, ask.User, "", ask.Count),
		leases.PlaceOf(ask.Product, "", pools.MachineOf(ask), ask.Count),
		leases.PlaceOf(ask.Product, ask.User, pools.MachineOf(ask), ask.Count),
	}
}

func (s *State) indexPlaces(d store.Direction, pool uint64, ticket *Ticket) {
	for _, place := range append(placesOf(ticket.Ask), lingerPlace(ticket.Ask.Product, ticket.Ask.User)) {
		s.UpdateIndex(&s.ticketPlaces, d, ticketKey{pool, place, ticket.Turn()})
		if s.holdingPlaces.Keys.Len() > 0 {
			s.updateAwaitedPlace(leases.PoolKey{Pool: pool, Group: place})
		}
	}
}

func (s *State) indexInvitation(d store.Direction, ticket *Ticket) {
	for _, place := range placesOf(ticket.Ask) {
		s.UpdateIndex(&s.invitations, d, ticketKey{ticket.PoolID, place, ticket.Turn()})
	}
}

// holdingPlace lists the key of some holdings under their pool and, as the group, their place.
type holdingPlace struct {
	leases.PoolKey
	key string
}

func (a holdingPlace) less(b holdingPlace) bool {
	return a.PoolKey.Less(b.PoolKey) || a.PoolKey == b.PoolKey && a.key < b.key
}

// StoreHolding is this package's part of seats.State.PutHolding.
func (s *State) StoreHolding(old, next *leases.Holding) {
	var sessions []*leases.Lease
	if s.AnyPoolHasLimits() {
		sessions = s.SessionsAffected(old, next)
	}
	for _, l := range sessions {
		s.TallyLease(store.Remove, l)
	}
	s.leases().StoreHolding(old, next)
	for _, l := range sessions {
		s.TallyLease(store.Add, l)
	}

	if x := cmp.Or(old, next); x.Number == 0 && (old == nil || next == nil) {
		place := leases.PoolKey{Pool: s.PoolDefinition(x.Pool).ID, Group: x.Place()}
		s.UpdateIndex(&s.holdingPlaces, store.AddIf(next != nil), holdingPlace{place, x.Key()})
		s.updateAwaitedPlace(place)
	}
}

func (s *State) updateAwaitedPlace(place leases.PoolKey) {
	holding, _ := store.FirstFrom(s.holdingPlaces, holdingPlace{PoolKey: place})
	ticket, _ := store.FirstFrom(s.ticketPlaces, ticketKey{pool: place.Pool, nameHash: place.Group})
	awaited := holding.PoolKey == place && ticket.pool == place.Pool && ticket.nameHash == place.Group
	s.UpdateIndex(&s.awaitedPlaces, store.AddIf(awaited), place)
}

// InvitedTo yields in queue order the tickets that are invited to a holding. Like any offer, an expired invitation
// counts until it is dropped.
func (t *Tables) InvitedTo(p *pools.Pool, ref leases.HoldingRef) iter.Seq[*Ticket] {
	joins := func(ticket *Ticket) bool { return t.HoldingRefOf(p, ticket.Ask).Key == ref.Key }
	return lists.Where(t.ticketsUnder(t.invitations, p, ref.Place), joins)
}

// WaitingFor yields in queue order the tickets that would join a holding, but have no offer.
func (t *Tables) WaitingFor(p *pools.Pool, ref leases.HoldingRef) iter.Seq[*Ticket] {
	joins := func(ticket *Ticket) bool {
		return t.TicketAlive(ticket) && t.HoldingRefOf(p, ticket.Ask).Key == ref.Key
	}
	return lists.Where(t.ticketsUnder(t.ticketPlaces, p, ref.Place), joins)
}

// TicketsAtHoldings returns a waiting ticket for each of a pool's holdings that has one and has room, and the invited
// tickets unless onlyWaiting is set.
func (t *Tables) TicketsAtHoldings(p *pools.Pool, onlyWaiting bool) (list []*Ticket) {
	if !t.HasRule(rules.CommandsReachFewTickets) {
		return t.PoolTickets(p, math.MaxInt)
	}
	for place := range leases.FirstOfEachGroup(t.awaitedPlaces, p.ID) {
		inPlace := func(k holdingPlace) bool { return k.PoolKey == place }
		for k := range store.KeysWhile(t.holdingPlaces, holdingPlace{PoolKey: place}, inPlace) {
			holding := t.Holding(k.key)
			ref := leases.HoldingRef{Key: k.key, Place: place.Group}
			if holding.Project == "" {
				ref.Sharing = t.SharingOf(p, holding.Product)
			}
			if t.RoomIn(p, holding, ref) > 0 {
				list = append(list, lists.UpTo(1, t.WaitingFor(p, ref))...)
			}
		}
	}
	if !onlyWaiting {
		inPool := func(k ticketKey) (uint64, bool) { return k.ID, k.pool == p.ID }
		list = slices.AppendSeq(list, store.RowsBy(t.ticketTable, t.invitations, ticketKey{pool: p.ID}, inPool))
	}
	slices.SortFunc(list, func(a, b *Ticket) int { return cmp.Compare(a.ID, b.ID) })
	return slices.Compact(list)
}
