package report

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// This file makes the reports that are based on the hourly statistics. Each answer method fills in the Answer that the
// reportRun embeds. A point is one line of a report, such as a pool's usage on one day.

// answerUsage makes the report "usage".
func (r *reportRun) answerUsage() error {
	from := r.question.From
	usage, err := r.collectUsageFrom(from)
	if err != nil {
		return err
	}
	r.Points, err = usage.Points(r.Until)
	if !usage.SinglePoint {
		// Leave out the hours or days for which audit entries are missing.
		r.Points = slices.DeleteFunc(r.Points, func(point stats.Point) bool {
			return r.gaps.Overlap(calc.Later(point.From, from), point.From.Add(usage.Step))
		})
	}
	return err
}

// answerUsageForecast makes the report "forecast", which is based on the usage of whole days.
func (r *reportRun) answerUsageForecast() error {
	usage, err := r.collectUsageFrom(r.question.From.Truncate(calc.Day))
	if err != nil {
		return err
	}
	r.Points, err = usage.WholeDays(r.Until)
	// A trend needs consecutive days, so only the days after the last gap in the audit trail are kept.
	for _, gap := range r.gaps {
		gapEnd := gap[1]
		r.Points = slices.DeleteFunc(r.Points, func(p stats.Point) bool { return p.From.Before(gapEnd) })
	}
	r.From = calc.Later(r.From, r.question.From)
	r.Forecasts = stats.Forecasts(r.Points)
	return err
}

// collectUsageFrom reads the hourly statistics, either for each pool, product or site, or as one total.
func (r *reportRun) collectUsageFrom(from time.Time) (*stats.Usage, error) {
	usage := &stats.Usage{
		Step:        r.question.Step(),
		SinglePoint: r.question.GroupBy == "all",
		Until:       r.endTime(r.source.Now),
	}
	// Check the size after every step, so that a report with too many rows stops early.
	onProgress := r.source.OnProgress
	r.source.OnProgress = func(percent int) error { return cmp.Or(usage.CheckSize(), onProgress(percent)) }
	if split := cmp.Or(stats.Split(r.question.SplitBy), stats.ByPool); split != stats.Total {
		return usage, r.visitHours(from, split.Level(), usage.Add)
	}
	sums, err := r.sumHours()
	for _, hour := range sums {
		usage.Add(hour)
	}
	return usage, err
}

// answerWeek makes the report "week", which shows the usage in each hour of a typical week.
func (r *reportRun) answerWeek() error {
	sums, err := r.sumHours()
	if err != nil {
		return err
	}
	zone := cmp.Or(r.question.Zone, time.UTC)
	var hours stats.WeekSums
	for _, hour := range sums {
		hours.Add(hour, zone)
	}
	r.Week = hours.List()
	if minute := r.Until.Truncate(time.Hour).In(zone).Minute(); minute != 0 {
		r.notef("licet counts in whole UTC hours, so in %s each hour begins %d minutes later than shown", zone, minute)
	}
	if len(sums) == 0 && r.question.Product != "" {
		r.notef("there was no product %s in this period", r.question.Product)
	}
	return nil
}

// sumHours adds up the chosen pools or products for each hour of UTC, in order of time.
func (r *reportRun) sumHours() ([]*stats.Hour, error) {
	sums := map[int64]*stats.Hour{}
	err := r.visitHours(r.question.From, r.levelToSum(), func(hour *stats.Hour) {
		start := hour.From.Truncate(time.Hour).Unix()
		sum := sums[start]
		if sum == nil {
			// If the user asked about units, such as "credits", their name is in r.unitsProduct instead.
			product := cmp.Or(r.question.Product, r.unitsProduct)
			sum = &stats.Hour{
				Label:   stats.Label{Level: stats.PerProduct, Product: product},
				From:    hour.From,
				StaleMs: hour.StaleMs,
			}
			sums[start] = sum
		}
		addHourToSum(sum, hour)
	})
	return slices.SortedFunc(maps.Values(sums), func(a, b *stats.Hour) int { return a.From.Compare(b.From) }), err
}

// levelToSum says whether sumHours adds up the stored statistics of pools or those of products.
func (r *reportRun) levelToSum() stats.Level {
	// A product's statistics include all of its pools, even those that the user hasn't chosen or may not see.
	onlySomePools := r.question.Pool != "" || r.source.MaySeePool != nil
	usageOfAllProducts := r.question.Product == "" && r.question.Kind == "usage"
	if onlySomePools || usageOfAllProducts {
		return stats.PerPool
	}
	return stats.PerProduct
}

// addHourToSum adds the statistics of one pool or product to the sum for the same hour.
func addHourToSum(sum, hour *stats.Hour) {
	if hour.From.Before(sum.From) {
		sum.From = hour.From
	}
	sum.To = calc.Later(sum.To, hour.To)
	if !hour.Deleted {
		sum.Size += hour.Size
	}
	// StaleMs is the time without data from a monitored server. The sum lacks data only while all of its parts do.
	sum.StaleMs = min(sum.StaleMs, hour.StaleMs)
	sum.SeatMs += hour.SeatMs
	sum.Peak += hour.Peak
	sum.Denials += hour.Denials
}
