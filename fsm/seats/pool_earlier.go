package seats

import (
	"math"

	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
)

// Earlier rules treated pools differently in these ways.

// maxTicketsToCheck returns how many tickets a change of their pool checks again. Earlier rules check only MaxQueue,
// although a pool can have more, because tickets with an offer don't count towards queue_limit.
func (t *Tables) maxTicketsToCheck() int {
	if !t.HasRule(rules.PoolChangesCheckAllTickets) {
		return pools.MaxQueue
	}
	return math.MaxInt
}

// skipsRecount reports whether earlier rules apply, which don't recount the limits of a pool with a stock.
func (t *Tables) skipsRecount(old, next *pools.Pool) bool {
	return (old.Stock != nil || next.Stock != nil) && !t.HasRule(rules.StockRecountsLimits)
}

// leasesToDrain is PoolLeases. Earlier rules end the same number of leases, but in the order of their users.
func (t *Tables) leasesToDrain(p *pools.Pool, limit int) []*leases.Lease {
	list := t.PoolLeases(p, limit)
	if !t.HasRule(rules.PoolsDrainByAge) {
		return t.LeasesByUser(p)[:len(list)]
	}
	return list
}

// earlierSupplyAt returns how much of a demand a pool's contracts supply at a wall time, without the timeline. It
// counts the extra seats that the last Expire command has applied.
func (t *Tables) earlierSupplyAt(p *pools.Pool, d *pools.Demand, atMs int64) (sum uint64) {
	for _, c := range d.Contracts {
		revision := c.RevisionAt(atMs)
		if revision != c && !t.HasRule(rules.SupplyFollowsAllRenewals) {
			revision = c.Next
		}
		if atMs < revision.StartMs() || atMs >= revision.EndsMs() {
			continue
		}
		purchased, _ := revision.ProductLine(d.Line)
		sum += t.partOf(p, c.Key(), d.Line, purchased.Quantity)
	}
	return min(sum, d.Wanted)
}

// EarlierShrinking is Outlook.NextShrinking before rules.EndsFollowTheTimeline. It sees only the ends of contracts.
func (t *Tables) EarlierShrinking(p *pools.Pool) (first *Shrinking) {
	if len(p.MoreContracts) == 0 {
		return nil
	}
	poolEndsMs := p.EndsMs(t.LastContract(p))
	for _, lineDemand := range t.Demands(p) {
		for _, c := range lineDemand.Contracts {
			endsMs := c.EndsMs()
			if endsMs >= poolEndsMs || first != nil && first.AtMs <= endsMs {
				continue
			}
			before := t.earlierSupplyAt(p, lineDemand, endsMs-1)
			after := t.earlierSupplyAt(p, lineDemand, endsMs)
			if after < before {
				first = &Shrinking{Contract: c.Key(), Line: lineDemand.Line, AtMs: endsMs, From: before, To: after}
			}
		}
	}
	return first
}

// earlierCompetingPools returns the pools with tickets on each of a pool's contracts, whatever their products.
func (t *Tables) earlierCompetingPools(changed *pools.Pool) (list []*pools.Pool) {
	for _, key := range changed.Contracts() {
		list = append(list, t.PoolsWithQueue(key)...)
	}
	return list
}
