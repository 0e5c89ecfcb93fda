package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A lingering lease keeps its seats for its user: for a ticket of theirs that waits, or else for their next
// checkout (rule K3).
//
// A lease lingers for a while after its check-in, if the pool has a linger time.

// lingerKey is the index key for a person's lingering leases.
type lingerKey struct {
	pool, user uint64
	product    string
	id         uint64
}

func (a lingerKey) less(b lingerKey) bool {
	if a.pool != b.pool || a.user != b.user {
		return PoolKey{a.pool, a.user, 0}.less(PoolKey{b.pool, b.user, 0})
	}
	return store.OwnedID{Owner: a.product, ID: a.id}.Less(store.OwnedID{Owner: b.product, ID: b.id})
}

// lingeringOf returns a lingering lease of the request's user that the request can use, or nil. It skips expired
// ones, because their seats belong to the queue.
func (t *Tables) lingeringOf(p *Pool, ask *fsmpb.Checkout) *Lease {
	from := lingerKey{p.ID, loginHash(ask.User), ask.Product, 0}
	matchingID := func(k lingerKey) (uint64, bool) { return k.id, from == lingerKey{k.pool, k.user, k.product, 0} }
	leases := store.RowsBy(t.LeaseTable, t.LingeringLeases, from, matchingID)
	return lists.First(lists.Where(leases, func(l *Lease) bool {
		return t.Now.LeaseMs() < l.EndsMs && t.personIn(p, l.User) == t.personIn(p, ask.User) && p.canReuse(l, ask)
	}))
}

// updateLingerWaits keeps a person in lingerWaits while they have both a lingering lease and a ticket in a pool.
func (t *Tables) updateLingerWaits(pool, user uint64) {
	if t.LingeringLeases.Keys.Len()+t.lingerWaits.Keys.Len() == 0 {
		return
	}
	lease, _ := t.LingeringLeases.From(lingerKey{pool: pool, user: user})
	ticket, _ := t.ticketUsers.From(ticketKey{pool: pool, nameHash: user})
	hasBoth := lease.pool == pool && lease.user == user && ticket.pool == pool && ticket.nameHash == user
	store.UpdateIndex(&t.lingerWaits, store.AddIf(hasBoth), PoolKey{pool, user, 0})
}

// reusesOwnSeats reports whether a request may skip the queue, because it takes over the seats of its user's lingering
// or replaced lease. It may not if an earlier ticket of the same user could use the lingering seats.
func (r *Request) reusesOwnSeats() bool {
	t := r.Tables
	p := r.pool
	if r.ownLease == nil || r.ownLease.Count() < r.Ask.Count {
		return false
	}
	if !t.Follows(rules.QueuesAreServedLast) || r.replaced != nil {
		return true
	}
	r.countOwnSeats(store.Remove)
	defer r.countOwnSeats(store.Add)
	for ticket := range t.ticketsOfUser(p, r.Ask.User) {
		switch {
		case ticket.turn().compare(r.turn()) >= 0:
			return true
		case ticket.Offered, t.ticketExpired(ticket), ticket.Ask.Product != r.Ask.Product, t.MayBePassed(p, ticket),
			t.atLimit(p, ticket, holdingRef{}):
			// This ticket doesn't compete for the lingering seats.
		case p.canReuse(r.ownLease, ticket.Ask) && t.awaitedRepair(p, ticket) == nil:
			return false
		}
	}
	return true
}

// offerLingering ends a lingering lease for a ticket of its user, if the same request would be granted now. It
// tries the first MaxPassing tickets of each person, and reports whether it has made an offer.
func (s *State) offerLingering(p *Pool) bool {
	suited := func(ticket *Ticket) bool {
		return ticket.IsWaiting() && !s.ticketExpired(ticket) && s.lingeringOf(p, ticket.Ask) != nil
	}
	k, ok := s.lingerWaits.From(PoolKey{Pool: p.ID})
	for ok && k.Pool == p.ID {
		tickets := lists.Where(s.ticketsUnder(s.ticketUsers, p, k.group), suited)
		for _, ticket := range lists.UpTo(MaxPassing, tickets) {
			r := &Request{Tables: s.Tables, Ask: ticket.AskIn(p), TicketID: ticket.ID}
			if r.Decide(PhaseCheckout) == nil && r.ownLease != nil && r.holding == nil {
				s.RemoveLease(p, r.ownLease, causeLingered)
				s.makeOffer(p, ticket, r.seats)
				return true
			}
		}
		k, ok = s.lingerWaits.From(PoolKey{k.Pool, k.group, 1}) // the next person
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
