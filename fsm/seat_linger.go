package fsm

import "github.com/licet/licet/fsm/fsmpb"

// A lingering lease keeps its seats for its user: for a ticket of theirs that waits, or else for their next
// checkout (rule K3).

// lingerer is the index key for a person's lingering leases.
type lingerer struct {
	pool, user uint64
	product    string
	id         uint64
}

func (a lingerer) less(b lingerer) bool {
	if a.pool != b.pool || a.user != b.user {
		return poolKey{a.pool, a.user, 0}.less(poolKey{b.pool, b.user, 0})
	}
	return owned{a.product, a.id}.less(owned{b.product, b.id})
}

// lingeringOf returns a lingering lease of its user that a request can use, or nil. It skips expired ones,
// because their seats belong to the queue.
func (t *tables) lingeringOf(p *Pool, ask *fsmpb.Checkout) *Lease {
	from := lingerer{p.ID, loginHash(ask.User), ask.Product, 0}
	own := func(k lingerer) (uint64, bool) { return k.id, from == lingerer{k.pool, k.user, k.product, 0} }
	return firstOf(where(rowsBy(t.leases, t.lingering, from, own), func(l *Lease) bool {
		return t.clock.LeaseMs() < l.EndsMs && t.personIn(p, l.User) == t.personIn(p, ask.User) && p.suits(l, ask)
	}))
}

// pairLingering updates a person's entry in lingerWaits.
func (t *tables) pairLingering(pool, user uint64) {
	if t.lingering.keys.Len()+t.lingerWaits.keys.Len() == 0 {
		return
	}
	l, _ := t.lingering.from(lingerer{pool: pool, user: user})
	x, _ := t.ticketUsers.from(ticketKey{pool: pool, user: user})
	updateIndex(&t.lingerWaits, comesIf(l.pool == pool && l.user == user && x.pool == pool && x.user == user), poolKey{pool, user, 0})
}

// retakes reports whether a request passes the queue, because its user's own lease has the seats. A
// lingering one goes to the user's earlier tickets first.
func (r *request) retakes() bool {
	t, p := r.t, r.pool
	if r.own == nil || r.own.count() < r.ask.Count {
		return false
	}
	if !t.follows(queuesAreServedLast) || r.replaced != nil {
		return true
	}
	r.setAside(goes)
	defer r.setAside(comes)
	for x := range t.ticketsOfUser(p, r.ask.User) {
		switch {
		case x.turn().compare(r.turn()) >= 0:
			return true
		case x.Offered, t.ticketOver(x), x.Ask.Product != r.ask.Product, t.passable(p, x), t.atLimit(p, x, share{}):
		case p.suits(r.own, x.Ask) && t.awaitedRepair(p, x) == nil:
			return false
		}
	}
	return true
}

// offerLingering ends a lingering lease for a ticket of its user, if the same request would be granted now. It
// tries the first maxPassing tickets of each person, and reports whether it has made an offer.
func (s *State) offerLingering(p *Pool) bool {
	suited := func(x *Ticket) bool { return x.waits() && !s.ticketOver(x) && s.lingeringOf(p, x.Ask) != nil }
	for k, ok := s.lingerWaits.from(poolKey{pool: p.ID}); ok && k.pool == p.ID; k, ok = s.lingerWaits.from(poolKey{k.pool, k.group, 1}) {
		for _, x := range upTo(maxPassing, where(s.ticketsUnder(s.ticketUsers, p, k.group), suited)) {
			if r := (&request{t: &s.tables, ask: x.askIn(p), claims: x.ID}); r.decide(asking) == nil && r.own != nil && r.holding == nil {
				s.removeLease(p, r.own, causeLingered)
				s.offer(p, x, r.seats)
				return true
			}
		}
	}
	return false
}

// maxWaitBesideLingerMs is how long the first ticket of a pool waits before seats stop lingering there (rule Q9).
const maxWaitBesideLingerMs = 60 * 60 * 1000

// lingerWouldStarve reports whether a seat must go to the queue instead of lingering. Otherwise a user with a steady
// stream of jobs could keep it for ever.
func (t *tables) lingerWouldStarve(p *Pool) bool {
	if t.use(p).waiting == 0 || !t.follows(lingeringYieldsToOldTickets) {
		return false
	}
	first, _ := t.waiting.from(ticketKey{pool: p.ID})
	x, ok := t.tickets.get(first.id)
	return ok && t.clock.WallMs-x.SinceMs >= maxWaitBesideLingerMs
}
