package accounts

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// An instance is one installation of an application. Its allocation says how many named users it may have in each area
// (a class of users), and its license key passes these limits on to the application.
//
// The users come from a group of contracts, and this file updates the instances when the group's total changes. For
// example, a customer has one instance with all their 10 users, and buys a second contract for 5. The allocation then
// grows to 15, and the license key gets a new revision.

// applyGroupTotal updates the allocations and license keys of a group's instances if its total has changed. lastToEnd
// is the contract that ends last, whose dates apply to the keys.
//
// Each contract's UserGrant still has the total (10) and the dates of the previous update. The caller stores the new
// total (15) and dates there afterwards, with setGrant.
func (s *State) applyGroupTotal(group contracts.Group, total base.Quantities, lastToEnd *signed.Contract) {
	isOutdated := func(c *contracts.Contract) bool { return !appliedTotal(c).Equal(total) }
	if !slices.ContainsFunc(group, isOutdated) {
		return
	}
	instances := s.InstancesOf(group, math.MaxInt)
	for _, old := range instances {
		c := s.ContractNamed(old.Contract)
		oldTotal := appliedTotal(c)
		next := store.Edit(old)
		if len(instances) == 1 { // several instances keep their allocations
			next.Allocation = s.soleInstanceAllocation(old, oldTotal, total)
		}
		// A key never allows more than the total: if that falls to 8, so does the key of an instance that is allocated
		// 10. loweredLimits returns the limits that are cut in this way.
		sameLimits := loweredLimits(old.Allocation, oldTotal).Equal(loweredLimits(old.Allocation, total))
		if !sameLimits || !next.Allocation.Equal(old.Allocation) {
			s.storeWithRevisedKey(old, next, c.UserGrant, lastToEnd)
		}
		// An episode is a period in which an area denies new users for lack of licenses. More licenses end it.
		grownAreas := total.ExcessOver(oldTotal)
		for _, area := range grownAreas {
			s.EndEpisodeIfLicenseFree(next, area.Name)
		}
	}
}

// appliedTotal returns what a contract's group granted when its instances were last updated.
func appliedTotal(c *contracts.Contract) base.Quantities {
	return base.QuantitiesFromProto(c.UserGrant.GetTotal())
}

// storeWithRevisedKey stores an instance whose limits have changed. Its license key's revision must rise exactly once:
//
//	what has changed  who raises the revision
//	only the limits   this function, through the instance's KeyRevisionOffset
//	the dates too     setGrant, afterwards, for all instances of the contract
func (s *State) storeWithRevisedKey(old, next *Instance, applied *fsmpb.UserGrant, lastToEnd *signed.Contract) {
	sameDates := applied.ExpiryMs == lastToEnd.Expiry.UnixMilli() && applied.GraceDays == lastToEnd.GraceDays
	if sameDates {
		next.KeyRevisionOffset++
	}
	s.updateAllocatedTotals(old.Contract, old.Allocation, next.Allocation)
	s.InstanceTable.Set(&s.Checksum, next.Serial, next)
}

// soleInstanceAllocation returns the allocation of a group's only instance after the group's total has changed (rule
// I9). If the instance had all licenses of an area, it gets the area's new total. If it had all licenses of every
// area, it also gets any new area.
func (t *Tables) soleInstanceAllocation(i *Instance, oldTotal, total base.Quantities) base.Quantities {
	unallocated := oldTotal.ExcessOver(i.Allocation)
	hadEverything := len(unallocated) == 0
	quota := t.totalSiteQuota(i.Contract, i.Site)
	next := i.Allocation
	oldAndNewAreas := areaNames(oldTotal.Plus(total))
	for _, area := range oldAndNewAreas {
		allocated := i.Allocation.Get(area)
		mayAddArea := hadEverything && len(next) < signed.MaxAreas
		mayHave := next.Has(area) || mayAddArea
		hadWholeArea := allocated == oldTotal.Get(area)
		if !hadWholeArea || !mayHave {
			continue
		}
		users := total.Get(area)
		if quota != nil {
			// The site's quota limits growth, but takes nothing away that is already allocated.
			users = min(users, max(allocated, quota.Areas.Get(area)))
		}
		next = next.With(base.Quantities{{Name: area, N: users}})
	}
	return next
}
