package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
)

// ChangeGroup creates, changes or deletes a group. Holders keep their seats, which count for their new groups' limits.
func (s *State) ChangeGroup(cmd *fsmpb.ChangeGroup) (fsmpb.Result, *fsmpb.Refusal) {
	return s.ChangeGroupWidely(cmd, nil)
}

// ChangeGroupWidely is like ChangeGroup, but also makes some of the group's users wide; see person.Wide.
func (s *State) ChangeGroupWidely(cmd *fsmpb.ChangeGroup, wideUsers []string) (fsmpb.Result, *fsmpb.Refusal) {
	name := cmd.Group
	old := s.FindGroup(cmd.Customer, cmd.Group)
	if old != nil {
		name = old.Name // the command may spell the name in a different case
	}
	toRemove, removeErr := groups.NormalMembers(cmd.Remove)
	toAdd, addErr := groups.NormalMembers(cmd.Add)
	if err := cmp.Or(plain.CheckGroup("group", cmd.Group), removeErr, addErr); err != nil {
		return nil, refusals.BadInput(err)
	}

	// Start from the command's lists, which are usually far shorter than the group's.
	removed := toRemove.Without(toRemove.Without(old.Who()))
	if cmd.Delete {
		removed, toAdd = old.Who(), groups.Who{}
	} else if cmd.Replace {
		removed = old.Who()
	}
	removed = removed.Without(toAdd)
	added := toAdd.Without(old.Who())
	next := old.Who().Without(removed).With(added)
	if refusal := s.pools().GroupRefusal(cmd, old, next); refusal != nil {
		return nil, refusal
	}

	changed := new(fsmpb.PoolChanged)
	var newSynced *bool
	if cmd.Delete {
		s.groups().DeleteGroup(old)
		if s.FindGroup(old.Customer, name) != nil { // the name now stands for a group that differs only in case
			s.RematchGroups(s.PoolsNamingAnyCase(name), changed)
		}
	} else {
		var synced bool
		synced, newSynced = groups.SyncedAfter(cmd, old)
		wide := s.WideAfter(old.Wide(), old.Who().Users, next.Users).With(wideUsers)
		s.groups().SetGroup(&fsmpb.GroupRecord{
			Name: name, Customer: cmd.Customer, Members: next.Members(groups.MaxMembers), Synced: synced,
			ExactNames: wide.Limited, WideNames: wide.Hashes,
		})
		s.contracts().EnsureCustomerRecord(cmd.Customer)
	}

	s.recordChangedHosts(added.With(removed))

	// A customer's new group affects pools even if it is empty, because it hides the cluster's group of that name.
	affectsPools := added.Len()+removed.Len() > 0 || old == nil && cmd.Customer != ""
	if g := s.GroupNamedExactly(cmd.Customer, name); g != nil && affectsPools {
		pools := s.PoolsUsingGroup(g)
		if old != nil {
			pools = s.PoolsUsedBy(added.With(removed), pools)
		}
		s.RematchGroups(pools, changed)
	}
	return &fsmpb.Outcome_Group{Group: &fsmpb.GroupChanged{
		Customer: cmd.Customer, Group: name, Size: groups.MemberCount(next), Synced: newSynced,
		Added: added.Members(base.NamedAtOnce), AddedTotal: groups.MemberCount(added),
		Removed: removed.Members(base.NamedAtOnce), RemovedTotal: groups.MemberCount(removed),
		Tickets: changed.Tickets, TicketsTotal: changed.TicketsTotal,
	}}, nil
}

// RematchGroups updates pools after the members of their groups have changed, and lists the tickets that it ends in
// result. If Ann moves from "design" to "sales", her seats count towards other limits, and her ticket may match another
// reservation, or be excluded from the pool.
func (s *State) RematchGroups(list []*pools.Pool, result *fsmpb.PoolChanged) {
	// Pools can compete for seats, so all indexes must be right before any ticket is served.
	for _, p := range list {
		s.queue().ReassignLanes(p) // indexes each ticket under the reservations that it matches now
		s.queue().RecountLimits(p)
		if p.Lookup.Reserved > 0 {
			s.rematchReservations(p)
		}
		s.markRedefined(p, p)
	}
	for _, p := range list {
		s.DropImpossibleTickets(p, result)
		s.widenQueue(p) // adds the tickets that name no pool, if this pool can now serve them
	}
	// Mark all waiting pools as changed before waking any, because a ticket that several of them can serve must get
	// its offer from the first (rule K8).
	for _, p := range list {
		if s.UseOf(p).Waiting > 0 {
			s.markQueue(p, "")
		}
	}
	for _, p := range list {
		s.WakePool(p)
	}
}
