package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// Before rules.QueuesAreServedLast, each command served ("woke") some queues itself, in the middle of its work.
// Logs of those rules must replay with the same offers in the same order, so the calls stay where they were. Under
// today's rules they do nothing, and new code needs none.

// WakePool offers a pool's free seats to waiting tickets, under earlier rules only.
func (s *State) WakePool(p *Pool) {
	if s.Follows(rules.QueuesAreServedLast) {
		return
	}
	if len(p.Limits) > 0 {
		s.updatePoolInvitations(p)
	}
	s.inviteArrivals()
	if slices.Contains(s.FreedContracts, p.Contract) && p.Stock == nil {
		s.FreedContracts = nil
		s.wakeAll(p.Contract)
		return
	}
	contested := func(x *fsmpb.PoolProduct) bool { return s.poolsCompete(p, x.Name) }
	if len(s.changedPools) == 0 && s.UseOf(p).Waiting == 0 && !slices.ContainsFunc(p.Products, contested) {
		return
	}
	for s.offerFirst(s.scanQueues(p)) {
		// Each call makes one offer.
	}
}

// WakeContracts is like WakePool for all pools of some contracts, after they or their pools have changed.
func (s *State) WakeContracts(contracts ...string) {
	for _, key := range contracts {
		if !s.Follows(rules.QueuesAreServedLast) {
			s.WidenQueues(key)
			s.wakeAll(key)
		}
	}
}

// wakeAll makes all possible offers in the pools of a contract.
func (s *State) wakeAll(contract string) {
	s.inviteArrivals()
	for {
		scan := &queueScan{tables: s.Tables}
		scan.addContracts([]string{contract}, func(*Pool) bool { return true })
		scan.sort()
		if !s.offerFirst(scan) {
			return
		}
	}
}

// WakeChangedPools is like WakePool for the pools in changedPools.
func (s *State) WakeChangedPools() {
	if s.Follows(rules.QueuesAreServedLast) {
		return
	}
	s.inviteArrivals()
	for len(s.changedPools) > 0 && s.offerFirst(&queueScan{tables: s.Tables}) {
		// Each call makes one offer.
	}
}

// WakePassing serves the queues whose tickets may be passed again, because the clock was set back.
func (s *State) WakePassing() {
	for _, p := range s.PoolTable.Rows.Values() {
		if p.PassFor > 0 {
			s.WakePool(p)
		}
	}
	for _, p := range s.PoolTable.Rows.Values() {
		if p.PassFor > 0 && s.UseOf(p).Waiting > 0 && !s.Follows(rules.QueuesAreServedLast) {
			s.wakeAll(p.Contract)
		}
	}
}

// finishEarlier is FinishCommand under earlier rules. It invites the ticket that a checkout has just got: an
// exceeded limit denies the request a lingering seat, but lets its ticket join.
func (s *State) finishEarlier(o *fsmpb.Outcome, body *fsmpb.Body) {
	ticket, _ := s.TicketTable.Get(o.GetTicket().GetTicket().GetId())
	if ticket.IsWaiting() && s.LimitCount > 0 && body.GetCheckout() != nil {
		if p := s.PoolByID(ticket.PoolID); len(p.Limits) > 0 {
			s.updateInvitations(p, ticket.Ask)
		}
		s.WakeChangedPools()
		o.Result = s.ticketResult(ticket)
	}
	if len(s.changedPools) > 0 {
		s.WakeChangedPools()
	}
}

// offerFirst makes an offer to the first ticket that can get seats, in the scan or in one of changedPools. It
// returns false if there is none.
func (s *State) offerFirst(scan *queueScan) bool {
	t, got, p := scan.next()
	t, got, p = s.earliestOffer(t, got, p)
	if t != nil {
		s.makeOffer(p, t, got)
	}
	return t != nil
}

// earliestOffer returns the earliest of the given offer and those that changedPools could make. ticket may be nil. It
// removes the pools that can make no offer from changedPools.
func (s *State) earliestOffer(ticket *Ticket, seats SeatCount, pool *Pool) (*Ticket, SeatCount, *Pool) {
	s.changedPools = slices.DeleteFunc(s.changedPools, func(id uint64) bool {
		u, ok := s.PoolUses.Get(id)
		if !ok {
			return true
		}
		candidate, free, p := s.scanQueues(u.Pool).next()
		if candidate == nil {
			return true
		}
		if ticket == nil || cmp.Or(cmp.Compare(candidate.ID, ticket.ID), s.comparePools(p, pool)) < 0 {
			ticket = candidate
			seats = free
			pool = p
		}
		return false
	})
	return ticket, seats, pool
}

// scarceProduct is a product whose contract quantity is too small for a waiting ticket. Later
// requests must not take that product, in any pool (rule Q1).
type scarceProduct struct {
	pool    uint64
	product string
	// shared is true if the shortage affects only the seats left for shared pools.
	shared bool
}

// countRivals counts the skipped tickets in other pools that wait for the contract's quantity of the claimant's
// product.
func (q *queueScan) countRivals(p *Pool, claimant Claimant) (n uint64) {
	for _, x := range q.shortages {
		if x.pool != p.ID && q.tables.isRival(x, p, claimant) {
			n++
		}
	}
	return n
}

// isRival reports whether a ticket that is short of a contract's line holds back a claimant in another pool (rule
// Q1). Tickets have no claim on seats that are allocated to the claimant's pool.
func (t *Tables) isRival(scarce scarceProduct, p *Pool, claimant Claimant) bool {
	waitsIn := t.PoolByID(scarce.pool)
	if p.Stock == nil {
		return scarce.product == claimant.product && waitsIn.DrawsOn(p.Contract) && (p.Shared || !scarce.shared)
	}
	// The claimant may pass if it can do without the seats that the ticket could get.
	held := false
	for group := range t.sourcesFor(p, claimant.ask, nil).groups {
		terms := group[0].Doc.Terms[claimant.product]
		var free uint64
		for _, from := range group {
			otherProduct := scarce.product != claimant.product && scarce.product != terms.Uses
			if otherProduct || !waitsIn.DrawsOn(from.Key()) {
				free += from.free[overdraftSeats]
				continue
			}
			held = true
			if scarce.shared {
				free += from.free[promisedSeats]
			}
		}
		if free >= claimant.ask.Count*max(terms.Cost, 1) {
			return false
		}
	}
	return held
}
