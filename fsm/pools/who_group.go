package pools

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// isMemberOf reports whether a stored group lists the requester.
func (r *Requester) isMemberOf(g *groups.Group, wide person.Wide) bool {
	if r.filterHash == 0 {
		r.filterHash = store.QuickHash(person.Login(r.User))
	}
	return g.MayList(r.filterHash) && r.isAdmittedAs(g.Members.GetUsers(), wide) || r.IsAt(g.Who())
}

// IsAt reports whether w lists the requester's host or network.
func (r *Requester) IsAt(w groups.Who) bool {
	return r.onMachine(w.Machines) || r.inNetwork(w.Networks)
}

// HostGroups returns the stored groups that list the requester's host or network, sorted. In a hosted customer's pool,
// the cluster's groups count only if the pool's rules name them (rule M3).
func (r *Requester) HostGroups() (names []string) {
	t := r.Tables
	if !t.GroupsListHosts() {
		return nil
	}

	company := t.CompanyOf(t.CustomerOf(r.Pool.Contract))
	candidates := t.GroupsNearHost(company, r.Machine, r.IP)
	if company != "" {
		for _, name := range r.Pool.Lookup.Groups {
			candidates = append(candidates, t.GroupIn(r.Pool, name))
		}
	}
	for _, g := range candidates {
		if r.IsAt(g.Who()) {
			names = append(names, g.Name)
		}
	}
	return lists.SortedSet(names)
}

// GroupIn returns the group that a pool means by a name, or nil: its customer's, or else the cluster's (rule M3).
func (t *Tables) GroupIn(p *Pool, name string) (group *groups.Group) {
	if t.CustomersHaveGroups() {
		group = t.FindGroup(t.CustomerOf(p.Contract), name)
	}
	// A name that the customer has put into the pool's rules (privateGroups) never refers to a group of the cluster.
	if group == nil && !sortedContains(p.privateGroups, name) {
		group = t.FindGroup("", name)
	}
	return group
}

// GroupRefusal says why a group, which may be nil, can't be deleted or have the members next.
func (s *State) GroupRefusal(cmd *fsmpb.ChangeGroup, old *groups.Group, next groups.Who) *fsmpb.Refusal {
	if old == nil && (!cmd.Replace || cmd.Delete) {
		return refusals.New(refusals.GroupNotFound, "group", cmd.Group)
	}
	if cmd.Delete {
		// A group that is in use must stay. Otherwise a pool that excludes the group would silently allow its members.
		if pools := s.PoolsUsingGroup(old); len(pools) > 0 {
			return refusals.New(refusals.GroupInUse,
				"group", cmd.Group, "pool", pools[0].Name, "pools", int64(len(pools)))
		}
		return nil
	}
	if cmd.Customer != "" && len(s.CustomerContracts(cmd.Customer)) == 0 {
		return refusals.BadInputf("customer: no contract has the customer %.80q", cmd.Customer)
	}
	return s.groups().GroupLimitRefusal(cmd, old, next)
}

// listsGroup reports whether the requester's groups include the group that a rule of the pool names.
func (r *Requester) listsGroup(userGroups []string, nameInRule string) bool {
	t := r.Tables
	return slices.Contains(userGroups, nameInRule) || slices.ContainsFunc(userGroups, func(name string) bool {
		if !equalFold(name, nameInRule) || !t.HasRule(rules.GroupsHaveDirectoryNames) {
			return false
		}
		ruleGroup := t.GroupIn(r.Pool, nameInRule)
		if ruleGroup == nil {
			return true // no such group is stored, so there can't be two separate ones
		}
		exactMatch := t.GroupNamedExactly(ruleGroup.Customer, name)
		return exactMatch == nil || exactMatch == ruleGroup
	})
}

// equalFold doesn't depend on Unicode tables, which can differ between the nodes' builds, as strings.EqualFold does.
func equalFold(a, b string) bool { return len(a) == len(b) && plain.Lower(a) == plain.Lower(b) }

// PoolsNamingAnyCase returns the pools whose rules have a group of this name.
func (t *Tables) PoolsNamingAnyCase(name string) (pools []*Pool) {
	name = plain.Lower(name)
	sameName := func(k store.OwnedID) bool { return k.Owner == name }
	for k := range store.KeysWhile(t.groupPools, store.OwnedID{Owner: name}, sameName) {
		pools = append(pools, t.PoolByID(k.ID))
	}
	return pools
}

// ResolveTrust fills in whether a pool believes the groups that a request claims, if its definition, spec, doesn't say
// (rule W2). An existing pool keeps its setting, and a new pool believes no such claim.
func (t *Tables) ResolveTrust(spec *fsmpb.Pool, old *Pool) {
	switch {
	case spec.TrustCallerGroups != nil:
	case old != nil:
		spec.TrustCallerGroups = old.TrustCallerGroups
	case t.HasRule(rules.PoolsKnowWhoAsks):
		spec.TrustCallerGroups = new(false)
	}
}

// PoolsUsingGroup returns the pools in whose rules a name refers to this group. The name alone isn't enough, because
// the cluster and each customer can have their own "design". GroupIn returns the one that a pool means.
func (t *Tables) PoolsUsingGroup(group *groups.Group) []*Pool {
	unaffected := func(p *Pool) bool {
		return !slices.ContainsFunc(p.Lookup.Groups, func(name string) bool {
			return equalFold(name, group.Name) && t.GroupIn(p, name) == group
		})
	}
	if group.Customer != "" {
		return slices.DeleteFunc(t.CustomerPools(group.Customer), unaffected)
	}
	return slices.DeleteFunc(t.PoolsNamingAnyCase(group.Name), unaffected)
}

// PoolsNaming returns the names of the pools whose rules name a group, sorted.
func (t *Tables) PoolsNaming(g *groups.Group) []string {
	return lists.SortedSet(NamesOfPools(t.PoolsUsingGroup(g)))
}

// GroupIsNamed reports whether the rules of any pool have a group of this name, ignoring case.
func (t *Tables) GroupIsNamed(group string) bool {
	group = plain.Lower(group)
	first, _ := store.FirstFrom(t.groupPools, store.OwnedID{Owner: group})
	return first.Owner == group
}
