package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// If a pool has a linger time, a lease lingers for that long after its check-in. It keeps its seats for the same user:
// for one of their queued requests (tickets), or else for their next checkout (rule K3).

// mayLinger reports whether a lease lingers after its check-in. A seat lingers only for a single user.
func (t *Tables) mayLinger(p *Pool, l *Lease) bool {
	return p.Linger != 0 && l.Project == "" && l.Standby() == nil && !t.sharesWithOthers(l) && !t.sharesBorrow(l) &&
		!t.lingerWouldStarve(p)
}

// linger keeps a lease after its check-in, without what belonged to the running program.
func (s *State) linger(p *Pool, l *Lease) {
	next := store.Edit(l)
	next.Lingering = true
	next.HandleHash = [HandleHashSize]byte{}
	next.HomeNodes = nil
	next.setIdleness(Idleness{})
	next.SetStatusLines(nil)
	next.EndsMs = s.Now.LeaseMs() + int64(p.Linger)*1000
	s.setLastHeard(next)
	s.ReplaceLease(l, next)
	s.MarkPoolChanged(p)
	s.recordLease(LeaseLingers, CauseReturned, next, 0)
	if wasLastSession := l.Held.Count == 0; wasLastSession {
		s.markInvitationsOfLease(p, l, 0) // a ticket may now be able to join the seat
		s.WakePool(p)
	}
}

// lingerKey is the index key for a person's lingering leases.
type lingerKey struct {
	pool, loginHash uint64
	product         string
	id              uint64
}

func (a lingerKey) less(b lingerKey) bool {
	switch {
	case a.pool != b.pool:
		return a.pool < b.pool
	case a.loginHash != b.loginHash:
		return a.loginHash < b.loginHash
	case a.product != b.product:
		return a.product < b.product
	}
	return a.id < b.id
}

// lingeringLeaseFor returns a lingering lease of the request's user that the request can use, or nil. It skips expired
// ones, because their seats belong to the queue.
func (t *Tables) lingeringLeaseFor(p *Pool, ask *fsmpb.Checkout) *Lease {
	from := lingerKey{p.ID, loginHash(ask.User), ask.Product, 0}
	matchingID := func(k lingerKey) (id uint64, matches bool) {
		return k.id, k.pool == from.pool && k.loginHash == from.loginHash && k.product == from.product
	}
	leases := store.RowsBy(t.LeaseTable, t.LingeringLeases, from, matchingID)
	return lists.First(lists.Where(leases, func(l *Lease) bool {
		// Different people can have the same hash, so compare the users too.
		return t.Now.LeaseMs() < l.EndsMs && t.personIn(p, l.User) == t.personIn(p, ask.User) && p.canReuse(l, ask)
	}))
}

// reusesOwnSeats reports whether a request may skip the queue, because it takes over the seats of its user's lingering
// or replaced lease. It may not if an earlier ticket of the same user could use the lingering seats.
func (r *Request) reusesOwnSeats() bool {
	t := r.Tables
	if r.reusedLease == nil || r.reusedLease.Count() < r.Ask.Count {
		return false
	}
	// Tickets have no claim to the seats of a replaced lease. Under earlier rules, they have none to lingering seats.
	if !t.HasRule(rules.QueuesAreServedLast) || r.replacedLeases != nil {
		return true
	}
	// Check the tickets against the pool's limits as if the lingering seats were free.
	r.countReusedSeats(store.Remove)
	defer r.countReusedSeats(store.Add)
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

// yieldsLingeringSeatsTo reports whether an earlier ticket of the same user gets the seats of r.reusedLease first.
func (r *Request) yieldsLingeringSeatsTo(ticket *Ticket) bool {
	t := r.Tables
	p := r.pool
	waitsForProduct := !ticket.Offered && !t.ticketExpired(ticket) && ticket.Ask.Product == r.Ask.Product
	if !waitsForProduct {
		return false
	}
	// The request may overtake a ticket that is still new enough to be passed, or that a limit keeps from being served.
	if t.MayBePassed(p, ticket) || t.ticketExceedsLimit(p, ticket, holdingRef{}) {
		return false
	}
	// The seats don't help a ticket that waits for a resource that is out of service.
	return p.canReuse(r.reusedLease, ticket.Ask) && t.awaitedRepair(p, ticket) == nil
}

// maxWaitBesideLingerMs is how long the first ticket of a pool waits before seats stop lingering there (rule Q9).
const maxWaitBesideLingerMs = 60 * 60 * 1000

// lingerWouldStarve reports whether a seat must go to the queue instead of lingering. Otherwise a user with a steady
// stream of jobs could keep it for ever.
func (t *Tables) lingerWouldStarve(p *Pool) bool {
	if t.UseOf(p).Waiting == 0 || !t.HasRule(rules.LingeringYieldsToOldTickets) {
		return false
	}
	first, _ := t.WaitingTickets.FirstFrom(ticketKey{pool: p.ID})
	ticket, ok := t.TicketTable.Get(first.id)
	return ok && t.Now.WallMs-ticket.SinceMs >= maxWaitBesideLingerMs
}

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
	s.EndLease(lingering, causeLingerEnded, ByHolder)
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
