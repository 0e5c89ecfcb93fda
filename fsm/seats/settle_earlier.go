package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This part serves queues as licet did before rules.QueuesAreServedLast, so that old logs replay with the same offers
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

// EndAndWake is EndLease for a holder, followed by WakePool.
func (s *State) EndAndWake(l *Lease, cause fsmpb.SeatCause) {
	p := s.PoolByID(l.PoolID)
	s.EndLease(l, cause, ByHolder)
	s.WakePool(p)
}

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

// This part keeps a request from taking the seats that a ticket (a queued request) in another pool waits for. For
// example, pools A and B use one contract, which has 2 seats free. If a ticket in A waits for 3, a later request in B
// for 1 seat must wait too.
//
// The code applies only before rules.QueuesAreServedLast, and remains so that old logs replay in the same way.
// queue_claim.go has today's version.

// scarceProduct is a product whose contract quantity is too small for a waiting ticket. Later
// requests must not take that product, in any pool (rule Q1).
type scarceProduct struct {
	// poolID is the id of the pool in which the ticket waits.
	poolID  uint64
	product string
	// onlyUnpromised is true if the ticket lacks seats that are allocated (promised) to no pool. Shared pools, which
	// have no allocation, compete for those seats. If it is false, the contract as a whole is at its limit, so the
	// ticket also competes for the seats that are allocated to other pools.
	onlyUnpromised bool
}

// countAheadInOtherPools counts the tickets in other pools behind which a request in pool p (the claimant) must wait.
// It considers the tickets that the scan has skipped because their contract has too few seats.
func (q *queueScan) countAheadInOtherPools(p *Pool, claimant Claimant) (n uint64) {
	for _, scarce := range q.scarceProducts {
		if scarce.poolID != p.ID && q.tables.holdsBackOtherPool(scarce, p, claimant) {
			n++
		}
	}
	return n
}

// holdsBackOtherPool reports whether the ticket that waits for a scarce product holds back a claimant in another pool,
// p (rule Q1). The claimant may overtake the ticket if it can be served with seats that are of no use to the ticket. Of
// each contract, these spare seats are:
//
//	the ticket needs another product or contract  all free seats, including any allowed beyond the purchase
//	the ticket lacks only unallocated seats       the free seats that are allocated to p
//	the contract as a whole is at its limit       none
//
// In the example, if B also has a second contract with 1 seat free, which A doesn't use, the request need not wait.
func (t *Tables) holdsBackOtherPool(scarce scarceProduct, p *Pool, claimant Claimant) bool {
	ticketPool := t.PoolByID(scarce.poolID)
	if isSimplePool := p.Stock == nil; isSimplePool { // it has one contract, and counts seats rather than units
		// No counting is needed: a shared pool has only unallocated seats, and any other pool uses its allocation.
		shortageAffectsPool := p.Shared || !scarce.onlyUnpromised
		return scarce.product == claimant.product && ticketPool.DrawsOn(p.Contract) && shortageAffectsPool
	}
	// sourcesFor returns the contracts that could serve the claimant, grouped by what a seat costs. The claimant takes
	// all its seats from one group, so one group with enough spare seats is sufficient.
	competes := false
	for group := range t.sourcesFor(p, claimant.ask, nil).groups {
		// The terms may say that each seat takes Cost units of another product, which Uses names.
		terms := group[0].Doc.Terms[claimant.product]
		needed := claimant.ask.Count * max(terms.Cost, 1)
		needsScarceProduct := scarce.product == claimant.product || scarce.product == terms.Uses
		var spare uint64
		for _, contract := range group {
			freeIncludingOverdraft := contract.free[overdraftTier]
			freeInOwnAllocation := contract.free[promisedTier]
			ticketWantsContract := needsScarceProduct && ticketPool.DrawsOn(contract.Key())
			if !ticketWantsContract {
				spare += freeIncludingOverdraft
				continue
			}
			competes = true
			if scarce.onlyUnpromised {
				spare += freeInOwnAllocation
			}
		}
		if spare >= needed {
			return false
		}
	}
	// No group has enough. The ticket is the cause only if it wants one of these contracts.
	return competes
}

// answerWithExistingTicket answers a checkout with the ticket (the place in the queue) that its user already has. Only
// revision 0 of the rules does so.
//
// A program proves that it owns a ticket with a secret handle, whose hash is Holder. If the checkout comes from the
// ticket's host, the ticket gets the checkout's handle, because the program may have lost the old one.
func (s *State) answerWithExistingTicket(ticket *Ticket, ask *fsmpb.Checkout) fsmpb.Result {
	if ticket.Ask.Client == ask.Client {
		p := s.PoolByID(ticket.PoolID)
		next := store.Edit(ticket)
		next.Ask = store.Clone(ticket.Ask)
		next.Ask.Holder = ask.Holder
		if !ticket.Offered {
			next.EndsMs = s.newTicketEndMs(p)
		}
		s.setTicket(p, ticket, next)
	}
	return s.ticketResult(ticket)
}
