package report

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// Demand that has changed by these factors, in either direction, lowers the certainty to medium and to low.
const someChange, greatChange = 1.1, 1.5

// demandTrend returns the trend of all pools together, over the whole days for which the demand of each is known.
func (b *builder) demandTrend() (sum trend, days int) {
	var pools [][]Point
	days = b.Days
	for _, pool := range b.poolUsages {
		from := pool.since
		until := b.until
		if pool.Peak > 0 && pool.lastDenied.Sub(pool.lastUsed) > week {
			until = pool.lastUsed
			b.addReasonf(mediumCertainty, "All requests for %s after %s were denied.", pool.title(), until.Format(time.DateOnly))
		}
		if pool.Trial != nil && pool.Refusals > 0 {
			from = later(from, pool.Trial.From)
		}
		unknown := func(p Point) bool { return p.From.Before(from) || p.From.Add(day).After(until) }
		known := slices.DeleteFunc(pool.dailyDemand(), unknown)
		pools = append(pools, known)
		days = min(days, len(known))
	}
	if days >= minDays {
		for _, known := range pools {
			sum = sum.plus(trendOf(known[len(known)-days:]))
		}
	}
	return sum, days
}

// explainTrend says how demand has changed, and what that means for the recommended seats.
func (b *builder) explainTrend() {
	growth, days := b.demandTrend()
	if !growth.isSignificant() {
		if b.Drop+b.Buy+b.moved > 0 {
			b.addReasonf(highCertainty, "The numbers assume that future demand will be like past demand, with no margin for growth.")
		}
		return
	}
	level := highCertainty
	switch lower, higher := min(growth.first, growth.last), max(growth.first, growth.last); {
	case higher >= greatChange*lower:
		level = lowCertainty
	case higher >= someChange*lower:
		level = mediumCertainty
	}
	when := fmt.Sprintf("in the last %d weeks than in the first %[1]d", growth.weeks)
	if growth.weeks == 1 {
		when = "in the last week than in the first"
	}
	if growth.perWeek < 0 {
		b.addReasonf(level, "Demand is falling: its daily peak was %.0f %% lower %s. "+
			"If that lasts, you will need fewer seats.", -growth.percent(), when)
		return
	}
	b.addReasonf(level, "Demand is growing: its daily peak was %.0f %% higher %s.", growth.percent(), when)
	if days < 2*minDays {
		return
	}
	weeksAhead := min(52, horizonFactor*days/daysPerWeek)
	// Where requests can wait, the seats cover only a part of the peak.
	covered := min(1, float64(b.Needed())/growth.last)
	more := uint64(math.Ceil(covered * growth.perWeek * float64(weeksAhead)))
	b.addReasonf(level, "At that rate you will need about %s in %d weeks, which the recommendation doesn't include.",
		countOf(more, "more "+b.measure), weeksAhead)
	if b.Drop > 0 && more >= b.Drop && !b.poolUsages[0].assumedSize {
		b.addReasonf(mediumCertainty, "So drop %ss only if you can buy them back.", b.measure)
	}
}
