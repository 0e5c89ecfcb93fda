package accounts

import (
	"math"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// If a cluster hosts customers, each may have only so many instances (installations of an application) and accounts
// (named users). This file checks these quotas (rule M6).

// instancesInQuota returns all instances of the contract's customer, or none if that customer has no quotas (rule M6).
func (s *State) instancesInQuota(contract string) []*Instance {
	keys := s.contracts().QuotaContracts(contract)
	return store.RowsOwned(s.InstanceTable, s.InstancesByContract, keys, 0, math.MaxInt)
}

// checkInstanceQuota refuses a new instance beyond the customer's quota, unless an operator creates it (rule M6).
// Without the quota, a customer could create any number of instances that are allocated no licenses.
func (s *State) checkInstanceQuota(contract string) *fsmpb.Refusal {
	if s.contracts().SentByOperator() {
		return nil
	}
	count := len(s.instancesInQuota(contract))
	return s.contracts().CustomerQuotaRefusal("instances", count, count+1, contracts.MaxCustomerInstances)
}

// checkAccountQuota refuses a list whose new accounts would exceed the customer's quota (rule M6).
func (s *State) checkAccountQuota(i *Instance, renamed []renaming, list ...*fsmpb.ListedAccount) *fsmpb.Refusal {
	keys := s.contracts().QuotaContracts(i.Contract)
	if keys == nil {
		return nil // the customer has no quotas
	}
	added := s.countAddedAccounts(i, renamed, list)
	if added <= 0 {
		return nil
	}
	// The quota is a fixed allowance, plus some accounts for each named user that the customer has bought.
	quota := uint64(contracts.BaseCustomerAccounts)
	for _, key := range keys {
		c, _ := s.ContractTable.Get(key)
		quota += contracts.AccountsPerUser * c.Users.Sum()
	}
	total := uint64(added)
	for _, instance := range s.instancesInQuota(i.Contract) {
		if !instance.KeepsOwnAccounts {
			counts, _ := s.AccountCounts.Get(instance.Serial)
			total += counts.Active.Sum() + counts.Blocked.Sum()
		}
	}
	if total <= quota {
		return nil
	}
	return refusals.New(refusals.CustomerLimitReached, "what", refusals.AccountsQuota, "asked", total, "max", quota)
}

// countAddedAccounts returns by how many accounts a list would enlarge an instance.
func (s *State) countAddedAccounts(i *Instance, renamed []renaming, list []*fsmpb.ListedAccount) int {
	// A renamed account gives up its name, and the list may give that name to somebody new.
	freed := map[*Account]bool{}
	for _, rename := range renamed {
		freed[rename.account] = true
	}
	newNames := 0
	for _, entry := range list {
		if a, known := s.AccountTable.Get(AccountKey(i.Serial, entry.Name)); !known || freed[a] {
			newNames++
		}
	}
	// Each renamed account takes one of the new names, without being a new account.
	return newNames - len(renamed)
}
