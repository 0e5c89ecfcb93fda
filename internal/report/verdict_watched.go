package report

import (
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// A monitored pool gets the same recommendation as any other once licet has read its server's log for long enough.
// Until then it is only polled: licet may have missed any number of denials and checkouts, and claims nothing about
// them (rule O7).

// logCoverage is for how long licet has read a monitored pool's log without a break.
type logCoverage struct {
	from           time.Time
	length, missed time.Duration
}

func (c *logCoverage) take(h *Hour) {
	if h.loggedMs == 0 {
		c.missed += h.known()
		if c.missed > day {
			*c = logCoverage{}
		}
		return
	}
	if c.length == 0 {
		c.from = h.From
	}
	c.length += h.known()
	c.missed = 0
}

func (x *poolUse) polled() bool { return x.Watched && !x.isFeature && x.log.length < leastDays*day }

// Polled reports whether the pool is monitored, and the recommendation is not based on its server's log.
func (x PoolVerdict) Polled() bool { return x.Watched && x.Trial == nil }

// serverPool returns a pool that grants seats as a monitored server does. licet's own rules don't bind that server.
func serverPool(name, product string, size uint64, watch *fsmpb.Watch) *fsmpb.PoolRecord {
	return &fsmpb.PoolRecord{Active: true, Watch: watch, Pool: &fsmpb.Pool{
		Name: name, Contract: contracts.OwnContract(name), Size: size, QueueLimit: seats.MaxQueue,
		Products: []*fsmpb.PoolProduct{{Name: product}},
	}}
}

// asAtServer prepares the replay of a monitored pool for the time that its log covers.
func (x *poolUse) asAtServer(d *Demand) {
	if x.Watched && d.pool != nil {
		d.From = later(d.From, x.log.from)
		d.pool = serverPool(x.Pool, x.product, d.pool.Pool.Size, d.pool.Watch)
	}
}

// often reports whether a polled pool was full on enough recent days that somebody was probably denied.
func (x *poolUse) often(until time.Time) bool {
	if !x.polled() || x.FullDays < leastShortDays {
		return false
	}
	return until.Sub(x.fullDays[x.FullDays-leastShortDays]) <= 8*week*day
}

// weighWatched says what the recommendation for monitored pools is based on.
func (j *judgement) weighWatched() {
	for _, x := range j.where(func(x *poolUse) bool { return x.Watched }) {
		switch {
		case !x.polled() || j.Advice == TooEarly:
		case x.log.length > 0:
			j.because(low, "licet has read the log of pool %s for only %d of the %d days that it needs.",
				x.Pool, x.log.length/day, leastDays)
		default:
			j.because(low, "Pool %s is only polled, and was full for %s. Add --log to `licet observe`, "+
				"or run `licet report logs` on the server's debug log.", x.Pool, counted(x.fullHours(), "hour"))
		}
		if x.unknown >= max(time.Hour, x.covered/50) {
			j.because(medium, "The usage of %s is unknown for %s.", x.title(), counted(int(x.unknown/time.Hour), "hour"))
		}
	}
}

func (x *poolUse) fullHours() int { return int(math.Round(x.FullHours)) }

// sayFull gives the verdict on a product whose polled pools were often full.
func (j *judgement) sayFull(pools []*poolUse) {
	hours := 0
	for _, x := range pools {
		hours += x.fullHours()
	}
	j.say(Check, "%s, for about %s in total. Before you buy more, check the monitored server's log for denials.",
		wasFull(pools), counted(max(hours, 1), "hour"))
}

// sayPolled gives the verdict on a product whose polled pools showed no shortage.
func (j *judgement) sayPolled(pools []*poolUse, peak string) {
	often := "never"
	if slices.ContainsFunc(pools, func(x *poolUse) bool { return x.FullDays > 0 }) {
		often = "rarely"
	}
	j.say(Keep, "This product was %s seen at capacity, and its observed %s. Polling misses denials and short "+
		"checkouts, so licet can't tell how many seats you need.", often, peak)
}
