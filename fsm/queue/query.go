package queue

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// LeaseOrTicketOwner returns the pool and user of a stored lease or ticket, even an expired one. The other id is 0.
func (t *Tables) LeaseOrTicketOwner(leaseID, ticketID uint64) (pool, user string, ok bool) {
	if l, ok := t.LeaseTable().Get(leaseID); ok {
		return l.Pool, l.User, true
	}
	if ticket, ok := t.ticketTable.Get(ticketID); ok {
		return ticket.Ask.Pool, ticket.Ask.User, true
	}
	return "", "", false
}

// Seats yields all pools, then all leases, then all tickets. Each has the form of an outcome, so that a report that
// replays the audit trail can start from the present state.
func (t *Tables) Seats(yield func(*fsmpb.Outcome) bool) {
	more := true // once yield has returned false, it must not be called again
	t.AscendPools("", func(p *pools.Pool) bool {
		more = yield(&fsmpb.Outcome{Result: &fsmpb.Outcome_Pool{Pool: &fsmpb.PoolChanged{Pool: p.Proto()}}})
		return more
	})
	for l := range t.MatchingLeases(new(leases.LeaseFilter)) {
		item := &fsmpb.Outcome{Result: &fsmpb.Outcome_Lease{Lease: t.StatusOfLease(l)}}
		if names := t.HolderOf(t.PoolByID(l.PoolID), l).HostGroups(); len(names) > 0 {
			item.HostGroups = []*fsmpb.HostGroups{{Lease: l.ID, Groups: names}}
		}
		if !more || !yield(item) {
			return
		}
	}
	for _, ticket := range t.viewTickets() {
		item := &fsmpb.Outcome{Result: &fsmpb.Outcome_Ticket{Ticket: t.statusWithoutPosition(ticket)}}
		if names := t.RecordedRequester(ticket).HostGroups(); len(names) > 0 {
			item.HostGroups = []*fsmpb.HostGroups{{Ticket: ticket.ID, Groups: names}}
		}
		if !more || !yield(item) {
			return
		}
	}
}

// RecordedRequester returns who has a ticket, as far as the audit trail says: it lacks their address.
func (t *Tables) RecordedRequester(ticket *Ticket) *pools.Requester {
	r := t.RequesterOf(t.PoolByID(ticket.PoolID), ticket.Ask)
	r.IP = ""
	return r
}

// SeatsOf returns up to limit leases and up to limit tickets of one person, in the pools that pass the filter. users
// holds the spellings of the name (rule N1). It does not scan other people's leases.
func (t *Tables) SeatsOf(users []string, inPool func(pool string) bool, limit int) (
	held []*fsmpb.LeaseStatus, tickets []*fsmpb.TicketStatus,
) {
	f := leases.LeaseFilter{Users: groups.NormaliseList(users), InPool: inPool, Limit: limit}
	endedOrLingering := func(status *fsmpb.LeaseStatus) bool {
		_, refusal := t.FindLease(status.Lease.Id)
		return refusal != nil
	}
	held = slices.DeleteFunc(t.Leases(f), endedOrLingering)

	pools := lists.SortedSet(slices.Concat(lists.Map(f.Users, t.poolsWithTicketsOf)...))
	for _, p := range lists.Map(pools, t.PoolDefinition) {
		if !inPool(p.Name) || t.OnlyCustomer != "" && t.CustomerOf(p.Contract) != t.OnlyCustomer {
			continue
		}
		users := slices.Concat(f.Users, lists.Map(f.Users, p.CompanyDomain.Address))
		keyOf := func(name string) string { return t.PersonIn(p, name) }
		for _, user := range lists.SortedSet(lists.Map(users, keyOf)) {
			tickets = append(tickets, t.UserTicketStatuses(p, user, limit-len(tickets))...)
		}
	}
	return held, tickets
}

// UserTicketStatuses returns up to limit unexpired tickets that a person has in a pool.
func (t *Tables) UserTicketStatuses(p *pools.Pool, user string, limit int) []*fsmpb.TicketStatus {
	own := func(x *Ticket) bool { return t.TicketAlive(x) && x.PoolID == p.ID }
	return lists.Map(lists.UpTo(limit, lists.Where(t.TicketsOfUser(p, user), own)), t.TicketStatus)
}

// HandleHash returns the hash of a lease's or ticket's handle, or nil, for callers who may act without the handle.
func (t *Tables) HandleHash(leaseID, ticketID uint64) []byte {
	if l, ok := t.LeaseTable().Get(leaseID); ok {
		return l.HandleHash[:]
	}
	if ticket, ok := t.ticketTable.Get(ticketID); ok {
		return ticket.Ask.Holder
	}
	return nil
}

// TicketsAfter returns up to limit tickets after an id, in id order. A customer's view has only their own.
func (t *Tables) TicketsAfter(after uint64, limit int) []*Ticket {
	if t.OnlyCustomer == "" {
		return store.RowsAfter(t.ticketTable, after, limit)
	}
	return lists.UpTo(limit, lists.Where(slices.Values(t.viewTickets()), func(x *Ticket) bool { return x.ID > after }))
}

func (t *Tables) viewTickets() (list []*Ticket) {
	if t.OnlyCustomer == "" {
		return t.ticketTable.Values()
	}
	for _, p := range t.PoolDefinitions() {
		ofOtherPool := func(ticket *Ticket) bool { return ticket.PoolID != p.ID } // a ticket can wait in several
		list = append(list, slices.DeleteFunc(t.PoolTickets(p, math.MaxInt), ofOtherPool)...)
	}
	slices.SortFunc(list, func(a, b *Ticket) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// OwnTicket returns the first waiting ticket that a request's user has in a pool, for the same product and host, and
// for the same resources if the request selects. It returns nil if there is none. The names must be normalised.
func (t *Tables) OwnTicket(pool string, ask *fsmpb.Checkout) *Ticket {
	p := t.PoolDefinition(pool)
	if p == nil {
		return nil
	}

	isOwn := func(x *Ticket) bool {
		return t.TicketAlive(x) && x.Ask.Product == ask.Product && x.Ask.Project == ask.Project &&
			(!pools.Selects(ask) || x.Ask.Where == ask.Where && x.Ask.Seat == ask.Seat) &&
			pools.MachineOf(x.Ask) == pools.MachineOf(ask) && t.PersonIn(p, x.Ask.User) == t.PersonIn(p, ask.User)
	}
	// The index has the number of seats in its key. Without a match, also try the user's first tickets for any number.
	places := placesOf(&fsmpb.Checkout{
		Product: ask.Product, User: ask.User, Machine: pools.MachineOf(ask),
		Count: max(ask.Count, 1), Project: ask.Project,
	})
	for _, place := range []uint64{places[len(places)-1], lingerPlace(ask.Product, ask.User)} {
		tickets := lists.UpTo(MaxPassing, t.ticketsUnder(t.ticketPlaces, p, place))
		if i := slices.IndexFunc(tickets, isOwn); i >= 0 {
			return tickets[i]
		}
	}
	return nil
}

// TicketsOfToken returns the number of tickets that an API token with limits holds, including offers.
func (t *Tables) TicketsOfToken(token uint64) uint64 {
	n, _ := t.tokenTickets.Get(token)
	return n
}

// SeatUsers visits the users of all leases and tickets. It builds no statuses, so that searching is quick.
func (t *Tables) SeatUsers(visit func(pools.SeatUser)) {
	for l := range t.MatchingLeases(new(leases.LeaseFilter)) {
		if !l.Lingering {
			visit(pools.SeatUser{User: l.User, Client: l.Client, Pool: l.Pool})
		}
	}
	for _, ticket := range t.viewTickets() {
		visit(pools.SeatUser{User: ticket.Ask.User, Client: ticket.Ask.Client, Pool: ticket.Ask.Pool, Waits: true})
	}
}
