package queue

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// To add an index over tickets, add a field to Tables, declare it, and compare it with a plain scan in
// TestIndexesAgreeWithScans. Fill it in one of these:
//
//	indexTicket        once for each ticket
//	indexTicketInPool  for each of a ticket's pools
//	indexWaiting       likewise, while the ticket has no offer
//	indexOffer         while it has one

// indexTicket adds or removes the index entries that an offer doesn't change.
func (s *State) indexTicket(d store.Direction, ticket *Ticket) {
	s.indexTicketInPool(d, ticket.PoolID, ticket)
	if ticket.APIToken != 0 {
		s.UpdateCount(&s.tokenTickets, d, ticket.APIToken, 1)
	}
	s.indexChoice(d, ticket)
}

func (s *State) indexTicketInPool(d store.Direction, pool uint64, ticket *Ticket) {
	user := pools.LoginHash(ticket.Ask.User)
	s.UpdateIndex(&s.ticketsByPool, d, leases.PoolKey{Pool: pool, ID: ticket.ID})
	s.UpdateIndex(&s.ticketUsers, d, userTicketKey{user, pool, ticket.Turn()})
	s.updateLingerWaits(pool, user)
}

// StoreTicket is this package's part of seats.State.PutTicket. It doesn't count the ticket in its home pool.
func (s *State) StoreTicket(old, next *Ticket) {
	if next == nil {
		s.DeleteRow(&s.ticketTable, old.ID)
	} else {
		s.SetRow(&s.ticketTable, next.ID, next)
	}
	if old != nil && next != nil && !old.hasPlaceOf(next) {
		s.reindexTicket(old, nil)
		old = nil
	}
	s.reindexTicket(old, next)
}

// hasPlaceOf reports whether two tickets differ only in their offers and their ends.
func (t *Ticket) hasPlaceOf(other *Ticket) bool {
	return t.Ask == other.Ask && t.PoolID == other.PoolID && t.Choice == other.Choice && t.TurnMs == other.TurnMs &&
		t.SinceMs == other.SinceMs && t.APIToken == other.APIToken
}

// reindexTicket touches only the entries that differ. Either ticket may be nil, or else both have the same place.
func (s *State) reindexTicket(old, next *Ticket) {
	s.indexOffer(store.Remove, old)
	s.indexOffer(store.Add, next)

	switch {
	case old == nil:
		s.indexTicket(store.Add, next)
		s.AddKey(&s.ticketDue, next.deadline())
	case next == nil:
		s.indexTicket(store.Remove, old)
		s.RemoveKey(&s.ticketDue, old.deadline())
	case old.EndsMs != next.EndsMs:
		s.RemoveKey(&s.ticketDue, old.deadline())
		s.AddKey(&s.ticketDue, next.deadline())
	}
	if old.IsWaiting() != next.IsWaiting() { // both have the same request and turn, and so the same keys
		ticket := cmp.Or(next, old)
		s.indexWaiting(store.AddIf(next.IsWaiting()), s.PoolByID(ticket.PoolID), ticket)
	}
	if old.IsInvited() != next.IsInvited() {
		s.indexInvitation(store.AddIf(next.IsInvited()), cmp.Or(next, old))
	}
}

// indexOffer counts what is offered to a ticket against limits and resources, or undoes that. ticket may be nil.
func (s *State) indexOffer(d store.Direction, ticket *Ticket) {
	if ticket == nil || !ticket.Offered {
		return
	}
	s.UpdateIndex(&s.offers, d, leases.PoolKey{Pool: ticket.PoolID, ID: ticket.ID})
	s.leases().IndexOfferedResources(d, ticket.PoolID, ticket.ID, ticket.Resources)
	if s.AnyPoolHasLimits() {
		s.TallyOffer(d, ticket)
	}
}

func (s *State) indexWaiting(d store.Direction, p *pools.Pool, ticket *Ticket) {
	s.indexLane(d, p, ticket)
	s.indexPlaces(d, p.ID, ticket)
	s.UpdateCount(&s.ticketSizes, d, ticketSizeKey(p, ticket.Ask.Count), 1)
	s.UpdateCount(&s.waitingUsers, d, waitingUserKey(p, ticket.Ask.Product, ticket.Ask.User), 1)
	s.UpdateIndex(&s.waitingTickets, d, ticketKey{pool: p.ID, Turn: ticket.Turn()})
	s.UpdateIndex(&s.ticketProducts, d, ticketKey{p.ID, ticket.productHash(), ticket.Turn()})
}

// ticketKey orders a pool's tickets by their turns. nameHash can keep those of a user, project or machine together.
type ticketKey struct {
	pool, nameHash uint64
	Turn
}

func (a ticketKey) less(b ticketKey) bool {
	switch {
	case a.pool != b.pool:
		return a.pool < b.pool
	case a.nameHash != b.nameHash:
		return a.nameHash < b.nameHash
	case a.ms != b.ms:
		return a.ms < b.ms
	}
	return a.ID < b.ID
}

// userTicketKey orders the tickets of a login by their pools and turns.
type userTicketKey struct {
	loginHash, pool uint64
	Turn
}

func (a userTicketKey) less(b userTicketKey) bool {
	return ticketKey{a.loginHash, a.pool, a.Turn}.less(ticketKey{b.loginHash, b.pool, b.Turn})
}

func (s *State) indexLane(d store.Direction, p *pools.Pool, ticket *Ticket) {
	w := s.laneKeyOf(p, ticket)
	s.UpdateIndex(&s.lanes, d, w)
	if d == store.Add {
		s.setWaiter(w, s.newWaiter(p, ticket, w))
	} else {
		s.setWaiter(w, nil)
	}
	if p.PassFor > 0 {
		// If the first ticket wants 8 seats and 2 are free, this pool lets smaller requests pass it (rule Q6).
		w.count = ticket.Ask.Count
		s.UpdateIndex(&s.lanesBySize, d, w)
	}
}

// LaneKey is a waiting ticket's key in the index of lanes. The tickets of a lane have the same pool, product,
// reservation and kind, and so compete for the same seats. A free seat of sim is offered without reading those for cad.
type LaneKey struct {
	Pool                 uint64
	Product, Reservation string
	Kind                 AskKind
	// count sorts the tickets within a lane. It is the number of requested seats in lanesBySize, and 0 in lanes.
	count uint64
	Turn
}

// lane identifies a lane within its pool.
type lane struct {
	product, reservation string
	kind                 AskKind
}

func (a LaneKey) lane() lane { return lane{a.Product, a.Reservation, a.Kind} }

func (a LaneKey) at(x Turn) LaneKey {
	a.Turn = x
	return a
}

func (a LaneKey) less(b LaneKey) bool {
	switch {
	case a.Pool != b.Pool:
		return a.Pool < b.Pool
	case a.Product != b.Product:
		return a.Product < b.Product
	case a.Reservation != b.Reservation:
		return a.Reservation < b.Reservation
	case a.Kind != b.Kind:
		x, y := a.Kind, b.Kind
		return cmp.Or(
			cmp.Compare(x.releasedMs, y.releasedMs),
			cmp.Compare(x.Seats, y.Seats),
			cmp.Compare(x.trustedKeys, y.trustedKeys),
			cmp.Compare(x.selection, y.selection)) < 0
	case a.count != b.count:
		return a.count < b.count
	}
	return a.Compare(b.Turn) < 0
}

// AskKind splits a product's tickets into further lanes if the pool's seats are not interchangeable, so that nobody
// waits behind a ticket that can't use the free seats anyway. That happens in two kinds of pool:
//
//	shared resources   Ann waits for a test rig with CAN. Bob can have a plain one meanwhile.
//	several contracts  Only the new contract covers Ann's recent program. Bob's older one can use the old contract.
type AskKind struct {
	releasedMs int64
	// Seats is the number of requested seats. While one of 3 rigs is out of service, a ticket for all 3 has to wait for
	// the repair, but a ticket for 2 doesn't.
	Seats uint64
	// trustedKeys is set if the program demands a proof, which only contracts of these keys can give.
	trustedKeys string
	// selection is the resource that the request names, and the values that it asks for.
	selection string
}

// Selects reports whether the lane's tickets accept only certain resources.
func (k AskKind) Selects() bool { return k.selection != "" }

// kindOfAsk is empty if the pool can serve all requests for the product and reservation from the same seats.
func (t *Tables) kindOfAsk(p *pools.Pool, ask *fsmpb.Checkout) AskKind {
	switch {
	case ask.Where != "":
		return AskKind{Seats: ask.Count, selection: ask.Seat + " " + ask.Where}
	case ask.Seat != "", len(p.Lookup.OutOfService) > 0, p.HasResources() && t.HasRule(rules.RequestsSelectResources):
		return AskKind{Seats: ask.Count, selection: ask.Seat}
	}
	// With Apart, tickets that different contracts would serve get different lanes (rule Q1).
	if len(p.MoreContracts) == 0 || !ask.Apart {
		return AskKind{}
	}
	return AskKind{releasedMs: ask.ReleasedMs, Seats: ask.Count, trustedKeys: trustedKeysOf(ask)}
}

// trustedKeysOf is empty only if a request demands no proof.
func trustedKeysOf(ask *fsmpb.Checkout) string {
	if !ask.Proof {
		return ""
	}
	return "by " + strings.Join(ask.TrustedKeys, " ")
}

func (t *Tables) laneKeyOf(p *pools.Pool, ticket *Ticket) LaneKey {
	w := LaneKey{Pool: p.ID, Product: ticket.Ask.Product, Kind: t.kindOfAsk(p, ticket.Ask), Turn: ticket.Turn()}
	if product := p.Product(ticket.Ask.Product); product != nil {
		w.Product = product.Name // strings with the same pointer compare faster
		w.Reservation = t.ReservationFor(p, product, ticket.Ask)
	}
	return w
}

// ReassignLanes reassigns a pool's waiting tickets to lanes and counters after its access rules have changed.
func (s *State) ReassignLanes(p *pools.Pool) {
	inPool := func(w LaneKey) bool { return w.Pool == p.ID }
	for _, w := range slices.Collect(store.KeysWhile(s.lanes, LaneKey{Pool: p.ID}, inPool)) {
		// indexLane can't remove the old entries, because it would compute their keys from the new reservations.
		s.RemoveKey(&s.lanes, w)
		ticket := s.ticketTable.Row(w.ID)
		w.count = ticket.Ask.Count
		s.RemoveKey(&s.lanesBySize, w)
		s.indexLane(store.Add, p, ticket)
	}
}

// StoreLease is this package's part of seats.State.PutLease.
func (s *State) StoreLease(old, next *leases.Lease) {
	s.leases().StoreLease(old, next)
	if old == nil || next == nil || !old.DiffersOnlyInTime(next) {
		s.followLease(store.Remove, old)
		s.followLease(store.Add, next)
	}
}

func (s *State) followLease(d store.Direction, l *leases.Lease) {
	if l == nil {
		return
	}
	if s.AnyPoolHasLimits() {
		s.TallyLease(d, l)
	}
	if l.Lingering {
		s.updateLingerWaits(l.PoolID, pools.LoginHash(l.User))
	}
}
