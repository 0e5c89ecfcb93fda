package seats

import (
	"github.com/licet/licet/fsm/store"
)

// meterPeakOnly is meterUse for the older rules without seat hours, under which only a new month or a new peak changes
// the row. To save looking up the row, it caches the month's end and peak beside the product's counts of seats.
func (s *State) meterPeakOnly(contract, product string, before uint64) {
	counts := s.UseOfLine(contract, product)
	if s.Now.WallMs < counts.CachedMonthEndMs && counts.inUse() <= counts.CachedPeak {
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
