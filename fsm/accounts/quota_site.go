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
	growth := t.instanceUseAtSite(quota, next).ExcessOver(t.instanceUseAtSite(quota, old))
	return quota.ExceededRefusal(quota.Areas, used, growth)
}

// siteQuotas returns the quotas that count for a site. The named users of several contracts can add up (a group), and
// then their quotas do too: with 10 of contract A and 5 of B, Paris may have 15 users.
//
// Current selects the contracts in force. If none of those has a quota, it falls back to a future or ended contract. So
// Paris stays limited when its contracts end and a new one has no quota yet.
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
		if isLast := index == len(quotas)-1; !isLast {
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
	counts, _ := t.AccountCounts.Get(i.Serial)
	excess := counts.Active.ExcessOver(i.Allocation)
	return i.Allocation.Plus(excess)
}
