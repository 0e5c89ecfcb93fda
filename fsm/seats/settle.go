package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
)

// Commands don't serve the queues themselves. The functions that store leases, tickets, pools and contracts mark
// what has changed, and ServeQueues makes all offers and invitations at the end of the command (rules Q1, Q2, H3).
//
// A ticket is a request that waits in a pool's queue, and an offer keeps free seats for a ticket. A holding is a seat
// that several leases share. An invitation is an offer to join a holding.
//
// "Earlier rules" are those before rules.QueuesAreServedLast, under which each command serves the queues as it goes.

// marks records what the current command has changed. It is empty between commands.
type marks struct {
	// changedPools lists the pools whose queues may be able to move.
	changedPools []uint64
	// FreedContracts lists the contracts in which one pool has freed seats that other pools compete for. It is
	// noted beforehand, because the pools may no longer compete once the seats are free.
	FreedContracts []string
	// changedContracts lists the contracts whose terms or pools have changed.
	changedContracts []string
	// joinable lists the holdings whose invitations may be out of date.
	joinable []holdingMark
	// arrivals lists the tickets that named no pool and have just entered another pool's queue. They may be able to
	// join a holding in that pool.
	arrivals []PoolKey
}

// holdingMark stands for the holding of a request, or for all of a pool if ask is nil.
type holdingMark struct {
	pool uint64
	ask  *fsmpb.Checkout
}

// needsMarks reports whether a change can matter to any ticket.
func (s *State) needsMarks() bool {
	return s.TicketTable.Len() > 0 && s.Follows(rules.QueuesAreServedLast)
}

// MarkPoolChanged marks a pool whose leases or tickets have changed.
func (s *State) MarkPoolChanged(p *Pool) {
	if !s.needsMarks() {
		return
	}
	lists.AddOnce(&s.changedPools, p.ID)
	if len(p.Limits) > 0 {
		// A ticket whose user or group was at its limit may now be allowed to join a holding.
		lists.AddOnce(&s.joinable, holdingMark{pool: p.ID})
	}
}

// markFreedContracts marks the contracts of a pool that is about to free seats, if other pools may get them.
func (s *State) markFreedContracts(p *Pool, product string) {
	if !s.poolsCompete(p, product) {
		// Freed seats then stay with the pool, unless it uses more than the part of the contract that is promised
		// (allocated) to it.
		exceedsPromise := !p.Shared && s.UseOf(p).ofProduct(product).Used > p.PromiseIn(p.Contract, product)
		if !exceedsPromise {
			return
		}
	}
	if s.needsMarks() {
		for _, key := range p.Contracts() {
			lists.AddOnce(&s.FreedContracts, key)
		}
	} else if p.Stock == nil && !s.Follows(rules.QueuesAreServedLast) {
		// Earlier rules mark at most one contract, and none for a pool with several contracts or with units (Stock).
		s.FreedContracts = []string{p.Contract}
	}
}

// markHolding marks the holding of a request, or all holdings of a pool if ask is nil. Earlier rules bring the
// invitations up to date at once instead.
func (s *State) markHolding(p *Pool, ask *fsmpb.Checkout) {
	if !s.Follows(rules.QueuesAreServedLast) {
		s.inviteTo(p, ask)
	} else if s.needsMarks() {
		s.joinable = append(s.joinable, holdingMark{p.ID, ask})
	}
}

// inviteTo updates the invitations to the holding of a request, or to all holdings of a pool if ask is nil.
func (s *State) inviteTo(p *Pool, ask *fsmpb.Checkout) {
	if ask == nil {
		s.updatePoolInvitations(p)
	} else {
		s.updateInvitations(p, ask)
	}
}

// MarkContractsChanged marks contracts whose terms or pools have changed.
func (s *State) MarkContractsChanged(contracts ...string) {
	if s.needsMarks() {
		s.changedContracts = append(s.changedContracts, contracts...)
	}
}

// ServeQueues makes the invitations and offers that the marked changes allow, and clears the marks.
func (s *State) ServeQueues() {
	if !s.Follows(rules.QueuesAreServedLast) {
		return
	}
	for _, key := range lists.SortedSet(s.changedContracts) {
		s.WidenQueues(key) // tickets that named no pool may now fit more of the contract's pools
		for _, p := range s.queuesOf(key) {
			s.joinable = append(s.joinable, holdingMark{pool: p.ID})
		}
		s.FreedContracts = append(s.FreedContracts, key)
	}
	s.inviteMarked()
	for s.offerNext() {
		s.inviteMarked()
	}
	s.marks = marks{}
}

// inviteMarked brings the invitations to the marked holdings up to date.
func (s *State) inviteMarked() {
	s.inviteArrivals()
	for len(s.joinable) > 0 {
		mark := s.joinable[0]
		s.joinable = s.joinable[1:]
		if u, ok := s.PoolUses.Get(mark.pool); ok {
			s.inviteTo(u.Pool, mark.ask)
		}
		s.inviteArrivals()
	}
}

// offerNext makes one offer in the marked pools, and reports whether there was any to make.
func (s *State) offerNext() bool {
	for _, key := range s.FreedContracts {
		for _, p := range s.queuesOf(key) {
			s.changedPools = append(s.changedPools, p.ID)
		}
	}
	s.FreedContracts = nil
	for len(s.changedPools) > 0 {
		// Pools are normally served one at a time, each with the pools that it competes with. But a ticket that named
		// no pool (a chooser) waits in several, and must get its offer from the first in order (rule K8). While there
		// are such tickets, all marked pools are therefore scanned together.
		batchSize := 1
		if s.choosers.Keys.Len() > 0 {
			batchSize = len(s.changedPools)
		}
		scan := s.scanQueues(s.poolsByID(s.changedPools[:batchSize])...)
		// A ticket that can take over a lingering seat of its own user goes first.
		for _, queue := range scan.holdbacks { // one for each scanned pool
			offered := s.offerLingering(queue.pool)
			if offered {
				return true
			}
		}
		if ticket, seats, p := scan.next(); ticket != nil {
			s.makeOffer(p, ticket, seats)
			return true
		}
		// The scanned pools have nothing to offer. Unmark the batch, and any competing pools that the scan included.
		s.changedPools = s.changedPools[batchSize:]
		scannedSeveralPools := len(scan.holdbacks) > 1
		if scannedSeveralPools {
			s.changedPools = slices.DeleteFunc(s.changedPools, func(id uint64) bool {
				_, scanned := scan.find(id)
				return scanned
			})
		}
	}
	return false
}

// poolsByID returns the pools with the given ids, leaving out those that no longer exist.
func (t *Tables) poolsByID(ids []uint64) (list []*Pool) {
	for _, id := range ids {
		if u, ok := t.PoolUses.Get(id); ok {
			list = append(list, u.Pool)
		}
	}
	return list
}

// FinishCommand serves the queues after a command, and updates the ticket or pool in the command's result.
func (s *State) FinishCommand(o *fsmpb.Outcome, body *fsmpb.Body) {
	if !s.Follows(rules.QueuesAreServedLast) {
		s.finishEarlier(o, body)
		return
	}
	if len(s.changedPools)+len(s.changedContracts)+len(s.joinable) > 0 {
		s.ServeQueues()
		// If the result is a ticket, that ticket may just have moved up or received an offer.
		status := o.GetTicket()
		if ticket, ok := s.TicketTable.Get(status.GetTicket().GetId()); ok && !status.Gone {
			o.Result = s.ticketResult(ticket)
		}
	}
	switch body.GetKind().(type) {
	case *fsmpb.Body_PutPool, *fsmpb.Body_PutPools, *fsmpb.Body_ActivatePool, *fsmpb.Body_MoveSeats:
		for _, item := range o.GetBulk().GetOutcomes() {
			s.refreshPoolResult(item)
		}
		s.refreshPoolResult(o)
	}
}

// refreshPoolResult updates the pool that an outcome shows, if any, because new offers may have changed its use.
func (s *State) refreshPoolResult(o *fsmpb.Outcome) {
	result := o.GetPool()
	if result == nil {
		return
	}
	p := s.PoolByID(result.Pool.Id)
	result.Use = s.poolUse(p)
	if p.GetFollow() {
		// The pool's size and products follow what the customer has bought, so they may have changed too (rule P11).
		result.Pool = p.Proto()
	}
}
