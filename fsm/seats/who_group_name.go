package seats

import (
	"slices"

	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file matches the names of user groups. Once a cluster has adopted rules.GroupsHaveDirectoryNames, names may
// contain spaces and accents, and case doesn't matter: "CAD" and "cad" are the same group. But a cluster may have
// stored both under earlier rules. Those two groups then stay separate.

// RulesForGroupNames returns the revision of the state machine's rules that a command with these group names needs. It
// returns 0 if the revision makes no difference, because each name is valid under the old rules, or invalid under both.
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
	if t.HasRule(rules.GroupsHaveDirectoryNames) {
		return plain.CheckGroup("group", name) == nil
	}
	return signed.CheckName("group", name) == nil
}

// spellingKey returns the group's entry in groupSpellings, the index that finds groups regardless of case. For a group
// "CAD", Owner is the table key for "cad", and Name is "CAD".
func (g *Group) spellingKey() store.OwnedName {
	return store.OwnedName{Owner: groupKey(g.Customer, plain.Lower(g.Name)), Name: g.Name}
}

// FindGroup returns a customer's group, or the cluster's if customer is empty. It is nil if there is none.
func (t *Tables) FindGroup(customer, name string) *Group {
	g, ok := t.GroupTable.Get(groupKey(customer, name))
	if ok || !t.HasRule(rules.GroupsHaveDirectoryNames) {
		return g
	}
	// No group has this exact spelling, so take the first one that differs only in case.
	lowerKey := groupKey(customer, plain.Lower(name))
	first, _ := t.groupSpellings.FirstFrom(store.OwnedName{Owner: lowerKey})
	if first.Owner == lowerKey {
		g, _ = t.GroupTable.Get(groupKey(customer, first.Name))
	}
	return g
}

// listsGroup reports whether the requester's groups include the group that a rule of the pool names.
func (r *Requester) listsGroup(userGroups []string, nameInRule string) bool {
	return slices.ContainsFunc(userGroups, func(userGroup string) bool {
		if userGroup == nameInRule {
			return true
		}
		return equalFold(userGroup, nameInRule) && r.Tables.spellSameGroup(r.Pool, userGroup, nameInRule)
	})
}

// equalFold compares names regardless of case. Unlike strings.EqualFold, it doesn't depend on Unicode tables, which can
// differ between the nodes' builds.
func equalFold(a, b string) bool { return len(a) == len(b) && plain.Lower(a) == plain.Lower(b) }

// spellSameGroup reports whether two names that differ only in case mean the same group in a pool.
func (t *Tables) spellSameGroup(p *Pool, userGroup, nameInRule string) bool {
	if !t.HasRule(rules.GroupsHaveDirectoryNames) {
		return false
	}
	ruleGroup := t.GroupIn(p, nameInRule)
	if ruleGroup == nil {
		return true // no such group is stored, so there can't be two separate ones
	}
	exactMatch, stored := t.GroupTable.Get(groupKey(ruleGroup.Customer, userGroup))
	areSeparate := stored && exactMatch != ruleGroup
	return !areSeparate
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

// ReindexGroups works out again which reservations and limits apply to whom, in every pool that names a group. It runs
// when the cluster adopts rules.GroupsHaveDirectoryNames. It changes only derived data, so if the adoption is rolled
// back, a second call restores the earlier state.
func (t *Tables) ReindexGroups() {
	for _, p := range t.PoolTable.Rows.Values() {
		if len(p.lookup.groups) > 0 {
			t.reassignLanes(p)
			t.RecountLimits(p)
		}
	}
}
