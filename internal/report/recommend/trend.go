package recommend

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/stats"
)

// This file adds the trend of demand to the reasons of a recommendation. Each reason is a sentence for the reader, and
// says how certain the recommendation can be.

// Demand that has changed by these factors, in either direction, lowers the certainty to medium and to low.
const moderateChangeFactor, largeChangeFactor = 1.1, 1.5

// explainTrend says how demand has changed, and what that means for the recommended seats.
func (b *builder) explainTrend() {
	trend, days := b.measureDemandTrend()
	if !trend.IsSignificant() {
		recommendsChange := b.SeatsToDrop+b.SeatsToBuy+b.seatsMoved > 0
		if recommendsChange {
			b.addReasonf(HighCertainty,
				"The numbers assume that future demand will be like past demand, with no margin for growth.")
		}
		return
	}
	certainty := HighCertainty
	switch lower, higher := min(trend.StartPeak, trend.EndPeak), max(trend.StartPeak, trend.EndPeak); {
	case higher >= largeChangeFactor*lower:
		certainty = LowCertainty
	case higher >= moderateChangeFactor*lower:
		certainty = MediumCertainty
	}
	when := fmt.Sprintf("in the last %d weeks than in the first %[1]d", trend.WeeksPerPeak)
	if trend.WeeksPerPeak == 1 {
		when = "in the last week than in the first"
	}
	if trend.GrowthPerWeek < 0 {
		b.addReasonf(certainty, "Demand is falling: its daily peak was %.0f %% lower %s. "+
			"If that lasts, you will need fewer seats.", -trend.GrowthPercent(), when)
		return
	}
	b.addReasonf(certainty, "Demand is growing: its daily peak was %.0f %% higher %s.", trend.GrowthPercent(), when)
	// Extrapolating needs a longer history than detecting a trend does.
	if days >= 2*stats.MinTrendDays {
		b.explainFutureGrowth(trend, days, certainty)
	}
}

// measureDemandTrend returns the trend of all pools together, over the whole days for which every pool's demand is
// known. If a pool has lately denied all requests, measureDemandTrend leaves out that time, and adds a reason that says
// so.
func (b *builder) measureDemandTrend() (sum stats.Trend, days int) {
	var pools [][]stats.Point
	days = b.Days
	for _, pool := range b.PoolUsages {
		from := pool.statisticsFrom
		until := b.until
		deniesAllLately := pool.Peak > 0 && pool.lastDenied.Sub(pool.lastUsed) > calc.Week
		if deniesAllLately {
			until = pool.lastUsed
			b.addReasonf(MediumCertainty, "All requests for %s after %s were denied.",
				pool.displayName(), until.Format(time.DateOnly))
		}
		if pool.wasSimulated() && pool.ShortageDenials > 0 {
			// The demand of denied users is known only for the simulated period.
			from = calc.Later(from, pool.Simulation.From)
		}
		unknown := func(p stats.Point) bool { return p.From.Before(from) || p.From.Add(calc.Day).After(until) }
		known := slices.DeleteFunc(pool.dailyDemand(), unknown)
		pools = append(pools, known)
		days = min(days, len(known))
	}
	if days >= stats.MinTrendDays {
		for _, known := range pools {
			sum = sum.Plus(stats.TrendOf(known[len(known)-days:]))
		}
	}
	return sum, days
}

// explainFutureGrowth says how many more seats will be needed if demand keeps growing as it has for the given days.
func (b *builder) explainFutureGrowth(growth stats.Trend, days int, certainty int) {
	const maxWeeksAhead = 52
	weeksAhead := min(maxWeeksAhead, stats.HorizonFactor*days/calc.DaysPerWeek)
	// Where requests can wait, the seats cover only a part of the peak.
	coveredShare := min(1, float64(b.SeatsNeeded())/growth.EndPeak)
	extraSeats := uint64(math.Ceil(coveredShare * growth.GrowthPerWeek * float64(weeksAhead)))
	b.addReasonf(certainty,
		"At that rate you will need about %s in %d weeks, which the recommendation doesn't include.",
		phrase.CountOf(extraSeats, "more "+b.SeatOrUnit), weeksAhead)
	growthUndoesDrop := b.SeatsToDrop > 0 && extraSeats >= b.SeatsToDrop
	if growthUndoesDrop && !b.PoolUsages[0].SizeUnknown {
		b.addReasonf(MediumCertainty, "So drop %ss only if you can buy them back.", b.SeatOrUnit)
	}
}
