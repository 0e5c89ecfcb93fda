package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// The bounds of the groups that a cluster keeps.
const (
	MaxGroups = 5000
	// MaxMembers bounds one group, and MaxAllMembers all groups together.
	MaxMembers    = 10_000
	MaxAllMembers = 500_000
)

// Group is a list of people, machines and networks that pools can name (rule W2). It is immutable.
type Group struct {
	*fsmpb.GroupRecord
	hashed
}

func (g *Group) message(*encoder) (recordKind, message) { return 160, g.GroupRecord }

// who returns the members. A nil group has none.
func (g *Group) who() who {
	if g == nil {
		return who{}
	}
	return whoOfMembers(g.Members)
}

func whoOfMembers(m *fsmpb.Members) who {
	return who{users: m.GetUsers(), machines: m.GetMachines(), networks: m.GetNetworks()}
}

// members returns up to most entries of each list.
func (w who) members(most int) *fsmpb.Members {
	first := func(list []string) []string { return list[:min(len(list), most)] }
	return &fsmpb.Members{Users: first(w.users), Machines: first(w.machines), Networks: first(w.networks)}
}

// without returns the members that are not among the others.
func (w who) without(others who) who {
	less := func(list, other []string) []string {
		return slices.DeleteFunc(slices.Clone(list), func(entry string) bool { return contains(other, entry) })
	}
	return who{users: less(w.users, others.users), machines: less(w.machines, others.machines), networks: less(w.networks, others.networks)}
}

// normalMembers joins two sets of members, and validates the first.
func normalMembers(m *fsmpb.Members, with who) (who, error) {
	for _, x := range []struct {
		field string
		list  []string
		check func(field, entry string) error
	}{{"users", m.GetUsers(), CheckLine}, {"machines", m.GetMachines(), CheckMachine}, {"networks", m.GetNetworks(), CheckNetwork}} {
		for _, entry := range x.list {
			if err := x.check(x.field, entry); err != nil {
				return who{}, err
			}
		}
	}
	return who{
		users:    normalList(slices.Concat(m.GetUsers(), with.users)),
		machines: normalList(slices.Concat(m.GetMachines(), with.machines)),
		networks: normalNetworks(slices.Concat(m.GetNetworks(), with.networks)),
	}, nil
}

// changeGroup creates, changes or deletes a group. Holders keep their seats, which from then on
// count for the limits of their new groups.
func (s *State) changeGroup(o *fsmpb.Outcome, cmd *fsmpb.ChangeGroup) {
	old, _ := s.groups.get(cmd.Group)
	kept := old.who()
	if cmd.Replace || cmd.Delete {
		kept = who{}
	}
	gone, badRemove := normalMembers(cmd.Remove, who{})
	next, badAdd := normalMembers(cmd.Add, kept.without(gone))
	if err := cmp.Or(signed.CheckName("group", cmd.Group), badRemove, badAdd); err != nil {
		o.Refusal = invalid(err)
		return
	}
	if o.Refusal = s.groupRefusal(cmd, old, next); o.Refusal != nil {
		return
	}
	if cmd.Delete {
		next = who{}
		s.groups.delete(&s.digest, cmd.Group)
		s.groupMembers -= old.who().len()
	} else {
		s.setGroup(&fsmpb.GroupRecord{Name: cmd.Group, Members: next.members(MaxMembers)})
	}
	added, removed, changed := next.without(old.who()), old.who().without(next), new(fsmpb.PoolChanged)
	if added.len()+removed.len() > 0 {
		s.rematch(s.poolsNaming(cmd.Group), changed)
	}
	o.Result = &fsmpb.Outcome_Group{Group: &fsmpb.GroupChanged{
		Group: cmd.Group, Size: sizeOf(next), Added: added.members(namedAtOnce), AddedTotal: sizeOf(added),
		Removed: removed.members(namedAtOnce), RemovedTotal: sizeOf(removed), Tickets: changed.Tickets, TicketsTotal: changed.TicketsTotal,
	}}
}

func sizeOf(w who) uint64 { return uint64(w.len()) } //nolint:gosec // G115: a length is not negative

func (s *State) groupRefusal(cmd *fsmpb.ChangeGroup, old *Group, next who) *fsmpb.Refusal {
	if old == nil && (cmd.Delete || !cmd.Replace) {
		return refuse(GroupNotFound, "group", cmd.Group)
	}
	if cmd.Delete {
		// A pool that keeps the group out would silently let its members in.
		if pools := s.poolsNaming(cmd.Group); len(pools) > 0 {
			return refuse(GroupInUse, "group", cmd.Group, "pool", pools[0].Name, "pools", int64(len(pools)))
		}
		return nil
	}
	groups := s.groups.len()
	if old == nil {
		groups++
	}
	for _, x := range []struct {
		what        string
		asked, most int
	}{
		{"groups", groups, MaxGroups},
		{"members of one group", next.len(), MaxMembers},
		{"networks of one group", len(next.networks), maxEntries},
		{"members of all groups", s.groupMembers - old.who().len() + next.len(), MaxAllMembers},
	} {
		if x.asked > x.most {
			return refuse(GroupLimitReached, "group", cmd.Group, "what", x.what, "asked", int64(x.asked), "max", int64(x.most))
		}
	}
	return nil
}

func (s *State) setGroup(r *fsmpb.GroupRecord) {
	g := &Group{GroupRecord: r}
	old := s.groups.set(&s.digest, r.Name, g)
	s.groupMembers += g.who().len() - old.who().len()
}

// rematch applies to some pools that the members of groups have changed.
func (s *State) rematch(pools []*Pool, changed *fsmpb.PoolChanged) {
	// Pools can compete for seats, so all indexes must be right before any ticket is served.
	for _, p := range pools {
		s.relane(p)
		s.recount(p)
		s.revise(p.Contracts()...)
	}
	for _, p := range pools {
		s.dropImpossible(p, changed)
		s.widenQueue(p)
	}
	// A ticket that several of the pools can serve must get its offer from the first (rule K8).
	for _, p := range pools {
		if s.use(p).waiting > 0 {
			addOnce(&s.stirred, p.ID)
		}
	}
	for _, p := range pools {
		s.wake(p)
	}
}

// settleTrust fills in whether a pool believes the caller, if its definition doesn't say (rule W2).
func (t *tables) settleTrust(spec *fsmpb.Pool, old *Pool) {
	switch {
	case spec.TrustCallerGroups != nil:
	case old != nil:
		spec.TrustCallerGroups = old.TrustCallerGroups
	case t.follows(PoolsKnowWhoAsks):
		spec.TrustCallerGroups = new(false)
	}
}

// indexRules notes which groups a pool names, and whether it has limits.
func (t *tables) indexRules(d direction, p *Pool) {
	t.limits += int(d) * len(p.Limits)
	for _, name := range p.names.groups {
		updateIndex(t.groupPools, d, owned{name, p.ID})
	}
}

func (t *tables) poolsNaming(group string) (pools []*Pool) {
	ownedBy(t.groupPools, group, 0, func(id uint64) bool {
		pools = append(pools, t.poolNumbered(id))
		return true
	})
	return pools
}

// inGroups takes forgotten people out of all groups (rule R4).
func (f *forgetting) inGroups() {
	for _, g := range f.groups.rows.Values() {
		w := g.who()
		w.users = slices.DeleteFunc(slices.Clone(w.users), f.is)
		if gone := g.who().without(w); gone.len() > 0 {
			f.found = append(f.found, &fsmpb.GroupRecord{Name: g.Name, Members: gone.members(MaxMembers)})
			f.setGroup(&fsmpb.GroupRecord{Name: g.Name, Members: w.members(MaxMembers)})
		}
	}
	// Somebody may hold seats or wait under the login of an address that was just erased.
	if f.follows(PoolsKnowWhoAsks) && len(f.found) > 0 {
		f.rematch(f.pools.rows.Values(), new(fsmpb.PoolChanged))
	}
}

// Group looks up a group by name. It returns a refusal if there is none.
func (v *View) Group(name string) (*Group, *fsmpb.Refusal) {
	if g, ok := v.groups.get(name); ok {
		return g, nil
	}
	return nil, refuse(GroupNotFound, "group", fmt.Sprintf("%.64s", name))
}

// Groups returns up to limit groups in name order, starting after the given name.
func (v *View) Groups(after string, limit int) (list []*Group) {
	v.groups.rows.Ascend(after, func(name string, g *Group) bool {
		if name != after && len(list) < limit {
			list = append(list, g)
		}
		return len(list) < limit
	})
	return list
}

// PoolsNaming returns the names of the pools whose rules name a group, sorted.
func (v *View) PoolsNaming(group string) (names []string) {
	for _, p := range v.poolsNaming(group) {
		names = append(names, p.Name)
	}
	slices.Sort(names)
	return names
}

// Size returns the number of members.
func (g *Group) Size() uint64 { return sizeOf(g.who()) }
