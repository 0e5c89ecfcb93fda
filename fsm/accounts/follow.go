package accounts

import (
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// An instance is one installation of an application. Its allocation says how many named users it may have in each area
// (a class of users), and its license key passes these limits on to the application.
//
// Contracts whose named users add up form a group. When the group's total changes, its instances are updated. For
// example, a customer has one instance with all their 10 users, and buys a second contract for 5. The allocation then
// grows to 15, and the license key gets a new revision. Each contract has a UserGrant, which records the total and the
// dates that were last applied, so that the next change can be compared with them.

// UpdateChangedGroups updates the groups of the contracts that the command has changed, and their instances (rules I8
// to I10).
//
// When a trial has ended, the users beyond the purchased number must be blocked. Only the Expire command does that, and
// it passes its result as expired. Other commands pass nil, which schedules the blocking for the next Expire.
func (s *State) UpdateChangedGroups(expired *fsmpb.Expired) {
	if len(s.ChangedContracts) == 0 || !s.Follows(rules.InstancesFollowContracts) {
		return
	}
	var groups []string
	for _, key := range lists.SortedSet(slices.Clone(s.ChangedContracts)) {
		if c := s.ContractNamed(key); c != nil && s.needsGroup(c) {
			oldGroup := c.UserGrant.GetGroup()
			newGroup := s.moveIntoGroup(c)
			groups = append(groups, oldGroup, newGroup)
		}
	}
	for _, name := range lists.SortedSet(groups) {
		if g := s.GroupNamed(name); len(g) > 0 {
			s.updateGroup(g, expired)
		}
	}
	s.ChangedContracts = nil
}

// UpdateAllGroups is like UpdateChangedGroups, for when the rules, the clock or the whole state have changed.
func (s *State) UpdateAllGroups() {
	s.ChangedContracts = s.ContractTable.Rows.Keys()
	s.UpdateChangedGroups(nil)
}

// needsGroup reports whether a contract has, or has had, named users or instances.
func (t *Tables) needsGroup(c *contracts.Contract) bool {
	return c.UserGrant != nil || len(c.Users) > 0 || t.hasInstances(contracts.Group{c})
}

func (t *Tables) hasInstances(g contracts.Group) bool {
	const limit = 1
	return len(t.InstancesOf(g, limit)) > 0
}

// moveIntoGroup moves a contract to the group that it belongs to, and returns the group's name.
func (s *State) moveIntoGroup(c *contracts.Contract) string {
	// The application that a contract names normally determines its group. If a hosted customer's contract names none,
	// chooseGroup chooses a group once.
	orderedByHostedCustomer := c.Order != nil
	if orderedByHostedCustomer && c.ChosenGroup == "" && c.Doc.Application == "" {
		c = s.chooseGroup(c, s.partnerCandidates(c))
	}
	name := c.GroupName()
	if c.UserGrant.GetGroup() == name {
		return name
	}
	// The usage statistics need the counts of both groups from before the move. Any member stands for its group.
	s.rememberActiveAccounts(c.Key())
	others := s.GroupNamed(name)
	if len(others) > 0 {
		s.rememberActiveAccounts(others[0].Key())
	}
	next := store.Edit(c)
	next.UserGrant = s.grantAsLastMember(c, name, others)
	s.contracts().SetContract(next)
	if len(others) > 0 {
		// The contract may answer license requests that were opened under another contract of its new group.
		s.AnswerLicenseRequests(next)
	}
	return name
}

// grantAsLastMember returns a copy of a contract's UserGrant that puts it into a group, behind the other members.
func (t *Tables) grantAsLastMember(c *contracts.Contract, groupName string, others contracts.Group) *fsmpb.UserGrant {
	old := c.UserGrant
	if old == nil {
		old = t.firstGrant(c)
	}
	grant := store.Clone(old)
	grant.Group = groupName
	for _, other := range others {
		grant.Position = max(grant.Position, other.UserGrant.Position+1)
	}
	return grant
}

// firstGrant returns the UserGrant of a contract that has never been in a group. Such a contract can have instances
// from before an upgrade.
func (t *Tables) firstGrant(c *contracts.Contract) *fsmpb.UserGrant {
	allocated, _ := t.Allocated.Get(c.Key())
	// Before the upgrade, reducing a contract changed neither allocations nor license keys. The instances may thus have
	// more users than the contract grants, and these count towards the total that was last applied.
	overallocated := allocated.ExcessOver(c.Users)
	grant := &fsmpb.UserGrant{
		Total:      c.Users.Plus(overallocated).Proto(),
		ExpiryMs:   c.Doc.Expiry.UnixMilli(),
		GraceDays:  c.Doc.GraceDays,
		ValuesOnly: c.Users.Sum() == 0, // without users, the contract only sets custom values (rule I11)
	}
	if c.Doc.TrialDays > 0 && len(allocated) > 0 {
		grant.TrialAreas = areaNames(c.Users) // the areas in which users may have to be blocked after the trial
	}
	return grant
}

func areaNames(areas base.Quantities) []string {
	return lists.Map(areas, func(x base.Quantity) string { return x.Name })
}

// updateGroup applies what a group grants now to its instances, and records it in each contract.
func (s *State) updateGroup(group contracts.Group, expired *fsmpb.Expired) {
	s.rememberActiveAccounts(group[0].Key())
	total := group.Users(s.Now)
	// The license keys get the expiry and the grace period of the contract that ends last.
	lastToEnd := group.LastToEnd(s.Now).Doc
	s.applyGroupTotal(group, total, lastToEnd)
	current := group.Current(s.Now)
	for _, c := range group {
		grant := &fsmpb.UserGrant{
			Group:      c.UserGrant.Group,
			Total:      total.Proto(),
			ExpiryMs:   lastToEnd.Expiry.UnixMilli(),
			GraceDays:  lastToEnd.GraceDays,
			Position:   c.UserGrant.Position,
			ValuesOnly: c.UserGrant.ValuesOnly && c.Users.Sum() == 0,
		}
		if slices.Contains(current, c) {
			grant.Own = c.Users.Proto() // the contract's part of the total
		}
		var moreToBlock bool
		grant.TrialAreas, moreToBlock = s.blockExcessTrialUsers(group, c, expired)
		// DueMs schedules the next update of the group.
		if moreToBlock {
			grant.DueMs = s.Now.WallMs
		} else if s.needsUpdateAtStart(group, c, grant) {
			grant.DueMs = c.StartMs()
		}
		s.setGrant(c, grant)
	}
}

// needsUpdateAtStart reports whether a contract has yet to start, and its start can affect a trial or change the total
// of several contracts.
func (t *Tables) needsUpdateAtStart(group contracts.Group, c *contracts.Contract, grant *fsmpb.UserGrant) bool {
	if t.Now.WallMs >= c.StartMs() {
		return false
	}
	affectsTrial := c.Doc.TrialDays > 0 || len(grant.TrialAreas) > 0
	return affectsTrial || len(group) > 1
}

// setGrant stores a contract's grant. New dates give the license keys of its instances a new revision (rule I4).
func (s *State) setGrant(c *contracts.Contract, grant *fsmpb.UserGrant) {
	if proto.Equal(grant, c.UserGrant) {
		return
	}
	next := store.Edit(c)
	next.UserGrant = grant
	if grant.ExpiryMs != c.UserGrant.ExpiryMs || grant.GraceDays != c.UserGrant.GraceDays {
		next.DateChanges++
	}
	s.contracts().SetContract(next)
}

// ClearGrantDeadline runs when the DueMs of a contract's grant has come. It only stores the contract without that
// deadline. UpdateChangedGroups then updates the group, after the other deadlines of the same moment.
func (s *State) ClearGrantDeadline(contract string) {
	c := s.ContractNamed(contract)
	grant := store.Clone(c.UserGrant)
	grant.DueMs = 0
	s.setGrant(c, grant)
}

// appliedTotal returns what a contract's group granted when its instances were last updated.
func appliedTotal(c *contracts.Contract) base.Quantities {
	return base.QuantitiesFromProto(c.UserGrant.GetTotal())
}

// applyGroupTotal updates the allocations and license keys of a group's instances if its total has changed.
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
		// Even with the same allocation, the license key can change, because its limits never exceed the total.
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

// storeWithRevisedKey stores an instance whose limits have changed, and raises the revision of its license key. If the
// dates have changed too, it leaves the revision to setGrant, so that the revision rises only once.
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
