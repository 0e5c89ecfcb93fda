package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// A cluster's operator, such as a vendor, can host several customers, who manage their own pools. This file checks a
// pool's new definition, so that a customer gains no access to the contracts or groups of others. Command.Customer is
// the customer who sent the current command, or empty.

// checkAndResolveOwnership checks a pool's new definition, next: it must not take another customer's contract or pool
// name, or exceed the customer's quota. old is nil for a new pool. A pool belongs to the customer of its first
// contract.
//
// It also fills in next.privateGroups and next.Fixed. An operator marks a pool as fixed so that the customer can't
// change its size, end or contracts, and resolveFixed refuses such changes (rule M5).
func (s *State) checkAndResolveOwnership(old, next *Pool) *fsmpb.Refusal {
	ownersContract := next.Contract
	if old != nil {
		ownersContract = old.Contract
	}
	owner := s.CustomerOf(ownersContract)
	if s.takesForeignContract(owner, old, next) {
		return refusals.New(refusals.CustomerDiffers, "what", "Pool "+next.Name)
	}
	if old == nil {
		if refusal := s.newCustomerPoolRefusal(owner, next); refusal != nil {
			return refusal
		}
	}
	return cmp.Or(s.resolveFixed(old, next), s.resolvePrivateGroups(old, next))
}

// takesForeignContract reports whether a pool's new definition takes a contract of a customer who must be kept apart
// from the pool's owner. Two customers are kept apart if either is or was hosted here, or if a customer sent the
// command. Otherwise an operator may combine contracts that were issued to different names.
func (s *State) takesForeignContract(owner string, old, next *Pool) bool {
	for i, key := range next.Contracts() {
		// Earlier versions let a pool have the contracts of several customers. It may keep them, but not as its
		// first contract, which decides who owns the pool.
		mayKeep := i > 0 && old != nil && old.DrawsOn(key)
		customer := s.CustomerOf(key)
		if customer != "" && !mayKeep && s.tokens().SeparatesCustomers(owner, customer) {
			return true
		}
	}
	return false
}

// newCustomerPoolRefusal checks that a new pool's name is available. If a customer creates the pool, it also checks
// their quota of pools.
func (s *State) newCustomerPoolRefusal(owner string, p *Pool) *fsmpb.Refusal {
	// A deleted pool of another customer or site may have had the name. Its API tokens and history would then apply to
	// the new pool.
	if s.nameIsTaken(p) {
		return PoolNameTaken(p.Name)
	}
	if s.Command.GetCustomer() == "" {
		return nil
	}
	poolCount := len(s.CustomerPools(owner))
	return s.contracts().CustomerQuotaRefusal("pools", poolCount, poolCount+1, contracts.MaxCustomerPools)
}

// resolvePrivateGroups fills in next.privateGroups: the group names in the pool's rules that can only mean the
// customer's own groups. Any other name falls back to a cluster-wide group. A customer who could restrict a pool to the
// cluster's group "staff" could try out who is in it (rule M3). So "staff" is treated by its origin:
//
//	already in the pool    it stays private, or not, as it was
//	added by the customer  refused if it means the cluster's group; else private, in case the cluster gets one later
//	added by an operator   not private
func (s *State) resolvePrivateGroups(old, next *Pool) *fsmpb.Refusal {
	sentByCustomer := s.Command.GetCustomer() != ""
	for _, name := range newPoolLookup(next.Pool).groups {
		alreadyInPool := old != nil && sortedContains(old.lookup.groups, name)
		switch {
		case alreadyInPool:
			if sortedContains(old.privateGroups, name) {
				next.privateGroups = append(next.privateGroups, name)
			}
		case sentByCustomer:
			group := s.GroupIn(next, name)
			isClusterWide := group != nil && group.Customer == ""
			if isClusterWide {
				return refusals.New(refusals.GroupNotFound, "group", name)
			}
			next.privateGroups = append(next.privateGroups, name)
		}
	}
	return nil
}

// RematchForNewCustomer updates a contract's pools if it has a new customer, because their group names now refer
// to that customer's groups. old may be nil.
func (s *State) RematchForNewCustomer(old, next *contracts.Contract) {
	customerChanged := old != nil && old.Customer() != next.Customer()
	anyCustomerHasGroups := s.customerGroups.groups > 0
	if customerChanged && anyCustomerHasGroups {
		s.RematchGroups(s.ContractPools(next.Key()), new(fsmpb.PoolChanged))
	}
}
