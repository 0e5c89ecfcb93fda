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

// Contracts whose named users add up form a group. When a command changes one of them, the group's instances
// "follow": their allocations and license keys are adjusted to the new total. Each contract has a UserGrant, which
// records the total and the dates that were last applied, so that the next change can be compared with them.

// FollowContracts updates the groups of the contracts that the command has stored, and their instances (rules I8 to
// I10). expired is the result of the current Expire command, or nil for any other command. Only an Expire command
// blocks the users of a trial that has ended.
func (s *State) FollowContracts(expired *fsmpb.Expired) {
	if len(s.StoredContracts) == 0 || !s.Follows(rules.InstancesFollowContracts) {
		return
	}
	var groups []string
	for _, key := range lists.SortedSet(slices.Clone(s.StoredContracts)) {
		if c := s.ContractNamed(key); c != nil && s.needsGroup(c) {
			oldGroup := c.UserGrant.GetGroup()
			newGroup := s.enterGroup(c)
			groups = append(groups, oldGroup, newGroup)
		}
	}
	for _, name := range lists.SortedSet(groups) {
		if g := s.GroupNamed(name); len(g) > 0 {
			s.followGroup(g, expired)
		}
	}
	s.StoredContracts = nil
}

// FollowAllContracts is like FollowContracts, for when the rules, the clock or the whole state have changed.
func (s *State) FollowAllContracts() {
	s.StoredContracts = s.ContractTable.Rows.Keys()
	s.FollowContracts(nil)
}

// needsGroup reports whether a contract has, or has had, named users or instances.
func (t *Tables) needsGroup(c *contracts.Contract) bool {
	return c.UserGrant != nil || len(c.Users) > 0 || t.hasInstances(contracts.Group{c})
}

func (t *Tables) hasInstances(g contracts.Group) bool { return len(t.InstancesOf(g, 1)) > 0 }

// enterGroup moves a contract to the group that it belongs to, and returns the group's name.
func (s *State) enterGroup(c *contracts.Contract) string {
	// If a hosted customer's contract names no application, licet chooses its group once, and records that in Joined.
	orderedByHostedCustomer := c.Order != nil
	if orderedByHostedCustomer && c.Joined == "" && c.Doc.Application == "" {
		c = s.joinGroup(c, s.joinCandidates(c))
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
	if c.UserGrant == nil {
		next.UserGrant = s.firstGrant(c)
	}
	next.UserGrant = store.Clone(next.UserGrant)
	next.UserGrant.Group = name
	// The contract takes the last position in its new group.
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

// firstGrant returns the UserGrant of a contract that has never been in a group. Such a contract can have instances
// from before an upgrade.
func (t *Tables) firstGrant(c *contracts.Contract) *fsmpb.UserGrant {
	allocated, _ := t.Allocated.Get(c.Key())
	grant := &fsmpb.UserGrant{
		// Take the larger of the contract's users and the allocations. Under earlier rules, reducing a contract changed
		// neither allocations nor license keys.
		Total:      c.Users.Plus(allocated.Above(c.Users)).Proto(),
		ExpiryMs:   c.Doc.Expiry.UnixMilli(),
		GraceDays:  c.Doc.GraceDays,
		ValuesOnly: c.Users.Sum() == 0, // without users, the contract only sets custom values (rule I11)
	}
	if c.Doc.TrialDays > 0 && len(allocated) > 0 {
		grant.TrialAreas = areaNames(c.Users)
	}
	return grant
}

func areaNames(areas base.Quantities) []string {
	return lists.Map(areas, func(x base.Quantity) string { return x.Name })
}

// followGroup applies what a group grants now to its instances, and records it in each contract.
func (s *State) followGroup(group contracts.Group, expired *fsmpb.Expired) {
	s.rememberActiveAccounts(group[0].Key())
	total := group.Users(s.Now)
	// The license keys get the expiry and the grace period of the contract that ends last.
	dates := group.Longest(s.Now).Doc
	s.followTotal(group, total, dates)
	current := group.Current(s.Now)
	for _, c := range group {
		grant := &fsmpb.UserGrant{
			Group:      c.UserGrant.Group,
			Total:      total.Proto(),
			ExpiryMs:   dates.Expiry.UnixMilli(),
			GraceDays:  dates.GraceDays,
			Position:   c.UserGrant.Position,
			ValuesOnly: c.UserGrant.ValuesOnly && c.Users.Sum() == 0,
		}
		if slices.Contains(current, c) {
			grant.Own = c.Users.Proto() // the contract's part of the total
		}
		var moreToBlock bool
		grant.TrialAreas, moreToBlock = s.followTrial(group, c, expired)
		// DueMs schedules the next update. It is due now if more users of a trial must be blocked. Otherwise it is due
		// when the contract starts, if that can change the total of several contracts or affect a trial.
		startMatters := len(group) > 1 || c.Doc.TrialDays > 0 || len(grant.TrialAreas) > 0
		if moreToBlock {
			grant.DueMs = s.Now.WallMs
		} else if startMatters && s.Now.WallMs < c.StartMs() {
			grant.DueMs = c.StartMs()
		}
		s.setGrant(c, grant)
	}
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
// deadline. FollowContracts then updates the group, after the other deadlines of the same moment.
func (s *State) ClearGrantDeadline(contract string) {
	c := s.ContractNamed(contract)
	grant := store.Clone(c.UserGrant)
	grant.DueMs = 0
	s.setGrant(c, grant)
}

// appliedTotal returns what a contract's group granted when its instances last followed it.
func appliedTotal(c *contracts.Contract) base.Quantities {
	return base.QuantitiesFromProto(c.UserGrant.GetTotal())
}

// followTotal updates the allocations and license keys of a group's instances if its total has changed. In areas that
// have grown, it also ends the periods of denials (see Episode).
func (s *State) followTotal(g contracts.Group, total base.Quantities, dates *signed.Contract) {
	if !slices.ContainsFunc(g, func(c *contracts.Contract) bool { return !appliedTotal(c).Equal(total) }) {
		return
	}
	instances := s.InstancesOf(g, math.MaxInt)
	for _, i := range instances {
		c := s.ContractNamed(i.Contract)
		before := appliedTotal(c)
		next := store.Edit(i)
		if len(instances) == 1 {
			next.Allocation = s.followingAllocation(i, before, total)
		}
		// A total below the allocation lowers the limits in the instance's license key.
		sameLimits := loweredLimits(i.Allocation, before).Equal(loweredLimits(i.Allocation, total))
		if !sameLimits || !next.Allocation.Equal(i.Allocation) {
			// Raising KeyBase gives the license key a new revision. If the dates have changed too, setGrant does that.
			sameDates := c.UserGrant.ExpiryMs == dates.Expiry.UnixMilli() && c.UserGrant.GraceDays == dates.GraceDays
			if sameDates {
				next.KeyBase++
			}
			s.reallocate(i.Contract, i.Allocation, next.Allocation)
			s.InstanceTable.Set(&s.Checksum, next.Serial, next)
		}
		for _, area := range total.Above(before) {
			s.EndEpisode(next, area.Name)
		}
	}
}

// followingAllocation returns the allocation of a group's only instance after the group's total has changed (rule
// I9). If the instance had all licenses of an area, it gets the area's new total. If it had all licenses of every
// area, it also gets any new area.
func (t *Tables) followingAllocation(i *Instance, before, total base.Quantities) base.Quantities {
	hadEverything := len(before.Above(i.Allocation)) == 0
	quota := t.siteQuota(i.Contract, i.Site)
	next := i.Allocation
	for _, area := range areaNames(before.Plus(total)) {
		allocated := i.Allocation.Get(area)
		mayAddArea := hadEverything && len(next) < signed.MaxAreas
		mayHave := next.Has(area) || mayAddArea
		hadWholeArea := allocated == before.Get(area)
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
