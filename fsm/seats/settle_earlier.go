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
//
// A ticket is a request's place in a queue. Serving the ticket gives it either an offer of free seats, or an
// invitation to share a seat that is already checked out. changedPools lists the pools whose queues the current command
// may have unblocked. A pool's Stock is nil if the pool has one contract, and counts plain seats rather than units.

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
		// The contract's other pools compete for the seats that were freed, so serve all of them.
		s.FreedContracts = nil
		s.wakeAll(p.Contract)
		return
	}
	contested := func(x *fsmpb.PoolProduct) bool { return s.poolsCompete(p, x.Name) }
	if len(s.changedPools) == 0 && s.UseOf(p).Waiting == 0 && !slices.ContainsFunc(p.Products, contested) {
		return // no ticket could get an offer
	}
	for s.offerFirst(s.scanQueues(p)) {
		// Each call makes one offer.
	}
}

// WakeContracts is like WakePool for all pools of some contracts, after they or their pools have changed.
func (s *State) WakeContracts(contracts ...string) {
	if s.Follows(rules.QueuesAreServedLast) {
		return
	}
	for _, key := range contracts {
		s.WidenQueues(key)
		s.wakeAll(key)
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
		// The scan is empty, so each call makes one offer in changedPools.
	}
}

// WakePassing serves queues after the clock was set back. Later requests may overtake a ticket during its first PassFor
// seconds (rule Q6), and a ticket may now be that young again. WakePassing first serves each pool that allows
// overtaking. Where tickets are left, it then serves all pools of the same contract.
func (s *State) WakePassing() {
	if s.Follows(rules.QueuesAreServedLast) {
		return
	}
	for _, p := range s.PoolTable.Rows.Values() {
		if p.PassFor > 0 {
			s.WakePool(p)
		}
	}
	for _, p := range s.PoolTable.Rows.Values() {
		if p.PassFor > 0 && s.UseOf(p).Waiting > 0 {
			s.wakeAll(p.Contract)
		}
	}
}

// finishEarlier is FinishCommand under earlier rules. It serves the changed pools, after handling one special case.
// A checkout that exceeds a limit of its pool is denied a lingering seat, and gets a ticket. That ticket may share the
// seat all the same, so it is invited at once, and the checkout's result is updated.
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
	ticket, seats, pool := scan.next()
	ticket, seats, pool = s.earliestOffer(ticket, seats, pool)
	if ticket == nil {
		return false
	}
	s.makeOffer(pool, ticket, seats)
	return true
}

// earliestOffer returns the earliest of the given offer and those that changedPools could make. ticket may be nil. It
// removes the pools that can make no offer from changedPools.
func (s *State) earliestOffer(ticket *Ticket, seats SeatCount, pool *Pool) (*Ticket, SeatCount, *Pool) {
	s.changedPools = slices.DeleteFunc(s.changedPools, func(id uint64) bool {
		use, ok := s.PoolUses.Get(id)
		if !ok {
			return true
		}
		candidate, candidateSeats, candidatePool := s.scanQueues(use.Pool).next()
		if candidate == nil {
			return true
		}
		// The older ticket wins. If one ticket waits in both pools, the order of the pools decides.
		if ticket == nil || cmp.Or(cmp.Compare(candidate.ID, ticket.ID), s.comparePools(candidatePool, pool)) < 0 {
			ticket = candidate
			seats = candidateSeats
			pool = candidatePool
		}
		return false
	})
	return ticket, seats, pool
}

// scarceProduct is a product whose contract quantity is too small for a waiting ticket. Later
// requests must not take that product, in any pool (rule Q1).
type scarceProduct struct {
	// pool is the id of the pool in which the ticket waits.
	pool    uint64
	product string
	// shared is true if the shortage affects only the seats left for shared pools.
	shared bool
}

// countRivals counts the tickets in other pools behind which a request in pool p (the claimant) must wait. It considers
// the tickets that the scan has skipped because their contract has too few seats.
func (q *queueScan) countRivals(p *Pool, claimant Claimant) (n uint64) {
	for _, x := range q.shortages {
		if x.pool != p.ID && q.tables.isRival(x, p, claimant) {
			n++
		}
	}
	return n
}

// isRival reports whether the ticket that waits for a scarce product holds back a claimant in another pool, p (rule
// Q1). Tickets have no claim on seats that are allocated to the claimant's pool.
func (t *Tables) isRival(scarce scarceProduct, p *Pool, claimant Claimant) bool {
	ticketPool := t.PoolByID(scarce.pool)
	if p.Stock == nil {
		shortageAffectsPool := p.Shared || !scarce.shared
		return scarce.product == claimant.product && ticketPool.DrawsOn(p.Contract) && shortageAffectsPool
	}
	// The claimant takes its seats from one group of contracts, in which a seat has the same cost. It may overtake the
	// ticket if any group has enough without the seats that the ticket could get.
	competes := false
	for group := range t.sourcesFor(p, claimant.ask, nil).groups {
		terms := group[0].Doc.Terms[claimant.product]
		// Uses names the product in whose units the claimant pays, if any.
		needsScarceProduct := scarce.product == claimant.product || scarce.product == terms.Uses
		var uncontested uint64
		for _, contract := range group {
			if !needsScarceProduct || !ticketPool.DrawsOn(contract.Key()) {
				uncontested += contract.free[overdraftSeats] // all free seats, including the overdraft
				continue
			}
			competes = true
			if scarce.shared {
				uncontested += contract.free[promisedSeats] // only those that are allocated to p
			}
		}
		needed := claimant.ask.Count * max(terms.Cost, 1)
		if uncontested >= needed {
			return false
		}
	}
	return competes
}
