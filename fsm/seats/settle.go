package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
)

// The queues are served at the end of each command (rules Q1, Q2, H3). The command itself only marks what it has
// changed. A freed seat can matter to other pools too: if a contract has 10 seats, 6 of them promised to pool A, then a
// check-in in A marks only A. One in the shared pool B, while the shared pool C has tickets, marks the whole contract.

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
		for _, item := range append([]*fsmpb.Outcome{o}, o.GetBulk().GetOutcomes()...) {
			if result := item.GetPool(); result != nil {
				p := s.PoolByID(result.Pool.Id)
				result.Use = s.poolUseProto(p) // new offers may have changed it
				if p.GetFollow() {
					result.Pool = p.Proto() // its size and products may have changed too (rule P11)
				}
			}
		}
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

func (s *State) inviteTo(p *Pool, ask *fsmpb.Checkout) {
	if ask == nil {
		s.updatePoolInvitations(p)
	} else {
		s.updateInvitations(p, ask, false) // the invited tickets are at the front of the queue
	}
}

func (s *State) offerNext() bool {
	for _, key := range s.withLinked(s.FreedContracts) {
		for _, p := range s.poolsWithQueue(key) {
			s.changedPools = append(s.changedPools, p.ID)
		}
	}
	s.FreedContracts = nil
	for len(s.changedPools) > 0 {
		// A ticket that waits in several pools must get its offer from the first of them in order (rule K8).
		batchSize := 1
		if s.choosers.Keys.Len() > 0 {
			batchSize = len(s.changedPools)
		}
		var pools []*Pool
		for _, id := range s.changedPools[:batchSize] {
			if u, ok := s.PoolUses.Get(id); ok {
				pools = append(pools, u.Pool)
			}
		}
		scan := s.scanQueues(pools...)
		if slices.ContainsFunc(scan.queues, func(q *scannedQueue) bool { return s.offerLingering(q.pool) }) {
			return true
		}
		if offer := scan.nextOffer(); offer.ticket != nil {
			s.makeOffer(offer.pool, offer.ticket, offer.placement)
			return true
		}
		s.changedPools = s.changedPools[batchSize:]
		if len(scan.queues) > 1 {
			s.changedPools = slices.DeleteFunc(s.changedPools, func(id uint64) bool {
				_, scanned := scan.findPool(id)
				return scanned
			})
		}
	}
	return false
}

// marks records what the current command has changed. It is empty between commands.
type marks struct {
	changedPools   []uint64 // the pools whose queues may be able to move
	FreedContracts []string // the contracts with freed seats that several pools compete for
	// changedContracts lists the contracts whose terms or pools have changed. ServeQueues treats them like
	// FreedContracts, but first checks again which pools and holdings the tickets may use.
	changedContracts []string
	joinable         []holdingMark // the holdings whose invitations may be out of date
	arrivedTickets   []PoolKey     // tickets that have just entered a further queue, and may join a holding there
}

// holdingMark names the holding that the request ask would join, or all of the pool's holdings if ask is nil.
type holdingMark struct {
	pool uint64
	ask  *fsmpb.Checkout
}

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

// markFreedContracts marks a pool's contracts if other pools may get the seats that it frees. They may if the pools
// compete, or if the pool uses more than its promise. So it must run before the seats are freed.
func (s *State) markFreedContracts(p *Pool, product string) {
	if s.TicketTable.Len() == 0 && s.HasRule(rules.QueuesAreServedLast) {
		return
	}
	exceedsPromise := !p.Shared && s.UseOf(p).ofProduct(product).Used > p.PromiseIn(p.Contract, product)
	if !exceedsPromise && !s.poolsCompete(p, product) || s.markFreedUnderEarlierRules(p) {
		return
	}
	for _, key := range p.Contracts() {
		lists.AddOnce(&s.FreedContracts, key)
	}
}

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
