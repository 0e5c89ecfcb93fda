package accounts

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// instancesInQuota returns all instances of the contract's customer, or none if that customer has no quotas (rule M6).
func (s *State) instancesInQuota(contract string) []*Instance {
	return s.instancesInIndex(s.InstancesByContract, s.contracts().QuotaContracts(contract)...)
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
func (s *State) checkAccountQuota(i *Instance, renamed []listedAccount, list ...*fsmpb.ListedAccount) *fsmpb.Refusal {
	keys := s.contracts().QuotaContracts(i.Contract)
	if keys == nil {
		return nil // the customer has no quotas
	}
	// A renamed account gives up its name, which the list may give to somebody new. It also takes one of the new names,
	// without being a new account.
	freed := map[*Account]bool{}
	for _, rename := range renamed {
		freed[rename.account] = true
	}
	added := -len(renamed)
	for _, entry := range list {
		if a := s.accountNamed(i.Serial, entry.Name); a == nil || freed[a] {
			added++
		}
	}
	if added <= 0 {
		return nil
	}
	// The quota is a fixed allowance, plus some accounts for each named user that the customer has bought.
	quota := uint64(contracts.BaseCustomerAccounts)
	for _, key := range keys {
		quota += contracts.AccountsPerUser * s.ContractNamed(key).Users.Sum()
	}
	total := uint64(added)
	for _, instance := range s.instancesInQuota(i.Contract) {
		if !instance.KeepsOwnAccounts {
			total += s.instanceCounts(instance).sum()
		}
	}
	if total <= quota {
		return nil
	}
	return refusals.New(refusals.CustomerLimitReached, "what", refusals.AccountsQuota, "asked", total, "max", quota)
}

// checkSiteQuota refuses a new or changed instance if its site would exceed its quota (rule P8). old is nil
// for a new instance.
func (t *Tables) checkSiteQuota(old, next *Instance) *fsmpb.Refusal {
	quota := t.totalSiteQuota(next.Contract, next.Site)
	if quota == nil {
		return nil
	}
	growth := t.instanceUseAtSite(quota, next).ExcessOver(t.instanceUseAtSite(quota, old))
	return quota.ExceededRefusal(quota.Areas, t.usedAtSite(quota), growth)
}

// siteQuotas returns the quotas that count for a site (rule P8). The quotas of a group's contracts add up: with 10 of
// contract A and 5 of B, Paris may have 15 users.
//
// Current selects the contracts in force. If none of those has a quota, it falls back to a future or ended contract. So
// Paris stays limited when its contracts end and a new one has no quota yet.
func (t *Tables) siteQuotas(contract, site string) []*contracts.SiteQuota {
	if t.SiteQuotaTable.Len() == 0 {
		return nil
	}
	withQuota := slices.DeleteFunc(t.GroupOf(contract), func(c *contracts.Contract) bool {
		return !t.HasSiteQuota(c.Key(), site)
	})
	if len(withQuota) == 0 {
		return nil
	}
	return lists.Map(withQuota.Current(t.Now), func(c *contracts.Contract) *contracts.SiteQuota {
		return t.SiteQuotaTable.Row(store.NameKey(c.Key(), site))
	})
}

// totalSiteQuota returns the sum of siteQuotas, or nil if the site has no quota.
func (t *Tables) totalSiteQuota(contract, site string) *contracts.SiteQuota {
	quotas := t.siteQuotas(contract, site)
	if len(quotas) == 0 {
		return nil
	}
	sum := &contracts.SiteQuota{Contract: quotas[0].Contract, Site: site}
	for _, quota := range quotas {
		sum.Areas = sum.Areas.Plus(quota.Areas)
	}
	return sum
}

// QuotaUsedByInstances returns how many of a site's users count towards one of its quotas (rule P8). The users fill the
// quotas in order. If Paris has 18 users:
//
//	A's quota of 10             10   it is filled first
//	B's quota of 5               8   the last quota takes all that remain
//	a quota that doesn't count   3   what exceeds A and B; for example, its contract has ended
func (t *Tables) QuotaUsedByInstances(quota *contracts.SiteQuota) base.Quantities {
	remaining := t.usedAtSite(quota)
	quotas := t.siteQuotas(quota.Contract, quota.Site)
	for index, counted := range quotas {
		if counted.Contract != quota.Contract {
			// This quota is filled before the one in question.
			remaining = remaining.ExcessOver(counted.Areas)
			continue
		}
		if index < len(quotas)-1 {
			forLaterQuotas := remaining.ExcessOver(quota.Areas)
			return remaining.Minus(forLaterQuotas) // A: 18 - 8
		}
	}
	return remaining // B, or a quota that doesn't count
}

// usedAtSite returns a site's users in a whole group: 18 for Paris. quota only identifies the site and the group.
func (t *Tables) usedAtSite(quota *contracts.SiteQuota) (areas base.Quantities) {
	for _, i := range t.InstancesOf(t.GroupOf(quota.Contract), math.MaxInt) {
		areas = areas.Plus(t.instanceUseAtSite(quota, i))
	}
	return areas
}

// instanceUseAtSite returns an instance's allocation or its active users, whichever is higher in each area. It returns
// nothing if i is nil, or is not at the quota's site.
func (t *Tables) instanceUseAtSite(quota *contracts.SiteQuota, i *Instance) base.Quantities {
	if i == nil || i.Site != quota.Site {
		return nil
	}
	return i.Allocation.Plus(t.instanceCounts(i).Active.ExcessOver(i.Allocation))
}
