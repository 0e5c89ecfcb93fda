package recommend

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// DailyUsage has the peak and the size of a pool or product for each day.
type DailyUsage struct {
	days []stats.Point
	// CoveredTime is the total time with statistics.
	CoveredTime time.Duration
	// staleTime is the total time in which pools that monitor another license server had no current data from it.
	staleTime time.Duration
}

// ProductKey distinguishes the products of different vendors (rule V2). It has the vendor's ID.
type ProductKey struct{ Name, VendorID string }

// ProductUsage is the input of a recommendation: the usage of a product in all its pools, and what the company owns
// of it.
type ProductUsage struct {
	ProductKey
	// SeatOrUnit is the word for what is counted: "seat", or "unit" if the product is a stock of units with which the
	// seats of other products are paid for.
	SeatOrUnit string
	PoolUsages []*PoolUsage
	DailyUsage
	// HasGaps is true if audit entries are missing in the report's time.
	HasGaps bool
	// UnallocatedByContract has the seats that are in no pool, by contract. It is nil if they are unknown.
	UnallocatedByContract map[string]uint64
	// boughtSeats is how many seats the contracts grant, and overdraftSeats is how many more they tolerate. Like
	// PriceCents, they are 0 if they are unknown.
	boughtSeats, overdraftSeats uint64
	PriceCents                  float64
	// DeletedPoolsPeak adds up the peaks of the product's pools that no longer exist.
	DeletedPoolsPeak uint64
}

// PoolUsage is the usage of one product in one pool. AddHour fills in its statistics, and Simulate works out how many
// seats it needs.
type PoolUsage struct {
	PoolResult
	DailyUsage
	Product, Contract string
	// Definition is nil unless the pool's requests were read from the audit trail.
	Definition *fsmpb.PoolRecord
	// VendorForbidsFewerSeats applies to a pool that a vendor hosts for a customer (rule M7).
	VendorForbidsFewerSeats bool
	// FromLogFile is true if the report is made from another license server's log file. Such a server has features
	// instead of pools. SizeUnknown is true if that report doesn't know the number of seats.
	FromLogFile, SizeUnknown bool
	// DeletedPoolsPeak is the peak of the product's deleted pools, whose users may move to this pool.
	DeletedPoolsPeak uint64

	// The following fields come from the hourly statistics.

	statisticsFrom time.Time
	// Deleted is true if the pool, or the product in it, no longer existed at the end.
	Deleted bool
	// Denials counts denials of all kinds.
	Denials uint64
	// fullDates are the days on which the pool was full, in order.
	fullDates []time.Time
	// shortageHours are the hours in which a request was denied or queued for lack of seats.
	shortageHours []time.Time
	// lastUsed and lastDenied are the latest hours with a seat in use, and with a denial of any kind.
	lastUsed, lastDenied time.Time
	// logCoverage says for how long licet has read a monitored server's log.
	logCoverage logCoverage

	// The remaining fields belong to the simulation, which replays the pool's requests with other numbers of seats. It
	// looks for the fewest seats that meet the target, a limit on unserved requests.

	// allowedWait is how long a request may wait before it counts as unserved.
	allowedWait     time.Duration
	whyNotSimulated string
	// changeToMeetTarget is how many seats must be added to just meet the target. It is negative if fewer seats would
	// do.
	changeToMeetTarget int64
	// hiddenDemand says by how much each day's peak would have been higher without denials. Its keys are midnights in
	// Unix milliseconds.
	hiddenDemand map[int64]uint64
	// busyDays is set if the pool needed far more seats on a few days than on all others.
	busyDays *BusyDays
	// blockedByRules is true if the pool misses the target because of its settings.
	blockedByRules bool
	// sizeThatAvoidsBuying is set if the pool can meet the target by only raising its size, without more seats of any
	// product.
	sizeThatAvoidsBuying uint64
	// alternatives are the numbers of seats that the pool needs if an assumption is wrong.
	alternatives []alternative
	reasons      []poolReason
}

func (p *PoolUsage) displayName() string {
	if p.FromLogFile {
		return "this feature"
	}
	return "pool " + p.Pool
}

// NewPoolUsage returns an empty usage of a product.
func NewPoolUsage(product string) *PoolUsage {
	return &PoolUsage{
		PoolResult: PoolResult{BlockedBySetting: map[string]uint64{}}, Product: product,
		whyNotSimulated: "the audit trail no longer covers that period",
	}
}

// ClashesWithOtherVendor reports whether another vendor's product has the same name.
func (p *ProductUsage) ClashesWithOtherVendor(other *ProductUsage) bool {
	return p.Name == other.Name && p.VendorID != other.VendorID
}

// AddHour adds an hour. Hours must come in order of time.
func (d *DailyUsage) AddHour(hour *stats.Hour) {
	d.CoveredTime += hour.CoveredTime()
	d.staleTime += hour.StaleTime()
	hasNoData := hour.StaleTime() > 0 && hour.CoveredTime() <= 0 && hour.Peak == 0
	if hasNoData {
		// Skip hours without data, which would look like a day without demand.
		return
	}
	beginsNewDay := len(d.days) == 0 || hour.From.Sub(d.days[len(d.days)-1].From) >= calc.Day
	if beginsNewDay {
		d.days = append(d.days, stats.Point{From: hour.From.Truncate(calc.Day)})
	}
	last := &d.days[len(d.days)-1]
	last.Peak = max(last.Peak, hour.Peak)
	last.Size = hour.Size
}

// HighestPeak returns the most that was in use at once.
func (d *DailyUsage) HighestPeak() uint64 { return nthHighestPeak(d.days, 1) }

// AddHour adds an hour of the pool's statistics. Hours must come in order of time.
func (p *PoolUsage) AddHour(hour *stats.Hour) {
	p.DailyUsage.AddHour(hour)
	p.statisticsFrom = cmp.Or(p.statisticsFrom, hour.From)
	p.Pool = hour.Pool
	p.Site = hour.Site
	p.Contract = hour.Contract
	p.Size = hour.Size
	p.Deleted = hour.Deleted
	p.Peak = max(p.Peak, hour.Peak)
	p.ShortageDenials += hour.ShortageDenials + hour.Queued
	p.Denials += hour.Denials
	p.Monitored = hour.Origin != stats.OriginLicet
	p.FullHours += float64(hour.FullMs) / float64(calc.HourMs)
	if p.Monitored {
		p.logCoverage.addHour(hour)
	}
	if hour.Peak > 0 {
		p.lastUsed = hour.From
	}
	if hour.Denials > 0 {
		p.lastDenied = hour.From
	}
	if hour.ShortageDenials+hour.Queued > 0 {
		p.shortageHours = append(p.shortageHours, hour.From)
	}
	p.CountFullDay(hour)
}

// CountFullDay counts an hour's day if the pool was full in that hour.
func (p *PoolUsage) CountFullDay(hour *stats.Hour) {
	if !hour.WasFull() {
		return
	}
	date := hour.From.Truncate(calc.Day)
	if i, known := slices.BinarySearchFunc(p.fullDates, date, time.Time.Compare); !known {
		p.fullDates = slices.Insert(p.fullDates, i, date)
		p.FullDays++
	}
}

// shortageDays counts the days on which somebody got no seat at once.
func (p *PoolUsage) shortageDays() int { return countDays(p.shortageHours) }

// countDays counts the distinct days of UTC among some times.
func countDays(times []time.Time) int {
	days := map[time.Time]bool{}
	for _, at := range times {
		days[at.UTC().Truncate(calc.Day)] = true
	}
	return len(days)
}

// dayIndex returns the index in d.days of a moment's day. If that day is missing, it takes the next one, or the last.
func (d *DailyUsage) dayIndex(at time.Time) int {
	i, _ := slices.BinarySearchFunc(d.days, at.Truncate(calc.Day), comparePoint)
	return min(i, len(d.days)-1)
}

func comparePoint(p stats.Point, date time.Time) int { return p.From.Compare(date) }

// nthHighestPeak returns the nth highest daily peak, which is the usage that was reached on at least n days.
func nthHighestPeak(days []stats.Point, n int) uint64 {
	// Start with n zeros, so that the result is 0 if there are fewer than n days.
	peaks := make([]uint64, n, n+len(days))
	for _, point := range days {
		peaks = append(peaks, point.Peak)
	}
	slices.Sort(peaks)
	return peaks[len(peaks)-n]
}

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
