package accounts

import (
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file computes the ceiling of an instance (an installation of an application): the number of active users up to
// which it may add more. There is one ceiling for each area (class of users).
//
// Several instances share the licenses of a group of contracts, and each has an allocation of them. The ceiling is
// normally that allocation. It is higher if the contracts allow an overdraft, and lower if they have shrunk. For
// example, if they now grant 90 users and the other instances have 50, the ceiling is at most 40.
//
// Some instances keep their own users, and only report the counts. When such an instance adds a user, licet promises it
// the new total for a while. With 10 users reported and a total of 12 promised, 2 are unreported, but take licenses.
//
// contracts.Excess(a, b) is a - b, or 0 if b is larger.

// ceilings returns the ceiling of each area of an instance: the lower of two bounds (rules C4, I15). Suppose that the
// contracts allow an overdraft of 10 users beyond the purchase, and i and another instance are allocated 50 each:
//
//	granted  the other uses  instanceBound  contractBound  ceiling
//	100      20              50+10          100+10-20      60
//	100      54              50+6           100+10-54      56
//	90       50              50+10          90+10-50       50
func (t *Tables) ceilings(i *Instance) base.Quantities {
	if !t.HasRule(rules.InstancesFollowContracts) {
		return i.Allocation // only for replaying old log entries
	}
	group := t.GroupOf(i.Contract)
	// For each area, add the group's active users and the other instances' unreported ones.
	taken := combine(t.groupCounts(group).Active, t.promisedToOthers(group, i), base.Quantities.Plus)
	granted := group.Users(t.Now)
	ceilings := i.Allocation
	for _, area := range i.Allocation {
		takenByOthers := taken.Get(area.Name) - t.activeCount(i, area.Name)
		overdraft := group.Overdraft(area.Name, t.Now)
		contractBound := contracts.Excess(granted.Get(area.Name)+overdraft, takenByOthers)
		instanceBound := area.N + t.usableOverdraft(group, i, area.Name, overdraft)
		ceiling := min(contractBound, instanceBound, signed.MaxQuantity)
		if ceiling != area.N {
			ceilings = ceilings.With(base.Quantities{{Name: area.Name, N: ceiling}})
		}
	}
	return ceilings
}

// usableOverdraft returns how much of an area's overdraft the other instances leave to i (rule I15). It is 0 where
// an administrator limits the instance: by keeping licenses unallocated, by an allocation of 0, or by a site's quota.
func (t *Tables) usableOverdraft(g contracts.Group, i *Instance, area string, overdraft uint64) uint64 {
	if overdraft == 0 || i.Allocation.Get(area) == 0 {
		return 0
	}
	hasUnallocated := t.groupAllocation(g).Get(area) < g.Users(t.Now).Get(area)
	if hasUnallocated || t.totalSiteQuota(i.Contract, i.Site) != nil {
		return 0
	}
	var usedByOthers uint64
	for _, other := range t.InstancesOf(g, math.MaxInt) {
		if other.Serial != i.Serial {
			// unexpiredPromises is the instance's total, including the users that it hasn't reported yet.
			taken := max(t.activeCount(other, area), t.unexpiredPromises(other).Get(area))
			usedByOthers += contracts.Excess(taken, other.Allocation.Get(area))
		}
	}
	return contracts.Excess(overdraft, usedByOthers)
}

// promisedToOthers counts the unreported users of a group's instances other than i (rule I6).
func (t *Tables) promisedToOthers(g contracts.Group, i *Instance) (sum base.Quantities) {
	if t.withPromises.Keys.Len() == 0 {
		return nil
	}
	for _, other := range store.RowsOwned(t.InstanceTable, t.withPromises, g.Keys(), 0, math.MaxInt) {
		if other.Serial != i.Serial {
			unreported := t.unexpiredPromises(other).ExcessOver(other.Active)
			sum = sum.Plus(unreported)
		}
	}
	return sum
}

// freeLicenses returns the number of free licenses in an area (rules A2, I6).
func (t *Tables) freeLicenses(i *Instance, area string) uint64 {
	return t.freeBelowCeiling(t.ceilings(i), i, area)
}

// freeBelowCeiling is like freeLicenses, for a command that has worked out the instance's ceilings once for a whole
// list.
func (t *Tables) freeBelowCeiling(ceilings base.Quantities, i *Instance, area string) uint64 {
	return contracts.Excess(ceilings.Get(area), t.activeCount(i, area))
}
