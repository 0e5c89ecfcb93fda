package seats

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
)

// SeatUser says who has a lease or a ticket, and where.
type SeatUser struct {
	User, Client, Pool string
	Waits              bool
}

// SeatUsers visits the users of all leases and tickets. It copies nothing, so that a search for a
// part of a name is quick.
func (t *Tables) SeatUsers(visit func(SeatUser)) {
	t.ascendLeases(new(LeaseFilter), func(l *Lease) bool {
		if !l.Lingering {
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
	for _, who := range WhosOf(p.Pool) {
		list = append(list, who.Users...)
	}
	return list
}

// GroupsOf returns the names of the groups that list any spelling of a person's name (rule N1). The login "ann"
// matches the address ann@ at any domain, as it does in a pool without a login domain (rule W1).
func (t *Tables) GroupsOf(spellings []string) (list []string) {
	poolWithoutDomain := &Pool{Pool: new(fsmpb.Pool)}
	for _, g := range t.Groups("", math.MaxInt) {
		isMember := func(user string) bool {
			requester := &Requester{Pool: poolWithoutDomain, User: user, Logins: true}
			return requester.IsOneOf(g.Members.GetUsers())
		}
		if slices.ContainsFunc(spellings, isMember) {
			list = append(list, g.Name)
		}
	}
	return list
}

// Older builds stored names as they were typed. To find such rows, a node computes the possible
// spellings of a name and uses ListedSpelling and WaitingClient. The state machine can't compute spellings itself,
// because it must not depend on Unicode tables (rules D1, N1).

// ListedSpelling picks the spelling of a user's name that matches the pool's lists. It prefers an excluded
// spelling, then an allowed one with a reservation, then any allowed one. Otherwise it returns
// the first spelling.
func (t *Tables) ListedSpelling(pool, product string, spellings []string) string {
	p, _ := t.PoolTable.Get(pool)
	if p == nil || len(spellings) < 2 {
		return spellings[0]
	}
	poolProduct := p.Product(product)
	const unmatched, allowed, reserved = 0, 1, 2
	best := spellings[0]
	rank := unmatched
	for _, user := range spellings {
		user = plain.Lower(user)
		requester := &Requester{Tables: t, Pool: p, User: user}
		switch {
		case contains(p.Restriction.GetExcludeEmails(), user),
			contains(poolProduct.GetRestriction().GetExcludeEmails(), user):
			return user
		case requester.ExcludedBy(p.Restriction) != "", requester.ExcludedBy(poolProduct.GetRestriction()) != "":
			// Another rule denies this spelling, such as an allow list that lacks it. A later spelling may be allowed.
		case rank < reserved && requester.lane(poolProduct) != "": // lane names the matching reservation
			best = user
			rank = reserved
		case rank < allowed:
			best = user
			rank = allowed
		}
	}
	return best
}

// WaitingClient returns the client on which the user already waits for the pool's product, or "" if
// the user has no such ticket (rule Q5).
func (t *Tables) WaitingClient(ask *fsmpb.Checkout) string {
	ask = &fsmpb.Checkout{Pool: ask.Pool, Product: ask.Product, User: plain.Lower(ask.User)}
	if ticket := t.ticketOf(ask); t.ticketAlive(ticket) {
		return ticket.Ask.Client
	}
	return ""
}
