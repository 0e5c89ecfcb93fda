package fsm

import (
	"github.com/licet/licet/fsm/fsmpb"
)

// What builds stored that kept names as they were given is found by the spellings that a name may have had. Nodes compute them:
// they have Unicode's tables, and the state machine has not (rules D1, N1).

// Listed is the spelling by which the lists of a pool know a user: one that they exclude, else one that they let in and, if there is
// such a one, have seats for. Otherwise it is the first.
func (v *View) Listed(pool, product string, spellings []string) string {
	p, _ := v.pools.get(pool)
	if p == nil || len(spellings) < 2 {
		return spellings[0]
	}
	x := p.product(product)
	known, rank := spellings[0], 0
	for _, user := range spellings {
		user = lower(user)
		switch {
		case contains(p.Restriction.GetExcludeEmails(), user), contains(x.GetRestriction().GetExcludeEmails(), user):
			return user
		case barred(p.Restriction, user) != "", barred(x.GetRestriction(), user) != "":
		case rank < 2 && lane(x, user, nil) != "":
			known, rank = user, 2
		case rank < 1:
			known, rank = user, 1
		}
	}
	return known
}

// Awaited is the client on which a user waits for a product of a pool (rule Q5), empty if he does not.
func (v *View) Awaited(ask *fsmpb.Checkout) string {
	ask = &fsmpb.Checkout{Pool: ask.Pool, Product: ask.Product, User: lower(ask.User)}
	if x := v.ticketOf(ask); v.inForce(x) {
		return x.Ask.Client
	}
	return ""
}

// Staged are the accounts of a staged list as far as it is there, in the order of its parts.
func (v *View) Staged(serial uint64, staging string) (list []*fsmpb.ListedAccount) {
	for _, part := range v.partsOf(stagingKey(serial, staging)) {
		list = append(list, part.Accounts...)
	}
	return list
}

// Answered is the write that answers for a request id of an actor (rule E1), nil if there is none.
func (v *View) Answered(actor, requestID string) *Write {
	seq, ok := v.answers.Get(requestKey(actor, requestID))
	if !ok {
		return nil
	}
	w, _ := v.writes.get(seq)
	return w
}
