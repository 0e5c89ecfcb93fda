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

// A monitored pool mirrors a feature of another license server. It gets the same recommendation as any other once licet
// has read its server's log for long enough. Until then only the server's status is polled: licet may have missed any
// number of denials and checkouts, and claims nothing about them (rule O7).

// logCoverage tracks for how long licet has read a monitored pool's log. A break of more than a day resets it.
type logCoverage struct {
	from           time.Time
	length, missed time.Duration
}

func (c *logCoverage) addHour(hour *stats.Hour) {
	if hour.LoggedMs == 0 {
		c.missed += hour.CoveredTime()
		if c.missed > calc.Day {
			*c = logCoverage{}
		}
		return
	}
	if c.length == 0 {
		c.from = hour.From
	}
	c.length += hour.CoveredTime()
	c.missed = 0
}

// LacksLog reports whether the pool is monitored, and licet has read its server's log for too short a time or not at
// all.
func (p *PoolUsage) LacksLog() bool {
	return p.Watched && !p.IsFeature && p.log.length < stats.MinDays*calc.Day
}

// ServerPool returns a pool that grants seats as a monitored server does. licet's own rules don't bind that server.
func ServerPool(name, product string, size uint64, watch *fsmpb.Watch) *fsmpb.PoolRecord {
	return &fsmpb.PoolRecord{Active: true, Watch: watch, Pool: &fsmpb.Pool{
		Name: name, Contract: contracts.OwnContract(name), Size: size, QueueLimit: seats.MaxQueue,
		Products: []*fsmpb.PoolProduct{{Name: product}},
	}}
}

// AdaptToServer prepares the replay of a monitored pool for the time that its log covers.
func (p *PoolUsage) AdaptToServer(demand *replay.Demand) {
	if p.Watched && demand.Definition != nil {
		demand.From = calc.Later(demand.From, p.log.from)
		demand.Definition = ServerPool(p.Pool, p.Product, demand.Definition.Pool.Size, demand.Definition.Watch)
	}
}

// isPolledAndOftenFull reports whether a polled pool was full on enough recent days that somebody was probably denied.
func (p *PoolUsage) isPolledAndOftenFull(until time.Time) bool {
	if !p.LacksLog() || p.FullDays < minShortageDays {
		return false
	}
	return until.Sub(p.fullDates[p.FullDays-minShortageDays]) <= 8*calc.Week
}

// explainMonitored says what the recommendation for monitored pools is based on.
func (b *builder) explainMonitored() {
	for _, pool := range b.poolsWhere(func(p *PoolUsage) bool { return p.Watched }) {
		switch {
		case !pool.LacksLog() || b.Advice == TooEarly:
		case pool.log.length > 0:
			b.addReasonf(LowCertainty, "licet has read the log of pool %s for only %d of the %d days that it needs.",
				pool.Pool, pool.log.length/calc.Day, stats.MinDays)
		default:
			b.addReasonf(LowCertainty, "Pool %s is only polled, and was full for %s. Add --log to `licet observe`, "+
				"or run `licet report logs` on the server's debug log.", pool.Pool,
				phrase.CountOf(pool.roundedFullHours(), "hour"))
		}
		if pool.stale >= max(time.Hour, pool.Covered/50) {
			b.addReasonf(MediumCertainty, "The usage of %s is unknown for %s.",
				pool.title(), phrase.CountOf(int(pool.stale/time.Hour), "hour"))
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

// advisePolled chooses the advice for a product whose polled pools showed no shortage.
func (b *builder) advisePolled(pools []*PoolUsage, peak string) {
	frequency := "never"
	if slices.ContainsFunc(pools, func(p *PoolUsage) bool { return p.FullDays > 0 }) {
		frequency = "rarely"
	}
	b.setAdvicef(Keep, "This product was %s seen at capacity, and its observed %s. Polling misses denials and short "+
		"checkouts, so licet can't tell how many seats you need.", frequency, peak)
}
