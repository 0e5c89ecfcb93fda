package accounts

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// Long lists of accounts (named users) are uploaded in parts, and stay in the state until an import or sync uses them.
// This file limits how much space these staged lists take. If the cluster hosts several customers, each also has a
// quota, so that one customer can't take all the space.

// checkStagingLimits refuses a part that would exceed the cluster's limits or the customer's quota (rule M6).
func (s *State) checkStagingLimits(i *Instance, part *StagedPart) *fsmpb.Refusal {
	totals, listExists := s.Stagings.Get(part.StagingKey())
	accounts := totals.Accounts + len(part.Accounts)
	addedBytes := part.size
	if old, ok := s.StageTable.Get(part.key()); ok {
		// The part replaces an earlier upload with the same number.
		accounts -= len(old.Accounts)
		addedBytes -= old.size
	}

	customerContracts := s.contracts().QuotaContracts(i.Contract)
	hasQuota := customerContracts != nil
	all, customer := s.stagingUsage(customerContracts)
	all.bytes += addedBytes
	customer.bytes += addedBytes
	// A customer's quota shrinks in proportion to how much of the total the others use.
	listQuota := contracts.ScaledQuota(contracts.MaxCustomerStagings, MaxStagings, all.lists-customer.lists)
	byteQuota := contracts.ScaledQuota(contracts.MaxCustomerStagedBytes, MaxStagedBytes, all.bytes-customer.bytes)

	refuse := func(what string, asked, limit any) *fsmpb.Refusal {
		return refusals.New(refusals.StagingLimitReached, "what", what, "asked", asked, "max", limit)
	}
	switch {
	case accounts > s.maxListed():
		return refuse("accounts", int64(accounts), int64(s.maxListed()))
	case !listExists && all.lists >= MaxStagings:
		return refuse("lists", uint64(all.lists+1), uint64(MaxStagings))
	case all.bytes > MaxStagedBytes:
		return refuse("bytes", uint64(all.bytes), uint64(MaxStagedBytes))
	case !listExists && customer.lists >= listQuota:
		return refuse("lists of one customer", int64(customer.lists+1), int64(listQuota))
	case hasQuota && customer.bytes > byteQuota:
		return refuse("bytes of one customer", int64(customer.bytes), int64(byteQuota))
	}
	return nil
}

// stagedAmount is a number of staged lists, with their total size.
type stagedAmount struct{ lists, bytes int }

// stagingUsage adds up all staged lists, and those for the instances of one customer's contracts.
func (t *Tables) stagingUsage(customerContracts []string) (all, customer stagedAmount) {
	for key, totals := range t.Stagings.Scan {
		all.lists++
		all.bytes += totals.Bytes
		owner, ok := t.InstanceTable.Get(serialOfStaging(key))
		if ok && slices.Contains(customerContracts, owner.Contract) {
			customer.lists++
			customer.bytes += totals.Bytes
		}
	}
	return all, customer
}

// maxListed returns the maximum length of a list under the revision of the rules that the cluster follows.
func (t *Tables) maxListed() int {
	if t.Meta.Rules < rules.Revision3 {
		return MaxInline
	}
	return MaxListed
}
