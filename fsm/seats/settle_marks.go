package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
)

// When a user releases a seat, a queued request (a ticket) should get it. The command only marks what it has changed.
// At the end of the command, ServeQueues (settle.go) looks at the marked pools, contracts and holdings. A holding is a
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
