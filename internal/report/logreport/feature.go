package logreport

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// loggedFeature is one licensed feature of the log while it is analysed. FeatureUsage collects the results.
type loggedFeature struct {
	FeatureUsage
	log    *serverlog.Log
	name   string
	daemon *loggedDaemon
	// These are indexes into log.Entries.
	entryIndexes, reservationIndexes []uint32
	idleReservedSeats                uint64
	// seatsOverridden is true if Seats comes from the user or the server's status, and not from the license files.
	seatsOverridden bool
	// hasServerStatus is true if the server's status lists the feature, and statusShowsCheckout if it is in use there.
	hasServerStatus, statusShowsCheckout bool
	prerequisite                         *loggedFeature
	analyseOnce                          func() error
	license                              serverlog.License
	// packages are those that contain the feature, and components are the features that it contains.
	packages, components []*loggedFeature
	sharingRule          serverlog.Sharing
	// exceedsSeats is true if, under every sharing rule that licet has tried, more seats are in use than exist.
	exceedsSeats      bool
	unmatchedCheckIns int
	// stuckCheckouts counts the checkouts that lasted for weeks and never ended.
	stuckCheckouts uint64
	// until is the exclusive end of the analysed period.
	until time.Time

	// The rest is for the 12 months on which the recommendation is based.
	lastYear core.Span
	usage    *recommend.PoolUsage
}

// analyse goes through the feature's entries several times: to choose its sharing rule, for its statistics, and for
// the recommendation.
func (f *loggedFeature) analyse(ctx context.Context, report *Report, zone *time.Location) error {
	periods := f.daemon.loggedPeriods
	until := time.Unix(min(periods[len(periods)-1].Until, report.Until.Unix()), 0).UTC()
	from := core.Later(report.From, time.Unix(periods[0].From, 0)).UTC()
	if until.Before(from) {
		// The log has nothing about this feature's daemon in the report's period.
		f.Seats = 0
		return nil
	}
	// The extra second keeps the log's last line in the report.
	f.until = until.Add(time.Second)
	f.lastYear = core.Span{Pool: f.Feature, From: core.Later(from, core.YearBefore(f.until))}
	f.usage = recommend.NewPoolUsage(f.Feature)
	defer func() { f.usage.DailyUsage = recommend.DailyUsage{} }() // frees the days
	f.History = func() ([]stats.Point, []stats.WeekHour, error) { return f.history(from, zone) }
	// If the log also fits another sharing rule, the recommendation says how many seats that rule would need.
	if otherRule := f.chooseSharing(); otherRule != nil && f.Package == "" {
		if err := f.addSharingAlternative(ctx, *otherRule); err != nil {
			return err
		}
	}
	f.reconcileLicenseFiles()
	if err := cmp.Or(ctx.Err(), f.computeStatistics(from)); err != nil {
		return err
	}
	if !f.FirstLineAt.IsZero() {
		f.FirstLineAt, f.LastLineAt = f.FirstLineAt.In(zone), f.LastLineAt.In(zone)
	}
	// The report states its own period, but a daemon's log may be much shorter.
	if f.usage.CoveredTime < min(report.Until.Sub(report.From)-core.Week, recommend.HighCertaintyDays*core.Day) {
		f.usage.AddReasonf(recommend.MediumCertainty, "Its log covers only %d days.", f.usage.CoveredTime/core.Day)
	}
	f.recommendOrExplain(ctx)
	return ctx.Err()
}

func (f *loggedFeature) recommendOrExplain(ctx context.Context) {
	f.Advice, f.Sentence = f.whyNoRecommendation()
	if f.Sentence != "" || f.Package != "" {
		return
	}
	if f.Seats > 0 && f.usage.Peak > f.Seats+f.license.Overdraft {
		f.usage.AddReasonf(recommend.MediumCertainty,
			"Up to %d seats were in use, so licet assumes that the server had more seats before.", f.usage.Peak)
	}
	f.makeRecommendation(ctx)
	if f.SeatsNeeded == nil || *f.SeatsNeeded == 0 {
		return
	}
	f.Why = strings.TrimSpace(f.sharingSentence() + " " + f.Why)
	if f.usage.NamedSeats >= *f.SeatsNeeded {
		f.recommendByNames()
	}
}

// whyNoRecommendation says why the log doesn't show how many seats are needed, or returns no sentence. The advice is
// Check if the administrator can do something about that.
func (f *loggedFeature) whyNoRecommendation() (recommend.Advice, string) {
	const maxStuckPercent = 5
	const fewCheckouts = 10
	switch daemon := f.daemon; {
	case daemon.checkouts == 0:
		return recommend.Check, "The log has no checkouts at all. If the options file has NOLOG OUT, remove that."
	case daemon.checkins == 0 && daemon.checkouts >= fewCheckouts:
		return recommend.Check, "The log has no check-ins at all, so the peak is too high. " +
			"If the options file has NOLOG IN, remove that."
	case f.stuckCheckouts >= fewCheckouts && 100*f.stuckCheckouts > maxStuckPercent*f.Checkouts:
		return recommend.Check, fmt.Sprintf(
			"%d checkouts have no check-in after weeks, so the peak is probably too high. "+
				"Add any missing files, and check the options file for NOLOG IN.", f.stuckCheckouts)
	case f.exceedsSeats && f.license.Sharing == nil:
		return recommend.Check, fmt.Sprintf(
			"The log shows up to %d seats in use, but the server has only %d. Add the vendor's "+
				"license file, which says whether sessions share seats, and any missing log files.", f.usage.Peak,
			f.Seats)
	case f.outgrowsLicenseFiles():
		return recommend.Check, fmt.Sprintf("The log shows up to %d seats in use, but the license files have only %d. "+
			"Add the server's other license files, or confirm the number with --seats.", f.usage.Peak, f.Seats)
	case f.usage.Peak > 0:
		return "", "" // the log shows usage, so a recommendation is possible
	case f.usage.Denials+f.usage.ShortageDenials > 0:
		return "", "All requests were denied, so the log can't tell how many seats you need."
	case f.unmatchedCheckIns > 0 || f.statusShowsCheckout:
		return "", "Its seats were checked out before the log begins. Add the older log files."
	}
	return "", ""
}

// collectDemand collects the year's requests for a replay, or only the latest if there are too many.
func (p *logPlayer) collectDemand(ctx context.Context) *replay.Demand {
	demand := &replay.Demand{Span: p.lastYear, AllowedWait: replay.DefaultAllowedWait, PauseOrStop: ctx.Err}
	const maxRequests = replay.MaxRequests * 3 / 4 // stay well below the number at which a replay fails
	requests := 0
	for _, i := range slices.Backward(p.entryIndexes) {
		entry := p.log.Entries[i]
		if entry.At < p.until.Unix() && entry.Kind != serverlog.CheckIn {
			requests++
		}
		if requests > maxRequests {
			demand.From = core.Later(demand.From, time.Unix(entry.At+1, 0).UTC())
			break
		}
	}
	// Seats that were checked out before the start and are still in use count too. Their grants are held back, by
	// lease, until the start is reached.
	openGrants := map[uint64]events.Event{}
	p.visitEvent = func(event *events.Event) {
		if !event.At.Before(demand.From) {
			flushOpenGrants(demand, openGrants)
			demand.Add(event)
			return
		}
		switch event.Kind {
		case events.Granted:
			openGrants[event.LeaseID] = *event
		case events.Released:
			delete(openGrants, event.LeaseID)
		case events.PoolDefined: // the pool's definition still applies after the start
			demand.Add(event)
		}
	}
	p.play()
	flushOpenGrants(demand, openGrants)
	return demand
}

func flushOpenGrants(demand *replay.Demand, pending map[uint64]events.Event) {
	if len(pending) == 0 {
		return
	}
	for _, lease := range slices.Sorted(maps.Keys(pending)) {
		demand.Add(new(pending[lease]))
	}
	clear(pending)
}

// computeStatistics counts the feature's lines in the log, its use of seats, and its true denials.
func (f *loggedFeature) computeStatistics(from time.Time) error {
	aggregator := newAggregator(from, func(hour *stats.Hour) {
		f.Peak = max(f.Peak, hour.Peak)
		if hour.To.After(f.lastYear.From) {
			f.usage.AddHour(hour)
		}
	})
	// A Demand holds only so many requests, so the denials are counted in batches.
	var denials replay.DenialCounter
	var err error
	emptyBatch := replay.Demand{
		Pool: f.Feature, From: from, AllowedWait: replay.DefaultAllowedWait, OnlyDenied: true,
	}
	batch := emptyBatch
	player := &logPlayer{loggedFeature: f, poolSize: f.Seats}
	player.visitEvent = func(event *events.Event) {
		aggregator.AddEvent(event)
		batch.Add(event)
		if batch.AttemptCount >= replay.MaxRequests/2 {
			err = cmp.Or(err, denials.Add(&batch, f.until))
			batch = emptyBatch
		}
	}
	people := map[events.Person]bool{}
	player.visitEntry = func(entry serverlog.Entry, _ uint64) {
		if entry.At >= from.Unix() {
			f.LastLineAt = time.Unix(entry.At, 0).UTC()
			f.FirstLineAt = cmp.Or(f.FirstLineAt, f.LastLineAt)
			f.Checkouts += core.OneIf(entry.Kind == serverlog.Checkout)
			f.Denials += core.OneIf(entry.Kind.IsDenial())
			f.Queued += core.OneIf(entry.Kind == serverlog.Queued)
			f.Substituted += core.OneIf(entry.Kind == serverlog.Substituted)
			holder := f.log.Holders[entry.HolderIndex]
			people[events.PersonOf(&fsmpb.Checkout{User: holder.User, Client: holder.Host})] = true
		}
	}
	player.play()
	f.unmatchedCheckIns = player.unmatchedCheckIns
	f.stuckCheckouts = player.maxStuckCheckouts
	delete(people, events.Person{})
	f.Users = len(people)
	err = cmp.Or(err, aggregator.Finish(f.until), denials.Add(&batch, f.until))
	for _, count := range denials.Counts() {
		f.TrueDenials += count.TrueDenials
		if count.IsShortage {
			f.ShortageDenials += count.TrueDenials
		}
	}
	return err
}

func newAggregator(from time.Time, visit func(*stats.Hour)) *stats.Aggregator {
	return &stats.Aggregator{From: from, Levels: stats.PerPoolProduct, VisitHour: visit}
}

func (f *loggedFeature) history(from time.Time, zone *time.Location) ([]stats.Point, []stats.WeekHour, error) {
	timeline := &stats.Usage{Step: core.Day, Zone: zone}
	if f.until.Sub(from) <= 3*core.Day {
		timeline.Step = time.Hour
	}
	var week stats.WeekSums
	aggregator := newAggregator(from, func(hour *stats.Hour) {
		timeline.Add(hour)
		week.Add(hour, zone)
	})
	(&logPlayer{loggedFeature: f, poolSize: f.Seats, visitEvent: aggregator.AddEvent}).play()
	finished := aggregator.Finish(f.until)
	points, err := timeline.Points(f.until)
	return points, week.List(), cmp.Or(finished, err)
}

// namesInLog returns the users or hosts that have lines since a time, with the first and last time at which they had a
// seat. Those times are 0 if they were always denied.
func (f *loggedFeature) namesInLog(from time.Time) map[string]serverlog.Period {
	periods := map[string]serverlog.Period{}
	for _, i := range f.entryIndexes {
		entry := f.log.Entries[i]
		name := f.log.Holders[entry.HolderIndex].User
		if f.license.Named.ByHost {
			name = f.log.Holders[entry.HolderIndex].Host
		}
		name = plain.Lower(name)
		if name != "" && entry.At >= from.Unix() && entry.At < f.until.Unix() {
			use := periods[name]
			if !entry.Kind.IsDenial() {
				use = serverlog.Period{From: cmp.Or(use.From, entry.At), Until: entry.At}
			}
			periods[name] = use
		}
	}
	return periods
}
