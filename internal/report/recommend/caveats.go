package recommend

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// DateLayout formats a date in a sentence.
const DateLayout = "2 Jan 2006"

// Range is how many seats may be needed, if the data can be read in several ways.
type Range struct {
	Lowest  uint64 `json:"lowest"`
	Highest uint64 `json:"highest"`
	// Why says what is unknown, and what would settle it.
	Why string `json:"why"`
	// Topics name the open questions for a table, such as "busy days".
	Topics []string `json:"-"`
}

func (r *Range) String() string { return fmt.Sprintf("%d to %d", r.Lowest, r.Highest) }

// alternative is how many seats a pool needs if an assumption of the recommendation is wrong.
type alternative struct {
	seats uint64
	// why says in whole sentences when that is so, and what would settle it. topic is one of Range.Topics.
	why, topic string
}

// seatCounter returns the seats that a variant of a pool's demand needs.
type seatCounter func(*replay.Demand) uint64

// AddAlternative notes how many seats the pool needs if an assumption is wrong.
func (p *PoolUsage) AddAlternative(why, topic string, seats ...uint64) {
	for _, n := range seats {
		p.alternatives = append(p.alternatives, alternative{max(n, p.NamedSeats), why, topic})
	}
}

// addRetryAlternatives replays the other ways to read several denials of one user: as retries of one job, or as
// separate jobs. It modifies demand, and doesn't restore it.
func (p *PoolUsage) addRetryAlternatives(demand *replay.Demand, seatsFor seatCounter) {
	if p.ShortageDenials == 0 {
		return
	}
	nextStep := "Give each job a name with --job to settle that."
	if p.Monitored {
		nextStep = "The job history of your scheduler or build server settles that."
	}
	try := func(other *replay.Demand, condition string) {
		other.NumberUserDays()
		if seats := seatsFor(other); core.SignedDiff(seats, p.Size) != p.changeToMeetTarget {
			why := fmt.Sprintf("%s, %s may need %d. %s", condition, p.displayName(), seats, nextStep)
			p.AddAlternative(why, "jobs", seats)
		}
	}
	if other := demand.AsParallelJobs(); other != nil {
		try(other, "If repeated denials on one host were parallel jobs")
	}
	// For denials on different hosts, try the opposite of what the recommendation assumed.
	if demand.RetriesAcrossHosts {
		demand.LinkRetries() // links only the denials on the same host
		demand.FillInAssumptions()
		try(demand, "If a user's denials on several hosts were separate jobs")
	} else if demand.LinkRetriesAcrossHosts() {
		demand.RefineHoldTimes()
		try(demand, "If a user's denials on several hosts were retries")
	}
}

// WarnOfBriefPeaks adds a range if far fewer seats would do for users who wait for one. Simulate has to guess what
// users do after a denial, unless the history shows it. waiting returns the demand in which everybody queues.
func (p *PoolUsage) WarnOfBriefPeaks(waiting func() *replay.Demand, target replay.Target, until time.Time) {
	if !p.wasSimulated() || p.shortageDays() >= minShortageDays || !isFarAbove(p.SeatsNeeded(), 1) {
		return
	}
	search := newSeatSearch(waiting(), until)
	seats := search.scenario(search.smallestChange(target.MetBy, p.SeatChange())).Size
	if search.err == nil && isFarAbove(p.SeatsNeeded(), seats) {
		p.AddAlternative(fmt.Sprintf("The peaks last only minutes, so you need only %d if denied users try again. "+
			"Check whether they, or their programs, would wait for a seat.", seats), "retries", seats)
	}
}

// CertaintyBetween returns the certainty that remains if either of two numbers of seats may be right. The certainty is
// high if they differ by at most one seat or a tenth, and medium up to a seventh.
func CertaintyBetween(a, b uint64) int {
	switch gap := max(a, b) - min(a, b); {
	case gap <= max(1, min(a, b)/10):
		return HighCertainty
	case gap <= min(a, b)/7:
		return MediumCertainty
	}
	return LowCertainty
}

func (b *builder) addCaveats() {
	bounds := Range{Lowest: b.SeatsNeeded(), Highest: b.SeatsNeeded()}
	for _, pool := range b.PoolUsages {
		b.sentences = append(b.sentences, pool.sentences...)
		b.certainty = max(b.certainty, pool.certainty)
		b.mainCaveat = cmp.Or(b.mainCaveat, pool.mainCaveat)
		if pool.busyDays != nil {
			b.BusyDays = append(b.BusyDays, *pool.busyDays)
		}
		b.IdleSeats += pool.idleSeats
		bounds.widenFor(pool)
	}
	if bounds.Lowest < bounds.Highest {
		b.Range = &bounds
		b.AddReasonf(max(MediumCertainty, CertaintyBetween(bounds.Lowest, bounds.Highest)), "%s", bounds.Why)
		b.mainCaveat = cmp.Or(b.mainCaveat, bounds.Why)
		b.Sentence += fmt.Sprintf(" This is uncertain: you may need from %s %ss in all.", b.Range, b.SeatOrUnit)
	}
}

// widenFor extends the range by a pool's lowest and highest alternatives, and adds the reasons for them.
func (r *Range) widenFor(pool *PoolUsage) {
	var fewer, more uint64
	for _, other := range pool.alternatives {
		negligible := CertaintyBetween(other.seats, pool.SeatsNeeded()) == HighCertainty
		// A hosted customer gets no hint to give up seats (rule M7).
		forbidden := pool.VendorForbidsFewerSeats && other.seats < pool.Size
		if negligible || forbidden {
			continue
		}
		fewer = max(fewer, core.SubOrZero(pool.SeatsNeeded(), other.seats))
		more = max(more, core.SubOrZero(other.seats, pool.SeatsNeeded()))
		if !strings.Contains(r.Why, other.why) {
			r.Why = strings.TrimSpace(r.Why + " " + other.why)
			r.Topics = slices.Compact(append(r.Topics, other.topic))
		}
	}
	r.Lowest = core.SubOrZero(r.Lowest, fewer)
	r.Highest += more
}

// A few exceptional days can decide the result. If a course needed 40 and 38 seats on two days, and no other day more
// than 20, the recommendation names those days and offers a choice between 36 and 18 seats:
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

// warnOfBusyDays warns if the recommended seats are needed only on exceptional days, or are too few for those days.
func (p *PoolUsage) warnOfBusyDays(demand *replay.Demand, wanted uint64, seatsFor seatCounter) {
	// The first days of use have no ordinary days to be compared with.
	first := slices.IndexFunc(p.dailyDemand(), func(day stats.Point) bool { return day.Peak > 0 })
	if first >= stats.MinTrendDays && len(p.days)-first < stats.MinTrendDays {
		p.AddReasonf(LowCertainty, "%s new: its use began on %s. Run the report again in a few weeks.",
			poolsWithVerb([]*PoolUsage{p}, "is", ""), p.days[first].From.Format(DateLayout))
		return
	}
	wanted = max(wanted, p.SeatsNeeded()) // the pool may keep more seats than meet the target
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
	replayedSeats := seatsIgnoring(demand, seatsFor, func(at time.Time) bool {
		return slices.ContainsFunc(dates, at.Truncate(core.Day).Equal)
	})
	busy := &BusyDays{Pool: p.Pool, SeatsForOtherDays: max(min(replayedSeats, ordinaryPeak), minSeats)}
	for _, date := range dates {
		busy.Days = append(busy.Days, date.Format(time.DateOnly))
	}
	if !isFarAbove(wanted, busy.SeatsForOtherDays) {
		// The exceptional days hardly raise the recommendation, so only say what they would need.
		p.AddReasonf(MediumCertainty,
			"The demand for %s was far higher than usual on %s. To serve everybody on such a day, "+
				"you would need %d.", p.displayName(), joinAnd(busy.Days), nthHighestPeak(p.dailyDemand(), 1))
		return
	}
	why := fmt.Sprintf("Without %s, %s needs only %d. Find out what happened on %s, "+
		"and choose %d only if it will happen again.", humanize.Plural(len(dates), "busy day"),
		p.displayName(), busy.SeatsForOtherDays, joinAnd(busy.Days), wanted)
	p.busyDays = busy
	p.AddAlternative(why, "busy days", busy.SeatsForOtherDays, wanted)
}

// dailyDemand returns the daily peaks as they would have been if nobody had been denied a seat.
func (p *PoolUsage) dailyDemand() []stats.Point {
	days := slices.Clone(p.days)
	for i := range days {
		days[i].Peak += p.hiddenDemand[days[i].From.UnixMilli()]
	}
	return days
}

func daysInUse(days []stats.Point) []stats.Point {
	return slices.DeleteFunc(slices.Clone(days), func(day stats.Point) bool { return day.Peak == 0 })
}

func isFarAbove(a, b uint64) bool { return a > b+max(1, b/4) }

// exceptionalDays returns the few days whose demand was far above the rest, and the seats for the other days' peak.
func (p *PoolUsage) exceptionalDays(demand *replay.Demand, minSeats, wanted uint64) (dates []time.Time, peak uint64) {
	days := daysInUse(p.dailyDemand())
	slices.SortStableFunc(days, func(a, b stats.Point) int { return cmp.Compare(b.Peak, a.Peak) })
	// A tenth of the days in use may be exceptional. Allow at least minShortageDays (3), because a shortage on that
	// many days already makes licet recommend more seats.
	maxCount := min(max(minShortageDays, len(days)/10), maxBusyDays, len(days))
	// An empty day at the end keeps days[n] valid even if all days are left out.
	days = append(days, stats.Point{})
	// Reserved seats come on top of a peak, because not every request can use them.
	reserved := demand.ReservedSeats() + demand.Definition.Watch.GetReserved()
	seatsWithout := func(n int) uint64 { return max(days[n].Peak+reserved, minSeats) }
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
	// The result if no drop is steep is normally 0, as in the last example.
	count := 0
	countedUpTo := seatsWithout(0)
	if isFarAbove(min(countedUpTo, wanted), seatsWithout(maxCount)) {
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

// seatsIgnoring returns the seats that a demand needs if the requests at some times don't count towards the target.
func seatsIgnoring(demand *replay.Demand, seatsFor seatCounter, ignored func(time.Time) bool) uint64 {
	var changed []*replay.Request
	for _, request := range demand.Requests {
		if request.CountsInResults && ignored(core.TimeFromMs(request.AtMs)) {
			request.CountsInResults = false
			changed = append(changed, request)
		}
	}
	seats := seatsFor(demand)
	for _, request := range changed {
		request.CountsInResults = true
	}
	return seats
}

// warnOfFallenDemand offers the seats that recent use needs, if they are clearly fewer than wanted, which meet the
// target over the whole period. A quiet season looks like a team that has left, so no seats are dropped for that
// reason. But none are bought for a shortage that ended half a year ago.
func (p *PoolUsage) warnOfFallenDemand(demand *replay.Demand, wanted uint64, seatsFor seatCounter) {
	weeks := min(core.RecentWeeks, len(p.days)/core.DaysPerWeek/3)
	if weeks*core.DaysPerWeek < stats.MinTrendDays || p.deniesAllLately() {
		return
	}
	startOfLast := func(weeks int) time.Time {
		return p.days[max(0, len(p.days)-weeks*core.DaysPerWeek)].From // p.days has no gaps of a log
	}
	recent := seatsIgnoring(demand, seatsFor, startOfLast(weeks).After)
	why := fmt.Sprintf("In the last %d weeks, %s needed only %d.", weeks, p.displayName(), recent)
	if p.Peak > 0 && core.Later(p.lastUsed, p.lastDenied).Before(startOfLast(weeks)) {
		recent = 0 // a replay has at least one seat
		why = poolsWithVerb([]*PoolUsage{p}, "has", "") + " been unused since " + p.lastUsed.Format(DateLayout) + "."
	}
	if p.busyDays != nil {
		wanted = p.busyDays.SeatsForOtherDays // those days have their own warning
	}
	shortageIsOver := p.Shortfall > 0 && recent <= p.Size
	if recent >= wanted || !shortageIsOver && CertaintyBetween(recent, wanted) != LowCertainty {
		return
	}
	why += fmt.Sprintf(" Choose %d only if the earlier demand will return.", wanted)
	p.AddAlternative(why, "falling demand", recent, wanted)
	lacking := core.SubOrZero(seatsIgnoring(demand, seatsFor, startOfLast(halfYearWeeks).After), p.Size)
	if lacking < p.Shortfall {
		p.Shortfall = lacking
		p.AddReasonf(MediumCertainty, "licet recommends buying only what %s lacked in the last %d weeks.",
			p.displayName(), halfYearWeeks)
	}
}

// countIdleSeats finds out how many of the wanted seats an idle timeout could save.
func (p *PoolUsage) countIdleSeats(demand *replay.Demand, wanted uint64, seatsFor seatCounter) {
	if p.VendorForbidsFewerSeats {
		return
	}
	demand.WithoutOvernightSessions(func() {
		if seats := seatsFor(demand); CertaintyBetween(seats, wanted) != HighCertainty {
			p.idleSeats = core.SubOrZero(min(wanted, p.SeatsNeeded()), seats)
		}
	})
}
