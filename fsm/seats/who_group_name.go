package seats

import (
	"slices"

	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Since rules.GroupsHaveDirectoryNames, groups can have the names that directory services use, and case doesn't
// matter. Earlier rules may have stored groups whose names differ only in case, and those groups stay separate.

// RulesForGroupNames returns the revision that the names need, or 0 if any will do.
func RulesForGroupNames(names ...string) uint32 {
	for _, name := range names {
		validUnderOldRules := signed.CheckName("group", name) == nil
		if !validUnderOldRules && plain.CheckGroup("group", name) == nil {
			return uint32(rules.GroupsHaveDirectoryNames)
		}
	}
	return 0
}

// AcceptsGroup reports whether a name is valid for a group under the rules that the cluster has adopted.
func (t *Tables) AcceptsGroup(name string) bool {
	if t.Follows(rules.GroupsHaveDirectoryNames) {
		return plain.CheckGroup("group", name) == nil
	}
	return signed.CheckName("group", name) == nil
}

// spelling is the group's key in the index groupSpellings, which leads from a lower-case key (Owner) to the names as
// they are stored (Name).
func (g *Group) spelling() store.OwnedName {
	return store.OwnedName{Owner: groupKey(g.Customer, plain.Lower(g.Name)), Name: g.Name}
}

// FindGroup returns a customer's group, or the cluster's if customer is empty. It is nil if there is none.
func (t *Tables) FindGroup(customer, name string) *Group {
	g, ok := t.GroupTable.Get(groupKey(customer, name))
	if ok || !t.Follows(rules.GroupsHaveDirectoryNames) {
		return g
	}
	// No group has this exact spelling, so take the first one that differs only in case.
	folded := groupKey(customer, plain.Lower(name))
	first, _ := t.groupSpellings.From(store.OwnedName{Owner: folded})
	if first.Owner == folded {
		g, _ = t.GroupTable.Get(groupKey(customer, first.Name))
	}
	return g
}

// listsGroup reports whether a list of the requester's groups has the one that the pool calls name.
func (a *Requester) listsGroup(list []string, name string) bool {
	return slices.ContainsFunc(list, func(own string) bool {
		if own == name {
			return true
		}
		return equalFold(own, name) && a.Tables.isOtherSpelling(a.Pool, own, name)
	})
}

func equalFold(a, b string) bool { return len(a) == len(b) && plain.Lower(a) == plain.Lower(b) }

// isOtherSpelling reports whether own, which differs only in case from a name in a pool, means the same group.
// It doesn't if earlier rules have stored a separate group under each spelling.
func (t *Tables) isOtherSpelling(p *Pool, own, name string) bool {
	if !t.Follows(rules.GroupsHaveDirectoryNames) {
		return false
	}
	g := t.GroupIn(p, name)
	if g == nil {
		return true
	}
	twin, stored := t.GroupTable.Get(groupKey(g.Customer, own))
	return !stored || twin == g
}

// poolsNamingAnyCase returns the pools whose rules have a group's name, ignoring case.
func (t *Tables) poolsNamingAnyCase(name string) (pools []*Pool) {
	name = plain.Lower(name)
	sameName := func(k store.OwnedID) bool { return k.Owner == name }
	for k := range store.KeysWhile(t.groupPools, store.OwnedID{Owner: name}, sameName) {
		pools = append(pools, t.PoolByID(k.ID))
	}
	return pools
}

// ReindexGroups rebuilds the indexes that depend on who is in a group, after the rules for names have changed.
// It changes no row, so calling it again undoes it if the command that adopted the rules is refused.
func (t *Tables) ReindexGroups() {
	for _, p := range t.PoolTable.Rows.Values() {
		if len(p.names.groups) > 0 {
			t.reassignLanes(p)
			t.RecountLimits(p)
		}
	}
}
