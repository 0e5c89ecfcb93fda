package accounts

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// An instance (an installation of an application) has three numbers of users for each area (class of users):
//
//   - The allocation is what an administrator has given it of the contracts' licenses.
//   - The ceiling is the number up to which it may add users (see limit_ceiling.go).
//   - The limit is the number above which it must remove users. This file computes it.
//
// Normally all three are equal. But suppose that two instances each use an allocation of 50, and the contract shrinks
// to 90. Each ceiling is then 40, which is what the other instance leaves. Each limit is 45, because only 10 users have
// to go.
//
// contracts.Excess(a, b) is a - b, or 0 if b is larger.

// Limits returns the limit of each area of an instance. The limit equals the ceiling, unless the contracts have shrunk
// so far that users within the allocation are above the ceiling. The instances then divide the reduction among them.
func (t *Tables) Limits(i *Instance) base.Quantities {
	limits := t.ceilings(i)
	for _, area := range limits {
		activeWithinAllocation := min(t.activeCount(i, area.Name), i.Allocation.Get(area.Name))
		ceiling := area.N
		if activeWithinAllocation > ceiling {
			limit := activeWithinAllocation - t.partOfReduction(i, area.Name)
			limits = limits.With(base.Quantities{{Name: area.Name, N: limit}})
		}
	}
	return limits
}

// partOfReduction returns how many users within its allocation an instance must remove because the contracts grant less
// than is allocated. Each instance may keep its fair share: if the contracts grant 90 % of what is allocated, that is
// 90 % of its allocation. The excess is taken from the users above those shares, beginning with the newest instance. So
// an instance that has removed its part isn't asked again.
func (t *Tables) partOfReduction(i *Instance, area string) uint64 {
	group := t.GroupOf(i.Contract)
	granted := group.MaxUsers(area, t.Now)
	allocated := t.groupAllocation(group).Get(area)
	if allocated <= granted {
		return 0
	}
	var totalActive, ownRemovable, newerRemovable uint64
	for _, instance := range t.InstancesOf(group, math.MaxInt) {
		allocation := instance.Allocation.Get(area)
		active := min(t.activeCount(instance, area), allocation)
		totalActive += active
		fairShare := allocation * granted / allocated
		removable := contracts.Excess(active, fairShare)
		if instance.Serial == i.Serial {
			ownRemovable = removable
		} else if instance.Serial > i.Serial {
			newerRemovable += removable
		}
	}
	excess := contracts.Excess(totalActive, granted)
	excessAfterNewer := contracts.Excess(excess, newerRemovable)
	return min(ownRemovable, excessAfterNewer)
}

// denyAddition denies another user in a full area. The first of a series of such denials (an "episode") notifies the
// contact address.
func (s *State) denyAddition(i *Instance, area string, active uint64) *fsmpb.Refusal {
	s.beginEpisodeOnce(i, area, refusals.SeatLimitReached)
	counts, _ := s.AccountCounts.Get(i.Serial)
	limit := s.Limits(i).Get(area)
	facts := []any{
		"serial", i.Serial, "area", area, "active", active, "allocation", limit, "blocked", counts.Blocked.Get(area),
	}
	if limit < i.Allocation.Get(area) {
		// The contracts have shrunk, so the denial also gives the real allocation and what they grant.
		granted := s.GroupOf(i.Contract).Users(s.Now).Get(area)
		facts = append(facts, "allocated", i.Allocation.Get(area), "max", granted)
	}
	return refusals.New(refusals.SeatLimitReached, facts...)
}

// loweredLimits returns the limits that are below the allocation.
func loweredLimits(allocation, limits base.Quantities) base.Quantities {
	// ExcessOver selects the right areas, but returns the differences. Replace each difference with the limit.
	lowered := allocation.ExcessOver(limits)
	for n, area := range lowered {
		lowered[n].N = limits.Get(area.Name)
	}
	return lowered
}

// adjustedLimits returns the limits that are above or below the allocation.
func adjustedLimits(allocation, limits base.Quantities) base.Quantities {
	if limits.Equal(allocation) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(limits), func(x base.Quantity) bool { return x.N == allocation.Get(x.Name) })
}

// keyLimits returns the limits for an instance's license key: the contracts' total in each area where that total is
// below the allocation. This equals loweredLimits for grant.Total, but reads the protobuf list without converting it,
// because it runs for each login.
func keyLimits(allocation base.Quantities, grant *fsmpb.UserGrant) (list base.Quantities) {
	for _, area := range allocation {
		var granted uint64
		if n := slices.IndexFunc(grant.Total, func(x *fsmpb.Quantity) bool { return x.Name == area.Name }); n >= 0 {
			granted = grant.Total[n].N
		}
		if granted < area.N {
			list = append(list, base.Quantity{Name: area.Name, N: granted})
		}
	}
	return list
}
