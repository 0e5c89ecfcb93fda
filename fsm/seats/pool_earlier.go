package seats

import (
	"math"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/rules"
)

// Earlier rules treated pools differently in these ways, and old log entries must replay with the same results.

// maxTicketsToCheck returns how many tickets a change of their pool checks again. Earlier rules check only MaxQueue,
// although a pool can have more, because tickets with an offer don't count towards queue_limit.
func (t *Tables) maxTicketsToCheck() int {
	if !t.HasRule(rules.PoolChangesCheckAllTickets) {
		return MaxQueue
	}
	return math.MaxInt
}

// skipsRecount reports whether earlier rules apply, which don't recount the limits of a pool with a stock.
func (t *Tables) skipsRecount(old, next *Pool) bool {
	return (old.Stock != nil || next.Stock != nil) && !t.HasRule(rules.StockRecountsLimits)
}

// leasesToDrain is PoolLeases. Earlier rules end the same number of leases, but in the order of their users.
func (t *Tables) leasesToDrain(p *Pool, limit int) []*Lease {
	leases := t.PoolLeases(p, limit)
	if !t.HasRule(rules.PoolsDrainByAge) {
		return t.leasesByUser(p)[:len(leases)]
	}
	return leases
}

// revisionAt is c.RevisionAt. Earlier rules look only at the first pending revision.
func (t *Tables) revisionAt(c *contracts.Contract, atMs int64) *contracts.Contract {
	revision := c.RevisionAt(atMs)
	if revision != c && !t.HasRule(rules.SupplyFollowsAllRenewals) {
		return c.Next
	}
	return revision
}
