package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A pool's restrictions, reservations and limits can name groups of users and hosts. If Ann moves from the group
// "design" to "sales", her seats count towards other limits. Her ticket (queued request) may match another reservation,
// or be excluded from the pool. This file finds the pools that use a group, and updates them after such a change. It
// also sets the default for whether a request may name its own groups.

// RematchGroups updates the limits, reservations and queues of pools after the members of their groups have changed. It
// lists the tickets that it ends in result.
//
// It makes no offers of seats, but marks the contracts and pools whose queues are served at the end of the command.
// Only in old log entries, from before rules.QueuesAreServedLast, does WakePool serve them at once.
func (s *State) RematchGroups(pools []*Pool, result *fsmpb.PoolChanged) {
	// Pools can compete for seats, so all indexes must be right before any ticket is served.
	for _, p := range pools {
		s.reassignLanes(p) // indexes each ticket under the reservation that it matches now
		s.RecountLimits(p)
		s.MarkContractsChanged(p.Contracts()...)
	}
	for _, p := range pools {
		s.DropImpossibleTickets(p, result)
		s.widenQueue(p) // adds the tickets that name no pool, if this pool can now serve them
	}
	// Mark all waiting pools as changed before waking any, because a ticket that several of them can serve must get
	// its offer from the first (rule K8).
	for _, p := range pools {
		if s.UseOf(p).Waiting > 0 {
			lists.AddOnce(&s.changedPools, p.ID)
		}
	}
	for _, p := range pools {
		s.WakePool(p) // does nothing under today's rules
	}
}

// ResolveTrust fills in whether a pool believes a request that says "I am in design", if its new definition, spec,
// doesn't say (rule W2). An existing pool (old) keeps its setting, and a new pool believes no such claim. In log
// entries from before rules.PoolsKnowWhoAsks, the setting stays nil, which counts as true.
func (t *Tables) ResolveTrust(spec *fsmpb.Pool, old *Pool) {
	switch {
	case spec.TrustCallerGroups != nil:
		// Keep the explicit setting.
	case old != nil:
		spec.TrustCallerGroups = old.TrustCallerGroups
	case t.HasRule(rules.PoolsKnowWhoAsks):
		spec.TrustCallerGroups = new(false)
	}
}

// indexAccessRules adds a pool to the index by group name and to the count of limits if d is 1, and removes it if d is
// -1.
func (t *Tables) indexAccessRules(d store.Direction, p *Pool) {
	t.LimitCount += int(d) * len(p.Limits)
	for _, name := range p.lookup.groups {
		store.UpdateIndex(&t.groupPools, d, store.OwnedID{Owner: plain.Lower(name), ID: p.ID})
	}
}

// poolsUsingGroup returns the pools in whose rules a name refers to this group. The name alone isn't enough, because
// the cluster and each customer can have their own "design". GroupIn returns the one that a pool means.
func (t *Tables) poolsUsingGroup(group *Group) []*Pool {
	unaffected := func(p *Pool) bool {
		return !slices.ContainsFunc(p.lookup.groups, func(name string) bool {
			return equalFold(name, group.Name) && t.GroupIn(p, name) == group
		})
	}
	if group.Customer != "" {
		return slices.DeleteFunc(t.CustomerPools(group.Customer), unaffected)
	}
	return slices.DeleteFunc(t.poolsNamingAnyCase(group.Name), unaffected)
}

// PoolsNaming returns the names of the pools whose rules name a group, sorted.
func (t *Tables) PoolsNaming(g *Group) []string {
	return lists.SortedSet(namesOfPools(t.poolsUsingGroup(g)))
}

// GroupIsNamed reports whether the rules of any pool have a group of this name, ignoring case.
func (t *Tables) GroupIsNamed(group string) bool {
	group = plain.Lower(group)
	// The index has a key for each group name (Owner) and pool. FirstFrom returns the first key at or after its
	// argument.
	first, _ := t.groupPools.FirstFrom(store.OwnedID{Owner: group})
	return first.Owner == group
}
