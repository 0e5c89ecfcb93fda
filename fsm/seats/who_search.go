package seats

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
)

// This file has the queries that search for a person: in leases, in tickets (places in a queue), in the rules of pools,
// and in groups.

// SeatUser says who has a lease or a ticket, and where.
type SeatUser struct {
	User, Client, Pool string
	Waits              bool
}

// SeatUsers visits the users of all leases and tickets. It copies nothing, so that a search for a
// part of a name is quick.
func (t *Tables) SeatUsers(visit func(SeatUser)) {
	t.ascendLeases(new(LeaseFilter), func(l *Lease) bool {
		if !l.Lingering { // a lingering lease has been checked in already
			visit(SeatUser{User: l.User, Client: l.Client, Pool: l.Pool})
		}
		return true
	})
	t.ascendTickets(func(ticket *Ticket) bool {
		visit(SeatUser{User: ticket.Ask.User, Client: ticket.Ask.Client, Pool: ticket.Ask.Pool, Waits: true})
		return true
	})
}

// People returns the logins and addresses in a pool's restrictions, reservations and limits.
func (p *Pool) People() (list []string) {
	for _, r := range RestrictionsOf(p.Pool) {
		list = append(list, r.GetIncludeEmails()...)
		list = append(list, r.GetExcludeEmails()...)
	}
	for _, selector := range WhosOf(p.Pool) {
		list = append(list, selector.Users...)
	}
	return list
}

// GroupsOf returns the names of the groups that list any spelling of a person's name (rule N1). The login "ann"
// matches the address ann@ at any domain, as it does in a pool without a login domain (rule W1).
func (t *Tables) GroupsOf(spellings []string) (list []string) {
	poolWithoutDomain := &Pool{Pool: new(fsmpb.Pool)}
	for _, g := range t.Groups("", math.MaxInt) {
		isMember := func(user string) bool {
			requester := &Requester{Pool: poolWithoutDomain, User: user, LoginsMatchEmails: true}
			return requester.IsOneOf(g.Members.GetUsers())
		}
		if slices.ContainsFunc(spellings, isMember) {
			list = append(list, g.Name)
		}
	}
	return list
}

// Older builds stored names as they were typed, so a pool's lists and its tickets may spell one person's name in
// different ways. The state machine can't compute the possible spellings, because it must not depend on Unicode tables
// (rules D1, N1). So the node that receives a request computes them, and uses the queries below to find the spelling
// that is stored.

// ListedSpelling picks the spelling of a user's name that matches the pool's lists. It prefers an excluded
// spelling, then an allowed one with a reservation, then any allowed one. Otherwise it returns
// the first spelling.
func (t *Tables) ListedSpelling(pool, product string, spellings []string) string {
	p, _ := t.PoolTable.Get(pool)
	if p == nil || len(spellings) < 2 {
		return spellings[0]
	}
	poolProduct := p.Product(product)
	best := spellings[0]
	bestRank := spellingNotAllowed
	for _, user := range spellings {
		user = plain.Lower(user)
		rank := rankSpelling(&Requester{Tables: t, Pool: p, User: user}, poolProduct)
		if rank == spellingExcluded {
			return user // another spelling must not get the user past an exclusion
		}
		if rank > bestRank {
			best = user
			bestRank = rank
		}
	}
	return best
}

// The ranks of a spelling. ListedSpelling prefers the later ones.
const (
	spellingNotAllowed = iota // denied without being named, for example by an allow list that lacks it
	spellingAllowed
	spellingReserved // allowed, and has a reservation
	spellingExcluded // named in a list of excluded users
)

// rankSpelling says how the rules of a pool and of one of its products treat the requester's name.
func rankSpelling(requester *Requester, product *fsmpb.PoolProduct) int {
	poolRules := requester.Pool.Restriction
	productRules := product.GetRestriction()
	user := requester.User
	if sortedContains(poolRules.GetExcludeEmails(), user) || sortedContains(productRules.GetExcludeEmails(), user) {
		return spellingExcluded
	}
	if requester.ExcludedBy(poolRules) != "" || requester.ExcludedBy(productRules) != "" {
		return spellingNotAllowed
	}
	if reservation := requester.reservationFor(product); reservation != "" {
		return spellingReserved
	}
	return spellingAllowed
}

// WaitingClient returns the host on which the user already waits for the pool's product, or "" if
// the user has no such ticket (rule Q5).
func (t *Tables) WaitingClient(ask *fsmpb.Checkout) string {
	onAnyHost := &fsmpb.Checkout{Pool: ask.Pool, Product: ask.Product, User: plain.Lower(ask.User)}
	if ticket := t.firstTicketFor(onAnyHost); t.ticketAlive(ticket) {
		return ticket.Ask.Client
	}
	return ""
}
