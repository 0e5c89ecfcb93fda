package accounts

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A customer buys 100 named users until June, and later 20 more until December. Their instances (the installations of
// the application) must match these contracts: they may have 120 users until June and 20 afterwards, and their license
// keys expire in December.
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
	// HasRule is true under today's rules. Old log entries are replayed without groups.
	if len(s.ChangedContracts) == 0 || !s.HasRule(rules.InstancesFollowContracts) {
		return
	}
	var groups []string
	for _, key := range lists.SortedSet(slices.Clone(s.ChangedContracts)) {
		// Only a contract that has or had named users or instances needs a group. If it changes groups, both totals
		// change.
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
	// The license keys get the expiry and the grace period of the contract that ends last.
	lastToEnd := group.LastToEnd(s.Now).Doc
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
		// If c is a trial, TrialAreas remembers its areas (categories of users). After the trial, an area stays listed
		// until its excess users have been blocked, which can take several Expire commands.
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

// ClearGrantDeadline runs when the DueMs of a contract's grant has come. Storing the contract without that deadline
// marks it as changed. UpdateChangedGroups then updates the group, after the other deadlines of the same moment.
func (s *State) ClearGrantDeadline(contract string) {
	c := s.ContractNamed(contract)
	grant := store.Clone(c.UserGrant)
	grant.DueMs = 0
	s.setGrant(c, grant)
}
