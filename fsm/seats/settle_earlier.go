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
// A ticket is a request's place in a queue. Serving the ticket gives it either an offer of free seats, or an invitation
// to share a seat that is already checked out. Suppose that the pools lyon and oslo compete for a contract's 10 seats,
// and Ann checks one in at lyon. The command calls WakePool for lyon, but the seat may be due to an older ticket at
// oslo. As a command frees seats and moves tickets, it fills two lists that say where else to look:
//
//	FreedContracts  the contract of the seat that Ann has freed; under the earlier rules, at most one contract
//	changedPools    other pools whose queues may move, for example because a ticket has left them
//
// All passes work alike: collect some queues in a queueScan, let offerFirst make one offer, and repeat until it makes
// none. They differ in the queues that they add to those of changedPools:
//
//	WakePool           lyon, and the pools that compete with it
//	wakeAll            all pools of one contract
//	WakeChangedPools   none
//
// The passes overlap. Don't merge or reorder them, because that could change the order of the offers.

// WakePool offers a pool's free seats to waiting tickets, under earlier rules only.
func (s *State) WakePool(p *Pool) {
	if s.HasRule(rules.QueuesAreServedLast) {
		return
	}
	// A limit caps the seats of a user, host or group. A freed seat may have made room under a limit that kept a ticket
	// from being invited.
	if len(p.Limits) > 0 {
		s.updatePoolInvitations(p)
	}
	s.inviteArrivedTickets()       // tickets that have just entered a queue may be able to share a seat there
	isSimplePool := p.Stock == nil // a Stock divides a pool's size among contracts
	if isSimplePool && slices.Contains(s.FreedContracts, p.Contract) {
		// Serve oslo as well as lyon. That deals with the list's only entry. Pools with a Stock don't use the list,
		// because scanQueues always includes their competitors.
		s.FreedContracts = nil
		s.wakeAll(p.Contract)
		return
	}
	poolsCompete := func(x *fsmpb.PoolProduct) bool { return s.poolsCompete(p, x.Name) }
	if len(s.changedPools) == 0 && s.UseOf(p).Waiting == 0 && !slices.ContainsFunc(p.Products, poolsCompete) {
		return // no ticket could get an offer
	}
	for s.offerFirst(s.scanQueues(p)) {
		// Each call makes one offer.
	}
}

// WakeContracts is like WakePool for all pools of some contracts, after they or their pools have changed.
func (s *State) WakeContracts(contracts ...string) {
	if s.HasRule(rules.QueuesAreServedLast) {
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
	if s.HasRule(rules.QueuesAreServedLast) {
		return
	}
	s.inviteArrivedTickets()
	for len(s.changedPools) > 0 && s.offerFirst(&queueScan{tables: s.Tables}) {
		// The scan is empty, so each call makes one offer in changedPools.
	}
}

// WakePassing serves queues after the clock was set back. Later requests may overtake a ticket during its first PassFor
// seconds (rule Q6). Suppose that Bob's ticket at lyon needs 3 seats, and was old enough to keep 2 free ones from
// everybody else. Now it is young again, so those seats can go to later tickets: at lyon (the first loop), and at oslo
// (the second).
func (s *State) WakePassing() {
	if s.HasRule(rules.QueuesAreServedLast) {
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

// finishUnderEarlierRules runs at the end of each command under earlier rules, and serves the changed pools.
//
// First it gives a second chance to a checkout that was just queued in a pool with limits. Suppose that Ann may have 1
// seat, and her last seat lingers: she has checked it in, but it is still kept for her. The limit may have sent her new
// checkout to the queue. But sharing the lingering seat takes no second seat, so updateInvitations invites her ticket.
func (s *State) finishUnderEarlierRules(o *fsmpb.Outcome, body *fsmpb.Body) {
	ticket, _ := s.TicketTable.Get(o.GetTicket().GetTicket().GetId())
	checkoutWasQueued := ticket.IsWaiting() && body.GetCheckout() != nil
	anyPoolHasLimits := s.LimitCount > 0 // even limits in another pool cause the result to be refreshed
	if checkoutWasQueued && anyPoolHasLimits {
		if p := s.PoolByID(ticket.PoolID); len(p.Limits) > 0 {
			s.updateInvitations(p, ticket.Ask)
		}
		// Serve the queues now, so that the result shows any offer or invitation. ticketResult reads the ticket again.
		s.WakeChangedPools()
		o.Result = s.ticketResult(ticket)
	}
	// This is the normal step for every command. The call above only brings it forward for a queued checkout.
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
