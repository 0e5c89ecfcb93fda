package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/rules"
)

// Before rules.QueuesAreServedLast, each command served ("woke") some queues in the middle of its work. Today the Wake
// functions do nothing, and new code needn't call them.
//
// Each pass collects some queues in a queueScan, and lets offerFirst make offers until it makes none. Beside the pools
// in changedQueues, WakePool takes one pool and its competitors, wakeAll all pools of a contract, and WakeChangedPools
// no others. The passes overlap. Don't merge or reorder them, because that could change the order of the offers.

// wakeAfterEnd follows the end of a lease. A pool that ends its leases serves its queues after the last of them.
func (s *State) wakeAfterEnd(l *leases.Lease, cause fsmpb.SeatCause) {
	if !s.HasRule(rules.QueuesAreServedLast) && cause != leases.CausePoolEnded {
		s.WakePool(s.PoolByID(l.PoolID))
	}
}

// wakeAfterGrant follows a new lease. joined says whether the decision joined a holding before placeSession.
func (s *State) wakeAfterGrant(d *Decision, joined bool) {
	if s.HasRule(rules.QueuesAreServedLast) {
		return
	}
	isSession, isClaim := d.holdingRef.Key != "", d.Ticket != nil
	if isSession && s.affectsInvitations(d) || !isSession && !isClaim && len(d.pool.Limits) > 0 {
		s.WakePool(d.pool) // the tickets of a user who is now at their limit no longer hold up others (rule W3)
	}
	if isClaim && d.joins != nil || !isClaim && d.replaced == nil && d.givesBack != nil && !joined {
		s.WakePool(d.pool) // the offered or lingering seats may be free again
	}
}

// wakeAfterChange follows a pool's new definition. old may be nil.
func (s *State) wakeAfterChange(old, next *pools.Pool) {
	s.WakeContracts(next.Contracts()...)
	if old != nil {
		s.WakeContracts(old.Contracts()...)
	}
}

// WakePool offers a pool's free seats to waiting tickets, under earlier rules only.
func (s *State) WakePool(p *pools.Pool) {
	if s.HasRule(rules.QueuesAreServedLast) {
		return
	}
	if len(p.Limits) > 0 {
		s.updatePoolInvitations(p, false) // a freed seat may have made room under a limit
	}
	s.inviteArrivedTickets()
	if p.Stock == nil && slices.Contains(s.FreedContracts, p.Contract) {
		s.FreedContracts = nil
		s.wakeAll(p.Contract)
		return
	}
	if len(s.changedQueues) == 0 && s.UseOf(p).Waiting == 0 && !s.competesForAny(p) {
		return
	}
	for s.offerFirst(s.scanQueues(p, "")) { // each call makes one offer
	}
}

// WakeContracts is like WakePool for all pools of some contracts, after they or their pools have changed.
func (s *State) WakeContracts(contracts ...string) {
	if s.HasRule(rules.QueuesAreServedLast) {
		return
	}
	for _, key := range contracts {
		s.WidenQueues(key, map[uint64]bool{}) // tickets that named no pool may now wait in this contract's pools too
		s.wakeAll(key)
	}
}

func (s *State) wakeAll(contract string) {
	s.inviteArrivedTickets()
	for {
		scan := &queueScan{tables: s.Tables}
		scan.addContracts([]string{contract}, nil)
		scan.sortHeads()
		if !s.offerFirst(scan) {
			return
		}
	}
}

// WakeChangedPools is like WakePool for the pools in changedQueues.
func (s *State) WakeChangedPools() {
	if s.HasRule(rules.QueuesAreServedLast) {
		return
	}
	s.inviteArrivedTickets()
	for len(s.changedQueues) > 0 && s.offerFirst(&queueScan{tables: s.Tables}) { // each call makes one offer
	}
}

// WakePassing serves queues after the clock was set back, because their tickets may now be passed again (rule Q6).
func (s *State) WakePassing() {
	if s.HasRule(rules.QueuesAreServedLast) {
		return
	}
	for _, p := range s.PoolTable().Values() {
		if p.PassFor > 0 {
			s.WakePool(p)
		}
	}
	for _, p := range s.PoolTable().Values() {
		if p.PassFor > 0 && s.UseOf(p).Waiting > 0 {
			s.wakeAll(p.Contract)
		}
	}
}

// finishUnderEarlierRules serves the changed pools at the end of a command. First it gives a second chance to a
// checkout that a limit has just sent to the queue, and that may be able to share its user's lingering seat.
func (s *State) finishUnderEarlierRules(o *fsmpb.Outcome, body *fsmpb.Body) {
	ticket := s.TicketTable().Row(o.GetTicket().GetTicket().GetId())
	// Even limits in another pool cause the result to be refreshed.
	if ticket.IsWaiting() && body.GetCheckout() != nil && s.AnyPoolHasLimits() {
		if p := s.PoolByID(ticket.PoolID); len(p.Limits) > 0 {
			s.updateInvitations(p, holdingMark{ask: ticket.Ask})
		}
		// Serve the queues now, so that the result shows any offer or invitation. TicketResult reads the ticket again.
		s.WakeChangedPools()
		o.Result = s.TicketResult(ticket)
	}
	if len(s.changedQueues) > 0 {
		s.WakeChangedPools()
	}
}

// offerFirst makes an offer to the oldest ticket that can get seats, in scan or in changedQueues, and reports whether
// there is one. It removes the pools that can make no offer from changedQueues.
func (s *State) offerFirst(scan *queueScan) bool {
	first := scan.nextOffer(queue.LastTurn)
	poolsWithOffers := s.changedQueues[:0]
	for _, mark := range s.changedQueues {
		use, exists := s.FindUse(mark.pool)
		if !exists {
			continue
		}
		candidate := s.scanQueues(use.Pool, "").nextOffer(queue.LastTurn)
		if candidate.ticket == nil {
			continue
		}
		poolsWithOffers = append(poolsWithOffers, mark)
		if first.ticket == nil ||
			cmp.Or(cmp.Compare(candidate.ticket.ID, first.ticket.ID), s.ComparePools(candidate.pool, first.pool)) < 0 {
			first = candidate
		}
	}
	s.changedQueues = poolsWithOffers
	if first.ticket == nil {
		return false
	}
	s.makeOffer(first.pool, first.ticket, first.placement)
	return true
}

// markFreedUnderEarlierRules keeps at most one marked contract, and reports whether those rules apply. A pool with a
// stock needs no mark, because its competitors are always scanned with it.
func (m *marks) markFreedUnderEarlierRules(p *pools.Pool) bool {
	if m.tables.HasRule(rules.QueuesAreServedLast) {
		return false
	}
	if p.Stock == nil {
		m.FreedContracts = []string{p.Contract}
	}
	return true
}

// markPoolUnderEarlierRules marks a whole pool where today's rules mark a product, and reports whether those apply.
func (m *marks) markPoolUnderEarlierRules(p *pools.Pool) bool {
	if m.tables.HasRule(rules.CommandsReachFewTickets) {
		return false
	}
	m.MarkPoolChanged(p)
	return true
}

// inviteUnderEarlierRules updates a holding's invitations at once, and reports whether those rules apply.
func (s *State) inviteUnderEarlierRules(p *pools.Pool, mark holdingMark) bool {
	if s.HasRule(rules.QueuesAreServedLast) {
		return false
	}
	s.inviteTo(p, mark)
	return true
}

// earlierScansOmit reports whether a scan for the pool rival, which may be nil, leaves out the queue of p. It did if
// neither has a stock, and no ticket in p waits for a product for which rival competes.
func (t *Tables) earlierScansOmit(p, rival *pools.Pool) bool {
	if t.HasRule(rules.QueuesAreServedLast) || rival == nil || rival.Stock != nil || p.Stock != nil {
		return false
	}
	return !slices.ContainsFunc(rival.Products, func(x *fsmpb.PoolProduct) bool {
		return t.PoolsCompete(rival, x.Name) && t.UseOf(p).OfProduct(x.Name).Waiting > 0
	})
}

// scarcity takes the place of earmarks. A ticket that lacks seats of a contract holds back that whole product.
type scarcity []scarceProduct

type scarceProduct struct {
	pool           *pools.Pool // where the ticket waits
	product        string
	onlyUnpromised bool // false if the ticket also competes for the seats that are promised to other pools
}

// noteScarcity records a ticket's shortage, and reports whether the earlier rules apply.
func (q *queueScan) noteScarcity(c *Claim, shortage *Shortage) bool {
	if q.tables.HasRule(rules.QueuesAreServedLast) {
		return false
	}
	scarce := cmp.Or(shortage.line, c.Ask.Product)
	q.scarcity = append(q.scarcity, scarceProduct{c.pool, scarce, shortage.onlyUnpromised})
	return true
}

func (list scarcity) countAheadInOtherPools(c *Claim) (n uint64) {
	for _, scarce := range list {
		if scarce.pool.ID != c.pool.ID && scarce.holdsBack(c) {
			n++
		}
	}
	return n
}

// holdsBack reports whether a claim can't be served with seats that are of no use to the ticket. Those are all free
// seats of other products and contracts, and the claim's promised seats if the ticket lacks only unpromised ones.
func (x scarceProduct) holdsBack(c *Claim) bool {
	p, product := c.pool, c.Ask.Product
	if p.Stock == nil {
		return x.product == product && x.pool.DrawsOn(p.Contract) && (p.Shared || !x.onlyUnpromised)
	}
	competes := false
	for group := range c.sources().groups {
		needsScarceProduct := x.product == product || x.product == group[0].unitLine
		var spare uint64
		for _, src := range group {
			if !needsScarceProduct || !x.pool.DrawsOn(src.Key()) {
				spare += src.free[overdraftTier]
				continue
			}
			competes = true
			if x.onlyUnpromised {
				spare += src.free[promisedTier]
			}
		}
		if spare >= group.amountNeeded(c.Ask) {
			return false
		}
	}
	return competes
}

// earlierBatchSize returns with how many of the changedQueues a scan begins. Before rules.CommandsReachFewTickets, it
// took them all if any ticket could be waiting in several pools.
func (m *marks) earlierBatchSize() int {
	if m.tables.AnyTicketHasChoice() && !m.tables.HasRule(rules.CommandsReachFewTickets) {
		return len(m.changedQueues)
	}
	return 1
}

// earlierEndOfInvitations returns the turn behind which invitations don't count. Earlier rules stop at the first ticket
// that waits for the holding.
func (t *Tables) earlierEndOfInvitations(p *pools.Pool, ref leases.HoldingRef) queue.Turn {
	if !t.HasRule(rules.QueuesAreServedLast) {
		for ticket := range t.WaitingFor(p, ref) {
			return ticket.Turn()
		}
	}
	return queue.LastTurn
}
