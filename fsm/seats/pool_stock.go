package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// Restock computes a pool's stock again after one of its contracts has changed. It returns the updated pool.
func (s *State) Restock(old *pools.Pool) *pools.Pool {
	if old.GetFollow() {
		s.SchedulePoolUpdate(FollowMark{Pool: old.Name}) // the pool is resized at the end of the command
	}
	if old.Stock == nil && !s.NeedsStock(old, old) {
		return old
	}
	next := store.Edit(old)
	stock, demands := s.Allot(old, next)
	// With other allotments, tickets in any pool of the contracts may get seats, or lose all chance of them. So have
	// Expire check the queues at once.
	same := func(a, b *fsmpb.Allotment) bool { return a.Contract == b.Contract && a.Line == b.Line && a.N == b.N }
	ticketsWait := s.AnyPoolHasQueue()
	if len(old.MoreContracts) > 0 && ticketsWait && !slices.EqualFunc(old.Stock.Allotments, stock.Allotments, same) {
		stock.DueMs = s.Now.WallMs
	}
	next.Stock = nil
	if s.NeedsStock(old, next) || pools.FallsShort(next, demands) {
		next.Stock = stock
	}
	s.ReplacePool(old, next)
	return next
}

// setStockDue sets when Expire next applies changes of a pool's contracts, and returns the pool as it is stored then.
func (s *State) setStockDue(old *pools.Pool, ms int64) *pools.Pool {
	next := store.Edit(old)
	next.Stock = store.Clone(old.Stock)
	next.Stock.DueMs = ms
	s.SetPool(next)
	return next
}

// RestockSite restocks the pools that a changed quota limits.
func (s *State) RestockSite(quota *contracts.SiteQuota) {
	for _, p := range s.ContractPools(quota.Contract) {
		if p.Stock != nil && p.Site == quota.Site {
			p = s.Restock(p)
			s.DropImpossibleTickets(p, new(fsmpb.PoolChanged))
			s.WakeContracts(p.Contracts()...)
		}
	}
}

// RestockAll restocks all pools after the clock was set back, because contracts may have to start again (rule D5).
func (s *State) RestockAll() {
	for _, name := range s.PoolTable().Rows.Keys() {
		if p := s.PoolDefinition(name); p.Stock != nil {
			p = s.Restock(p)
			s.withdrawDisallowedOffers(p)
			s.WakeContracts(p.Contracts()...)
		}
	}
}

// checkAndAssignStock checks the definition of a pool that may need a stock, and sets next.Stock if it does (rules P1,
// P8, U1, U2). The contracts must agree on what a seat is, have enough seats within the site's quota, and have room for
// the seats in use of any contract that the pool gives up.
func (s *State) checkAndAssignStock(old, next *pools.Pool) *fsmpb.Refusal {
	if refusal := s.ContractsRefusal(old, next); refusal != nil {
		return refusal
	}
	if refusal := s.CountingRefusal(old, next); refusal != nil {
		return refusal
	}
	stock, demands := s.Allot(old, next)
	oldDemands := s.DemandsToKeep(old, next)
	for _, newDemand := range demands {
		if refusal := s.DemandRefusal(old, next, newDemand, oldDemands[newDemand.Line]); refusal != nil {
			return refusal
		}
	}
	// Without a stock, leases that came from another contract would count towards the new first one.
	changesFirstContractInUse := old != nil && old.Contract != next.Contract && s.UseOf(old).Used > 0
	if s.NeedsStock(old, next) || pools.FallsShort(next, demands) || changesFirstContractInUse {
		next.Stock = stock
	}
	if refusal := s.PoolQuotaRefusal(old, next); refusal != nil {
		return refusal
	}
	if old == nil || len(slices.DeleteFunc(old.Contracts(), next.DrawsOn)) == 0 {
		return nil
	}
	stateCopy, poolCopy := s.Fork(), store.Edit(next)
	stateCopy.ReplacePool(old, poolCopy)
	return stateCopy.leaveDroppedContracts(old, poolCopy)
}

// leaveDroppedContracts moves the seats of the contracts that a pool has just given up. It stops with a refusal if some
// find no room in the other contracts, even as overdraft (rule P1).
func (s *State) leaveDroppedContracts(old, next *pools.Pool) *fsmpb.Refusal {
	dropped := func(c *contracts.Contract) bool { return !next.DrawsOn(c.Key()) }
	if old == nil || !slices.ContainsFunc(s.ContractsOfPool(old), dropped) {
		return nil
	}
	for _, occ := range s.occupants(next, dropped) {
		if occ.lease != nil {
			// Moving a borrow counts as ending it early, because its token keeps working offline while somebody else
			// gets its seats. The contract must allow that (rule C8).
			if refusal := s.PoolChangeRefusal(occ.lease); refusal != nil {
				return refusal
			}
		}
		if !s.tryMoveOccupant(next, occ, dropped, overdraftTier) {
			from := s.CountingContracts(next, occ.held.Charge)
			key := from[slices.IndexFunc(from, dropped)].Key()
			line := cmp.Or(occ.held.Charge.GetUnits(), occ.product)
			return refusals.New(refusals.ContractInUse, "pool", next.Name, "contract", key, "line", line,
				"used", s.UseOf(next).UsedOfLine(key, line))
		}
	}
	return nil
}

// chargeAllToFirstContract gives a charge to all seats that have none, before the pool's first contract changes. Seats
// without a charge count as the first contract's, and would otherwise change their contract unnoticed.
func (s *State) chargeAllToFirstContract(p *pools.Pool) {
	for _, occ := range s.occupants(p, func(c *contracts.Contract) bool { return c.Key() == p.Contract }) {
		if held := occ.held; held.Charge == nil {
			held.Charge = &fsmpb.Charge{Contracts: p.ChargedTo(nil, held.Count)}
			s.quietly(func() { s.setHeld(occ, held) })
		}
	}
}
