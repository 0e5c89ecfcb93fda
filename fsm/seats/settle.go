package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
)

// This file serves the queues at the end of each command (rules Q1, Q2, H3). A ticket is a request that waits in a
// pool's queue. Suppose that a seat covers all programs of one user, and Ann has two tickets when Bob checks in. Her
// first ticket gets an offer, which keeps the free seat for her. Once she has claimed the seat, it is a holding: a seat
// that several leases can share. Her second ticket then needs no free seat, and gets an invitation to join the holding.
//
// The command itself only marks what it has changed, in the lists of s.marks. ServeQueues works them off:
//
//	list              what has happened                             what follows
//	changedContracts  a contract has new terms or pools             marks in FreedContracts and joinable
//	FreedContracts    seats that pools compete for may be free      marks in changedPools
//	changedPools      a pool's queue may be able to move            offers
//	joinable          a holding has changed                         invitations
//	arrivedTickets    a ticket has entered one more pool's queue    invitations (inviteArrivedTickets)
//
// Before rules.QueuesAreServedLast, each command served the queues as it went. That remains for old log entries.

// FinishCommand serves the queues after a command, and updates the ticket or pool in the command's result.
func (s *State) FinishCommand(o *fsmpb.Outcome, body *fsmpb.Body) {
	if !s.HasRule(rules.QueuesAreServedLast) {
		s.finishUnderEarlierRules(o, body)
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
	result.Use = s.poolUseProto(p)
	if p.GetFollow() {
		// The pool's size and products follow what the customer has bought, so they may have changed too (rule P11).
		result.Pool = p.Proto()
	}
}

// ServeQueues makes the invitations and offers that the marked changes allow, and clears the marks.
func (s *State) ServeQueues() {
	if !s.HasRule(rules.QueuesAreServedLast) {
		return
	}
	for _, key := range lists.SortedSet(s.changedContracts) {
		s.WidenQueues(key) // tickets that named no pool may now fit more of the contract's pools
		for _, p := range s.poolsWithQueue(key) {
			s.joinable = append(s.joinable, holdingMark{pool: p.ID}) // all holdings of the pool
		}
		s.FreedContracts = append(s.FreedContracts, key) // the change may have freed seats
	}
	// Invitations come before each offer, so that no free seat goes to a ticket that can share one.
	s.inviteMarked()
	for s.offerNext() {
		s.inviteMarked()
	}
	s.marks = marks{}
}

// inviteMarked brings the invitations to the marked holdings up to date, including any that are marked meanwhile.
func (s *State) inviteMarked() {
	s.inviteArrivedTickets()
	for len(s.joinable) > 0 {
		mark := s.joinable[0]
		s.joinable = s.joinable[1:]
		if u, ok := s.PoolUses.Get(mark.pool); ok {
			s.inviteTo(u.Pool, mark.ask)
		}
		s.inviteArrivedTickets()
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

// offerNext makes one offer in the marked pools, and reports whether there was any to make.
func (s *State) offerNext() bool {
	s.markPoolsOfFreedContracts()
	for len(s.changedPools) > 0 {
		batchSize := s.poolsPerScan()
		// The scan also takes in the queues of other pools that compete with these for a contract's seats.
		scan := s.scanQueues(s.poolsByID(s.changedPools[:batchSize])...)
		// A lingering seat is kept for its last user for a while after its release. That user's ticket goes first.
		for _, queue := range scan.queues {
			offered := s.offerLingering(queue.pool)
			if offered {
				return true
			}
		}
		if ticket, seats, p := scan.nextServable(); ticket != nil {
			s.makeOffer(p, ticket, seats)
			return true
		}
		s.unmarkScannedPools(scan, batchSize) // they have nothing to offer
	}
	return false
}

func (s *State) markPoolsOfFreedContracts() {
	for _, key := range s.FreedContracts {
		for _, p := range s.poolsWithQueue(key) {
			s.changedPools = append(s.changedPools, p.ID)
		}
	}
	s.FreedContracts = nil
}

// poolsPerScan returns how many of the marked pools must be scanned together, which is normally one. But a ticket that
// named no pool waits in several, and must get its offer from the first of them in order (rule K8). While there are
// such tickets, a scan therefore covers all marked pools.
func (s *State) poolsPerScan() int {
	someTicketNamedNoPool := s.choosers.Keys.Len() > 0
	if someTicketNamedNoPool {
		return len(s.changedPools)
	}
	return 1
}

// unmarkScannedPools unmarks the first batchSize pools, with which a scan began, and the competing pools that it added.
func (s *State) unmarkScannedPools(scan *queueScan, batchSize int) {
	s.changedPools = s.changedPools[batchSize:]
	if len(scan.queues) > 1 {
		s.changedPools = slices.DeleteFunc(s.changedPools, func(id uint64) bool {
			_, scanned := scan.findPool(id)
			return scanned
		})
	}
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
