package seats

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// If a pool has a linger time, a lease keeps its seats for that long after its check-in, for the same user: for one of
// their tickets, or else for their next checkout (rule K3).

// maxWaitBesideLingerMs is how long the first ticket of a pool waits before seats stop lingering there (rule Q9).
// Otherwise a user with a steady stream of jobs could keep a seat for ever.
const maxWaitBesideLingerMs = base.HourMs

// mayLinger reports whether a lease lingers after its check-in. A seat lingers only for a single user.
func (t *Tables) mayLinger(p *Pool, l *Lease) bool {
	if p.Linger == 0 || l.Project() != "" || l.Standby() != nil || t.sharesWithOthers(l) || t.sharesBorrow(l) {
		return false
	}
	if t.UseOf(p).Waiting == 0 || !t.HasRule(rules.LingeringYieldsToOldTickets) {
		return true
	}
	first, _ := store.FirstFrom(t.WaitingTickets, ticketKey{pool: p.ID})
	ticket, ok := t.TicketTable.Get(first.id)
	return !ok || t.Now.WallMs-ticket.SinceMs < maxWaitBesideLingerMs && !ticket.WasMovedToFront()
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
	s.markLease(p, l)
	s.recordLease(LeaseLingers, CauseReturned, next, 0)
	if l.Held.Count == 0 { // it was the last session of a holding
		s.markInvitationsOfLease(p, l, 0) // a ticket may now be able to join the seat
		s.WakePool(p)
	}
}

type lingerKey struct {
	pool, loginHash uint64
	product         string
	id              uint64
}

func (a lingerKey) less(b lingerKey) bool {
	return cmp.Or(cmp.Compare(a.pool, b.pool), cmp.Compare(a.loginHash, b.loginHash),
		cmp.Compare(a.product, b.product), cmp.Compare(a.id, b.id)) < 0
}

// lingeringLeasesFor yields by age the lingering leases of the request's user that the request can use. It skips
// expired ones, because their seats belong to the queue.
func (t *Tables) lingeringLeasesFor(p *Pool, ask *fsmpb.Checkout) iter.Seq[*Lease] {
	from := lingerKey{p.ID, loginHash(ask.User), ask.Product, 0}
	matchingID := func(k lingerKey) (id uint64, matches bool) {
		return k.id, k.pool == from.pool && k.loginHash == from.loginHash && k.product == from.product
	}
	return lists.Where(store.RowsBy(t.LeaseTable, t.LingeringLeases, from, matchingID), func(l *Lease) bool {
		// Different people can have the same hash, so compare the users too.
		return t.Now.LeaseMs() < l.EndsMs && t.personIn(p, l.User) == t.personIn(p, ask.User) && p.canReuse(l, ask)
	})
}

// lingeringLeaseFor returns the oldest of lingeringLeasesFor that has enough seats, or else the largest, or nil.
func (t *Tables) lingeringLeaseFor(p *Pool, ask *fsmpb.Checkout) (best *Lease) {
	for l := range t.lingeringLeasesFor(p, ask) {
		if best == nil || l.Count() > best.Count() {
			best = l
		}
		if l.Count() >= ask.Count || !t.HasRule(rules.OwnLeasesAreReused) {
			break
		}
	}
	return best
}

// findLingeringLease lets a checkout give back its user's lingering lease. Only floating seats linger, so a lease that
// is left over from before a change of the license model is not reused.
func (c *Claim) findLingeringLease() {
	t := c.tables
	switch {
	case c.model != signed.Floating || c.replaced != nil:
	case c.joins != nil:
		c.givesBack = t.lingeringInHolding(c.holdingRef.key)
	case c.pool.Linger > 0, t.LingeringLeases.Keys.Len() > 0 && t.HasRule(rules.OwnLeasesAreReused):
		l := t.lingeringLeaseFor(c.pool, c.Ask)
		// If the claim could share the lease's seat but has not joined it, its places are kept for tickets.
		key := c.holdingRef.key
		if l == nil || key == "" || l.HoldingKey() != key || t.contractsKeepOut(c.pool, t.Holding(key), c.Ask) {
			c.givesBack = l
		}
		if l != nil && l.Count() < c.Ask.Count && t.HasRule(rules.LingeringSeatsAddUp) {
			c.findMoreLingering()
		}
	}
}

// MaxLingeringReused is how many lingering leases one request can take over (rule K3).
const MaxLingeringReused = 256

func (c *Claim) findMoreLingering() {
	seats := c.givesBack.Count()
	for l := range c.tables.lingeringLeasesFor(c.pool, c.Ask) {
		if seats >= c.Ask.Count || 1+len(c.moreLingering) == MaxLingeringReused {
			return
		}
		if l != c.givesBack {
			c.moreLingering = append(c.moreLingering, l)
			seats += l.Count()
		}
	}
}

func (s *State) endReusedLeases(c *Claim) {
	for _, l := range c.reusedLeases() {
		s.EndLease(l, causeLingerEnded, ByHolder)
	}
}

// LingeringSeats returns how many seats of a product linger in a pool, or of all products if product is empty.
func (t *Tables) LingeringSeats(p *Pool, product string) uint64 {
	n, _ := store.LookUp(t.lingeringSeats, store.NameKey(p.Name, product))
	return n
}

// withLingering adds to a denial how many of the seats that it counts as used only linger, and not for the claim.
func (c *Claim) withLingering(refusal *fsmpb.Refusal, wholePool bool) *fsmpb.Refusal {
	t := c.tables
	if t.lingeringSeats.Len() == 0 || !t.HasRule(rules.LingeringSeatsAddUp) {
		return refusal
	}

	n := t.LingeringSeats(c.pool, c.Ask.Product)
	if wholePool {
		n = t.LingeringSeats(c.pool, "")
	}
	if l := c.reusedLease(); l != nil && l.Lingering {
		n -= lists.Sum(c.reusedLeases(), (*Lease).Count)
	}
	if n > 0 {
		addFacts(refusal, "lingering", n)
	}
	return refusal
}

// reusesOwnSeats reports whether a claim may skip the queue, because it takes over enough seats from its user's
// lingering or replaced lease. It may not if an earlier ticket of the same user could use the lingering seats.
func (d *Decision) reusesOwnSeats() bool {
	reused := d.reusedLease()
	if reused == nil || reused.Count()+lists.Sum(d.moreLingering, (*Lease).Count) < d.Ask.Count {
		return false
	}
	return d.replaced != nil || !d.tables.HasRule(rules.QueuesAreServedLast) || d.isFirstInLineFor(reused)
}

// isFirstInLineFor reports whether no earlier ticket of the claim's user could use their lingering lease.
func (d *Decision) isFirstInLineFor(reused *Lease) bool {
	t, p := d.tables, d.pool
	examined := 0
	for ticket := range t.ticketsUnder(t.ticketPlaces, p, lingerPlace(d.Ask.Product, d.Ask.User)) {
		if ticket.turn().compare(d.turn()) >= 0 || examined == MaxPassing && t.HasRule(rules.CommandsReachFewTickets) {
			break // offerLingering doesn't look any further either
		}
		if t.personIn(p, ticket.Ask.User) != t.personIn(p, d.Ask.User) || t.ticketExpired(ticket) ||
			ticket.Ask.Product != d.Ask.Product || !p.canReuse(reused, ticket.Ask) {
			continue
		}
		examined++
		if !t.MayBePassed(p, ticket) && !d.counts().ticketExceedsLimit(p, ticket, holdingRef{}) &&
			t.awaitedRepair(p, ticket) == nil {
			return false
		}
	}
	return true
}

// lingerPlace is the place of a user's tickets for any number of seats of a product.
func lingerPlace(product, user string) uint64 { return placeOf(product, user, "", 0) }

// maxLingerBystanders is for how many users a scan tries their lingering seats without a particular reason (rule Q10).
const maxLingerBystanders = 4

// offerLingering offers lingering seats to one ticket of the same user, and reports whether it could.
// It tries the users whose leases or tickets have changed, those who are first in a lane, and a few others.
func (s *State) offerLingering(scan *queueScan, queue *scannedQueue) bool {
	p, limit := queue.pool, math.MaxInt
	var shared *queueScan
	if s.HasRule(rules.CommandsReachFewTickets) {
		limit, shared = maxLingerBystanders, scan
	}
	users := lists.UpTo(limit, firstOfEachGroup(s.lingerWaits, p.ID))
	if len(users) == limit {
		users = append(users, s.changedUsers...)
		for _, head := range scan.allHeads() {
			ticket, _ := s.TicketTable.Get(head.id)
			users = append(users, PoolKey{Pool: head.pool, group: loginHash(ticket.Ask.User)})
		}
		users = slices.DeleteFunc(users, func(k PoolKey) bool { return k.Pool != p.ID })
		slices.SortFunc(users, func(a, b PoolKey) int { return cmp.Compare(a.group, b.group) })
	}

	for _, user := range slices.Compact(users) {
		if s.offerLingeringTo(p, s.ticketsBesideLingering(queue, user.group), shared) {
			return true
		}
	}
	return false
}

// ticketsBesideLingering returns the first MaxPassing tickets of a login for which a lease lingers.
func (t *Tables) ticketsBesideLingering(queue *scannedQueue, login uint64) (list []*Ticket) {
	p := queue.pool
	var last *fsmpb.Checkout // a user's tickets are mostly alike
	var lingers bool
	suited := func(ticket *Ticket) bool {
		if ask := ticket.Ask; last == nil || ask.User != last.User || ask.Seat != last.Seat {
			last, lingers = ask, t.lingeringLeaseFor(p, ask) != nil
		}
		return lingers && t.ticketAlive(ticket)
	}

	key, _ := store.FirstFrom(t.LingeringLeases, lingerKey{pool: p.ID, loginHash: login})
	for key.pool == p.ID && key.loginHash == login {
		if l, _ := t.LeaseTable.Get(key.id); queue.products[key.product] {
			last = nil
			tickets := t.ticketsUnder(t.ticketPlaces, p, lingerPlace(key.product, l.User))
			list = append(list, lists.UpTo(MaxPassing, lists.Where(tickets, suited))...)
		}
		key.id = math.MaxUint64
		key, _ = store.FirstFrom(t.LingeringLeases, key)
	}
	slices.SortFunc(list, inTurn)
	return list[:min(len(list), MaxPassing)]
}

// offerLingeringTo makes an offer to the first ticket that can take its user's lingering lease over.
func (s *State) offerLingeringTo(p *Pool, tickets []*Ticket, scan *queueScan) bool {
	// A ticket that has to wait speaks for the later ones like it. If it waits for a limit, they must also be on the
	// list of its full counter, or of its cohort.
	type likeness struct {
		lane        waiterKey
		user        string
		count, list uint64
	}
	waiting := map[likeness]bool{}
	for _, ticket := range tickets {
		lane := s.waiterKeyOf(p, ticket).at(turn{})
		on := func(list uint64) likeness { return likeness{lane, ticket.Ask.User, ticket.Ask.Count, list} }
		w := cmp.Or(s.waiterAt(p.ID, ticket.turn()), new(waiter))
		isFull := func(c waitCounter) bool { return waiting[on(c.list)] }
		if waiting[on(0)] || waiting[on(w.sets[cohortLevel])] || slices.ContainsFunc(w.counters, isFull) {
			continue
		}

		switch d := s.Decide(Request{Ask: ticket.AskIn(p), Ticket: ticket, sharedScan: scan}); {
		case d.reusedLease() == nil, d.joins != nil:
		case d.Refusal() == nil:
			s.endReusedLeases(d.Claim)
			s.makeOffer(p, ticket, d.placement)
			return true
		case !LacksSeats(d.Refusal()), !s.HasRule(rules.CommandsReachFewTickets):
		case s.costsMayDiffer(p):
			waiting[on(w.sets[cohortLevel])] = true // the room in each counter decides what a seat may cost
		case d.shortage != nil || d.wouldOvertake:
			waiting[on(0)] = true
		case d.fullCounter.Limit != nil:
			waiting[on(d.fullCounter.forWaiting(p).list)] = true
		}
	}
	return false
}

func (t *Tables) updateLingerWaits(pool, user uint64) {
	if t.LingeringLeases.Keys.Len() == 0 && t.lingerWaits.Keys.Len() == 0 {
		return // there is nobody to add or remove
	}
	lease, _ := store.FirstFrom(t.LingeringLeases, lingerKey{pool: pool, loginHash: user})
	ticket, _ := store.FirstFrom(t.ticketUsers, userTicketKey{loginHash: user, pool: pool})
	hasLease := lease.pool == pool && lease.loginHash == user
	hasTicket := ticket.pool == pool && ticket.loginHash == user
	store.UpdateIndex(&t.lingerWaits, store.AddIf(hasLease && hasTicket), PoolKey{Pool: pool, group: user})
}
