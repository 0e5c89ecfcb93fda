package recommend

import (
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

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
