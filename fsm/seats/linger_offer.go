package seats

import (
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// A lingering lease has been checked in, but keeps its seats for the same user for a while (rule K3). This file offers
// those seats to the user's queued requests (tickets). To find the users quickly, the index lingerWaits lists everybody
// who has both a lingering lease and a ticket in a pool.

// offerLingering looks for a ticket that can use a lingering lease of its own user, and offers it that lease's seats.
// It tries up to MaxPassing tickets of each person, stops after one offer, and reports whether it has made one.
func (s *State) offerLingering(p *Pool) bool {
	suited := func(ticket *Ticket) bool {
		return ticket.IsWaiting() && !s.ticketExpired(ticket) && s.lingeringLeaseFor(p, ticket.Ask) != nil
	}
	for key, ok := s.lingerWaits.FirstFrom(PoolKey{Pool: p.ID}); ok &&
		key.Pool == p.ID; key, ok = s.nextLingerWait(key) {
		user := key.group // the hash of the person's login
		tickets := lists.Where(s.ticketsUnder(s.ticketUsers, p, user), suited)
		for _, ticket := range lists.UpTo(MaxPassing, tickets) {
			if offered := s.offerLingeringTo(p, ticket); offered {
				return true
			}
		}
	}
	return false
}

// offerLingeringTo checks a ticket as if it were a checkout. If that checkout would get the seats of a lingering lease,
// it ends the lease, offers the seats to the ticket, and returns true.
func (s *State) offerLingeringTo(p *Pool, ticket *Ticket) bool {
	r := &Request{Tables: s.Tables, Ask: ticket.AskIn(p), TicketID: ticket.ID}
	if denial := r.Decide(PhaseCheckout); denial != nil {
		return false
	}
	lingering := r.reusedLease // Decide has filled in r
	if lingering == nil || r.joinedHolding != nil {
		return false
	}
	s.RemoveLease(p, lingering, causeLingerEnded)
	s.makeOffer(p, ticket, r.seats)
	return true
}

// lingerWaitKey returns a person's key in lingerWaits. user is the loginHash of their name, and goes into the key's
// general-purpose field group.
func lingerWaitKey(pool, user uint64) PoolKey { return PoolKey{Pool: pool, group: user} }

// nextLingerWait returns the key of the next person in lingerWaits.
func (t *Tables) nextLingerWait(after PoolKey) (PoolKey, bool) {
	after.ID++ // the lowest possible key after the given one
	return t.lingerWaits.FirstFrom(after)
}

// updateLingerWaits adds a person to lingerWaits or removes them, after their leases or tickets have changed.
func (t *Tables) updateLingerWaits(pool, user uint64) {
	if t.LingeringLeases.Keys.Len() == 0 && t.lingerWaits.Keys.Len() == 0 {
		return // there is nobody to add or remove
	}
	// FirstFrom returns the first key at or after the given one, which may belong to somebody else.
	lease, _ := t.LingeringLeases.FirstFrom(lingerKey{pool: pool, loginHash: user})
	ticket, _ := t.ticketUsers.FirstFrom(ticketKey{pool: pool, nameHash: user})
	hasLease := lease.pool == pool && lease.loginHash == user
	hasTicket := ticket.pool == pool && ticket.nameHash == user
	store.UpdateIndex(&t.lingerWaits, store.AddIf(hasLease && hasTicket), lingerWaitKey(pool, user))
}
