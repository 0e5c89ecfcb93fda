package queue

import (
	"slices"

	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// ReindexAccessRules works out again which reservations, limits and lanes apply to whom, when the cluster adopts a rule
// that changes this. It changes only derived data, so a second call undoes it after a rollback.
func (s *State) ReindexAccessRules() {
	for _, p := range s.PoolTable().Values() {
		if len(p.Lookup.Groups)+len(p.Limits) > 0 || p.Lookup.Reserved > 0 || p.HasResources() {
			s.ReassignLanes(p)
			s.RecountLimits(p)
		}
	}
}

// maxMembersLookedUp is the most members whose leases and tickets PoolsUsedBy looks up. For a larger change, it is
// cheaper to update all pools.
const maxMembersLookedUp = 256

// PoolsUsedBy deletes the pools from a list in which none of some members can have a lease or get a ticket.
func (t *Tables) PoolsUsedBy(members groups.Who, candidates []*pools.Pool) []*pools.Pool {
	areFewUsers := members.Len() == len(members.Users) && members.Len() <= maxMembersLookedUp
	if len(candidates) == 0 || !areFewUsers || !t.HasRule(rules.CommandsReachFewTickets) {
		return candidates
	}

	used := map[uint64]bool{}
	for _, login := range lists.SortedSet(lists.Map(members.Users, person.Login)) {
		if len(t.poolsWithTicketsOf(login)) > 0 {
			return candidates // a ticket that named no pool may enter any of them
		}
		for l := range t.LeasesByLogin(login, 0) {
			used[l.PoolID] = true
		}
	}
	return slices.DeleteFunc(candidates, func(p *pools.Pool) bool {
		if p.Lookup.Reserved > 0 {
			return !used[p.ID] && !t.hasHoldings(p) // a shared seat may count for a user who has left it (rule P7)
		}
		return len(p.Limits) == 0 || !used[p.ID]
	})
}

func (t *Tables) hasHoldings(p *pools.Pool) bool {
	inPool := func(x holdingPlace) bool { return x.PoolKey.Pool == p.ID }
	for range store.KeysWhile(t.holdingPlaces, holdingPlace{PoolKey: leases.PoolKey{Pool: p.ID}}, inPool) {
		return true
	}
	return false
}
