package report

import (
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// A monitored pool mirrors a feature of another license server. It gets the same recommendation as any other once licet has read its server's log for long enough.
// Until then only the server's status is polled: licet may have missed any number of denials and checkouts, and claims nothing about
// them (rule O7).

// logCoverage tracks for how long licet has read a monitored pool's log. A break of more than a day resets it.
type logCoverage struct {
	from           time.Time
	length, missed time.Duration
}

func (c *logCoverage) addHour(hour *Hour) {
	if hour.loggedMs == 0 {
		c.missed += hour.coveredTime()
		if c.missed > day {
			*c = logCoverage{}
		}
		return
	}
	if c.length == 0 {
		c.from = hour.From
	}
	c.length += hour.coveredTime()
	c.missed = 0
}

// lacksLog reports whether the pool is monitored, and licet has read its server's log for too short a time or not at
// all.
func (p *poolUsage) lacksLog() bool { return p.Watched && !p.isFeature && p.log.length < minDays*day }

// Polled reports whether the pool is monitored, and the recommendation is not based on its server's log.
func (p PoolResult) Polled() bool { return p.Watched && p.Trial == nil }

// serverPool returns a pool that grants seats as a monitored server does. licet's own rules don't bind that server.
func serverPool(name, product string, size uint64, watch *fsmpb.Watch) *fsmpb.PoolRecord {
	return &fsmpb.PoolRecord{Active: true, Watch: watch, Pool: &fsmpb.Pool{
		Name: name, Contract: contracts.OwnContract(name), Size: size, QueueLimit: seats.MaxQueue,
		Products: []*fsmpb.PoolProduct{{Name: product}},
	}}
}

// adaptToServer prepares the replay of a monitored pool for the time that its log covers.
func (p *poolUsage) adaptToServer(demand *Demand) {
	if p.Watched && demand.definition != nil {
		demand.From = later(demand.From, p.log.from)
		demand.definition = serverPool(p.Pool, p.product, demand.definition.Pool.Size, demand.definition.Watch)
	}
}

// isPolledAndOftenFull reports whether a polled pool was full on enough recent days that somebody was probably denied.
func (p *poolUsage) isPolledAndOftenFull(until time.Time) bool {
	if !p.lacksLog() || p.FullDays < minShortageDays {
		return false
	}
	return until.Sub(p.fullDates[p.FullDays-minShortageDays]) <= 8*week
}

// explainMonitored says what the recommendation for monitored pools is based on.
func (b *builder) explainMonitored() {
	for _, pool := range b.poolsWhere(func(p *poolUsage) bool { return p.Watched }) {
		switch {
		case !pool.lacksLog() || b.Advice == TooEarly:
		case pool.log.length > 0:
			b.addReasonf(lowCertainty, "licet has read the log of pool %s for only %d of the %d days that it needs.",
				pool.Pool, pool.log.length/day, minDays)
		default:
			b.addReasonf(lowCertainty, "Pool %s is only polled, and was full for %s. Add --log to `licet observe`, "+
				"or run `licet report logs` on the server's debug log.", pool.Pool, countOf(pool.roundedFullHours(), "hour"))
		}
		if pool.stale >= max(time.Hour, pool.covered/50) {
			b.addReasonf(mediumCertainty, "The usage of %s is unknown for %s.", pool.title(), countOf(int(pool.stale/time.Hour), "hour"))
		}
	}
}

func (p *poolUsage) roundedFullHours() int { return int(math.Round(p.FullHours)) }

// adviseOftenFull chooses the advice for a product whose polled pools were often full.
func (b *builder) adviseOftenFull(pools []*poolUsage) {
	hours := 0
	for _, pool := range pools {
		hours += pool.roundedFullHours()
	}
	b.setAdvicef(Check, "%s, for about %s in total. Before you buy more, check the monitored server's log for denials.",
		describeFullDays(pools), countOf(max(hours, 1), "hour"))
}

// advisePolled chooses the advice for a product whose polled pools showed no shortage.
func (b *builder) advisePolled(pools []*poolUsage, peak string) {
	frequency := "never"
	if slices.ContainsFunc(pools, func(p *poolUsage) bool { return p.FullDays > 0 }) {
		frequency = "rarely"
	}
	b.setAdvicef(Keep, "This product was %s seen at capacity, and its observed %s. Polling misses denials and short "+
		"checkouts, so licet can't tell how many seats you need.", frequency, peak)
}
