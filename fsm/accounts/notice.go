package accounts

import (
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Notify creates a notification that the leader has found to be due. It skips a notification about a contract's end if
// other contracts of its group, whose named users add up, replace that contract. The operators may get a copy of a
// notification about too many users.
func (s *State) Notify(notice *notices.Notice) {
	aboutEnd := notice.Kind == notices.ContractExpires ||
		notice.Kind == notices.GraceBegun ||
		notice.Kind == notices.ContractOver
	if aboutEnd {
		users, replaced := s.UsersAfter(notice.Contract)
		if replaced {
			return
		}
		notice.Size = users
	}
	s.notices().AddNotice(notice)
	if notice.Kind == notices.AreaOver && s.concernsOperators(notice) {
		operatorCopy := store.Edit(notice)
		operatorCopy.Address = s.Meta.Settings.OperatorAddress
		s.notices().AddNotice(operatorCopy)
	}
}

// UsersAfter returns how many named users the rest of a contract's group grants once the contract has ended. replaced
// is true if the customer then loses nothing, so that the contract needs no renewal.
func (t *Tables) UsersAfter(contract string) (users uint64, replaced bool) {
	group := t.GroupOf(contract)
	if len(group) < 2 {
		return 0, false
	}
	c := t.ContractNamed(contract)
	remaining := group.UsersAt(max(c.EndsMs(), t.Now.WallMs))
	// The customer needs as many users as they had just before the expiry or, after a trial, as many as are active.
	needed := group.UsersAt(c.Expires().UnixMilli() - 1)
	if c.Doc.TrialDays > 0 {
		needed = t.countsIn(group).Active
	}
	enoughUsers := len(remaining) > 0 && len(needed.Above(remaining)) == 0
	losesProducts := len(c.Doc.Products) > 0
	return remaining.Sum(), enoughUsers && !losesProducts
}

// concernsOperators reports whether the cluster's operators also get a notification about too many users. They do if
// a hosted customer has more active users than their contracts allow (rule C4).
func (t *Tables) concernsOperators(notice *notices.Notice) bool {
	address := t.Meta.Settings.OperatorAddress
	if !t.Follows(rules.InstancesFollowContracts) || address == "" || address == notice.Address {
		return false
	}
	group := t.GroupOf(notice.Contract)
	if !t.IsHosted(group[0].Customer()) {
		return false
	}
	return t.countsIn(group).Active.Get(notice.Area) > group.MaxUsers(notice.Area, t.Now)
}
