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
func UsageReport(v *fsm.View, contract *contracts.Contract, from, until time.Time) *signed.Usage {
	report := &signed.Usage{
		Cluster:  v.ClusterID(),
		Contract: contract.Doc.ID,
		From:     from,
		Until:    until,
		Products: map[string]signed.ProductUsage{},
	}
	report.Areas = map[string]signed.AreaUsage{}
	for _, metered := range v.Metered(contract, base.MonthOf(from), until) {
		if product, ok := metered.UnitsOf(); ok {
			// A product's units are metered separately, and listed after its seats. Add them to the same line.
			usage := report.Products[product]
			usage.PeakUnits = metered.Peak
			usage.UnitSeconds = metered.SeatMs / 1000
			report.Products[product] = usage
		} else if metered.Area {
			report.Areas[metered.Product] = signed.AreaUsage{Peak: metered.Peak, Overdraft: metered.Overdraft}
		} else {
			report.Products[metered.Product] = signed.ProductUsage{
				Peak:            metered.Peak,
				Overdraft:       metered.Overdraft,
				SeatSeconds:     metered.SeatMs / 1000,
				EarlyReturns:    metered.EarlyReturns,
				ReturnedSeconds: metered.ReturnedSeconds,
				FreedDark:       metered.FreedDark,
			}
		}
	}
	// Lines are ranked by their overdraft, and then by their peak.
	productUse := func(x signed.ProductUsage) []uint64 { return []uint64{x.Overdraft, x.Peak} }
	areaUse := func(x signed.AreaUsage) []uint64 { return []uint64{x.Overdraft, x.Peak} }
	keepMostUsed(report.Products, signed.MaxProducts, productUse)
	keepMostUsed(report.Areas, signed.MaxAreas, areaUse)
	// The report has details only for the part of the month in which the cluster recorded them.
	since, ok := v.DetailedSince()
	switch {
	case !ok || !since.Before(until):
		report = report.Plain()
	case since.After(from):
		report.DetailedFrom = new(since.Truncate(time.Second))
	default:
		report.DetailedFrom = &from
	}
	// SetBack reports that either the cluster's clock or its data was set back. The two cases share a field,
	// because released verifiers reject unknown fields.
	for _, setback := range v.ClockSetbacks().InMonth(base.MonthOf(from)) {
		report.SetBack = new(time.UnixMilli(setback.ToMs).UTC().Truncate(time.Second))
	}
	if setback := v.Setback(); setback != nil {
		if at := time.UnixMilli(setback.WallMs).UTC().Truncate(time.Second); !at.Before(from) && at.Before(until) {
			report.SetBack = &at
		}
	}
	return report
}

// keepMostUsed drops the least used lines of a usage report until verifiers accept their number.
// Several revisions together can have more lines than one contract may have.
func keepMostUsed[T any](lines map[string]T, maximum int, use func(T) []uint64) {
	names := slices.Sorted(maps.Keys(lines))
	slices.SortStableFunc(names, func(a, b string) int { return slices.Compare(use(lines[b]), use(lines[a])) })
	for _, name := range names[min(maximum, len(names)):] {
		delete(lines, name)
	}
}
