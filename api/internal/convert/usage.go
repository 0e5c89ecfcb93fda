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
		Areas:    map[string]signed.AreaUsage{},
	}
	addMeteredLines(report, v, contract)
	// Lines are ranked by their overdraft, and then by their peak.
	productUse := func(x signed.ProductUsage) []uint64 { return []uint64{x.Overdraft, x.Peak} }
	areaUse := func(x signed.AreaUsage) []uint64 { return []uint64{x.Overdraft, x.Peak} }
	keepMostUsed(report.Products, signed.MaxProducts, productUse)
	keepMostUsed(report.Areas, signed.MaxAreas, areaUse)
	// The report has details only for the part of the month in which the cluster recorded them.
	since, ok := v.DetailedSince()
	switch {
	case !ok || !since.Before(until):
		report = report.Plain() // drops the details
	case since.After(from):
		report.DetailedFrom = new(since.Truncate(time.Second))
	default:
		report.DetailedFrom = &from
	}
	markUsageSetback(report, v, from, until)
	return report
}

// addMeteredLines adds a line for each product, and for each area of named users, that was metered in the month.
func addMeteredLines(report *signed.Usage, v *fsm.View, contract *contracts.Contract) {
	for _, metered := range v.Metered(contract, base.MonthOf(report.From), report.Until) {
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
				FreedDark:       metered.FreedSiteDown,
			}
		}
	}
}

// markUsageSetback sets report.SetBack if the month's numbers may be wrong, because the cluster's clock was set back or
// the cluster went back to an older state. The two cases share a field, because released verifiers reject unknown
// fields. The last clock setback is reported, unless the state went back too.
func markUsageSetback(report *signed.Usage, v *fsm.View, from, until time.Time) {
	for _, setback := range v.ClockSetbacks().InMonth(base.MonthOf(from)) {
		report.SetBack = new(time.UnixMilli(setback.ToMs).UTC().Truncate(time.Second))
	}
	if stateSetback := v.DataRollback(); stateSetback != nil {
		at := time.UnixMilli(stateSetback.WallMs).UTC().Truncate(time.Second)
		if !at.Before(from) && at.Before(until) {
			report.SetBack = &at
		}
	}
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
