package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// A pool with the setting Follow is resized automatically (rule P11): if it has 10 seats and the customer buys 5 more,
// it grows to 15. A command first only marks what has changed. At the end of the command, package pooling works out the
// new pools, and stores them with RedefinePool.

// FollowMark is a reminder to resize such pools at the end of the current command. It names either a contract that has
// changed, or a single pool whose size may be out of date.
type FollowMark struct {
	Contract, Pool string
	// AddedProducts lists the products that the contract did not grant before.
	AddedProducts []string
	// Order is set if the contract's seats have just been ordered.
	Order *fsmpb.Order
	// EndsTrial is true if the contract was a trial before this order.
	EndsTrial bool
}

// SchedulePoolUpdate keeps a mark for the end of the command.
func (s *State) SchedulePoolUpdate(m FollowMark) {
	// s.HasRule is unrelated to the pool's setting. It is true today, and false for log entries from before this
	// feature.
	if s.HasRule(rules.PoolsFollowContracts) {
		s.FollowMarks = append(s.FollowMarks, m)
	}
}

// markPoolsForResize marks the automatically resized pools that use a contract of a changed pool. If that pool has
// shrunk from 10 seats to 6, they can have the other 4. A pool with the setting Shared has no seats allocated to it, so
// it neither gives nor gets any.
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
	// A stock records how many seats each contract gives the pool. A pool without one counts as taking its whole size
	// from its only contract. So keep the stock where that may be wrong: the pool is more complex (NeedsStock), it
	// wants 15 seats but gets 12 (fallsShort), or a quota limits what its site may take.
	stock, wantedAndAllotted := s.allot(old, next)
	next.Stock = nil
	if s.NeedsStock(old, next) || fallsShort(next, wantedAndAllotted) || s.HasSiteQuota(next.Contract, next.Site) {
		next.Stock = stock
	}
	s.ReplacePool(old, next)
	s.noteContractsHavePool(next) // so that a repeated order doesn't put the same seats into a pool again
}

// DropImpossibleTicketsAround is called after a pool has changed. It drops the tickets (queued requests) that can now
// never be served, in that pool and in the other pools of its contracts.
func (s *State) DropImpossibleTicketsAround(p *Pool) {
	for _, pool := range append(s.competingPoolsWithQueue(p), p) {
		s.DropImpossibleTickets(pool, new(fsmpb.PoolChanged))
	}
}
