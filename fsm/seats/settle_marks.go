package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
)

// Commands don't serve the queues themselves. They mark what has changed, and ServeQueues looks only at the marked
// pools, contracts and holdings at the end of the command.
//
// A ticket is a request that waits in a pool's queue, and an offer keeps free seats for a ticket. A holding is a seat
// that several leases share. An invitation is an offer to join a holding.
//
// "Earlier rules" are those before rules.QueuesAreServedLast, under which each command serves the queues as it goes.

// marks records what the current command has changed. It is empty between commands.
type marks struct {
	// changedPools lists the pools whose queues may be able to move.
	changedPools []uint64
	// FreedContracts lists the contracts in which one pool has freed seats that other pools compete for. They are
	// marked just before the seats are freed, because the pools may no longer compete afterwards.
	FreedContracts []string
	// changedContracts lists the contracts whose terms or pools have changed.
	changedContracts []string
	// joinable lists the holdings whose invitations may be out of date.
	joinable []holdingMark
	// arrivedTickets lists the tickets that named no pool and have just entered another pool's queue. They may be able
	// to join a holding in that pool.
	arrivedTickets []PoolKey
}

// holdingMark names the holding that the request ask would join, or all of the pool's holdings if ask is nil.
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

// markFreedContracts marks the contracts of a pool that is about to free seats, if other pools may get the seats.
func (s *State) markFreedContracts(p *Pool, product string) {
	if !s.freedSeatsMayLeavePool(p, product) {
		return
	}
	if !s.Follows(rules.QueuesAreServedLast) {
		// Earlier rules mark at most one contract, and none for a pool with several contracts or with units (Stock).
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

// freedSeatsMayLeavePool reports whether other pools may get the seats that p frees. They may if they compete with p
// for the contract's seats, or if p uses more seats than are set aside for it.
func (s *State) freedSeatsMayLeavePool(p *Pool, product string) bool {
	if s.poolsCompete(p, product) {
		return true
	}
	if p.Shared {
		return false // nothing is set aside for a shared pool
	}
	setAside := p.PromiseIn(p.Contract, product)
	return s.UseOf(p).ofProduct(product).Used > setAside
}

// markInvitationsStale marks the holding of a request, or all holdings of a pool if ask is nil. Earlier rules bring the
// invitations up to date at once instead.
func (s *State) markInvitationsStale(p *Pool, ask *fsmpb.Checkout) {
	if !s.Follows(rules.QueuesAreServedLast) {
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
