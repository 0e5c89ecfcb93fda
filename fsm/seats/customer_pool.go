package seats

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
)

// A pool that follows its contracts is resized automatically (rule P11): if it has 10 seats and the customer buys 5
// more, it grows to 15. A command only marks what has changed. At its end, package pooling works out the new pools, and
// stores them with RedefinePool.

// RematchForNewCustomer makes the group names in a contract's pools refer to its new customer's. old may be nil.
func (s *State) RematchForNewCustomer(old, next *contracts.Contract) {
	if old != nil && old.Customer() != next.Customer() && s.CustomersHaveGroups() {
		s.RematchGroups(s.ContractPools(next.Key()), new(fsmpb.PoolChanged))
	}
}

// TakesProductFrom reports whether a pool takes seats of a product from contract c, while c is valid.
func (t *Tables) TakesProductFrom(p *pools.Pool, c *contracts.Contract, product string) bool {
	_, granted := c.Doc.Products[product]
	listed := granted && !p.Deleting && p.DrawsOn(c.Key()) && p.Product(product) != nil
	return listed && !t.countsDifferently(p, c, product)
}

// FollowMark is a reminder to resize following pools. It names either a changed contract or a single pool.
type FollowMark struct {
	Contract, Pool string
	AddedProducts  []string     // the products that the contract did not grant before
	Order          *fsmpb.Order // set if the contract's seats have just been ordered
	EndsTrial      bool         // the contract was a trial before this order
}

// SchedulePoolUpdate keeps a mark for the end of the command.
func (s *State) SchedulePoolUpdate(m FollowMark) {
	if s.HasRule(rules.PoolsFollowContracts) {
		s.FollowMarks = append(s.FollowMarks, m)
	}
}

// markPoolsForResize marks the following pools that share a contract with a changed pool. If that pool has shrunk from
// 10 seats to 6, they can have the other 4. A shared pool neither gives nor gets any.
func (s *State) markPoolsForResize(changed *pools.Pool) {
	if changed.Shared {
		return
	}
	for _, p := range s.DependentPools(changed.Contracts()...) {
		if p.GetFollow() && !p.Shared {
			s.SchedulePoolUpdate(FollowMark{Pool: p.Name})
		}
	}
}

// RedefinePool stores a pool that the state machine itself has changed. next is an edited copy of old, and must keep
// every contract that has seats in use. If the contracts can't cover the pool's size, the pool gets what they have.
func (s *State) RedefinePool(old, next *pools.Pool) {
	s.applyExpiry(old, next, new(fsmpb.PoolChanged))
	stock, demands := s.Allot(old, next)
	// Without a stock, the pool would count as having its whole size, which a site's quota may not allow either.
	next.Stock = nil
	if s.NeedsStock(old, next) || pools.FallsShort(next, demands) || s.HasSiteQuota(next.Contract, next.Site) {
		next.Stock = stock
	}
	s.ReplacePool(old, next)
	s.pools().NoteContractsHavePool(old, next)
}

// DropImpossibleTicketsAround is DropImpossibleTickets for a changed pool and the pools that compete with it.
func (s *State) DropImpossibleTicketsAround(p *pools.Pool) {
	for _, pool := range append(s.competingPoolsWithQueue(p), p) {
		s.DropImpossibleTickets(pool, new(fsmpb.PoolChanged))
	}
}
