package seats

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/store"
)

// This file creates, changes and deletes the groups that pools can name in their rules. A group belongs to one of the
// customers that the cluster hosts, or to the whole cluster if its Customer is empty. A Who holds a group's members.

// ChangeGroup creates, changes or deletes a group. Holders keep their seats, which from then on
// count for the limits of their new groups.
func (s *State) ChangeGroup(cmd *fsmpb.ChangeGroup) (fsmpb.Result, *fsmpb.Refusal) {
	name := cmd.Group
	old := s.FindGroup(cmd.Customer, cmd.Group)
	if old != nil {
		name = old.Name // the command may spell the name in a different case
	}
	next, err := membersAfterChange(old, cmd)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	if refusal := s.groupRefusal(cmd, old, next); refusal != nil {
		return nil, refusal
	}
	changed := new(fsmpb.PoolChanged)
	if cmd.Delete {
		next = Who{}
		s.deleteGroup(old, changed)
	} else {
		s.SetGroup(&fsmpb.GroupRecord{Name: name, Customer: cmd.Customer, Members: next.Members(MaxMembers)})
		s.contracts().EnsureCustomerRecord(cmd.Customer)
	}
	added := next.Without(old.Who())
	removed := old.Who().Without(next)
	membersChanged := added.Len()+removed.Len() > 0
	// A customer's new group affects pools even if it is empty, because it hides the cluster's group of that name.
	newCustomerGroup := old == nil && cmd.Customer != ""
	g, stored := s.GroupTable.Get(groupKey(cmd.Customer, name))
	if stored && (membersChanged || newCustomerGroup) {
		s.RematchGroups(s.poolsUsingGroup(g), changed)
	}
	return &fsmpb.Outcome_Group{Group: &fsmpb.GroupChanged{
		Customer: cmd.Customer, Group: name, Size: memberCount(next),
		Added: added.Members(base.NamedAtOnce), AddedTotal: memberCount(added),
		Removed: removed.Members(base.NamedAtOnce), RemovedTotal: memberCount(removed),
		Tickets: changed.Tickets, TicketsTotal: changed.TicketsTotal,
	}}, nil
}

// membersAfterChange validates a command, and returns the members that the group would have afterwards. old is nil
// for a new group.
func membersAfterChange(old *Group, cmd *fsmpb.ChangeGroup) (Who, error) {
	kept := old.Who()
	if cmd.Replace || cmd.Delete {
		kept = Who{}
	}
	toRemove, removeErr := mergeMembers(cmd.Remove, Who{}) // only validates and normalises the list
	next, addErr := mergeMembers(cmd.Add, kept.Without(toRemove))
	return next, cmp.Or(plain.CheckGroup("group", cmd.Group), removeErr, addErr)
}

// deleteGroup removes a group from the table, the indexes and the counts. It adds any tickets that it drops to changed.
func (s *State) deleteGroup(group *Group, changed *fsmpb.PoolChanged) {
	s.GroupTable.Delete(&s.Checksum, groupKey(group.Customer, group.Name))
	store.UpdateIndex(&s.groupSpellings, store.Remove, group.spellingKey())
	count, _ := s.groupTotals(group.Customer)
	count.add(store.Remove, group)
	s.CountCustomerRef(store.Remove, roles.Scope{Customer: group.Customer})
	// The name may now stand for another group, whose name differs only in case.
	if s.FindGroup(group.Customer, group.Name) != nil {
		s.RematchGroups(s.poolsNamingAnyCase(group.Name), changed)
	}
}

// mergeMembers validates the members m, and returns them together with the existing ones, in normalised form.
func mergeMembers(m *fsmpb.Members, existing Who) (Who, error) {
	err := cmp.Or(
		plain.CheckEach("users", m.GetUsers(), plain.CheckLine),
		plain.CheckEach("machines", m.GetMachines(), CheckMachine),
		plain.CheckEach("networks", m.GetNetworks(), CheckNetwork),
	)
	return Who{
		Users:    NormaliseList(slices.Concat(m.GetUsers(), existing.Users)),
		Machines: NormaliseList(slices.Concat(m.GetMachines(), existing.Machines)),
		networks: normalNetworks(slices.Concat(m.GetNetworks(), existing.networks)),
	}, err
}

// groupRefusal checks that a group can be deleted, or that its next members are within all limits.
func (s *State) groupRefusal(cmd *fsmpb.ChangeGroup, old *Group, next Who) *fsmpb.Refusal {
	mayCreate := cmd.Replace && !cmd.Delete
	if old == nil && !mayCreate {
		return refusals.New(refusals.GroupNotFound, "group", cmd.Group)
	}
	if cmd.Delete {
		// A group that is in use must stay. Otherwise a pool that excludes the group would silently allow its members.
		if pools := s.poolsUsingGroup(old); len(pools) > 0 {
			return refusals.New(refusals.GroupInUse,
				"group", cmd.Group, "pool", pools[0].Name, "pools", int64(len(pools)))
		}
		return nil
	}
	if cmd.Customer != "" && len(s.CustomerContracts(cmd.Customer)) == 0 {
		return refusals.BadInput(fmt.Errorf("customer: no contract has the customer %.80q", cmd.Customer))
	}
	return s.groupSizeRefusal(cmd, old, next)
}

// groupSizeRefusal checks a group's next members against the cluster's limits, and then against the customer's quotas.
// old is nil for a new group.
func (s *State) groupSizeRefusal(cmd *fsmpb.ChangeGroup, old *Group, next Who) *fsmpb.Refusal {
	growth := groupCount{members: next.Len() - old.Who().Len()}
	if old == nil {
		growth.groups = 1
	}
	all, maximum := s.groupTotals(cmd.Customer)
	for _, bound := range []struct {
		what         string
		asked, limit int
	}{
		{"groups", all.groups + growth.groups, maximum.groups},
		{"members of one group", next.Len(), MaxMembers},
		{"networks of one group", len(next.networks), plain.MaxEntries},
		{"members of all groups", all.members + growth.members, maximum.members},
	} {
		if bound.asked > bound.limit {
			return refusals.New(refusals.GroupLimitReached, "group", cmd.Group,
				"what", bound.what, "asked", int64(bound.asked), "max", int64(bound.limit))
		}
	}
	return s.customerGroupQuotaRefusal(cmd.Customer, growth)
}

// customerGroupQuotaRefusal checks that a customer's quotas have room for additional groups and members.
func (s *State) customerGroupQuotaRefusal(customer string, growth groupCount) *fsmpb.Refusal {
	var total groupCount
	if customer != "" {
		for _, g := range s.CustomerGroups(customer, "", math.MaxInt) {
			total.add(store.Add, g)
		}
	}
	return cmp.Or(
		s.contracts().CustomerQuotaRefusal("groups",
			total.groups, total.groups+growth.groups, contracts.MaxCustomerGroups),
		s.contracts().CustomerQuotaRefusal("members in all groups",
			total.members, total.members+growth.members, contracts.MaxCustomerMembers),
	)
}

// SetGroup stores and indexes a group. It doesn't update the pools that name it.
func (s *State) SetGroup(r *fsmpb.GroupRecord) {
	g := &Group{GroupRecord: r}
	count, _ := s.groupTotals(r.Customer)
	old := s.GroupTable.Set(&s.Checksum, groupKey(r.Customer, r.Name), g)
	count.add(store.Remove, old)
	if old == nil {
		s.CountCustomerRef(store.Add, roles.Scope{Customer: r.Customer})
	}
	count.add(store.Add, g)
	store.UpdateIndex(&s.groupSpellings, store.Add, g.spellingKey())
}
