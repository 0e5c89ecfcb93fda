package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// This file serves queues as licet did before rules.QueuesAreServedLast, so that old logs replay with the same offers
// in the same order. Under those earlier rules, each command served ("woke") some queues in the middle of its work.
// Under today's rules the Wake functions do nothing, and new code needn't call them.
//
// A ticket is a request's place in a queue. Serving the ticket gives it either an offer of free seats, or an
// invitation to share a seat that is already checked out. changedPools lists the pools whose queues the current command
// may have unblocked.

// WakePool offers a pool's free seats to waiting tickets, under earlier rules only.
func (s *State) WakePool(p *Pool) {
	if s.Follows(rules.QueuesAreServedLast) {
		return
	}
	if len(p.Limits) > 0 {
		s.updatePoolInvitations(p)
	}
	s.inviteArrivedTickets()
	isSimplePool := p.Stock == nil // it has one contract, and counts seats rather than units
	if isSimplePool && slices.Contains(s.FreedContracts, p.Contract) {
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
		s.WidenQueues(key) // tickets that named no pool may now wait in this contract's pools too
		s.wakeAll(key)
	}
}

// wakeAll makes all possible offers in the pools of a contract.
func (s *State) wakeAll(contract string) {
	s.inviteArrivedTickets()
	allPools := func(*Pool) bool { return true }
	for {
		scan := &queueScan{tables: s.Tables}
		scan.addContracts([]string{contract}, allPools)
		scan.sortHeads()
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
	s.inviteArrivedTickets()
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

// finishUnderEarlierRules is FinishCommand under earlier rules. It serves the changed pools, after handling one special
// case.
//
// A lingering seat has been checked in, but is still kept for its user. A checkout that exceeds a limit of its pool is
// denied such a seat, and gets a ticket. The ticket may share the seat all the same, so finishUnderEarlierRules invites
// it at once, and puts the invitation into the checkout's result.
func (s *State) finishUnderEarlierRules(o *fsmpb.Outcome, body *fsmpb.Body) {
	ticket, _ := s.TicketTable.Get(o.GetTicket().GetTicket().GetId())
	checkoutWasQueued := ticket.IsWaiting() && body.GetCheckout() != nil
	anyPoolHasLimits := s.LimitCount > 0
	if checkoutWasQueued && anyPoolHasLimits {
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

// possibleOffer is an offer that a pool could make. ticket is nil if there is none.
type possibleOffer struct {
	ticket *Ticket
	seats  SeatCount
	pool   *Pool
}

func (q *queueScan) nextPossibleOffer() possibleOffer {
	ticket, seats, pool := q.nextServable()
	return possibleOffer{ticket: ticket, seats: seats, pool: pool}
}

// offerFirst makes an offer to the first ticket that can get seats, in the scan or in one of changedPools. It
// returns false if there is none. It also removes the pools that can make no offer from changedPools.
func (s *State) offerFirst(scan *queueScan) bool {
	first := scan.nextPossibleOffer()
	poolsWithOffers := s.changedPools[:0]
	for _, id := range s.changedPools {
		use, exists := s.PoolUses.Get(id)
		if !exists {
			continue
		}
		candidate := s.scanQueues(use.Pool).nextPossibleOffer()
		if candidate.ticket == nil {
			continue
		}
		poolsWithOffers = append(poolsWithOffers, id)
		if first.ticket == nil || s.offerPrecedes(candidate, first) {
			first = candidate
		}
	}
	s.changedPools = poolsWithOffers
	if first.ticket == nil {
		return false
	}
	s.makeOffer(first.pool, first.ticket, first.seats)
	return true
}

// offerPrecedes reports whether a is for an older ticket than b. If both are for one ticket, which waits in two pools,
// the order of the pools decides.
func (s *State) offerPrecedes(a, b possibleOffer) bool {
	return cmp.Or(cmp.Compare(a.ticket.ID, b.ticket.ID), s.comparePools(a.pool, b.pool)) < 0
}

// scarceProduct is a product whose contract quantity is too small for a waiting ticket. Later
// requests must not take that product, in any pool (rule Q1).
type scarceProduct struct {
	// poolID is the id of the pool in which the ticket waits.
	poolID  uint64
	product string
	// onlyUnpromised is true if the shortage affects only the seats that are allocated to no pool. Shared pools, which
	// have no allocation, compete for those seats.
	onlyUnpromised bool
}

// countAheadInOtherPools counts the tickets in other pools behind which a request in pool p (the claimant) must wait.
// It considers the tickets that the scan has skipped because their contract has too few seats.
func (q *queueScan) countAheadInOtherPools(p *Pool, claimant Claimant) (n uint64) {
	for _, x := range q.scarceProducts {
		if x.poolID != p.ID && q.tables.holdsBackOtherPool(x, p, claimant) {
			n++
		}
	}
	return n
}

// holdsBackOtherPool reports whether the ticket that waits for a scarce product holds back a claimant in another pool,
// p (rule Q1). Tickets have no claim on seats that are allocated to the claimant's pool.
func (t *Tables) holdsBackOtherPool(scarce scarceProduct, p *Pool, claimant Claimant) bool {
	ticketPool := t.PoolByID(scarce.poolID)
	if isSimplePool := p.Stock == nil; isSimplePool {
		shortageAffectsPool := p.Shared || !scarce.onlyUnpromised
		return scarce.product == claimant.product && ticketPool.DrawsOn(p.Contract) && shortageAffectsPool
	}
	// The pool's contracts are grouped by what a seat costs, and the claimant takes all its seats from one group.
	// It may overtake the ticket if any group has enough without the seats that the ticket could get.
	competes := false
	for group := range t.sourcesFor(p, claimant.ask, nil).groups {
		// The terms may say that each seat takes Cost units of another product, which Uses names.
		terms := group[0].Doc.Terms[claimant.product]
		needed := claimant.ask.Count * max(terms.Cost, 1)
		needsScarceProduct := scarce.product == claimant.product || scarce.product == terms.Uses
		var uncontested uint64
		for _, contract := range group {
			freeIncludingOverdraft := contract.free[overdraftTier]
			freeInOwnAllocation := contract.free[promisedTier]
			contested := needsScarceProduct && ticketPool.DrawsOn(contract.Key())
			if !contested {
				uncontested += freeIncludingOverdraft
				continue
			}
			competes = true
			if scarce.onlyUnpromised {
				uncontested += freeInOwnAllocation
			}
		}
		if uncontested >= needed {
			return false
		}
	}
	return competes
}
