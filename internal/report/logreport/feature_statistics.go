package logreport

import (
	"cmp"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// A feature is a product in the log of another vendor's license server. This file computes its usage statistics with
// the same code that reports on licet's own pools.

// computeStatistics counts the feature's lines in the log, its use of seats, and its true denials: the requests that
// got no seat soon afterwards either.
func (f *loggedFeature) computeStatistics(from, until time.Time, zone *time.Location) error {
	const maxHourlyPeriod = 3 * calc.Day
	timeline := &stats.Usage{Step: calc.Day}
	if until.Sub(from) <= maxHourlyPeriod {
		timeline.Step = time.Hour
	}
	var typicalWeek stats.WeekSums
	aggregator := &stats.Aggregator{
		Span:   core.Span{From: from},
		Levels: stats.PerPoolProduct,
		VisitHour: func(hour *stats.Hour) {
			f.Peak = max(f.Peak, hour.Peak)
			timeline.Add(hour)
			typicalWeek.Add(hour, zone)
			if hour.To.After(f.lastYear.From) {
				f.usage.AddHour(hour)
			}
		},
	}
	denials := &batchedDenials{Span: core.Span{Pool: f.Feature, From: from}, until: until}
	f.playAndCount(from, until, func(event *events.Event) {
		aggregator.AddEvent(event)
		denials.addEvent(event)
	})
	err := cmp.Or(aggregator.Finish(until), denials.flush())
	for _, count := range denials.Counts() {
		f.TrueDenials += count.TrueDenials
		if count.IsShortage {
			f.ShortageDenials += count.TrueDenials
		}
	}
	f.Week = typicalWeek.List()
	if err != nil {
		return err
	}
	f.Points, err = timeline.Points(until)
	return err
}

// playAndCount turns the log's entries into events like those of licet's own audit trail, and passes them to visit.
// On the way, it counts the feature's lines, its users, and its unmatched check-ins and stuck checkouts.
func (f *loggedFeature) playAndCount(from, until time.Time, visit func(*events.Event)) {
	holders := map[uint32]bool{}
	player := &logPlayer{loggedFeature: f, poolSize: f.Seats, visitEvent: visit}
	player.visitEntry = func(entry serverlog.Entry, _ uint64) {
		if entry.At >= from.Unix() {
			holders[entry.HolderIndex] = true
			f.countLine(entry)
		}
	}
	player.play(lastSecondBefore(until))
	f.unmatchedCheckIns = player.unmatchedCheckIns
	f.stuckCheckouts = player.maxStuckCheckouts
	f.Users = f.countUsers(holders)
}

// lastSecondBefore converts the exclusive end of a period to the inclusive end that a logPlayer takes.
func lastSecondBefore(until time.Time) time.Time { return until.Add(-time.Second) }

func (f *loggedFeature) countLine(entry serverlog.Entry) {
	f.LastLineAt = time.Unix(entry.At, 0).UTC()
	f.FirstLineAt = cmp.Or(f.FirstLineAt, f.LastLineAt)
	f.Checkouts += calc.OneIf(entry.Kind == serverlog.Checkout)
	f.Denials += calc.OneIf(entry.Kind.IsDenial())
	f.Queued += calc.OneIf(entry.Kind == serverlog.Queued)
	f.Substituted += calc.OneIf(entry.Kind == serverlog.Substituted)
}

// countUsers returns the number of different users among holders, which are indexes into the log's Holders.
func (f *loggedFeature) countUsers(holders map[uint32]bool) int {
	users := map[string]bool{}
	for holder := range holders {
		users[events.LowerUser(f.log.Holders[holder].User)] = true
	}
	delete(users, "")
	return len(users)
}

// batchedDenials counts denials in batches, because a replay.Demand can hold only a limited number of requests.
type batchedDenials struct {
	replay.DenialCounter
	core.Span
	until  time.Time
	demand *replay.Demand
	err    error
}

func (c *batchedDenials) addEvent(event *events.Event) {
	if c.demand == nil {
		c.demand = &replay.Demand{Span: c.Span, AllowedWait: replay.DefaultAllowedWait, OnlyDenied: true}
	}
	c.demand.Add(event)
	if c.demand.AttemptCount >= replay.MaxRequests/2 {
		c.err = c.flush()
	}
}

// flush counts the denials of the current batch. The next event starts a new batch.
func (c *batchedDenials) flush() error {
	demand := c.demand
	if demand == nil || c.err != nil {
		return c.err
	}
	c.demand = nil
	return c.Add(demand, c.until)
}
