package accounts

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// An instance has three numbers of users for each area:
//
//   - The allocation is what an administrator has given it of the contracts' licenses.
//   - The ceiling is the number up to which it may add users.
//   - The limit is the number above which it must remove users.
//
// Normally all three are equal. But suppose that two instances each use an allocation of 50, and the contract shrinks
// to 90. Each ceiling is then 40, which is what the other instance leaves. Each limit is 45, because only 10 users have
// to go.

// Limits returns the limit of each area of an instance. The limit equals the ceiling, unless the contracts have shrunk
// so far that users within the allocation are above the ceiling. The instances then divide the reduction among them.
func (t *Tables) Limits(i *Instance) base.Quantities {
	limits := t.ceilings(i)
	for _, area := range limits {
		activeWithinAllocation := min(t.activeCount(i, area.Name), i.Allocation.Get(area.Name))
		if activeWithinAllocation > area.N {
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
	return min(ownRemovable, contracts.Excess(excess, newerRemovable))
}

// denyAddition denies another user in a full area, and begins an episode unless one is open.
func (s *State) denyAddition(i *Instance, area string, active uint64) *fsmpb.Refusal {
	s.beginEpisodeOnce(i, area, refusals.SeatLimitReached)
	limit := s.Limits(i).Get(area)
	blocked := s.instanceCounts(i).Blocked.Get(area)
	facts := []any{"serial", i.Serial, "area", area, "active", active, "allocation", limit, "blocked", blocked}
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

// ceilings returns the ceiling of each area of an instance: the lower of two bounds (rules C4, I15). Suppose that the
// contracts allow an overdraft of 10 users beyond the purchase, and i and another instance are allocated 50 each:
//
//	granted  the other uses  instanceBound  contractBound  ceiling
//	100      20              50+10          100+10-20      60
//	100      54              50+6           100+10-54      56
//	90       50              50+10          90+10-50       50
func (t *Tables) ceilings(i *Instance) base.Quantities {
	if !t.HasRule(rules.InstancesFollowContracts) {
		return i.Allocation
	}
	group := t.GroupOf(i.Contract)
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
			taken := max(t.activeCount(other, area), t.unexpiredPromises(other).Get(area))
			usedByOthers += contracts.Excess(taken, other.Allocation.Get(area))
		}
	}
	return contracts.Excess(overdraft, usedByOthers)
}

// promisedToOthers counts the users that a group's other instances may add, but haven't reported yet (rule I6).
func (t *Tables) promisedToOthers(g contracts.Group, i *Instance) (sum base.Quantities) {
	if t.withPromises.Keys.Len() == 0 {
		return nil
	}
	for _, other := range t.instancesInIndex(t.withPromises, g.Keys()...) {
		if other.Serial != i.Serial {
			sum = sum.Plus(t.unexpiredPromises(other).ExcessOver(other.Active))
		}
	}
	return sum
}

// freeLicenses returns the number of free licenses in an area (rules A2, I6).
func (t *Tables) freeLicenses(i *Instance, area string) uint64 {
	return t.freeBelowCeiling(t.ceilings(i), i, area)
}

// freeBelowCeiling is like freeLicenses, for a command that works out the ceilings once for a whole list.
func (t *Tables) freeBelowCeiling(ceilings base.Quantities, i *Instance, area string) uint64 {
	return contracts.Excess(ceilings.Get(area), t.activeCount(i, area))
}

// Episode is a period in which people are denied a license in one area of an instance (rule A6). It begins
// with the first denial. It ends when a license becomes free because an account leaves or the allocation grows.
type Episode struct {
	// Serial is the serial number of the instance.
	Serial  uint64
	Area    string
	SinceMs int64
	// Notice is the id of the episode's only notification.
	Notice uint64
	store.Hashed
}

// Message implements store.Row.
func (e *Episode) Message(*store.Encoder) store.Message {
	return &fsmpb.EpisodeRecord{Serial: e.Serial, Area: e.Area, SinceMs: e.SinceMs, Notice: e.Notice}
}

// beginEpisodeOnce records that somebody was denied because of a limit. The first denial opens an episode and
// creates its notification. Later denials change nothing (rule A6).
func (s *State) beginEpisodeOnce(i *Instance, area string, code refusals.Code) {
	// Skip areas without an allocation: callers could invent any number of them.
	if _, open := s.EpisodeTable.Get(InstanceKey(i.Serial, area)); open || !i.Allocation.Has(area) {
		return
	}
	// The refusal's code is also the kind of the notification.
	s.notifyAndStoreEpisode(s.AreaNotice(notices.NoticeKind(code), i, area))
}

// notifyAndStoreEpisode sends a notification about an area, and begins an episode with it.
func (s *State) notifyAndStoreEpisode(n *notices.Notice) {
	s.notices().AddNotice(n)
	e := &Episode{Serial: n.Serial, Area: n.Area, SinceMs: n.WallMs, Notice: n.ID}
	s.SetRow(&s.EpisodeTable, InstanceKey(n.Serial, n.Area), e)
}

// EndEpisodeIfLicenseFree ends an area's episode if a license is free. Call it after an account has left the area or
// the allocation has grown.
func (s *State) EndEpisodeIfLicenseFree(i *Instance, area string) {
	key := InstanceKey(i.Serial, area)
	if _, open := s.EpisodeTable.Get(key); open && s.freeLicenses(i, area) > 0 {
		s.DeleteRow(&s.EpisodeTable, key)
	}
}

// EndSharedEpisodes runs after each command. When one instance frees a license, other instances of the same contracts
// may be able to use it, so their episodes end too.
func (s *State) EndSharedEpisodes() {
	if s.EpisodeTable.Len() == 0 || !s.HasRule(rules.InstancesFollowContracts) {
		return
	}
	for _, before := range s.AccountCountsBefore {
		c := s.ContractNamed(before.Contract)
		freed := before.Active.ExcessOver(s.ActiveAccounts(before.Contract)) // by how much each area's count has fallen
		for _, area := range areaNames(freed.Plus(base.QuantitiesOf(c.Doc.UserOverdraft))) {
			// Normally only its own allocation limits an instance. Instances compete for licenses only if the contract
			// itself is used up, or if it has an overdraft, which they share.
			if before.Active.Get(area) >= c.Users.Get(area) || c.Doc.UserOverdraft[area] > 0 {
				for _, i := range s.InstancesOf(s.GroupOf(before.Contract), math.MaxInt) {
					s.EndEpisodeIfLicenseFree(i, area)
				}
			}
		}
	}
}

// endEpisodesIn calls EndEpisodeIfLicenseFree for each of some areas.
func (s *State) endEpisodesIn(i *Instance, areas base.Quantities) {
	for _, area := range areas {
		s.EndEpisodeIfLicenseFree(i, area.Name)
	}
}

// AreaNotice returns a notification with the present counts of an area.
func (t *Tables) AreaNotice(kind notices.NoticeKind, i *Instance, area string) *notices.Notice {
	counts := t.instanceCounts(i)
	return &notices.Notice{
		Kind:       kind,
		Contract:   i.Contract,
		Address:    t.instanceContact(i),
		Serial:     i.Serial,
		Instance:   i.Name,
		Area:       area,
		Allocation: t.Limits(i).Get(area),
		Active:     counts.Active.Get(area),
		Blocked:    counts.Blocked.Get(area),
	}
}

// instanceContact returns the contact address of an instance's contract. Once that contract has ended, it returns the
// address of the contract that keeps the instance working, unless an administrator has set an address for the ended
// contract.
func (t *Tables) instanceContact(i *Instance) string {
	_, setByAdministrator := t.notices.ContactTable.Get(i.Contract)
	if setByAdministrator || !t.ContractNamed(i.Contract).HasEnded(t.Now) {
		return t.notices.ContractContact(i.Contract)
	}
	return t.notices.ContractContact(t.leadingContractKey(i.Contract))
}

// Shortage describes the lack of licenses in an area of an instance (rules A3, A6).
type Shortage struct {
	// Waiting is the number of accounts that wait for a license.
	Waiting uint64
	// SinceMs is when the area's current episode began, or 0 if it has none.
	SinceMs int64
}

// Shortage returns the shortage of an area, without reading its accounts.
func (t *Tables) Shortage(serial uint64, area string) Shortage {
	shortage := Shortage{Waiting: t.CountAccounts(serial, WaitingIn, area)}
	if e, open := t.EpisodeTable.Get(InstanceKey(serial, area)); open {
		shortage.SinceMs = e.SinceMs
	}
	return shortage
}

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

// Notify creates a notification that the leader has found to be due, unless it is about the end of a contract that
// others in its group replace. If an area has too many users, the operators may get a copy.
func (s *State) Notify(notice *notices.Notice) {
	kind := notice.Kind
	if kind == notices.ContractExpires || kind == notices.GraceBegun || kind == notices.ContractOver {
		remainingUsers, replaced := s.UsersAfterEndOf(notice.Contract)
		if replaced {
			return
		}
		notice.Size = remainingUsers // in these kinds of notification, Size is the number of users that remain
	}
	s.notices().AddNotice(notice)
	if kind == notices.AreaOver && s.concernsOperators(notice) {
		operatorCopy := store.Edit(notice)
		operatorCopy.Address = s.Meta.Settings.OperatorAddress
		s.notices().AddNotice(operatorCopy)
	}
}

// UsersAfterEndOf returns how many named users the rest of a contract's group grants once the contract has ended.
// replaced is true if the customer then loses nothing, so that the contract needs no renewal.
func (t *Tables) UsersAfterEndOf(contract string) (users uint64, replaced bool) {
	group := t.GroupOf(contract)
	if len(group) < 2 {
		return 0, false // there is no other contract
	}
	c := t.ContractNamed(contract)
	term := t.TermOf(c)
	remaining := group.UsersAt(max(term.UntilMs, t.Now.WallMs))
	// The customer needs as many users as they had just before the expiry or, after a trial, as many as are active.
	needed := group.UsersAt(term.Expiry().UnixMilli() - 1)
	if c.Doc.TrialDays > 0 {
		needed = t.groupCounts(group).Active
	}
	if len(remaining) == 0 {
		return 0, false
	}
	missing := needed.ExcessOver(remaining)
	// The group replaces only named users. Any seats of products end with the contract.
	losesProducts := len(c.Doc.Products) > 0
	losesUpgrade := t.HasRule(rules.EndsFollowTheTimeline) && group.LosesUpgrade(c)
	return remaining.Sum(), len(missing) == 0 && !losesProducts && !losesUpgrade
}

// concernsOperators reports whether the cluster's operators also get a notification about too many users. They do if
// a hosted customer has more active users than their contracts allow (rule C4).
func (t *Tables) concernsOperators(notice *notices.Notice) bool {
	address := t.Meta.Settings.OperatorAddress
	if !t.HasRule(rules.InstancesFollowContracts) || address == "" || address == notice.Address {
		return false
	}
	group := t.GroupOf(notice.Contract)
	activeUsers := t.groupCounts(group).Active.Get(notice.Area)
	return t.IsHosted(group[0].Customer()) && activeUsers > group.MaxUsers(notice.Area, t.Now)
}

// UserDrop is a time from which a group of contracts has too few licenses for an area's users (rule C11).
type UserDrop struct {
	contracts.Drop
	// Active counts the present users of all the group's instances.
	Active uint64
}

// NextUserDrop returns the next UserDrop of a contract's group, or nil. The end of all its contracts is none.
func (t *Tables) NextUserDrop(contract, area string) *UserDrop {
	group := t.GroupOf(contract)
	if len(group) == 1 && group[0].Next == nil {
		return nil
	}
	active := t.groupCounts(group).Active.Get(area)
	drop := group.Timeline(area).DropBelow(active, t.Now.WallMs)
	if drop.Revision == nil || drop.UntilMs >= group.Term(t.Now).UntilMs {
		return nil
	}
	return &UserDrop{drop, active}
}

// UndeliveredUsers returns the purchased licenses that none of a group's instances will have at a wall time, unless an
// administrator allocates them (rule I9). It is empty if the group has no instance yet.
func (t *Tables) UndeliveredUsers(contract string, ms int64) base.Quantities {
	group := t.GroupOf(contract)
	allocated := t.groupAllocation(group)
	switch instances := t.InstancesOf(group, 2); {
	case len(instances) == 0:
		return nil
	case len(instances) == 1 && ms > t.Now.WallMs:
		allocated = t.soleInstanceAllocation(instances[0], group.Users(t.Now), group.UsersAt(ms))
	}
	bought := lists.Map(group.UsersAt(ms), func(area base.Quantity) base.Quantity {
		return base.Quantity{Name: area.Name, N: group.Timeline(area.Name).BoughtAt(ms)}
	})
	return base.Quantities(bought).ExcessOver(allocated)
}
