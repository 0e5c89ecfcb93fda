package usage

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// meterPeakOnly is meterUse before rules.MetersHaveDetails. Revision 0 meters nothing. The others record no seat hours,
// so only a new month or a new peak changes the month's row, and both are cached beside the product's counts.
func (s *State) meterPeakOnly(contract, product string, before uint64) {
	counts := s.UseOfLine(contract, product)
	if s.Meta.Rules == 0 || s.Now.WallMs < counts.CachedMonthEndMs && counts.InUse() <= counts.CachedPeak {
		return
	}
	row := s.updateMeter(&Meter{Contract: contract, Product: product}, before, counts.InUse())
	if counts.IsZero() {
		return // an unused product has no stored counts to hold the cache
	}
	counts = store.Edit(counts)
	counts.CachedMonthEndMs = MonthBegins(row.Month + 1).UnixMilli()
	counts.CachedPeak = row.Peak
	s.pools().SetLineUse(contract, product, counts)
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

// linesAtRestore is MeteredLines, except that a restore before rules.MetersFollowContracts left out dropped lines.
func (t *Tables) linesAtRestore(c *contracts.Contract) []*Meter {
	if !t.HasRule(rules.MetersFollowContracts) {
		return grantedLines(c)
	}
	return t.MeteredLines(c)
}

// uncountedEvictionsEnd stands in for Counters.UsageFromHour, which evictions didn't set before rules.Revision3. If the
// table is full, it assumes that there were some.
func (t *Tables) uncountedEvictionsEnd() int64 {
	if oldest, ok := t.usageAge.Keys.Min(); ok && t.usageIsFull() {
		return oldest.hour + 1
	}
	return 0
}
