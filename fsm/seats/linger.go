package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// If a pool has a linger time, a lease lingers for that long after its check-in. It keeps its seats for the same user:
// for one of their queued requests (tickets), or else for their next checkout (rule K3).

// lingerKey is the index key for a person's lingering leases. user is the loginHash of their name.
type lingerKey struct {
	pool, user uint64
	product    string
	id         uint64
}

func (a lingerKey) less(b lingerKey) bool {
	switch {
	case a.pool != b.pool:
		return a.pool < b.pool
	case a.user != b.user:
		return a.user < b.user
	case a.product != b.product:
		return a.product < b.product
	}
	return a.id < b.id
}

// lingeringOf returns a lingering lease of the request's user that the request can use, or nil. It skips expired
// ones, because their seats belong to the queue.
func (t *Tables) lingeringOf(p *Pool, ask *fsmpb.Checkout) *Lease {
	from := lingerKey{p.ID, loginHash(ask.User), ask.Product, 0}
	matchingID := func(k lingerKey) (id uint64, matches bool) {
		return k.id, k.pool == from.pool && k.user == from.user && k.product == from.product
	}
	leases := store.RowsBy(t.LeaseTable, t.LingeringLeases, from, matchingID)
	return lists.First(lists.Where(leases, func(l *Lease) bool {
		// Different people can have the same hash, so compare the users too.
		return t.Now.LeaseMs() < l.EndsMs && t.personIn(p, l.User) == t.personIn(p, ask.User) && p.canReuse(l, ask)
	}))
}

// updateLingerWaits keeps a person in lingerWaits while they have both a lingering lease and a ticket in a pool.
func (t *Tables) updateLingerWaits(pool, user uint64) {
	if t.LingeringLeases.Keys.Len()+t.lingerWaits.Keys.Len() == 0 {
		return
	}
	// From returns the first key at or after the given one, which may belong to somebody else.
	lease, _ := t.LingeringLeases.From(lingerKey{pool: pool, user: user})
	ticket, _ := t.ticketUsers.From(ticketKey{pool: pool, nameHash: user})
	hasBoth := lease.pool == pool && lease.user == user && ticket.pool == pool && ticket.nameHash == user
	store.UpdateIndex(&t.lingerWaits, store.AddIf(hasBoth), PoolKey{pool, user, 0})
}

// reusesOwnSeats reports whether a request may skip the queue, because it takes over the seats of its user's lingering
// or replaced lease. It may not if an earlier ticket of the same user could use the lingering seats.
func (r *Request) reusesOwnSeats() bool {
	t := r.Tables
	if r.ownLease == nil || r.ownLease.Count() < r.Ask.Count {
		return false
	}
	if !t.Follows(rules.QueuesAreServedLast) || r.replaced != nil {
		return true
	}
	// Check the tickets against the pool's limits as if the lingering seats were free.
	r.countOwnSeats(store.Remove)
	defer r.countOwnSeats(store.Add)
	for ticket := range t.ticketsOfUser(r.pool, r.Ask.User) {
		if ticket.turn().compare(r.turn()) >= 0 {
			break // the remaining tickets are not ahead of the request
		}
		if r.yieldsLingeringSeatsTo(ticket) {
			return false
		}
	}
	return true
}

// yieldsLingeringSeatsTo reports whether an earlier ticket of the same user gets the seats of r.ownLease first.
func (r *Request) yieldsLingeringSeatsTo(ticket *Ticket) bool {
	t := r.Tables
	p := r.pool
	waitsForProduct := !ticket.Offered && !t.ticketExpired(ticket) && ticket.Ask.Product == r.Ask.Product
	if !waitsForProduct || t.MayBePassed(p, ticket) || t.atLimit(p, ticket, holdingRef{}) {
		return false
	}
	// The seats don't help a ticket that waits for a resource that is out of service.
	return p.canReuse(r.ownLease, ticket.Ask) && t.awaitedRepair(p, ticket) == nil
}

// offerLingering ends a lingering lease for a ticket of its user, if the same request would be granted now. It
// tries the first MaxPassing tickets of each person, and reports whether it has made an offer.
func (s *State) offerLingering(p *Pool) bool {
	suited := func(ticket *Ticket) bool {
		return ticket.IsWaiting() && !s.ticketExpired(ticket) && s.lingeringOf(p, ticket.Ask) != nil
	}
	// lingerWaits has one key for each person, in which group is the hash of their name and ID is 0.
	k, ok := s.lingerWaits.From(PoolKey{Pool: p.ID})
	for ok && k.Pool == p.ID {
		tickets := lists.Where(s.ticketsUnder(s.ticketUsers, p, k.group), suited)
		for _, ticket := range lists.UpTo(MaxPassing, tickets) {
			r := &Request{Tables: s.Tables, Ask: ticket.AskIn(p), TicketID: ticket.ID}
			denial := r.Decide(PhaseCheckout)
			// Decide sets ownLease to the lease that the request takes over, and holding to a seat that it would share.
			if denial == nil && r.ownLease != nil && r.holding == nil {
				s.RemoveLease(p, r.ownLease, causeLingered)
				s.makeOffer(p, ticket, r.seats)
				return true
			}
		}
		k, ok = s.lingerWaits.From(PoolKey{Pool: k.Pool, group: k.group, ID: 1}) // the next person
	}
	return false
}

// maxWaitBesideLingerMs is how long the first ticket of a pool waits before seats stop lingering there (rule Q9).
const maxWaitBesideLingerMs = 60 * 60 * 1000

// lingerWouldStarve reports whether a seat must go to the queue instead of lingering. Otherwise a user with a steady
// stream of jobs could keep it for ever.
func (t *Tables) lingerWouldStarve(p *Pool) bool {
	if t.UseOf(p).Waiting == 0 || !t.Follows(rules.LingeringYieldsToOldTickets) {
		return false
	}
	first, _ := t.WaitingTickets.From(ticketKey{pool: p.ID})
	ticket, ok := t.TicketTable.Get(first.id)
	return ok && t.Now.WallMs-ticket.SinceMs >= maxWaitBesideLingerMs
}
