package report

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// Demand that has changed by these factors, in either direction, lowers the certainty to medium and to low.
const someChange, greatChange = 1.1, 1.5

// trend adds up the pools, over the whole days for which the demand of all of them is known.
func (j *judgement) trend() (sum trend, days int) {
	var pools [][]Point
	days = j.Days
	for _, x := range j.pools {
		from := x.since
		until := j.until
		if x.Peak > 0 && x.lastDenied.Sub(x.lastUsed) > week*day {
			until = x.lastUsed
			j.because(medium, "All requests for %s after %s were denied.", x.title(), until.Format(time.DateOnly))
		}
		if x.Trial != nil && x.Refusals > 0 {
			from = later(from, x.Trial.From)
		}
		unknown := func(p Point) bool { return p.From.Before(from) || p.From.Add(day).After(until) }
		known := slices.DeleteFunc(x.dailyDemand(), unknown)
		pools = append(pools, known)
		days = min(days, len(known))
	}
	if days >= leastDays {
		for _, known := range pools {
			sum = sum.plus(trendOf(known[len(known)-days:]))
		}
	}
	return sum, days
}

// weighTrend says how demand has changed, and what that means for the recommended seats.
func (j *judgement) weighTrend() {
	t, days := j.trend()
	if !t.isClear() {
		if j.Drop+j.Buy+j.moved > 0 {
			j.because(high, "The numbers assume that future demand will be like past demand, with no margin for growth.")
		}
		return
	}
	level := high
	switch lower, higher := min(t.first, t.last), max(t.first, t.last); {
	case higher >= greatChange*lower:
		level = low
	case higher >= someChange*lower:
		level = medium
	}
	when := fmt.Sprintf("in the last %d weeks than in the first %[1]d", t.weeks)
	if t.weeks == 1 {
		when = "in the last week than in the first"
	}
	if t.perWeek < 0 {
		j.because(level, "Demand is falling: its daily peak was %.0f %% lower %s. "+
			"If that lasts, you will need fewer seats.", -t.percent(), when)
		return
	}
	j.because(level, "Demand is growing: its daily peak was %.0f %% higher %s.", t.percent(), when)
	if days < 2*leastDays {
		return
	}
	ahead := min(52, foresight*days/week)
	// Where requests can wait, the seats cover only a part of the peak.
	covered := min(1, float64(j.Needed())/t.last)
	more := uint64(math.Ceil(covered * t.perWeek * float64(ahead)))
	j.because(level, "At that rate you will need about %s in %d weeks, which the recommendation doesn't include.",
		counted(more, "more "+j.measure), ahead)
	if j.Drop > 0 && more >= j.Drop && !j.pools[0].assumedSize {
		j.because(medium, "So drop %ss only if you can buy them back.", j.measure)
	}
}
