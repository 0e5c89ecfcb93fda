package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
)

// A cluster's operator, such as a vendor, can host customers who manage their own pools. The operator can mark a pool
// as "fixed", so that its customer can't change its size, expiry or contracts. This file enforces that.

// resolveFixed fills in whether a pool is fixed. Only operators may change that, or the size, the end or the
// contracts of a fixed pool (rule M5).
func (s *State) resolveFixed(old, next *Pool) *fsmpb.Refusal {
	wasFixed := old != nil && old.GetFixed()
	fixed := lists.ValueOr(next.Fixed, wasFixed)
	next.Fixed = nil // false is stored as nil
	if fixed {
		next.Fixed = &fixed
	}
	if s.contracts().SentByOperator() {
		return nil
	}
	if fixed != wasFixed {
		return refusals.New(refusals.PoolFixed, "pool", next.Name)
	}
	if wasFixed && fixedSettingsDiffer(next, old) {
		return refusals.New(refusals.PoolFixed, "pool", next.Name)
	}
	sentByCustomer := s.Command.GetCustomer() != ""
	if sentByCustomer && (old == nil || hasMoreThan(next, old)) {
		return s.fixedSiblingRefusal(next)
	}
	return nil
}

// fixedSiblingRefusal refuses a new or enlarged pool that shares a contract with a fixed pool. Otherwise a customer
// whose pool is fixed at 10 seats could put the rest of the contract's seats into a second pool.
func (s *State) fixedSiblingRefusal(p *Pool) *fsmpb.Refusal {
	for _, key := range p.Contracts() {
		pools := s.ContractPools(key)
		if i := slices.IndexFunc(pools, (*Pool).GetFixed); i >= 0 {
			return refusals.New(refusals.PoolFixed, "pool", pools[i].Name)
		}
	}
	return nil
}

// fixedSettingsDiffer reports whether two definitions of a pool differ in size, expiry or contracts.
func fixedSettingsDiffer(a, b *Pool) bool { return hasMoreThan(a, b) || hasMoreThan(b, a) }

// hasMoreThan reports whether pool a has seats, time or a contract that b lacks.
func hasMoreThan(a, b *Pool) bool {
	if a.GetFollow() && !b.GetFollow() {
		return true // a pool that follows its contracts grows with each purchase
	}
	const never = math.MaxInt64
	endsLater := cmp.Or(a.ValidUntilMs, never) > cmp.Or(b.ValidUntilMs, never)
	missingInB := func(contract string) bool { return !b.DrawsOn(contract) }
	return a.Size > b.Size || endsLater || slices.ContainsFunc(a.Contracts(), missingInB)
}
