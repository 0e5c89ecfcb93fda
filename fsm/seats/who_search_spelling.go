package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
)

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
