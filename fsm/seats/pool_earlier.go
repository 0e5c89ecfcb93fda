package seats

import (
	"math"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Earlier rules treated pools and their usage statistics differently in these ways.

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

// earlierSupplyAt returns how much of a demand a pool's contracts supply at a wall time, without the timeline. It
// counts the extra seats that the last Expire command has applied.
func (t *Tables) earlierSupplyAt(p *Pool, d *demand, atMs int64) (sum uint64) {
	for _, c := range d.contracts {
		revision := c.RevisionAt(atMs)
		if revision != c && !t.HasRule(rules.SupplyFollowsAllRenewals) {
			revision = c.Next
		}
		if atMs < revision.StartMs() || atMs >= revision.EndsMs() {
			continue
		}
		purchased, _ := revision.ProductLine(d.line)
		sum += t.partOf(p, c.Key(), d.line, purchased.Quantity)
	}
	return min(sum, d.wanted)
}

// meterPeakOnly is meterUse before rules.MetersHaveDetails. Revision 0 meters nothing. The others record no seat hours,
// so only a new month or a new peak changes the month's row, and both are cached beside the product's counts.
func (s *State) meterPeakOnly(contract, product string, before uint64) {
	counts := s.UseOfLine(contract, product)
	if s.Meta.Rules == 0 || s.Now.WallMs < counts.CachedMonthEndMs && counts.inUse() <= counts.CachedPeak {
		return
	}
	row := s.updateMeter(&Meter{Contract: contract, Product: product}, before, counts.inUse())
	if counts.isZero() {
		return // an unused product has no stored counts to hold the cache
	}
	counts = store.Edit(counts)
	counts.CachedMonthEndMs = MonthBegins(row.Month + 1).UnixMilli()
	counts.CachedPeak = row.Peak
	s.setLineUse(contract, product, counts)
}

// overdraftAtPeak measures the overdraft only at a new peak, as before rules.MetersFollowContracts.
func overdraftAtPeak(c *contracts.Contract, line, row *Meter, before, after uint64) uint64 {
	switch {
	case row == nil:
		return line.overdraftOf(c, max(before, after))
	case after > row.Peak:
		return line.overdraftOf(c, after)
	}
	return 0
}

// linesAtRestore is meteredLines, except that a restore before rules.MetersFollowContracts left out dropped lines.
func (t *Tables) linesAtRestore(c *contracts.Contract) []*Meter {
	if !t.HasRule(rules.MetersFollowContracts) {
		return grantedLines(c)
	}
	return t.meteredLines(c)
}

// uncountedEvictionsEnd stands in for Counters.UsageFromHour, which evictions didn't set before rules.Revision3. If the
// table is full, it assumes that there were some.
func (t *Tables) uncountedEvictionsEnd() int64 {
	if oldest, ok := t.usageAge.Keys.Min(); ok && t.usageIsFull() {
		return oldest.hour + 1
	}
	return 0
}

// EarlierShrinking is Outlook.NextShrinking before rules.EndsFollowTheTimeline. It sees only the ends of contracts.
func (t *Tables) EarlierShrinking(p *Pool) (first *Shrinking) {
	if len(p.MoreContracts) == 0 {
		return nil
	}
	poolEndsMs := p.endsMs(t.LastContract(p))
	for _, lineDemand := range t.demands(p) {
		for _, c := range lineDemand.contracts {
			endsMs := c.EndsMs()
			if endsMs >= poolEndsMs || first != nil && first.AtMs <= endsMs {
				continue
			}
			before := t.earlierSupplyAt(p, lineDemand, endsMs-1)
			after := t.earlierSupplyAt(p, lineDemand, endsMs)
			if after < before {
				first = &Shrinking{Contract: c.Key(), Line: lineDemand.line, AtMs: endsMs, From: before, To: after}
			}
		}
	}
	return first
}
