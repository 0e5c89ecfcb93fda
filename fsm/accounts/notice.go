package accounts

import (
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A customer's contracts for the same application form a group, and their named users add up. So notifications about
// one contract must consider the whole group. For example, the end of this year's contract needs no warning if next
// year's contract grants as many users. Named users are counted by area, which is a class of users.

// Notify creates a notification that the leader has found to be due, unless it is about the end of a contract that
// others replace. If an area has too many users, the operators may get a copy.
func (s *State) Notify(notice *notices.Notice) {
	aboutEnd := notice.Kind == notices.ContractExpires ||
		notice.Kind == notices.GraceBegun ||
		notice.Kind == notices.ContractOver
	if aboutEnd {
		remainingUsers, replaced := s.UsersAfterEndOf(notice.Contract)
		if replaced {
			return
		}
		notice.Size = remainingUsers // in these kinds of notification, Size is the number of users that remain
	}
	s.notices().AddNotice(notice)
	if notice.Kind == notices.AreaOver && s.concernsOperators(notice) {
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
	remaining := group.UsersAt(max(c.EndsMs(), t.Now.WallMs))
	// The customer needs as many users as they had just before the expiry or, after a trial, as many as are active.
	needed := group.UsersAt(c.Expires().UnixMilli() - 1)
	if c.Doc.TrialDays > 0 {
		needed = t.groupCounts(group).Active
	}
	if len(remaining) == 0 {
		return 0, false
	}
	missing := needed.ExcessOver(remaining)
	// The group replaces only named users. Any seats of products end with the contract.
	losesProducts := len(c.Doc.Products) > 0
	return remaining.Sum(), len(missing) == 0 && !losesProducts
}

// concernsOperators reports whether the cluster's operators also get a notification about too many users. They do if
// a hosted customer has more active users than their contracts allow (rule C4).
func (t *Tables) concernsOperators(notice *notices.Notice) bool {
	address := t.Meta.Settings.OperatorAddress
	if !t.HasRule(rules.InstancesFollowContracts) || address == "" || address == notice.Address {
		return false
	}
	group := t.GroupOf(notice.Contract)
	if !t.IsHosted(group[0].Customer()) {
		return false
	}
	activeUsers := t.groupCounts(group).Active.Get(notice.Area)
	return activeUsers > group.MaxUsers(notice.Area, t.Now)
}
