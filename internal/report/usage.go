package report

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

func (r *reportRun) answerUsage() error {
	split := cmp.Or(r.question.SplitBy, stats.ByPool)
	usage := r.newUsage()
	subjects := map[string]stats.Point{}
	var err error
	if split == stats.ByProduct {
		err = r.visitProducts(subjects, usage.Add)
	} else {
		err = r.visitSplit(split, usage.Add)
	}
	if err != nil {
		return err
	}
	points, err := usage.Points(r.Until)
	r.Points = slices.DeleteFunc(points, func(p stats.Point) bool {
		_, end := stats.StepAround(p.From.In(usage.Zone), usage.Step)
		return !usage.SpansGaps() && r.gaps.Overlap(core.Later(p.From, r.question.From), end)
	})
	if _, end := stats.StepAround(r.From.In(usage.Zone), usage.Step); usage.Step > time.Hour && end.Before(r.Until) {
		r.noteShiftedHours("day")
	}
	for i, point := range r.Points {
		r.Points[i].Pool = cmp.Or(point.Pool, subjects[point.Product].Pool)
		r.Points[i].Units = subjects[point.Product].Units
	}
	return err
}

// answerUsageForecast needs whole days, and a pool's own size, which a sum of pools doesn't have.
func (r *reportRun) answerUsageForecast() error {
	split := stats.ByPool
	if r.question.SplitBy == stats.ByProduct {
		split = stats.ByPoolProduct
	}
	from := r.question.From
	r.question.From = from.Truncate(core.Day)
	usage := r.newUsage()
	if err := r.visitSplit(split, usage.Add); err != nil {
		return err
	}
	points, err := usage.WholeDays(r.Until)
	// A trend needs consecutive days, so only the days after the last gap in the audit trail are kept.
	r.Points = slices.DeleteFunc(points, func(p stats.Point) bool {
		return slices.ContainsFunc(r.gaps, func(gap [2]time.Time) bool { return p.From.Before(gap[1]) })
	})
	r.From = core.Later(r.From, from)
	r.Forecasts = stats.Forecasts(r.Points)
	return err
}

// newUsage returns an empty usage report, which stops the run as soon as it has too many points.
func (r *reportRun) newUsage() *stats.Usage {
	usage := &stats.Usage{
		Step:        r.question.Step(),
		SinglePoint: r.question.GroupBy == "all",
		Zone:        r.question.Calendar(),
		From:        r.question.From,
		Until:       r.endTime(r.source.Now),
	}
	onProgress := r.source.OnProgress
	r.source.OnProgress = func(percent int) error { return cmp.Or(usage.CheckSize(), onProgress(percent)) }
	return usage
}

func (r *reportRun) answerWeek() error {
	zone := r.question.Calendar()
	var hours stats.WeekSums
	if err := r.visitSplit(stats.Total, func(hour *stats.Hour) { hours.Add(hour, zone) }); err != nil {
		return err
	}
	r.Week = hours.List()
	r.noteShiftedHours("hour")
	if hours == (stats.WeekSums{}) && r.question.Product != "" {
		r.notef("there was no product %s in this period", r.question.Product)
	}
	return nil
}

// noteShiftedHours explains the rows of a zone such as India's. row is "hour" or "day".
func (r *reportRun) noteShiftedHours(row string) {
	if minute := r.Until.Truncate(time.Hour).In(r.question.Calendar()).Minute(); minute != 0 {
		r.notef("licet counts in whole UTC hours, so in this time zone each %s begins %d minutes later than shown",
			row, minute)
	}
}

// visitSplit visits the hours of each pool, of each product in a pool, of each site, or of all pools together.
func (r *reportRun) visitSplit(split string, visit func(*stats.Hour)) error {
	parts := stats.PerPool
	stored := map[string]stats.Level{stats.BySite: stats.PerSite}[split]
	if r.question.Product != "" || split == stats.ByPoolProduct {
		parts = stats.PerPoolProduct
		stored = map[string]stats.Level{stats.BySite: stats.PerSiteProduct, stats.Total: stats.PerProduct}[split]
	}
	switch {
	case split == stats.ByPool || split == stats.ByPoolProduct:
		return r.visitHours(parts, visit)
	case stored != 0 && r.question.Pool == "" && r.source.MaySeePool == nil && !r.showsSizes():
		return r.visitHours(stored, visit)
	}
	return r.visitSums(parts|stored, visit, func(part *stats.Hour) stats.Label {
		if split == stats.BySite {
			return stats.Label{Level: stored, Product: part.Product, Site: part.Site}
		}
		return stats.Label{Level: stats.PerProduct, Product: cmp.Or(part.Product, r.unitsProduct)}
	})
}

// visitProducts visits the hours of each product, and of each product that grants units, over all their pools. It
// fills in subjects with each product's units, and its pool unless it has several.
func (r *reportRun) visitProducts(subjects map[string]stats.Point, visit func(*stats.Hour)) error {
	labelOf := func(product, pool string) stats.Label {
		if product == "" {
			return stats.Label{}
		}
		earlier, known := subjects[product]
		units := cmp.Or(r.unitPools[pool].GetUnits(), earlier.Units)
		if known && earlier.Pool != pool {
			pool = ""
		}
		subjects[product] = stats.Point{Pool: pool, Units: units}
		return stats.Label{Level: stats.PerProduct, Product: product}
	}
	err := r.visitSums(stats.PerPoolProduct|stats.PerProduct, visit, func(part *stats.Hour) stats.Label {
		return labelOf(part.Product, part.Pool)
	})
	if err != nil || r.question.Product != "" || len(r.unitPools) == 0 {
		return err
	}
	return r.runSubreport(r.question.Span, r.percentDone, func(part *reportRun) error {
		return part.visitSums(stats.PerPool, visit, func(pool *stats.Hour) stats.Label {
			return labelOf(r.unitPools[pool.Pool].GetUnits(), pool.Pool)
		})
	})
}
