package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

// This file finds groups by name, whatever its case (rule W2). Earlier revisions may have stored
// twins: groups whose names differ only in case. Each twin is still found by its exact name.

// CheckGroup validates the name of a group.
func CheckGroup(field, name string) error { return plain.CheckGroup(field, name) }

// rulesForGroupNames returns the revision that the names need, or 0 if any will do.
func rulesForGroupNames(names ...string) uint32 {
	for _, name := range names {
		if signed.CheckName("group", name) != nil && CheckGroup("group", name) == nil {
			return uint32(GroupsHaveDirectoryNames)
		}
	}
	return 0
}

// AcceptsGroup reports whether a name is valid for a group under the rules that the cluster has adopted.
func (t *tables) AcceptsGroup(name string) bool {
	if t.follows(GroupsHaveDirectoryNames) {
		return CheckGroup("group", name) == nil
	}
	return signed.CheckName("group", name) == nil
}

// spelling is the group's key in the index groupSpellings.
func (g *Group) spelling() ownedName { return ownedName{groupKey(g.Customer, lower(g.Name)), g.Name} }

// findGroup returns a customer's group, or the cluster's if customer is empty. It is nil if there is none.
func (t *tables) findGroup(customer, name string) *Group {
	g, ok := t.groups.get(groupKey(customer, name))
	if ok || !t.follows(GroupsHaveDirectoryNames) {
		return g
	}
	folded := groupKey(customer, lower(name))
	first, _ := t.groupSpellings.from(ownedName{owner: folded})
	if first.owner == folded {
		g, _ = t.groups.get(groupKey(customer, first.name))
	}
	return g
}

// claims reports whether a list of the asker's groups has the one that the pool calls name.
func (a *asker) claims(list []string, name string) bool {
	return slices.ContainsFunc(list, func(own string) bool {
		return own == name || equalFold(own, name) && a.t.isOtherSpelling(a.p, own, name)
	})
}

func equalFold(a, b string) bool { return len(a) == len(b) && lower(a) == lower(b) }

// isOtherSpelling reports whether own, which differs only in case from a name in a pool, means the same group.
func (t *tables) isOtherSpelling(p *Pool, own, name string) bool {
	if !t.follows(GroupsHaveDirectoryNames) {
		return false
	}
	g := t.GroupIn(p, name)
	if g == nil {
		return true
	}
	twin, stored := t.groups.get(groupKey(g.Customer, own))
	return !stored || twin == g
}

// poolsSpelling returns the pools whose rules have a group's name in any case.
func (t *tables) poolsSpelling(name string) (pools []*Pool) {
	name = lower(name)
	for k := range keysWhile(t.groupPools, owned{owner: name}, func(k owned) bool { return k.owner == name }) {
		pools = append(pools, t.poolNumbered(k.id))
	}
	return pools
}

// reindexGroups rebuilds the indexes that depend on who is in a group, after the rules for names have changed.
// It changes no row, so calling it again undoes it if the command that adopted the rules is refused.
func (t *tables) reindexGroups() {
	for _, p := range t.pools.rows.Values() {
		if len(p.names.groups) > 0 {
			t.relane(p)
			t.recount(p)
		}
	}
}
