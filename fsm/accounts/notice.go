package accounts

import (
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Notify creates a notification that the leader's scan has found due, and takes the contract's group into account.
func (s *State) Notify(n *notices.Notice) {
	aboutEnd := n.Kind == notices.ContractExpires || n.Kind == notices.GraceBegun || n.Kind == notices.ContractOver
	if aboutEnd {
		users, replaced := s.UsersAfter(n.Contract)
		if replaced {
			return
		}
		n.Size = users
	}
	s.notices().AddNotice(n)
	if n.Kind == notices.AreaOver && s.concernsOperators(n) {
		second := store.Edit(n)
		second.Address = s.Meta.Settings.OperatorAddress
		s.notices().AddNotice(second)
	}
}

// UsersAfter returns how many named users the rest of a contract's group grants once the contract has ended. replaced
// is true if the customer then loses nothing, so that the contract needs no renewal.
func (t *Tables) UsersAfter(contract string) (users uint64, replaced bool) {
	g := t.GroupOf(contract)
	if len(g) < 2 {
		return 0, false
	}
	c := t.ContractNamed(contract)
	after := g.UsersAt(max(c.EndsMs(), t.Now.WallMs))
	needed := g.UsersAt(c.Expires().UnixMilli() - 1)
	if c.Doc.TrialDays > 0 {
		needed = t.countsIn(g).Active
	}
	return after.Sum(), len(after) > 0 && len(needed.Above(after)) == 0 && len(c.Doc.Products) == 0
}

// concernsOperators reports whether the cluster's operators also get a notification about too many users. They do if
// a hosted customer has more active users than their contracts allow (rule C4).
func (t *Tables) concernsOperators(n *notices.Notice) bool {
	address := t.Meta.Settings.OperatorAddress
	if !t.Follows(rules.InstancesFollowContracts) || address == "" || address == n.Address {
		return false
	}
	g := t.GroupOf(n.Contract)
	return t.IsHosted(g[0].Customer()) && t.countsIn(g).Active.Get(n.Area) > g.MaxUsers(n.Area, t.Now)
}
