package logreport

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// This file builds a usage report from the log of another license server, such as FlexNet. Such a server runs a daemon
// for each vendor, and calls a licensed product a feature. A package is a license for several features, its components.

// Options selects what a report on a log is about.
type Options struct {
	// From and To choose a part of the log. They may be zero.
	From, To time.Time
	// Zone is the one in which the log was read, or nil.
	Zone *time.Location
	// Wanted chooses features by name.
	Wanted func(name string) bool
	// Owned has the features whose number of seats is known. Those that the log lacks were never used.
	Owned []OwnedFeature
	// Progress is called with the number of log entries that have been analysed since the last call. It
	// must be safe for concurrent use.
	Progress func(entries int)
}

// OwnedFeature says how many seats of a feature the server has. Daemons is empty if any daemon may serve it.
type OwnedFeature struct {
	Daemons         []string
	Name            string
	Seats, Reserved uint64
	// InUse is true if the server's status shows a checkout, and FromStatus if the numbers come from that status.
	InUse, FromStatus bool
	fromLicense       bool
}

// Report is a report on a log. Its features are in order of urgency.
type Report struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// Lines counts the lines of the log, of which Unreadable were left out.
	Lines      int             `json:"lines"`
	Unreadable int             `json:"unreadable"`
	Notes      []string        `json:"notes,omitempty"`
	Target     replay.Target   `json:"target"`
	Features   []*FeatureUsage `json:"features"`
}

// FeatureUsage is what a log says about one feature.
type FeatureUsage struct {
	// Feature begins with the name of its daemon if another daemon has the same feature.
	Feature string `json:"feature"`
	Daemon  string `json:"daemon"`
	// Package is set for a component that has no recommendation, because its package has one.
	Package string `json:"package,omitempty"`
	// Expires is the last day of the licenses that end next, such as 2026-12-31.
	Expires string `json:"expires,omitempty"`
	// Checkouts, Denials and Queued count lines of the log. Substituted are the denials after which the program got
	// another feature instead.
	Checkouts   uint64 `json:"checkouts"`
	Denials     uint64 `json:"denials"`
	Queued      uint64 `json:"queued"`
	Substituted uint64 `json:"substituted"`
	// TrueDenials counts the requests that got no seat in time. ShortageDenials counts the true denials that a lack of
	// seats caused.
	TrueDenials     uint64    `json:"true"`
	ShortageDenials uint64    `json:"scarce"`
	Peak            uint64    `json:"peak"`
	Users           int       `json:"users"`
	FirstLineAt     time.Time `json:"first,omitzero"`
	LastLineAt      time.Time `json:"last,omitzero"`
	// Seats is how many the server has, or 0 if that is unknown. SeatsNeeded is nil without a recommendation.
	Seats       uint64  `json:"seats,omitempty"`
	SeatsNeeded *uint64 `json:"needed,omitempty"`
	// Advice is empty if the log calls for no decision that licet can name, as when Seats is unknown.
	Advice    recommend.Advice `json:"advice,omitempty"`
	Sentence  string           `json:"sentence"`
	Certainty string           `json:"sure,omitempty"`
	Why       string           `json:"why,omitempty"`
	recommend.Caveats

	// Points, Week and Pool are for charts. Pool has no Simulation without a recommendation.
	Points []stats.Point        `json:"-"`
	Week   []stats.WeekHour     `json:"-"`
	Pool   recommend.PoolResult `json:"-"`
}

// Analyse makes a report on a log. It returns a *core.Fault, or the error of ctx.
func Analyse(ctx context.Context, log *serverlog.Log, options Options) (*Report, error) {
	zone := cmp.Or(options.Zone, time.UTC)
	report, err := newEmptyReport(log, options, zone)
	if err != nil {
		return nil, err
	}
	features, daemons := groupByFeature(log, report.Until)
	licenses := log.Licenses(report.Until)
	owned := append(featuresLicensedBy(licenses), options.Owned...)
	// Add the numbers of seats. absent names the owned features that have no lines here, but may in another log.
	features, absent := mergeOwnedFeatures(features, daemons, owned)
	applyLicenses(features, licenses)
	// The analysis of one feature may need that of another, even of an unwanted one, so prepare all before selecting.
	for _, feature := range features {
		feature.analyseOnce = sync.OnceValue(func() error { return feature.analyse(ctx, report, zone) })
	}
	features = selectFeatures(features, options.Wanted)
	if err := analyseInParallel(features, options.Progress); err != nil {
		return nil, err
	}
	report.addAnalysedFeatures(features)
	absent = slices.DeleteFunc(absent, func(name string) bool { return !options.Wanted(name) })
	report.Notes = logNotes(log, features, absent)
	return report, nil
}

// newEmptyReport returns a report without features, for the part of the requested period that the log covers.
func newEmptyReport(log *serverlog.Log, options Options, zone *time.Location) (*Report, error) {
	from, until := log.Span()
	report := &Report{
		From: calc.Later(from, options.From), Until: until, Lines: log.Lines, Unreadable: log.Unreadable.Lines,
		Target: replay.DefaultTarget(), Features: []*FeatureUsage{},
	}
	if !options.To.IsZero() && !options.To.After(until) {
		report.Until = options.To.Add(-time.Second) // To is exclusive, and Until is inclusive
	}
	if report.Until.Before(report.From) {
		return nil, core.Faultf(core.NoEntries, "the log has no lines in this period; it covers %s to %s",
			from.Format(time.DateOnly), until.Format(time.DateOnly))
	}
	report.From = report.From.In(zone)
	report.Until = report.Until.In(zone)
	return report, nil
}

func analyseInParallel(features []*loggedFeature, progress func(entries int)) error {
	const maxWorkers = 4
	var group errgroup.Group
	group.SetLimit(min(runtime.GOMAXPROCS(0), maxWorkers))
	for _, feature := range features {
		group.Go(func() error {
			defer progress(len(feature.entryIndexes))
			return feature.analyseOnce()
		})
	}
	return group.Wait()
}

// addAnalysedFeatures completes the features' results, and lists those that have lines or seats in order of urgency.
func (r *Report) addAnalysedFeatures(features []*loggedFeature) {
	// A package can take its recommendation from one of its components.
	for _, feature := range features {
		feature.recommendFromBusiestComponent()
	}
	for _, feature := range features {
		feature.addLicenseDetails()
		if !feature.FirstLineAt.IsZero() || feature.Seats > 0 {
			r.Features = append(r.Features, &feature.FeatureUsage)
		}
	}
	slices.SortFunc(r.Features, compareFeatures)
}

// selectFeatures returns the wanted features, together with their packages and the components of those.
func selectFeatures(features []*loggedFeature, wanted func(name string) bool) []*loggedFeature {
	isWanted := func(f *loggedFeature) bool { return wanted(f.name) }
	isOrContainsWanted := func(f *loggedFeature) bool {
		return isWanted(f) || slices.ContainsFunc(f.components, isWanted)
	}
	return slices.DeleteFunc(features, func(feature *loggedFeature) bool {
		keep := isOrContainsWanted(feature) || slices.ContainsFunc(feature.packages, isOrContainsWanted)
		return !keep
	})
}

// NeedsDecision reports whether the administrator should look at the feature before the others.
func (f *FeatureUsage) NeedsDecision() bool {
	lacksSeats := f.ShortageDenials > 0 && f.Package == ""
	numberIsUncertain := f.Range != nil // licet can only give a range of seats
	if lacksSeats || numberIsUncertain {
		return true
	}
	return f.Advice != "" && (&recommend.Recommendation{Advice: f.Advice}).NeedsDecision()
}

// compareFeatures orders features as recommend.ByUrgency orders products. The components of packages come last.
func compareFeatures(a, b *FeatureUsage) int {
	forA := a.recommendationForSorting()
	forB := b.recommendationForSorting()
	return cmp.Or(
		cmp.Compare(a.Package, b.Package), // only components have a Package, and "" sorts first
		recommend.ByUrgency(&forA, &forB),
		cmp.Compare(b.ShortageDenials, a.ShortageDenials),
		cmp.Compare(b.Peak, a.Peak),
		cmp.Compare(a.Feature, b.Feature),
	)
}

// recommendationForSorting returns what recommend.ByUrgency compares: the kind of recommendation, and the number of
// seats to buy or drop.
func (f *FeatureUsage) recommendationForSorting() recommend.Recommendation {
	result := recommend.Recommendation{Advice: cmp.Or(f.Advice, recommend.Keep)}
	switch {
	case !result.NeedsDecision() && f.ShortageDenials > 0 && f.Seats == 0:
		// Seats were lacking, but licet doesn't know how many the server has.
		result.Advice = recommend.Check
	case result.NeedsDecision() && f.SeatsNeeded != nil:
		result.SeatsToBuy = calc.SubOrZero(*f.SeatsNeeded, f.Seats)
		result.SeatsToDrop = calc.SubOrZero(f.Seats, *f.SeatsNeeded)
	}
	if result.SeatsToDrop > 0 {
		result.Advice = recommend.Drop // all features with spare seats sort together
	}
	return result
}
