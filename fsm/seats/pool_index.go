package seats

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file keeps the derived data in step with the definitions of pools. An unshared pool "promises" seats, which its
// contracts set aside for it. A pool with several contracts or with units has a stock, which divides its size among
// them. A line is a product as a contract lists it.
//
// When a definition changes, the old one is taken out of all counts, and the new one is added. The same functions do
// both: their parameter sign is 1 to add a pool, and -1 to take it out.

// ReplacePool stores next in place of old, which may be nil. It updates the indexes and counts that
// depend on the definition.
func (s *State) ReplacePool(old, next *Pool) {
	if old == nil {
		s.SetPool(next)
		s.indexPool(next)
		return
	}
	s.MarkContractsChanged(old.Contracts()...)
	firstContractChanged := old.Contract != next.Contract
	hasStock := old.Stock != nil || next.Stock != nil
	s.unindexPool(old)
	if firstContractChanged && hasStock {
		// A lease that doesn't record its contract counts against the pool's first contract. Record the old contract in
		// those leases, so that they don't pass to the new one.
		s.chargeAllToFirstContract(old)
	}
	s.SetPool(next)
	s.indexPool(next)
	if firstContractChanged && !hasStock {
		// The pool has only one contract, so all its seats in use move to the new one.
		s.moveUseToNewContract(old.Contract, next)
	}
	// If the pool's limits for users or groups have changed, the seats in use must be counted against the new limits.
	// Earlier rules didn't recount the limits of a pool with a stock, and old logs must replay unchanged.
	mayRecount := !hasStock || s.Follows(rules.StockRecountsLimits)
	if !CountsAlike(old, next) && mayRecount {
		s.RecountLimits(next)
	}
}

// SetPool stores a pool without reindexing it. Use ReplacePool if the definition has changed.
func (s *State) SetPool(p *Pool) {
	p.lookup = newPoolLookup(p.Pool)
	s.MarkContractsChanged(p.Contracts()...)
	s.PoolTable.Set(&s.Checksum, p.Name, p)
	// The pool's usage counts point to the pool, so they need the new pointer.
	use := new(PoolUse)
	if old := s.UseOf(p); old != nil {
		use = store.Edit(old)
	}
	use.Pool = p
	s.PoolUses.Set(p.ID, use)
}

// indexPool adds a pool to the indexes, deadlines and counts.
func (t *Tables) indexPool(p *Pool) {
	for _, key := range p.Contracts() {
		t.poolsOf.Keys.Set(store.OwnedName{Owner: key, Name: p.Name})
	}
	if p.ValidUntilMs != 0 && !p.Ended {
		t.Deadlines.Keys.Set(PoolDeadline(p))
	}
	t.indexProducts(store.Add, p)
	t.countPool(p, 1)
	t.indexAccessRules(store.Add, p)
	t.reassignLanes(p) // decides again which reservation each queued request may use
	t.UpdateEndingPools(p)
}

// unindexPool undoes indexPool.
func (t *Tables) unindexPool(p *Pool) {
	for _, key := range p.Contracts() {
		t.poolsOf.Keys.Delete(store.OwnedName{Owner: key, Name: p.Name})
	}
	t.Deadlines.Keys.Delete(PoolDeadline(p))
	t.EndingPools.Delete(p.Name)
	t.indexProducts(store.Remove, p)
	t.countPool(p, -1)
	t.indexAccessRules(store.Remove, p)
}

// countPool adds a pool to the counts that depend on its definition if sign is 1, and takes it out if sign is -1.
func (t *Tables) countPool(p *Pool, sign int64) {
	t.countFreeReservedSeats(p, sign)
	t.countPoolInContracts(p, sign)
	t.countPoolQueues(p, sign)
	if dueMs := p.Stock.GetDueMs(); dueMs != 0 {
		nextStockChange := base.Deadline{Ms: dueMs, Kind: base.StockChanges, Name: p.Name}
		store.UpdateIndex(&t.Deadlines, store.Direction(sign), nextStockChange)
	}
}

// countFreeReservedSeats counts the reserved seats that are free, for each product and for the whole pool.
//
//nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
func (t *Tables) countFreeReservedSeats(p *Pool, sign int64) {
	for _, product := range p.Products {
		poolUse, productUse := t.UseOf(p).edit(product.Name)
		unused := p.freeReservedSeats(product, productUse.reservedInUse)
		// The product's count is simply set, whereas the pool's count is the sum over its products.
		if sign < 0 {
			productUse.freeReserved = 0
		} else {
			productUse.freeReserved = unused
		}
		store.AddSigned(&poolUse.freeReserved, sign*int64(unused))
		t.setUse(poolUse, productUse)
	}
}

// countPoolInContracts updates three counts in each line of a pool's contracts: the number of pools that have a stock,
// the promised seats, and the seats that are in use beyond a promise.
//
//nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
func (t *Tables) countPoolInContracts(p *Pool, sign int64) {
	for key, allotted := range p.allotments {
		lineUse := store.Edit(t.UseOfLine(key.contract, key.line))
		if p.Stock != nil {
			store.AddSigned(&lineUse.poolsWithStock, sign)
		}
		if !p.Shared {
			store.AddSigned(&lineUse.promised, sign*int64(allotted))
		}
		t.setLineUse(key.contract, key.line, lineUse)
	}
	t.UseOf(p).eachUsedLine(func(contract, line string, used uint64) {
		lineUse := store.Edit(t.UseOfLine(contract, line))
		unpromised := contracts.Excess(used, p.PromiseIn(contract, line))
		store.AddSigned(lineUse.beyondPromiseCounter(p), sign*int64(unpromised))
		t.setLineUse(contract, line, lineUse)
	})
}

// countPoolQueues records a pool's waiting tickets with the pool's contracts.
//
//nolint:gosec // G115: a number of tickets is far below 2^63
func (t *Tables) countPoolQueues(p *Pool, sign int64) {
	for _, productUse := range t.UseOf(p).Products {
		t.countSharedQueue(p, productUse.Product, sign*int64(productUse.Waiting))
	}
	hasQueue := sign > 0 && t.UseOf(p).Waiting > 0
	t.indexQueueByContract(p, hasQueue)
}

// ContractPools returns the pools of a contract, sorted by name.
func (t *Tables) ContractPools(contract string) []*Pool { return t.poolsIn(t.poolsOf, contract) }

// poolsIn returns the pools that an index lists for an owner, sorted by name.
func (t *Tables) poolsIn(index store.Index[store.OwnedName], owner string) []*Pool {
	// RowsBy reads the index from the owner's first key, and stops at the first key of another owner.
	owned := func(k store.OwnedName) (pool string, sameOwner bool) { return k.Name, k.Owner == owner }
	return slices.Collect(store.RowsBy(t.PoolTable, index, store.OwnedName{Owner: owner}, owned))
}

func namesOfPools(list []*Pool) []string {
	return lists.Map(list, func(p *Pool) string { return p.Name })
}
