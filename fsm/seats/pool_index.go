package seats

import (
	"slices"

	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file stores pools, and keeps the indexes in step with their definitions. A pool that has several contracts or
// counts units also has a stock, which says how much of its size comes from each contract.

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
	mayRecount := !hasStock || s.HasRule(rules.StockRecountsLimits)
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
