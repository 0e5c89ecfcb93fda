package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// If a pool has a linger time, a lease keeps its seats for that long after its check-in, for the same user: for one of
// their tickets, or else for their next checkout (rule K3).

// linger keeps a lease after its check-in, without what belonged to the running program.
func (s *State) linger(p *pools.Pool, l *leases.Lease) {
	next := store.Edit(l)
	next.Lingering = true
	next.HandleHash = [leases.HandleHashSize]byte{}
	next.HomeNodes = nil
	next.SetIdleness(leases.Idleness{})
	next.SetStatusLines(nil)
	next.EndsMs = s.Now.LeaseMs() + int64(p.Linger)*1000
	s.leases().SetLastHeard(next)
	s.PutLease(l, next)
	s.recordLease(leases.LeaseLingers, leases.CauseReturned, next, 0)
	if l.Held.Count == 0 { // it was the last session of a holding
		s.markInvitationsOfLease(p, l, 0) // a ticket may now be able to join the seat
		s.WakePool(p)
	}
}

// lingeringLeaseFor returns the oldest of LingeringLeasesFor that has enough seats, or else the largest, or nil.
func (t *Tables) lingeringLeaseFor(p *pools.Pool, ask *fsmpb.Checkout) (best *leases.Lease) {
	for l := range t.LingeringLeasesFor(p, ask) {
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
		c.givesBack = t.LingeringInHolding(c.holdingRef.Key)
	case c.pool.Linger > 0, t.AnyLeaseLingers() && t.HasRule(rules.OwnLeasesAreReused):
		l := t.lingeringLeaseFor(c.pool, c.Ask)
		// If the claim could share the lease's seat but has not joined it, its places are kept for tickets.
		key := c.holdingRef.Key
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
	for l := range c.tables.LingeringLeasesFor(c.pool, c.Ask) {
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
		s.removeLease(l, leases.CauseLingerEnded)
	}
}

// withLingering adds to a denial how many of the seats that it counts as used only linger, and not for the claim.
func (c *Claim) withLingering(refusal *fsmpb.Refusal, wholePool bool) *fsmpb.Refusal {
	t := c.tables
	if !t.AnyLeaseLingers() || !t.HasRule(rules.LingeringSeatsAddUp) {
		return refusal
	}

	n := t.LingeringSeats(c.pool, c.Ask.Product)
	if wholePool {
		n = t.LingeringSeats(c.pool, "")
	}
	if l := c.reusedLease(); l != nil && l.Lingering {
		n -= lists.Sum(c.reusedLeases(), (*leases.Lease).Count)
	}
	if n > 0 {
		refusals.AddFacts(refusal, "lingering", n)
	}
	return refusal
}

// reusesOwnSeats reports whether a claim may skip the queue, because it takes over enough seats from its user's
// lingering or replaced lease. It may not if an earlier ticket of the same user could use the lingering seats.
func (d *Decision) reusesOwnSeats() bool {
	reused := d.reusedLease()
	if reused == nil || reused.Count()+lists.Sum(d.moreLingering, (*leases.Lease).Count) < d.Ask.Count {
		return false
	}
	if selection.Selection(d.Ask.Where).HasParts() {
		own := resourceRequest(d.pool, d.Ask, nil, d.reusedLeases()).Own
		if d.pool.CountUsable(d.Ask, pools.SetOf(own...)) < d.Ask.Count {
			return false // two lingering STM32 are no STM32 and nRF52
		}
	}
	return d.replaced != nil || !d.tables.HasRule(rules.QueuesAreServedLast) || d.isFirstInLineFor(reused)
}

// isFirstInLineFor reports whether no earlier ticket of the claim's user could use their lingering lease.
func (d *Decision) isFirstInLineFor(reused *leases.Lease) bool {
	t, p := d.tables, d.pool
	examined := 0
	for ticket := range t.WaitingOfLogin(p, d.Ask.Product, d.Ask.User) {
		if ticket.Turn().Compare(d.turn()) >= 0 ||
			examined == queue.MaxPassing && t.HasRule(rules.CommandsReachFewTickets) {
			break // offerLingering doesn't look any further either
		}
		if t.PersonIn(p, ticket.Ask.User) != t.PersonIn(p, d.Ask.User) || t.TicketExpired(ticket) ||
			ticket.Ask.Product != d.Ask.Product || !reused.Suits(p, ticket.Ask) {
			continue
		}
		examined++
		if !t.MayBePassed(p, ticket) && !d.counts().TicketExceedsLimit(p, ticket) &&
			t.OutageAwaitedBy(p, ticket) == nil {
			return false
		}
	}
	return true
}

// maxLingerBystanders is for how many users a scan tries their lingering seats without a particular reason (rule Q10).
const maxLingerBystanders = 4

// offerLingering offers lingering seats to one ticket of the same user, and reports whether it could.
// It tries the users whose leases or tickets have changed, those who are first in a lane, and a few others.
func (s *State) offerLingering(scan *queueScan, scanned *scannedQueue) bool {
	p, limit := scanned.pool, math.MaxInt
	var shared *queueScan
	if s.HasRule(rules.CommandsReachFewTickets) {
		limit, shared = maxLingerBystanders, scan
	}
	users := lists.UpTo(limit, s.LoginsBesideLingering(p))
	if len(users) == limit {
		users = append(users, s.changedUsers...)
		for _, head := range scan.allHeads() {
			ticket := s.TicketTable().Row(head.ID)
			users = append(users, leases.PoolKey{Pool: head.Pool, Group: pools.LoginHash(ticket.Ask.User)})
		}
		users = slices.DeleteFunc(users, func(k leases.PoolKey) bool { return k.Pool != p.ID })
		slices.SortFunc(users, func(a, b leases.PoolKey) int { return cmp.Compare(a.Group, b.Group) })
	}

	for _, user := range slices.Compact(users) {
		if s.offerLingeringTo(p, s.ticketsBesideLingering(scanned, user.Group), shared) {
			return true
		}
	}
	return false
}

// ticketsBesideLingering returns the first MaxPassing tickets of a login for which a lease lingers.
func (t *Tables) ticketsBesideLingering(scanned *scannedQueue, login uint64) (list []*queue.Ticket) {
	p := scanned.pool
	var last *fsmpb.Checkout // a user's tickets are mostly alike
	var lingers bool
	suited := func(ticket *queue.Ticket) bool {
		ask := ticket.Ask
		if last == nil || ask.User != last.User || ask.Seat != last.Seat || ask.Where != last.Where ||
			ask.Count != last.Count {
			last, lingers = ask, t.lingeringLeaseFor(p, ask) != nil
		}
		return lingers && t.TicketAlive(ticket)
	}

	for l := range t.LingeringByProduct(p.ID, login) {
		if scanned.products[l.Product] {
			last = nil
			list = append(list,
				lists.UpTo(queue.MaxPassing, lists.Where(t.WaitingOfLogin(p, l.Product, l.User), suited))...)
		}
	}

	slices.SortFunc(list, queue.InTurn)
	return list[:min(len(list), queue.MaxPassing)]
}

// offerLingeringTo makes an offer to the first ticket that can take its user's lingering lease over.
func (s *State) offerLingeringTo(p *pools.Pool, tickets []*queue.Ticket, scan *queueScan) bool {
	stuck := s.NewStuckTickets(p)
	for _, ticket := range tickets {
		if stuck.Covers(ticket) {
			continue
		}

		switch d := s.Decide(Request{Ask: ticket.AskIn(p), Ticket: ticket, sharedScan: scan}); {
		case d.reusedLease() == nil, d.joins != nil:
		case d.Refusal() == nil:
			s.endReusedLeases(d.Claim)
			s.makeOffer(p, ticket, d.placement, d.reusedLeases()...)
			return true
		case !LacksSeats(d.Refusal()), !s.HasRule(rules.CommandsReachFewTickets):
		case s.CostsMayDiffer(p):
			stuck.AddForAllCounters(ticket) // the room in each counter decides what a seat may cost
		case d.shortage != nil || d.wouldOvertake:
			stuck.Add(ticket)
		case d.fullCounter.Limit != nil:
			stuck.AddForCounter(ticket, d.fullCounter)
		}
	}
	return false
}
