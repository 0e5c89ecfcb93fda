package accounts

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// A site's quota limits how many of a contract's named users the site's instances may have (rule P8). ShareTable stores
// the quotas. All counts are base.Quantities, with a number for each area of the application. a.ExcessOver(b) is a - b
// in the areas where a is greater.

// checkSiteQuota refuses a new or changed instance if its site would exceed its quota (rule P8). old is nil
// for a new instance.
func (t *Tables) checkSiteQuota(old, next *Instance) *fsmpb.Refusal {
	quota := t.totalSiteQuota(next.Contract, next.Site)
	if quota == nil {
		return nil
	}
	used := t.usedAtSite(quota)
	growth := t.quotaUsedByInstance(quota, next).ExcessOver(t.quotaUsedByInstance(quota, old))
	return quota.ExceededRefusal(quota.Areas, used, growth)
}

// siteQuotas returns a site's quotas in a contract's group, which is the set of contracts whose named users add up.
// Normally only the quotas of the contracts in force count. If those have none, Current falls back to a future or
// ended contract that has a quota. So a site stays limited when its contract ends and a new one has no quota yet.
func (t *Tables) siteQuotas(contract, site string) []*contracts.SiteQuota {
	if t.ShareTable.Len() == 0 {
		return nil
	}
	withQuota := slices.DeleteFunc(t.GroupOf(contract), func(c *contracts.Contract) bool {
		return !t.HasSiteQuota(c.Key(), site)
	})
	if len(withQuota) == 0 {
		return nil
	}
	return lists.Map(withQuota.Current(t.Now), func(c *contracts.Contract) *contracts.SiteQuota {
		quota, _ := t.ShareTable.Get(store.NameKey(c.Key(), site))
		return quota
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

// QuotaUsedByInstances returns how much of a site's quota its instances use, by area (rule P8). If the site has quotas
// of several contracts that add up, its use fills them in order, and the last quota takes any excess. With
// quotas of 10 and 5, for example, 18 users count as 10 and 8.
func (t *Tables) QuotaUsedByInstances(quota *contracts.SiteQuota) base.Quantities {
	remaining := t.usedAtSite(quota)
	quotas := t.siteQuotas(quota.Contract, quota.Site)
	for index, current := range quotas {
		if current.Contract != quota.Contract {
			// This quota is filled before the one in question.
			remaining = remaining.ExcessOver(current.Areas)
			continue
		}
		if isLast := index == len(quotas)-1; !isLast {
			forLaterQuotas := remaining.ExcessOver(quota.Areas)
			return remaining.Minus(forLaterQuotas)
		}
	}
	return remaining
}

// usedAtSite returns what a site's instances use of all contracts that add up with a quota's contract.
func (t *Tables) usedAtSite(quota *contracts.SiteQuota) (areas base.Quantities) {
	for _, i := range t.InstancesOf(t.GroupOf(quota.Contract), math.MaxInt) {
		areas = areas.Plus(t.quotaUsedByInstance(quota, i))
	}
	return areas
}

// quotaUsedByInstance returns how much of a site's quota one instance uses: its allocation, or its active
// accounts in the areas where they exceed it. i may be nil.
func (t *Tables) quotaUsedByInstance(quota *contracts.SiteQuota, i *Instance) base.Quantities {
	if i == nil || i.Site != quota.Site {
		return nil
	}
	counts, _ := t.AccountCounts.Get(i.Serial)
	excess := counts.Active.ExcessOver(i.Allocation)
	return i.Allocation.Plus(excess)
}
