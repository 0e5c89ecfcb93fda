package recommend

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// keepSeatsIfDenied prevents dropping seats while users are really being denied for lack of them. The simulation may
// say that 8 of 10 seats are enough, although users had true denials on 4 recent days. The pool then keeps all 10.
func (p *PoolUsage) keepSeatsIfDenied(demand *replay.Demand, until time.Time) {
	denied := p.currentDenials(demand, until)
	var times []time.Time
	for _, request := range denied {
		times = append(times, core.TimeFromMs(request.AtMs))
	}
	if countDays(times) < minShortageDays {
		return
	}
	simulated := p.SeatsNeeded()
	seatsToKeep := p.Size
	if p.SizeUnknown {
		// The real size is unknown, so use the highest usage since the first denial.
		seatsToKeep = nthHighestPeak(p.days[p.dayIndex(times[0]):], 1)
	}
	if simulated < seatsToKeep {
		// SpareSeats is how many of p.Size to drop: normally 10-10 = 0. If p.Size was estimated at 12 from an old peak,
		// but usage has reached only 10 since the denials began, the other 2 still count as spare.
		p.SpareSeats = core.SubOrZero(p.Size, seatsToKeep)
		p.AddReasonf(HighCertainty, "Users of %s were denied for lack of seats on %d days in the last %d weeks, "+
			"so it keeps its seats.", p.displayName(), countDays(times), core.RecentWeeks)
	}
	if p.FromLogFile {
		p.warnOfUnusableSeats(demand, denied, seatsToKeep, simulated)
	}
}

// warnOfUnusableSeats adds a range if users were typically denied while seats were free, as reservations would cause.
// A logged denial may lack its number of seats, so the user is assumed to have wanted as many as the largest lease had.
func (p *PoolUsage) warnOfUnusableSeats(demand *replay.Demand, denied []*replay.Request, size, simulated uint64) {
	var counts []uint64
	for _, request := range denied {
		taken := request.SeatsInUseBefore + demand.Definition.Watch.GetReserved()
		// If a request for 1 seat was denied with 7 of 10 taken, seats 8 to 10 were unusable: 10+1-(7+1) = 3.
		counts = append(counts, core.SubOrZero(size+1, taken+max(demand.MaxSeatsPerLease, request.Quantity)))
	}
	slices.Sort(counts)
	if unusable := counts[(len(counts)-1)/2]; unusable > 0 {
		p.AddReasonf(LowCertainty, "Users were denied while the log shows %s free.", humanize.Plural(unusable, "seat"))
		why := fmt.Sprintf("If all seats are open to everybody, you need %d. "+
			"If the free ones are reserved or of another version, you need %d. "+
			"The server's options file and license file settle that.", simulated, simulated+unusable)
		p.AddAlternative(why, "reservations", simulated, simulated+unusable)
	}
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
	from := until.Add(-core.RecentTime)
	// The requests are in order of time, so these values are computed once for each denialDay, an index into p.days.
	denialDay := -1
	var peakSoFar uint64    // the highest recent usage up to that day
	var usageRoseLater bool // whether at least minShortageDays later days exceeded peakSoFar
	for _, request := range demand.Requests {
		if !demand.IsTrueDenial(request, until) || request.AtMs < from.UnixMilli() || len(p.days) == 0 {
			continue
		}
		if i := p.dayIndex(core.TimeFromMs(request.AtMs)); i != denialDay {
			denialDay = i
			peakSoFar = nthHighestPeak(p.days[p.dayIndex(from):i+1], 1)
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

// A monitored pool counts as polled until licet has read its server's log for long enough. Polling the server's status
// misses denials and short checkouts, so licet doesn't say how many seats such a pool needs (rule O7).

const (
	// recentlyFullPeriod is how long ago a polled pool may have been full for that day to suggest a shortage.
	recentlyFullPeriod = 8 * core.Week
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

func (c *logCoverage) addHour(hour *stats.Hour) {
	if hour.LoggedMs == 0 {
		c.currentBreak += hour.CoveredTime()
		if c.currentBreak > core.Day {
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

// IsOnlyPolled reports whether the pool counts as polled. A pool in a report on a log file never does.
func (p *PoolUsage) IsOnlyPolled() bool {
	return p.Monitored && !p.FromLogFile && p.logCoverage.length < stats.MinTrendDays*core.Day
}

// MonitoredPoolDefinition returns a pool without rules, because a monitored server doesn't apply licet's.
func MonitoredPoolDefinition(name, product string, size uint64, watch *fsmpb.Watch) *fsmpb.PoolRecord {
	return &fsmpb.PoolRecord{Active: true, Watch: watch, Pool: &fsmpb.Pool{
		Name: name, Contract: contracts.ResourceContractKey(name), Size: size, QueueLimit: pools.MaxQueue,
		Products: []*fsmpb.PoolProduct{{Name: product}},
	}}
}

// AdaptDemandIfMonitored prepares the replay of a monitored pool for the time that its log covers.
func (p *PoolUsage) AdaptDemandIfMonitored(demand *replay.Demand) {
	if p.Monitored && demand.Definition != nil {
		demand.From = core.Later(demand.From, p.logCoverage.from)
		demand.Definition = MonitoredPoolDefinition(
			p.Pool, p.Product, demand.Definition.Pool.Size, demand.Definition.Watch)
	}
}

// isPolledAndOftenFull reports whether a polled pool was full on enough recent days that somebody was probably denied.
func (p *PoolUsage) isPolledAndOftenFull(until time.Time) bool {
	return p.IsOnlyPolled() && p.FullDays >= minShortageDays &&
		until.Sub(p.fullDates[p.FullDays-minShortageDays]) <= recentlyFullPeriod
}

func (b *builder) explainMonitored() {
	for _, pool := range b.poolsWhere(func(p *PoolUsage) bool { return p.Monitored }) {
		switch {
		case !pool.IsOnlyPolled() || b.Advice == TooEarly: // there is nothing to explain
		case pool.logCoverage.length > 0:
			b.AddReasonf(LowCertainty, "licet has read the log of pool %s for only %d of the %d days that it needs.",
				pool.Pool, pool.logCoverage.length/core.Day, stats.MinTrendDays)
		default:
			b.AddReasonf(LowCertainty, "Pool %s is only polled, and was full for %s. Add --log to `licet observe`, "+
				"or run `licet report logs` on the server's debug log.", pool.Pool,
				humanize.Plural(int(math.Round(pool.FullHours)), "hour"))
		}
		if pool.staleTime >= max(time.Hour, pool.CoveredTime/staleTimeDivisor) {
			b.AddReasonf(MediumCertainty, "The usage of %s is unknown for %s.",
				pool.displayName(), humanize.Plural(int(pool.staleTime/time.Hour), "hour"))
		}
	}
}

func (b *builder) adviseOftenFull(pools []*PoolUsage) {
	hours := 0
	var days []time.Time
	for _, pool := range pools {
		hours += int(math.Round(pool.FullHours))
		days = append(days, pool.fullDates...)
	}
	b.setAdvicef(Check, "%s full on %s, for about %s in total. "+
		"Before you buy more, check the monitored server's log for denials.", poolsWithVerb(pools, "was", "were"),
		humanize.Plural(countDays(days), "day"), humanize.Plural(max(hours, 1), "hour"))
}
