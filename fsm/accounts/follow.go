package accounts

import (
	"cmp"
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

// A customer buys 100 named users until June, and later 20 more until December. Their instances may have 120 users
// until June and 20 afterwards, and their license keys expire in December.
//
// Contracts add up like this if they have the same vendor, customer and application, and are then called a group. When
// one of them changes, starts or ends, this file recomputes the group's total and expiry, and applies them to the
// instances. Each contract's UserGrant records what was last applied, so that the next change can be compared with it.

// UpdateChangedGroups updates the groups of the contracts that the command has changed, and their instances (rules I8
// to I10).
//
// If a trial of 50 users ends and the customer has bought 30, 20 users must be blocked. Only Expire, the leader's
// command for deadlines, blocks them, and expired is its outcome. Other commands pass nil, and leave that work to the
// next Expire.
func (s *State) UpdateChangedGroups(expired *fsmpb.Expired) {
	if len(s.ChangedContracts) == 0 || !s.HasRule(rules.InstancesFollowContracts) {
		return
	}
	var groups []string
	for _, key := range lists.SortedSet(slices.Clone(s.ChangedContracts)) {
		// Only a contract that has or had named users or instances needs a group. If it changes groups, both totals
		// change.
		if c := s.ContractNamed(key); c != nil && s.needsGroup(c) {
			former := c.UserGrant.GetGroup()
			groups = append(groups, former, s.moveIntoGroup(c))
		}
	}
	for _, name := range lists.SortedSet(groups) {
		if g := s.GroupNamed(name); len(g) > 0 {
			s.updateGroup(g, expired)
		}
	}
	// This also drops the marks that storing the grants has just added, because those groups are up to date.
	s.ChangedContracts = nil
}

// UpdateAllGroups is like UpdateChangedGroups, for when the rules, the clock or the whole state have changed.
func (s *State) UpdateAllGroups() {
	s.ChangedContracts = s.ContractTable.Rows.Keys()
	s.UpdateChangedGroups(nil)
}

// updateGroup applies what a group grants now to its instances, and records it in each contract's grant. In May:
//
//	contract        Own  Total  ExpiryMs  Position (order of joining the group)
//	until June      100  120    December  first
//	until December  20   120    December  second
func (s *State) updateGroup(group contracts.Group, expired *fsmpb.Expired) {
	// The usage statistics need each contract's active users from before the change. Any member stands for its group.
	s.rememberActiveAccounts(group[0].Key())
	total := group.Users(s.Now)
	lastToEnd := s.LastToEnd(group).Doc
	s.applyGroupTotal(group, total, lastToEnd)
	current := group.Current(s.Now)
	for _, c := range group {
		// ValuesOnly marks an upgrade: a contract that only sets the vendor's values, such as an edition, and has never
		// granted a user. Once it grants one, the mark is gone for good (rule I11).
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
		// If c is a trial, TrialAreas remembers its areas. After the trial, an area stays listed until its excess users
		// have been blocked, which can take several Expire commands.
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
// of several contracts. The total of a single contract doesn't change then: its users count in advance, so that
// administrators can prepare the instances.
func (t *Tables) needsUpdateAtStart(group contracts.Group, c *contracts.Contract, grant *fsmpb.UserGrant) bool {
	affectsTrial := c.Doc.TrialDays > 0 || len(grant.TrialAreas) > 0
	return t.Now.WallMs < c.StartMs() && (affectsTrial || len(group) > 1)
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

// ClearGrantDeadline runs when the DueMs of a contract's grant has come. Storing the contract without that deadline
// marks it as changed. UpdateChangedGroups then updates the group, after the other deadlines of the same moment.
func (s *State) ClearGrantDeadline(contract string) {
	c := s.ContractNamed(contract)
	grant := store.Clone(c.UserGrant)
	grant.DueMs = 0
	s.setGrant(c, grant)
}

// applyGroupTotal updates the allocations and license keys of a group's instances if its total has changed. For
// example, an only instance has all 10 users, and the customer buys 5 more. The allocation then grows to 15, and the
// license key gets a new revision. lastToEnd is the contract whose dates apply to the keys.
//
// Each contract's UserGrant still has the total (10) and the dates of the previous update.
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
		// A key never allows more than the total: if that falls to 8, so does the key for an allocation of 10.
		sameLimits := loweredLimits(old.Allocation, oldTotal).Equal(loweredLimits(old.Allocation, total))
		if !sameLimits || !next.Allocation.Equal(old.Allocation) {
			// The key's revision must rise exactly once. If the dates change too, setGrant raises it afterwards.
			if c.UserGrant.ExpiryMs == lastToEnd.Expiry.UnixMilli() && c.UserGrant.GraceDays == lastToEnd.GraceDays {
				next.KeyRevisionOffset++
			}
			s.updateAllocatedTotals(old.Contract, old.Allocation, next.Allocation)
			s.setInstance(next)
		}
		s.endEpisodesIn(next, total.ExcessOver(oldTotal))
	}
}

// appliedTotal returns what a contract's group granted when its instances were last updated.
func appliedTotal(c *contracts.Contract) base.Quantities {
	return base.QuantitiesFromProto(c.UserGrant.GetTotal())
}

// soleInstanceAllocation returns the allocation of a group's only instance after the group's total has changed (rule
// I9). If the instance had all licenses of an area, it gets the area's new total. If it had all licenses of every
// area, it also gets any new area.
func (t *Tables) soleInstanceAllocation(i *Instance, oldTotal, total base.Quantities) base.Quantities {
	hadEverything := len(oldTotal.ExcessOver(i.Allocation)) == 0
	quota := t.totalSiteQuota(i.Contract, i.Site)
	next := i.Allocation
	for _, area := range areaNames(oldTotal.Plus(total)) {
		allocated := i.Allocation.Get(area)
		mayHave := next.Has(area) || hadEverything && len(next) < signed.MaxAreas
		if allocated != oldTotal.Get(area) || !mayHave {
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

// FollowedAreas returns the areas in which an instance's allocation changes with its contracts (rule I9). It leaves
// out an area that is above its site's quota, where following would give a new instance less.
func (t *Tables) FollowedAreas(i *Instance) []string {
	group := t.GroupOf(i.Contract)
	if len(t.InstancesOf(group, 2)) > 1 {
		return nil
	}
	total, quota := group.Users(t.Now), t.totalSiteQuota(i.Contract, i.Site)
	return slices.DeleteFunc(areaNames(i.Allocation), func(area string) bool {
		return i.Allocation.Get(area) != total.Get(area) || quota != nil && quota.Areas.Get(area) < total.Get(area)
	})
}

// InstanceNamed returns a contract's instance with this name, or nil.
func (t *Tables) InstanceNamed(contract, name string) *Instance {
	serial, _ := t.InstancesByName.Get(store.NameKey(contract, name)) // no instance has the serial number 0
	return t.InstanceTable.Row(serial)
}

// PlanAllocations returns the allocation that each definition asks for, once all have been applied (rule G1). The
// definitions must be valid, and their contracts must exist.
func (t *Tables) PlanAllocations(definitions []*fsmpb.InstanceConfiguration) []base.Quantities {
	taken := map[string]base.Quantities{} // by the first contract of a group; without the areas that follow
	for _, d := range definitions {
		group := t.GroupOf(d.Contract)
		sum, known := taken[group[0].Key()]
		if !known {
			sum = t.groupAllocation(group)
		}
		if old := t.InstanceNamed(d.Contract, d.Name); old != nil {
			sum = sum.ExcessOver(old.Allocation)
		}
		taken[group[0].Key()] = sum.Plus(base.QuantitiesFromProto(d.Allocation))
	}

	return lists.Map(definitions, func(d *fsmpb.InstanceConfiguration) base.Quantities {
		group := t.GroupOf(d.Contract)
		return t.plannedAllocation(d, group.Users(t.Now).ExcessOver(taken[group[0].Key()]))
	})
}

// plannedAllocation returns one allocation of PlanAllocations. rest is what the definitions with numbers leave.
func (t *Tables) plannedAllocation(d *fsmpb.InstanceConfiguration, rest base.Quantities) base.Quantities {
	var current base.Quantities
	numbers, follow := base.QuantitiesFromProto(d.Allocation), d.Follow
	areas := lists.SortedSet(slices.Concat(areaNames(numbers), follow))
	if old := t.InstanceNamed(d.Contract, d.Name); old != nil {
		current, areas = old.Allocation, areaNames(old.Allocation)
		if len(d.Allocation) == 0 { // such an instance also keeps the areas that its contracts have gained since
			follow = slices.Concat(follow, t.FollowedAreas(old))
		}
	}

	// An instance can't lose an area, so any that the definition omits gets 0.
	var planned base.Quantities = lists.Map(areas, func(area string) base.Quantity { return base.Quantity{Name: area} })
	quota := t.totalSiteQuota(d.Contract, d.Site)
	for _, area := range follow {
		users := rest.Get(area)
		if quota != nil { // as in soleInstanceAllocation
			users = min(users, max(current.Get(area), quota.Areas.Get(area)))
		}
		planned = planned.With(base.Quantities{{Name: area, N: users}})
	}
	return planned.With(numbers)
}

// moveIntoGroup moves a contract to the group that it belongs to, and returns the group's name.
func (s *State) moveIntoGroup(c *contracts.Contract) string {
	if c.Order != nil && c.ChosenGroup == "" && s.firstWithUsers(c).Doc.Application == "" {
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
	next.UserGrant = store.Clone(s.grantOf(c))
	next.UserGrant.Group = name
	// Position breaks ties: if two contracts with the same start set a custom value, such as the application's edition,
	// the one that joined last wins (rule I11).
	for _, other := range others {
		next.UserGrant.Position = max(next.UserGrant.Position, other.UserGrant.Position+1)
	}
	s.contracts().SetContract(next)
	if len(others) > 0 {
		// The contract may answer license requests that were opened under another contract of its new group.
		s.AnswerLicenseRequests(next)
	}
	return name
}

// grantOf returns a contract's UserGrant, or creates one if the contract has never been in a group. Such a contract is
// either new, or was stored by a version of licet without groups, and may then have instances already.
func (t *Tables) grantOf(c *contracts.Contract) *fsmpb.UserGrant {
	if c.UserGrant != nil {
		return c.UserGrant
	}
	allocated, _ := t.Allocated.Get(c.Key())
	// Those versions left the instances alone when a contract was reduced. If it went from 10 users to 8, they may
	// still have 10. Total is then 10, so that the next update notices the reduction.
	overallocated := allocated.ExcessOver(c.Users)
	grant := &fsmpb.UserGrant{
		Total:      c.Users.Plus(overallocated).Proto(),
		ExpiryMs:   c.Doc.Expiry.UnixMilli(),
		GraceDays:  c.Doc.GraceDays,
		ValuesOnly: c.Users.Sum() == 0, // it only sets custom values, such as a better edition
	}
	if c.Doc.TrialDays > 0 && len(allocated) > 0 {
		// Instances already have licenses from this trial, so their users may have to be blocked when it ends.
		grant.TrialAreas = areaNames(c.Users)
	}
	return grant
}

func areaNames(areas base.Quantities) []string {
	return lists.Map(areas, func(x base.Quantity) string { return x.Name })
}

// needsGroup reports whether a contract has, has had or will have named users or instances.
func (t *Tables) needsGroup(c *contracts.Contract) bool {
	return c.UserGrant != nil || len(t.firstWithUsers(c).Users) > 0 || t.hasInstances(contracts.Group{c})
}

// firstWithUsers returns the first revision of a contract that lists named users, or else the last.
func (t *Tables) firstWithUsers(c *contracts.Contract) *contracts.Contract {
	for len(c.Users) == 0 && c.Next != nil && t.HasRule(rules.EndsFollowTheTimeline) {
		c = c.Next
	}
	return c
}

func (t *Tables) hasInstances(g contracts.Group) bool { return len(t.InstancesOf(g, 1)) > 0 }

// Contracts normally form a group by naming the same application. But a hosted customer may order a contract that names
// none. It then joins the group of another such contract of the customer, the partner, or starts its own. The choice is
// stored in Contract.ChosenGroup, and takes effect in UpdateChangedGroups.

// chooseGroup decides permanently which contracts c adds up with, and returns c as stored. It prefers a partner with
// an area in common, then one with an instance, and then the one that ends last.
func (s *State) chooseGroup(c *contracts.Contract, partners []*contracts.Contract) *contracts.Contract {
	if len(partners) == 0 {
		return s.setChosenGroup(c, c.Key()) // c starts a group of its own
	}
	best := slices.MaxFunc(partners, func(a, b *contracts.Contract) int {
		byScore := cmp.Compare(s.partnerScore(c, a), s.partnerScore(c, b))
		return cmp.Or(byScore, cmp.Compare(a.EndsMs(), b.EndsMs()))
	})
	// If the partner has not joined a group yet, the new group is named after the partner.
	group := cmp.Or(best.ChosenGroup, best.Key())
	s.setChosenGroup(best, group)
	return s.setChosenGroup(c, group)
}

// partnerScore rates how well a partner's group suits c. A higher score is better.
func (s *State) partnerScore(c, partner *contracts.Contract) (score int) {
	const commonAreaScore, instanceScore = 2, 1
	c = s.firstWithUsers(c)
	instances := s.InstancesOf(s.GroupOf(partner.Key()), math.MaxInt)
	// Check the instances too, because they keep their areas even while their contracts grant no users.
	hasArea := func(i *Instance) bool { return slices.ContainsFunc(areaNames(c.Users), i.Allocation.Has) }
	if haveCommonArea(c, partner) || slices.ContainsFunc(instances, hasArea) {
		score += commonAreaScore
	}
	if len(instances) > 0 {
		score += instanceScore
	}
	return score
}

// partnerCandidates returns the contracts that a hosted customer's contract without an application could join (rule
// I8). It leaves out those that name an application, or may be for a different one.
func (t *Tables) partnerCandidates(c *contracts.Contract) []*contracts.Contract {
	hasOwnInstances := t.hasInstances(t.GroupOf(c.Key()))
	return slices.DeleteFunc(t.contractsInOtherGroups(c), func(other *contracts.Contract) bool {
		// If both groups have instances already, those may be of different applications.
		return other.Doc.Application != "" || hasOwnInstances && t.hasInstances(t.GroupOf(other.Key()))
	})
}

// contractsInOtherGroups returns the contracts for named users that have c's vendor and customer, but another group.
func (t *Tables) contractsInOtherGroups(c *contracts.Contract) []*contracts.Contract {
	return slices.DeleteFunc(t.CustomerContracts(c.Customer()), func(other *contracts.Contract) bool {
		return other.Vendor != c.Vendor || !t.needsGroup(other) || other.GroupName() == c.GroupName()
	})
}

// setChosenGroup stores and returns a copy of c with a new ChosenGroup. Contracts with the same value add up.
func (s *State) setChosenGroup(c *contracts.Contract, name string) *contracts.Contract {
	next := store.Edit(c)
	next.ChosenGroup = name
	s.contracts().SetContract(next)
	return next
}

func haveCommonArea(a, b *contracts.Contract) bool {
	return slices.ContainsFunc(a.Users, func(area base.Quantity) bool { return b.Users.Has(area.Name) })
}

// UnintentionallySeparateFrom returns the contracts that the given one was probably meant to add up with, but doesn't.
// For example, a customer buys more users, but the new contract lands in a group without instances, where nobody can
// use them. The result lists the customer's contracts that do have instances, and have an area in common with the given
// one. If the vendor has named an application in both contracts, they are separate on purpose.
func (t *Tables) UnintentionallySeparateFrom(contract string) (keys []string) {
	c := t.ContractNamed(contract)
	if c == nil || len(c.Users) == 0 || t.hasInstances(t.GroupOf(contract)) {
		return nil
	}
	for _, other := range t.contractsInOtherGroups(c) {
		lacksApplication := c.Doc.Application == "" || other.Doc.Application == ""
		if lacksApplication && haveCommonArea(c, other) && t.hasInstances(contracts.Group{other}) {
			keys = append(keys, other.Key())
		}
	}
	return keys
}

// GroupOlderContracts groups the existing contracts when the cluster adopts rules.InstancesFollowContracts. A hosted
// customer's trial joins one of their purchases. Each purchase gets a group of its own, because two purchases may be
// for different applications. They stay separate even when orders renew them.
func (s *State) GroupOlderContracts() {
	s.UpdateAllGroups() // gives each contract with named users a UserGrant
	isTrial := func(c *contracts.Contract) bool { return c.Doc.TrialDays > 0 }
	for _, key := range s.ContractTable.Rows.Keys() {
		c := s.ContractNamed(key)
		if c.UserGrant == nil || !s.IsHosted(c.Customer()) {
			continue
		}
		var partners []*contracts.Contract
		if isTrial(c) {
			partners = slices.DeleteFunc(s.partnerCandidates(c), isTrial)
		}
		s.chooseGroup(c, partners)
		s.UpdateChangedGroups(nil)
	}
}

// UpdateRestoredGroups updates the instances of a restored backup. present holds the contracts from just before the
// restore. They stay in their groups, even if the backup is from before they joined them.
func (s *State) UpdateRestoredGroups(present []*contracts.Contract) {
	for _, current := range present {
		if restored := s.ContractNamed(current.Key()); restored != nil && current.ChosenGroup != "" {
			s.setChosenGroup(restored, current.ChosenGroup)
		}
	}
	s.UpdateAllGroups()
	// Two fields record history that the restore doesn't repeat, so copy them: Position is the order in which the
	// contracts entered their group, and ValuesOnly says that no revision of the contract has ever granted a user.
	for _, current := range present {
		restored := s.ContractNamed(current.Key())
		if restored != nil && restored.UserGrant != nil && current.UserGrant != nil {
			grant := store.Clone(restored.UserGrant)
			grant.Position = current.UserGrant.Position
			grant.ValuesOnly = current.UserGrant.ValuesOnly
			s.setGrant(restored, grant)
		}
	}
	s.UpdateChangedGroups(nil)
}
