package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// A pool that follows its contracts grows and shrinks automatically as seats are bought or expire (rule P11). A command
// first only marks what has changed. At the end of the command, package pooling works out the new pools, and stores
// them with RedefinePool.

// FollowMark is a reminder to update following pools at the end of the current command. It names either a contract that
// has changed, or a single pool whose size may be out of date.
type FollowMark struct {
	Contract, Pool string
	// AddedProducts lists the products that the contract did not grant before.
	AddedProducts []string
	// Order is set if the contract's seats have just been ordered.
	Order *fsmpb.Order
	// EndsTrial is true if the contract was a trial before this order.
	EndsTrial bool
}

// SchedulePoolUpdate schedules an update of the pools that follow their contracts, for the end of the command.
func (s *State) SchedulePoolUpdate(m FollowMark) {
	if s.Follows(rules.PoolsFollowContracts) { // has the cluster adopted this feature?
		s.FollowMarks = append(s.FollowMarks, m)
	}
}

// markPoolsForResize schedules an update of the pools that follow the contracts of a changed pool, because they get any
// seats that are no longer allocated to it. Shared pools have no allocation, so they neither give nor get seats.
func (s *State) markPoolsForResize(changed *Pool) {
	if changed.Shared {
		return
	}
	for _, name := range s.PoolsOfContracts(changed.Contracts()) {
		if p, _ := s.PoolTable.Get(name); p.GetFollow() && !p.Shared {
			s.SchedulePoolUpdate(FollowMark{Pool: name})
		}
	}
}

// RedefinePool stores a pool that the state machine itself has changed. next is an edited copy of old, and must keep
// every contract that has seats in use. If the contracts can't cover the pool's size, the pool gets the seats that they
// have.
func (s *State) RedefinePool(old, next *Pool) {
	next.Ended = next.ValidUntilMs != 0 && s.Now.WallMs >= next.ValidUntilMs
	if s.PoolHasEnded(old) && !s.PoolHasEnded(next) {
		// The pool is being extended after its end. Its old leases and tickets must not become valid again.
		s.DrainFully(old, new(fsmpb.PoolChanged))
	}
	// A stock records how many seats each contract gives the pool. A simple pool needs none, unless it gets fewer seats
	// than its size, or its site has a quota.
	stock, demands := s.allot(old, next)
	next.Stock = nil
	if s.NeedsStock(old, next) || fallsShort(next, demands) || s.HasSiteQuota(next.Contract, next.Site) {
		next.Stock = stock
	}
	s.ReplacePool(old, next)
	s.noteContractsHavePool(next)
}

// DropImpossibleTicketsAround is called after a pool has changed. It drops the tickets that can now never be served, in
// that pool and in the pools that share its contracts.
func (s *State) DropImpossibleTicketsAround(p *Pool) {
	for _, pool := range append(s.competingPoolsWithQueue(p), p) {
		s.DropImpossibleTickets(pool, new(fsmpb.PoolChanged))
	}
}
