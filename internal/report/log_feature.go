package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
)

// loggedFeature is a feature of a log while it is analysed.
type loggedFeature struct {
	FeatureUsage
	log    *serverlog.Log
	name   string
	daemon *loggedDaemon
	// entries and reservations have indexes of entries in the log. reserved is how many reserved seats are idle.
	entries, reservations []uint32
	reserved              uint64
	// seatsGiven is true if the user or the server's status has overridden the license files.
	seatsGiven, hasStatus bool
	// prerequisite is a feature that is often denied, and that most users of this one check out first.
	prerequisite *loggedFeature
	analyseOnce  func() error
	license      serverlog.License
	// packages are those that contain the feature, and components are the features that it contains.
	packages, components []*loggedFeature
	// sharing is the rule by which its sessions are counted. exceeded is true if no rule that licet has tried
	// keeps them within the server's seats.
	sharing  serverlog.Sharing
	exceeded bool
	// inUse is true if the server's status shows a checkout.
	inUse bool
	// unmatched counts the check-ins for which the log has no checkout.
	unmatched int
	// stuck counts the checkouts that lasted for weeks and never ended.
	stuck uint64

	// The rest is for the 12 months on which the recommendation is based.
	year Span
	use  *poolUse
}

// analyse plays the feature's entries to choose its sharing rule, for its statistics, and then for the recommendation.
func (f *loggedFeature) analyse(ctx context.Context, a *LogReport, zone *time.Location) error {
	periods := f.daemon.periods
	until := time.Unix(min(periods[len(periods)-1].Until, a.Until.Unix()), 0).UTC()
	from := later(a.From, time.Unix(periods[0].From, 0)).UTC()
	if until.Before(from) {
		f.Seats = 0
		return nil
	}
	// The last line is part of the report.
	until = until.Add(time.Second)
	f.year = Span{Pool: f.Feature, From: later(from, YearBefore(until))}
	f.use = newPoolUse(f.Feature)
	if rule := f.chooseSharing(until); rule != nil && f.Package == "" {
		if err := f.considerSharing(ctx, *rule, a.Target, until); err != nil {
			return err
		}
	}
	f.weighLicenseFiles(until)
	if err := cmp.Or(ctx.Err(), f.measure(from, until, zone)); err != nil {
		return err
	}
	f.Advice, f.Sentence = f.whyNoRecommendation()
	if f.Sentence == "" && f.Package == "" {
		if f.Seats > 0 && f.use.Peak > f.Seats {
			f.use.doubtf(medium,
				"Up to %d seats were in use, so licet assumes that the server had more seats before.", f.use.Peak)
		}
		f.recommend(ctx, a.Target, until)
	}
	if f.Needed != nil && f.Peak > 0 {
		f.Why = strings.TrimSpace(f.sharingSentence() + " " + f.Why)
	}
	return ctx.Err()
}

// measure counts the feature's lines, its use of seats and its true denials.
func (f *loggedFeature) measure(from, until time.Time, zone *time.Location) error {
	usage := &Usage{Step: day}
	if until.Sub(from) <= 3*day {
		usage.Step = time.Hour
	}
	var hours weekSums
	t := &tally{Span: Span{From: from}, levels: PerPoolProduct, visit: func(h *Hour) {
		f.Peak = max(f.Peak, h.Peak)
		usage.Take(h)
		hours.add(h, zone)
		if h.To.After(f.year.From) {
			f.use.take(h)
		}
	}}
	denials := &denialCounter{Span: Span{Pool: f.Feature, From: from}, until: until}
	users := map[uint32]bool{}
	player := &logPlayer{loggedFeature: f, size: f.Seats}
	player.visit = func(e *Event) {
		t.event(e)
		denials.take(e)
	}
	player.visitEntry = func(e serverlog.Entry, _ uint64) {
		if e.At >= from.Unix() {
			users[e.Holder] = true
			f.count(e)
		}
	}
	player.play(until.Add(-time.Second))
	f.unmatched = player.unmatched
	f.stuck = player.stuck
	err := cmp.Or(t.finish(until), denials.flush())
	for _, x := range denials.Counts() {
		f.True += x.True
		f.Scarce += x.True * one(x.Scarce)
	}
	f.Users = f.countUsers(users)
	f.Week = hours.list()
	if err == nil {
		f.Points, err = usage.Points(until)
	}
	return err
}

func (f *loggedFeature) count(e serverlog.Entry) {
	f.Last = time.Unix(e.At, 0).UTC()
	f.First = cmp.Or(f.First, f.Last)
	f.Checkouts += one(e.Kind == serverlog.Out)
	f.Denials += one(e.Kind.IsDenial())
	f.Queued += one(e.Kind == serverlog.Queued)
	f.Substituted += one(e.Kind == serverlog.Substituted)
}

func (f *loggedFeature) countUsers(holders map[uint32]bool) int {
	users := map[string]bool{}
	for holder := range holders {
		users[lower(f.log.Holders[holder].User)] = true
	}
	delete(users, "")
	return len(users)
}

// denialCounter counts denials in batches, because a log can have more than a Demand keeps.
type denialCounter struct {
	Denials
	Span
	until  time.Time
	demand *Demand
	err    error
}

func (c *denialCounter) take(e *Event) {
	if c.demand == nil {
		c.demand = &Demand{Span: c.Span, Within: UsualWithin, onlyDenied: true}
	}
	c.demand.Take(e)
	if c.demand.requests >= MaxNeeds/2 {
		c.err = c.flush()
	}
}

func (c *denialCounter) flush() error {
	d := c.demand
	if d == nil || c.err != nil {
		return c.err
	}
	c.demand = nil
	return c.Add(d, c.until)
}

// whyNoRecommendation says why the log doesn't show how many seats are needed, or returns no sentence. The advice is
// Check if the administrator can do something about that.
func (f *loggedFeature) whyNoRecommendation() (Advice, string) {
	const fewCheckouts = 10
	switch d := f.daemon; {
	case d.outs == 0:
		return Check, "The log has no checkouts at all. If the options file has NOLOG OUT, remove that."
	case d.ins == 0 && d.outs >= fewCheckouts:
		return Check, "The log has no check-ins at all, so the peak is too high. " +
			"If the options file has NOLOG IN, remove that."
	case f.stuck >= fewCheckouts && 20*f.stuck > f.Checkouts:
		return Check, fmt.Sprintf("%d checkouts have no check-in after weeks, so the peak is probably too high. "+
			"Add any missing files, and check the options file for NOLOG IN.", f.stuck)
	case f.exceeded && f.license.Sharing == nil:
		return Check, fmt.Sprintf("The log shows up to %d seats in use, but the server has only %d. Add the vendor's "+
			"license file, which says whether sessions share seats, and any missing log files.", f.use.Peak, f.Seats)
	case f.use.Peak > 0:
	case f.use.denials+f.use.Refusals > 0:
		return "", "All requests were denied, so the log can't tell how many seats you need."
	case f.unmatched > 0 || f.inUse:
		return "", "Its seats were checked out before the log begins. Add the older log files."
	}
	return "", ""
}

// demand collects the year's requests, or the latest of them if there are more than a replay takes.
func (f *loggedFeature) demand(size uint64, until time.Time) *Demand {
	d := &Demand{Span: f.year, Within: UsualWithin}
	requests := 0
	for _, i := range slices.Backward(f.entries) {
		e := f.log.Entries[i]
		if e.At < until.Unix() && e.Kind != serverlog.In {
			requests++
		}
		if requests > MaxNeeds*3/4 {
			d.From = later(d.From, time.Unix(e.At+1, 0).UTC())
			break
		}
	}
	// What was checked out before then still takes seats.
	earlier := map[uint64]Event{}
	player := &logPlayer{loggedFeature: f, size: size, visit: func(e *Event) {
		switch early := e.At.Before(d.From); {
		case early && e.Kind == Granted:
			earlier[e.Lease] = *e
		case early && e.Kind == Returned:
			delete(earlier, e.Lease)
		case early && e.Kind != Defined:
		default:
			if !early {
				takeAll(d, earlier)
			}
			d.Take(e)
		}
	}}
	player.play(until.Add(-time.Second))
	takeAll(d, earlier)
	return d
}

// takeAll moves events into a Demand, in the order of their leases.
func takeAll(d *Demand, events map[uint64]Event) {
	if len(events) == 0 {
		return
	}
	for _, lease := range slices.Sorted(maps.Keys(events)) {
		d.Take(new(events[lease]))
	}
	clear(events)
}
