package seats

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// A pool's stock divides its size among its contracts, in allotments: a pool of 15 may have 10 seats from contract A
// and 5 from B. A simple pool has a nil stock, and claims its whole size from its only contract. NeedsStock says when
// that won't do, for example with several contracts.
//
// This file updates the stock after a change. Work that can't be done at once, such as applying the start of a
// contract, is left to the leader's Expire command, which runs when the stock is "due".

// Restock computes a pool's stock again after one of its contracts has changed. It returns the updated pool.
func (s *State) Restock(old *Pool) *Pool {
	// With Follow, the pool's size depends on what the customer has bought (rule P11).
	if old.GetFollow() {
		s.SchedulePoolUpdate(FollowMark{Pool: old.Name}) // the pool is resized at the end of the command
	}
	// NeedsStock takes the stored pool and its new definition. The definition doesn't change here, so both are alike.
	if old.Stock == nil && !s.NeedsStock(old, old) {
		return old
	}
	next := store.Edit(old)
	stock, demands := s.allot(old, next) // demands say what the pool wants of each product, and what it got
	if s.restockAffectsQueues(old, stock) {
		// Have Expire check the queues at once. The pool has several contracts, so this stock is kept below.
		stock.DueMs = s.Now.WallMs
	}
	// Drop a stock that is no longer needed, unless the contract falls short: a pool of 15 that was allotted only 10
	// would claim all 15 without it.
	next.Stock = nil
	if s.NeedsStock(old, next) || fallsShort(next, demands) {
		next.Stock = stock
	}
	s.ReplacePool(old, next)
	return next
}

// restockAffectsQueues reports whether a new stock changes the allotments of a pool with several contracts while
// tickets wait. Tickets in any pool of those contracts may then get seats, or lose all chance of them.
func (t *Tables) restockAffectsQueues(old *Pool, stock *fsmpb.Stock) bool {
	ticketsWait := t.queues.Keys.Len() > 0
	if len(old.MoreContracts) == 0 || !ticketsWait {
		return false
	}
	same := func(a, b *fsmpb.Allotment) bool { return a.Contract == b.Contract && a.Line == b.Line && a.N == b.N }
	return !slices.EqualFunc(old.Stock.Allotments, stock.Allotments, same)
}

// setStockDue sets when Expire next applies changes of a pool's contracts, and returns the pool as it is stored then.
func (s *State) setStockDue(old *Pool, ms int64) *Pool {
	next := store.Edit(old)
	next.Stock = &fsmpb.Stock{
		Allotments: old.Stock.Allotments, Units: old.Stock.Units, Costs: old.Stock.Costs, DueMs: ms,
	}
	s.Deadlines.Keys.Delete(base.Deadline{Ms: old.Stock.DueMs, Kind: base.StockChanges, Name: old.Name})
	s.SetPool(next)
	if ms != 0 {
		s.Deadlines.Keys.Set(base.Deadline{Ms: ms, Kind: base.StockChanges, Name: old.Name})
	}
	return next
}

// stockIsDue reports whether a pool's contracts have changed, and Expire has not applied that yet.
func (t *Tables) stockIsDue(p *Pool) bool {
	due := p.Stock.GetDueMs()
	return due != 0 && due <= t.Now.WallMs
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

// RestockAll restocks all pools after the clock was set back, because contracts may be waiting for
// their start again (rule D5).
func (s *State) RestockAll() {
	for _, name := range s.PoolTable.Rows.Keys() {
		if p, _ := s.PoolTable.Get(name); p.Stock != nil {
			p = s.Restock(p)
			s.withdrawDisallowedOffers(p)
			s.WakeContracts(p.Contracts()...)
		}
	}
}
