package seats

import (
	"github.com/licet/licet/fsm/store"
)

// meterPeakOnly updates a product's monthly statistics under the rules before rules.MetersHaveDetails. before is the
// number of seats that were in use before the change.
//
// These rules record no seat hours, so only a new month or a new peak changes the month's row. To save looking up the
// row, the month's end and peak are cached beside the product's counts of seats.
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
