package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
)

// This part serves the queues at the end of each command (rules Q1, Q2, H3). A ticket is a request that waits in a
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

// When a user releases a seat, a queued request (a ticket) should get it. The command only marks what it has changed.
// At the end of the command, ServeQueues looks at the marked pools, contracts and holdings. A holding is a
// seat that several leases share. A ticket that can join one needs no free seat, and gets an invitation.
//
// A freed seat can matter to other pools too. Say that a contract has 10 seats, of which 6 are set aside for pool A.
// Pools B and C are shared: they have no seats of their own, and compete for the other 4. A release in A marks only A.
// A release in B, while C has tickets, marks the whole contract.
//
// Today, rules.QueuesAreServedLast applies. The branches for earlier rules replay old log entries, whose commands
// served the queues as they went.

// marks records what the current command has changed. It is empty between commands.
type marks struct {
	// changedPools lists the pools whose queues may be able to move.
	changedPools []uint64
	// FreedContracts lists the contracts with freed seats that several pools compete for, as after the release in B.
	// ServeQueues serves all pools of these contracts.
	FreedContracts []string
	// changedContracts lists the contracts whose terms or pools have changed. ServeQueues treats them like
	// FreedContracts, but first checks again which pools and holdings the tickets may use.
	changedContracts []string
	// joinable lists the holdings whose invitations may be out of date.
	joinable []holdingMark
	// arrivedTickets lists, by pool id and ticket id, the tickets that have just entered a further queue, and may be
	// able to join a holding there. A request that names no pool can wait in several.
	arrivedTickets []PoolKey
}

// holdingMark names the holding that the request ask would join, or all of the pool's holdings if ask is nil.
type holdingMark struct {
	pool uint64
	ask  *fsmpb.Checkout
}

// needsMarks reports whether a change can matter to any ticket.
func (s *State) needsMarks() bool {
	return s.TicketTable.Len() > 0 && s.HasRule(rules.QueuesAreServedLast)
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

// markFreedContracts marks a pool's contracts if other pools may get the seats that it frees. It must run before the
// release: if A uses 7 seats, the seventh can go to B, but with 6 in use nothing shows that any more.
func (s *State) markFreedContracts(p *Pool, product string) {
	if !s.freedSeatsMayLeavePool(p, product) {
		return
	}
	if !s.HasRule(rules.QueuesAreServedLast) {
		// Only for old log entries, which keep at most one marked contract. A pool with a Stock (it has several
		// contracts, or counts credits) needs no mark there, because its competitors are always served with it.
		if p.Stock == nil {
			s.FreedContracts = []string{p.Contract}
		}
		return
	}
	if s.needsMarks() {
		for _, key := range p.Contracts() {
			lists.AddOnce(&s.FreedContracts, key)
		}
	}
}

// freedSeatsMayLeavePool reports whether other pools may get the seats that p frees. They may if the pools compete, as
// B and C do, and as all do if the contract is reduced to 5 seats. They also may if p uses more than is set aside for
// it, as when A has shrunk to 4 seats with 6 still in use.
func (s *State) freedSeatsMayLeavePool(p *Pool, product string) bool {
	if s.poolsCompete(p, product) {
		return true
	}
	if p.Shared {
		return false // nothing is set aside for a shared pool
	}
	// This is p's only contract, because a pool with several always counts as competing.
	setAside := p.PromiseIn(p.Contract, product)
	return s.UseOf(p).ofProduct(product).Used > setAside
}

// markInvitationsStale marks the holding of a request, or all holdings of a pool if ask is nil. Earlier rules bring the
// invitations up to date at once instead.
func (s *State) markInvitationsStale(p *Pool, ask *fsmpb.Checkout) {
	if !s.HasRule(rules.QueuesAreServedLast) {
		s.inviteTo(p, ask)
	} else if s.needsMarks() {
		s.joinable = append(s.joinable, holdingMark{p.ID, ask})
	}
}

// MarkContractsChanged marks contracts whose terms or pools have changed.
func (s *State) MarkContractsChanged(contracts ...string) {
	if s.needsMarks() {
		s.changedContracts = append(s.changedContracts, contracts...)
	}
}
