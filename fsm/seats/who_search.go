package seats

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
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
