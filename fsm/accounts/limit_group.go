package accounts

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
)

// Contracts whose named users (accounts) add up form a group. The installations of an application (instances) share the
// group's licenses. This file finds a group's instances, and adds up their numbers for each area (class of users).

// InstancesOf returns up to limit instances of a group of contracts, oldest first.
func (t *Tables) InstancesOf(g contracts.Group, limit int) []*Instance {
	return store.RowsOwned(t.InstanceTable, t.InstancesByContract, g.Keys(), 0, limit)
}

// groupAllocation returns the sum of the allocations of a group's instances.
func (t *Tables) groupAllocation(g contracts.Group) (sum base.Quantities) {
	for _, c := range g {
		allocated, _ := t.Allocated.Get(c.Key())
		sum = combine(allocated, sum, base.Quantities.Plus)
	}
	return sum
}

// groupCounts returns the numbers of accounts of a group's instances.
func (t *Tables) groupCounts(g contracts.Group) (sum Counts) {
	for _, c := range g {
		counts, _ := t.ContractCounts.Get(c.Key())
		sum = counts.plus(sum)
	}
	return sum
}

func (t *Tables) activeCount(i *Instance, area string) uint64 {
	counts, _ := t.AccountCounts.Get(i.Serial)
	return counts.Active.Get(area)
}

// leadingContractKey returns the key of the contract that decides whether the instances of a contract work.
func (t *Tables) leadingContractKey(contract string) string {
	if g := t.GroupOf(contract); g != nil {
		return g.Leading(t.Now).Key()
	}
	return contract
}
