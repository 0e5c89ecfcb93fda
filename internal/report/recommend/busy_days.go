package recommend

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// licet recommends a pool's size by replaying its past requests (the demand), to find how many seats meet the target, a
// limit on unserved requests. A few exceptional days can decide the result. Suppose that a training course needed 40
// and 38 seats on two days, and no other day more than 20. This file finds such days, so that the recommendation can
// name them and offer a choice, here between 36 and 18 seats:
//
//	wanted          36  meets the target if all days count
//	ordinaryPeak    20  covers the highest peak of the other days
//	replayedSeats   18  meets the target on the other days
//	minSeats         5  must stay in any case, for example for reservations

// maxBusyDays is how many days can count as exceptions: one for each month.
const maxBusyDays = 12

// BusyDays are the few days on which a pool needed far more seats than on any other.
type BusyDays struct {
	Pool string `json:"pool"`
	// Days are dates in UTC, in order. SeatsForOtherDays is how many seats meet the target on the other days.
	Days              []string `json:"days"`
	SeatsForOtherDays uint64   `json:"enough"`
}

// warnOfBusyDays adds a warning about exceptional days to the recommendation. Either the recommended seats are needed
// only on those days, or they are too few for those days. seatsFor returns the seats that a demand needs.
func (p *PoolUsage) warnOfBusyDays(demand *replay.Demand, seatsFor func(*replay.Demand) uint64) {
	sizeThatMeetsTarget := p.Simulation.ScenarioFor(p.changeToMeetTarget).Size
	// Normally the recommended size (SeatsNeeded) meets the target, and both are 36. But licet adds no seats for a rare
	// shortage, so take the larger.
	wanted := max(p.SeatsNeeded(), sizeThatMeetsTarget)
	minSeats := demand.MinimumSeats()
	if !p.mayShrink() {
		minSeats = p.Size
	}
	dates, ordinaryPeak := p.exceptionalDays(demand, minSeats, wanted)
	if len(dates) == 0 {
		return
	}
	// The other days need the lower of their peak (20) and their replay (18). The replay can need fewer seats, because
	// the target allows some requests to go unserved.
	replayedSeats := seatsIgnoringDates(demand, dates, seatsFor)
	busy := &BusyDays{Pool: p.Pool, SeatsForOtherDays: max(min(replayedSeats, ordinaryPeak), minSeats)}
	for _, date := range dates {
		busy.Days = append(busy.Days, date.Format(time.DateOnly))
	}
	daysPhrase := phrase.CountOf(len(dates), "day") + ": " + phrase.JoinAnd(busy.Days)
	if !isFarAbove(wanted, busy.SeatsForOtherDays) {
		// The exceptional days hardly raise the recommendation, so only say what they would need.
		p.AddReasonf(MediumCertainty,
			"The demand for %s was far higher than usual on %s. To serve everybody on such a day, "+
				"you would need %d.", p.displayName(), daysPhrase, nthHighestPeak(p.dailyDemand(), 1))
		return
	}
	why := fmt.Sprintf("The number for %s depends on only %s. On the other days, %d would have met the target. "+
		"Find out what happened, and choose %d only if it will happen again.",
		p.displayName(), daysPhrase, busy.SeatsForOtherDays, wanted)
	p.busyDays = busy
	p.AddAlternative(busy.SeatsForOtherDays, why, "busy days")
	p.AddAlternative(wanted, why, "busy days")
}

// dailyDemand returns the daily peaks as they would have been if nobody had been denied a seat.
func (p *PoolUsage) dailyDemand() []stats.Point {
	days := slices.Clone(p.days)
	for i := range days {
		days[i].Peak += p.hiddenDemand[days[i].From.UnixMilli()]
	}
	return days
}

// isFarAbove reports whether a number of seats exceeds another by more than a quarter, and by more than one.
func isFarAbove(a, b uint64) bool { return a > b+max(1, b/4) }

// exceptionalDays returns the few days whose demand was far above the rest, and the seats that cover the peak of all
// other days. minSeats is the fewest seats that the pool may have, and wanted is the number that would be recommended
// if all days counted.
func (p *PoolUsage) exceptionalDays(
	demand *replay.Demand,
	minSeats, wanted uint64,
) (dates []time.Time, ordinaryPeak uint64) {
	days := slices.DeleteFunc(p.dailyDemand(), func(point stats.Point) bool { return point.Peak == 0 })
	slices.SortStableFunc(days, func(a, b stats.Point) int { return cmp.Compare(b.Peak, a.Peak) })
	// A tenth of the days in use may be exceptional. Allow at least minShortageDays (3), because a shortage on that
	// many days already makes licet recommend more seats.
	maxCount := min(max(minShortageDays, len(days)/10), maxBusyDays, len(days))
	// An empty day at the end keeps days[n] valid even if all days are left out.
	days = append(days, stats.Point{})
	// seatsWithout returns the seats for the highest peak that remains without the n busiest days. Reserved seats come
	// on top, because not every request can use them.
	seatsWithout := func(n int) uint64 {
		reserved := demand.ReservedSeats() + demand.Definition.Watch.GetReserved() // by licet or a monitored server
		return max(days[n].Peak+reserved, minSeats)
	}
	count := countExceptionalDays(seatsWithout, maxCount, wanted)
	for _, point := range days[:count] {
		// A day that only equals the busiest ordinary day is not exceptional.
		if point.Peak > days[count].Peak {
			dates = append(dates, point.From)
		}
	}
	slices.SortFunc(dates, time.Time.Compare)
	return dates, seatsWithout(count)
}

// countExceptionalDays returns how many of the busiest days are exceptional, at most maxCount. seatsWithout(n) is the
// number of seats that are needed without the n busiest days. For example, with a maxCount of 3:
//
//	seats by day  wanted  result
//	40 38 20 19   36      2  the exceptional days end at the steepest drop
//	40 34 28 23   36      3  no drop is steep, but together the three days raise 23 to 36
//	90 38 20 19   36      2  90 and 38 both count as 36, because leaving out only the first day saves nothing
//	40 38 20 19   20      2  the days hardly raise wanted, but the user should know of the drop
//	22 21 20 19   20      0  no day stands out
func countExceptionalDays(seatsWithout func(n int) uint64, maxCount int, wanted uint64) int {
	// First choose the result for the case that no drop is steep: normally 0, as in the last example.
	count := 0
	countedUpTo := seatsWithout(0)
	busiestDaysDecide := isFarAbove(min(countedUpTo, wanted), seatsWithout(maxCount))
	if busiestDaysDecide {
		// In the first three examples, leaving out all maxCount days saves many seats, so they are all exceptional by
		// default. Seats above wanted would not be recommended anyway, so a drop from 90 to 38 must not count.
		count = maxCount
		countedUpTo = wanted
	}
	// Then compare each day with the next busiest. The steepest drop, such as from day 2 to the 20 seats of day 3,
	// overrides the default if it is steep enough.
	var steepestDrop float64
	for n := maxCount; n > 0; n-- {
		higher := min(seatsWithout(n-1), countedUpTo)
		lower := seatsWithout(n)
		drop := float64(higher) / float64(lower)
		if drop > steepestDrop && isFarAbove(higher, lower) {
			count = n
			steepestDrop = drop
		}
	}
	return count
}

// seatsIgnoringDates returns the seats that a demand needs if the requests on the given dates don't count towards the
// target. It changes the requests for the replay, and resets them afterwards.
func seatsIgnoringDates(demand *replay.Demand, dates []time.Time, seatsFor func(*replay.Demand) uint64) uint64 {
	for _, request := range demand.Requests {
		date := calc.TimeFromMs(request.AtMs).Truncate(calc.Day)
		if slices.ContainsFunc(dates, date.Equal) {
			request.CountsInResults = false
		}
	}
	seats := seatsFor(demand)
	for _, request := range demand.Requests {
		request.CountsInResults = demand.ShouldCount(request)
	}
	return seats
}
