package recommend

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// licet recommends a number of seats by simulation: it replays a pool's recorded requests with other sizes. This file
// checks the result against what really happened. For example, the simulation says that 8 of 10 seats are enough, but
// users were denied on 4 recent days. The pool then keeps all 10.
//
// Only true denials count: requests that people made, and that went unserved for lack of seats (IsTrueDenial).
//
// With FromLogFile, the requests come from another license server's log. A log may not say how many seats there are
// (SizeUnknown), and p.Size is then an estimate from the peak of the whole period. A denial in a log may also lack its
// number of seats, so this file assumes that the user wanted as many as the largest lease had (MaxSeatsPerLease).

// keepSeatsIfDenied prevents dropping seats while users are really being denied for lack of them, whatever the
// simulation says.
func (p *PoolUsage) keepSeatsIfDenied(demand *replay.Demand, until time.Time) {
	denied := p.currentDenials(demand, until)
	var times []time.Time
	for _, request := range denied {
		times = append(times, calc.TimeFromMs(request.AtMs))
	}
	if countDays(times) < minShortageDays {
		return
	}
	simulated := p.SeatsNeeded()
	seatsToKeep := p.Size
	if p.SizeUnknown {
		// The real size is unknown, so use the highest usage since the first denial.
		seatsToKeep = highestDailyPeak(p.days[p.dayIndex(times[0]):])
	}
	if simulated < seatsToKeep {
		// SpareSeats is how many of p.Size to drop: normally 10-10 = 0. If p.Size was estimated at 12 from an old peak,
		// but usage has reached only 10 since the denials began, the other 2 still count as spare.
		p.SpareSeats = calc.SubOrZero(p.Size, seatsToKeep)
		p.AddReasonf(HighCertainty, "Users of %s were denied for lack of seats on %d days in the last %d weeks, "+
			"so it keeps its seats.", p.displayName(), countDays(times), core.RecentWeeks)
	}
	if p.FromLogFile {
		if unusable := medianUnusableSeats(demand, denied, seatsToKeep); unusable > 0 {
			p.noteUnusableSeats(simulated, unusable)
		}
	}
}

// highestDailyPeak returns the highest usage on any of the days.
func highestDailyPeak(days []stats.Point) uint64 { return nthHighestPeak(days, 1) }

// medianUnusableSeats estimates how many of a pool's seats were not available to the users who were denied. For
// example, if a request for 1 seat was denied while 7 of 10 were in use, its user couldn't use 3 seats.
func medianUnusableSeats(demand *replay.Demand, denied []*replay.Request, size uint64) uint64 {
	var unusable []uint64
	for _, request := range denied {
		// GetReserved counts the unused seats that the other server is known to keep for somebody.
		taken := request.SeatsInUseBefore + demand.Definition.Watch.GetReserved()
		sizeToFit := taken + max(demand.MaxSeatsPerLease, request.Quantity)
		// The request would have fitted into 7+1 = 8 seats. It was denied, so seats 8 to 10 were unusable: 10+1-8 = 3.
		unusable = append(unusable, calc.SubOrZero(size+1, sizeToFit))
	}
	slices.Sort(unusable)
	return unusable[(len(unusable)-1)/2]
}

// noteUnusableSeats lowers the certainty, and offers two results: the simulated number of seats, and that number plus
// the seats that the denied users couldn't use. "reservations" is the topic of the question that the user must settle.
func (p *PoolUsage) noteUnusableSeats(simulated, unusable uint64) {
	p.AddReasonf(LowCertainty, "Users were denied while the log shows %s free.", phrase.CountOf(unusable, "seat"))
	why := fmt.Sprintf("If all seats are open to everybody, you need %d. "+
		"If the free ones are reserved or of another version, you need %d. "+
		"The server's options file and license file settle that.", simulated, simulated+unusable)
	p.AddAlternative(simulated, why, "reservations")
	p.AddAlternative(simulated+unusable, why, "reservations")
}

// currentDenials returns the recent true denials, without those that a later increase in seats has made obsolete.
//
// For licet's own pools, seats were added if the size on the day of the denial was below today's. A log has no daily
// sizes, so the increase is inferred from the usage. Suppose that usage had peaked at 10:
//
//	in use at the denial  later peaks  the denial is
//	10                    12           obsolete: seats must have been added
//	10                    10           current
//	7                     any          current: the size was not its cause
func (p *PoolUsage) currentDenials(demand *replay.Demand, until time.Time) (denied []*replay.Request) {
	from := until.Add(-core.RecentWeeks * calc.Week)
	// The requests are in order of time, so these values are computed once for each denialDay, an index into p.days.
	denialDay := -1
	var peakSoFar uint64    // the highest recent usage up to that day
	var usageRoseLater bool // whether at least minShortageDays later days exceeded peakSoFar
	for _, request := range demand.Requests {
		if !demand.IsTrueDenial(request, until) || request.AtMs < from.UnixMilli() || len(p.days) == 0 {
			continue
		}
		if i := p.dayIndex(calc.TimeFromMs(request.AtMs)); i != denialDay {
			denialDay = i
			peakSoFar = highestDailyPeak(p.days[p.dayIndex(from) : i+1])
			usageRoseLater = nthHighestPeak(p.days[i:], minShortageDays) > peakSoFar
		}
		seatsAdded := p.days[denialDay].Size < p.Size
		if p.FromLogFile {
			deniedAtPeak := request.SeatsInUseBefore+max(demand.MaxSeatsPerLease, 1) > peakSoFar
			seatsAdded = deniedAtPeak && usageRoseLater
		}
		if !seatsAdded {
			denied = append(denied, request)
		}
	}
	return denied
}

// A monitored pool mirrors a feature of another license server. (The protobuf messages call its monitoring state
// Watch.) licet learns about the pool by polling the server's status, and optionally by reading the server's log.
//
// Once licet has read the log for long enough, the pool gets the same recommendation as any other. Until then it
// counts as a polled pool. Polling misses denials and short checkouts, so licet doesn't say how many seats a polled
// pool needs (rule O7).

const (
	// recentlyFullPeriod is how long ago a polled pool may have been full for that day to suggest a shortage.
	recentlyFullPeriod = 8 * calc.Week
	// Time without data lowers the certainty once it reaches 1/staleTimeDivisor of the time with data.
	staleTimeDivisor = 50
)

// logCoverage tracks for how long licet has read a monitored pool's log. A break of more than a day resets it.
type logCoverage struct {
	// from is when licet began to read the log, and length is for how long it has read the log since.
	from   time.Time
	length time.Duration
	// currentBreak is the time since the last hour in which licet read the log.
	currentBreak time.Duration
}

// addHour extends either the coverage or the current break by an hour of statistics.
func (c *logCoverage) addHour(hour *stats.Hour) {
	if hour.LoggedMs == 0 {
		c.currentBreak += hour.CoveredTime()
		if c.currentBreak > calc.Day {
			*c = logCoverage{}
		}
		return
	}
	if c.length == 0 {
		c.from = hour.From
	}
	c.length += hour.CoveredTime()
	c.currentBreak = 0
}

// IsOnlyPolled reports whether the pool counts as polled: it is monitored, and licet has read its server's log for too
// short a time or not at all. A pool in a report on a log file never counts as polled.
func (p *PoolUsage) IsOnlyPolled() bool {
	return p.Monitored && !p.FromLogFile && p.logCoverage.length < stats.MinTrendDays*calc.Day
}

// MonitoredPoolDefinition returns a pool definition for replaying a monitored server's requests. The definition has no
// limits or other rules, because that server doesn't apply licet's rules.
func MonitoredPoolDefinition(name, product string, size uint64, watch *fsmpb.Watch) *fsmpb.PoolRecord {
	return &fsmpb.PoolRecord{Active: true, Watch: watch, Pool: &fsmpb.Pool{
		Name: name, Contract: contracts.ResourceContractKey(name), Size: size, QueueLimit: seats.MaxQueue,
		Products: []*fsmpb.PoolProduct{{Name: product}},
	}}
}

// AdaptDemandIfMonitored prepares the replay of a monitored pool for the time that its log covers.
func (p *PoolUsage) AdaptDemandIfMonitored(demand *replay.Demand) {
	if p.Monitored && demand.Definition != nil {
		demand.From = calc.Later(demand.From, p.logCoverage.from)
		size := demand.Definition.Pool.Size
		demand.Definition = MonitoredPoolDefinition(p.Pool, p.Product, size, demand.Definition.Watch)
	}
}

// isPolledAndOftenFull reports whether a polled pool was full on enough recent days that somebody was probably denied.
func (p *PoolUsage) isPolledAndOftenFull(until time.Time) bool {
	if !p.IsOnlyPolled() || p.FullDays < minShortageDays {
		return false
	}
	// fullDates is in ascending order.
	latestFullDates := p.fullDates[p.FullDays-minShortageDays:]
	return until.Sub(latestFullDates[0]) <= recentlyFullPeriod
}

// explainMonitored says what the recommendation for monitored pools is based on.
func (b *builder) explainMonitored() {
	for _, pool := range b.poolsWhere(func(p *PoolUsage) bool { return p.Monitored }) {
		switch {
		case !pool.IsOnlyPolled() || b.Advice == TooEarly:
		// Either the log is sufficient, or there is no recommendation to explain.
		case pool.logCoverage.length > 0:
			b.addReasonf(LowCertainty, "licet has read the log of pool %s for only %d of the %d days that it needs.",
				pool.Pool, pool.logCoverage.length/calc.Day, stats.MinTrendDays)
		default:
			b.addReasonf(LowCertainty, "Pool %s is only polled, and was full for %s. Add --log to `licet observe`, "+
				"or run `licet report logs` on the server's debug log.", pool.Pool,
				phrase.CountOf(pool.roundedFullHours(), "hour"))
		}
		if pool.staleTime >= max(time.Hour, pool.CoveredTime/staleTimeDivisor) {
			b.addReasonf(MediumCertainty, "The usage of %s is unknown for %s.",
				pool.displayName(), phrase.CountOf(int(pool.staleTime/time.Hour), "hour"))
		}
	}
}

func (p *PoolUsage) roundedFullHours() int { return int(math.Round(p.FullHours)) }

// adviseOftenFull chooses the advice for a product whose polled pools were often full.
func (b *builder) adviseOftenFull(pools []*PoolUsage) {
	hours := 0
	for _, pool := range pools {
		hours += pool.roundedFullHours()
	}
	b.setAdvicef(Check, "%s, for about %s in total. Before you buy more, check the monitored server's log for denials.",
		describeFullDays(pools), phrase.CountOf(max(hours, 1), "hour"))
}

// advisePolled chooses the advice for a product whose polled pools showed no shortage. peak is a phrase such as "usage
// peaked at 3 of 5 seats".
func (b *builder) advisePolled(pools []*PoolUsage, peak string) {
	frequency := "never"
	if slices.ContainsFunc(pools, func(p *PoolUsage) bool { return p.FullDays > 0 }) {
		frequency = "rarely"
	}
	b.setAdvicef(Keep, "This product was %s seen at capacity, and its observed %s. Polling misses denials and short "+
		"checkouts, so licet can't tell how many seats you need.", frequency, peak)
}
