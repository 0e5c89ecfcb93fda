package convert

import (
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/signed"
)

// UsageReport builds the usage document for a contract and a month.
func UsageReport(v *fsm.View, x *contracts.Contract, from, until time.Time) *signed.Usage {
	page := &signed.Usage{
		Cluster:  v.ClusterID(),
		Contract: x.Doc.ID,
		From:     from,
		Until:    until,
		Products: map[string]signed.ProductUsage{},
	}
	page.Areas = map[string]signed.AreaUsage{}
	for _, m := range v.Metered(x, base.MonthOf(from), until) {
		if product, ok := m.UnitsOf(); ok {
			// This row comes after that of the product's seats.
			x := page.Products[product]
			x.PeakUnits, x.UnitSeconds = m.Peak, m.SeatMs/1000
			page.Products[product] = x
		} else if m.Area {
			page.Areas[m.Product] = signed.AreaUsage{Peak: m.Peak, Overdraft: m.Overdraft}
		} else {
			page.Products[m.Product] = signed.ProductUsage{
				Peak:            m.Peak,
				Overdraft:       m.Overdraft,
				SeatSeconds:     m.SeatMs / 1000,
				EarlyReturns:    m.EarlyReturns,
				ReturnedSeconds: m.ReturnedSeconds,
				FreedDark:       m.FreedDark,
			}
		}
	}
	productUse := func(x signed.ProductUsage) []uint64 { return []uint64{x.Overdraft, x.Peak} }
	areaUse := func(x signed.AreaUsage) []uint64 { return []uint64{x.Overdraft, x.Peak} }
	keepMostUsed(page.Products, signed.MaxProducts, productUse)
	keepMostUsed(page.Areas, signed.MaxAreas, areaUse)
	switch since, ok := v.DetailedSince(); {
	case !ok || !since.Before(until):
		page = page.Plain()
	case since.After(from):
		page.DetailedFrom = new(since.Truncate(time.Second))
	default:
		page.DetailedFrom = &from
	}
	// Released verifiers reject unknown fields, so one field reports both kinds of setback.
	for _, back := range v.ClockSetbacks().InMonth(base.MonthOf(from)) {
		page.SetBack = new(time.UnixMilli(back.ToMs).UTC().Truncate(time.Second))
	}
	if back := v.Setback(); back != nil {
		if at := time.UnixMilli(back.WallMs).UTC().Truncate(time.Second); !at.Before(from) && at.Before(until) {
			page.SetBack = &at
		}
	}
	return page
}

// keepMostUsed drops the least used lines of a usage report until verifiers accept their number.
// Several revisions together can have more lines than one contract may have.
func keepMostUsed[T any](lines map[string]T, most int, use func(T) []uint64) {
	names := slices.Sorted(maps.Keys(lines))
	slices.SortStableFunc(names, func(a, b string) int { return slices.Compare(use(lines[b]), use(lines[a])) })
	for _, name := range names[min(most, len(names)):] {
		delete(lines, name)
	}
}
