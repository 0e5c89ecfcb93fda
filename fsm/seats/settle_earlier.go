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
	s.inviteArrivedTickets()       // tickets that are new in a pool may be able to share a seat there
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

// offerFirst makes one offer, and returns false if no ticket can get seats. It chooses the oldest ticket that can,
// among the queues in scan and those of changedPools. Along the way, it removes the pools that can make no offer from
// changedPools.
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
