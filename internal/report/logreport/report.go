// Package logreport reports on the log of another license server, such as FlexNet or RLM. It needs no cluster and no
// audit trail.
//
// Such a server calls its products features. Analyse converts each feature's lines into the events that a pool would
// have, and the packages stats, replay and recommend do the rest.
package logreport

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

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

	HasLicenseFile bool `json:"-"`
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
	// Permanent is how many of Seats need no renewal.
	Permanent uint64 `json:"permanent,omitempty"`
	// Advice is empty if the log calls for no decision that licet can name, as when Seats is unknown.
	Advice    recommend.Advice `json:"advice,omitempty"`
	Sentence  string           `json:"sentence"`
	Certainty string           `json:"sure,omitempty"`
	Why       string           `json:"why,omitempty"`
	recommend.Caveats
	// MayHaveReservations is true if the seats to give up could be reserved, for all that the files show.
	MayHaveReservations bool `json:"-"`

	// History and Pool are for charts. History plays the log again, because keeping a year for each of 20,000 features
	// would take gigabytes. Pool has no Simulation without a recommendation.
	History func() ([]stats.Point, []stats.WeekHour, error) `json:"-"`
	Pool    recommend.PoolResult                            `json:"-"`
}

// Analyse makes a report on a log. It returns a *core.Fault, or the error of ctx.
func Analyse(ctx context.Context, log *serverlog.Log, options Options) (*Report, error) {
	zone := cmp.Or(options.Zone, time.UTC)
	from, until := log.Span()
	report := &Report{
		From: core.Later(from, options.From), Until: until, Lines: log.Lines, Unreadable: log.Unreadable.Lines,
		Target: replay.DefaultTarget(), Features: []*FeatureUsage{}, HasLicenseFile: log.HasLicenseFile(),
	}
	if !options.To.IsZero() && !options.To.After(until) {
		report.Until = options.To.Add(-time.Second) // To is exclusive, and Until is inclusive
	}
	if report.Until.Before(report.From) {
		return nil, core.Faultf(core.NoEntries, "the log has no lines in this period; it covers %s to %s",
			from.In(zone).Format(time.DateOnly), until.In(zone).Format(time.DateOnly))
	}
	report.From = report.From.In(zone)
	report.Until = report.Until.In(zone)
	features, daemons := groupByFeature(log, report.Until)
	licenses := log.Licenses(report.Until)
	owned := append(featuresLicensedBy(licenses), options.Owned...)
	features, absent := mergeOwnedFeatures(features, daemons, owned)
	applyLicenses(features, licenses)
	// The analysis of one feature may need that of another, even of an unwanted one, so prepare all before selecting.
	for _, feature := range features {
		feature.analyseOnce = sync.OnceValue(func() error { return feature.analyse(ctx, report, zone) })
	}
	// Keep the wanted features, together with their packages and the components of those.
	isWanted := func(f *loggedFeature) bool { return options.Wanted(f.name) }
	isOrContainsWanted := func(f *loggedFeature) bool {
		return isWanted(f) || slices.ContainsFunc(f.components, isWanted)
	}
	features = slices.DeleteFunc(features, func(feature *loggedFeature) bool {
		return !isOrContainsWanted(feature) && !slices.ContainsFunc(feature.packages, isOrContainsWanted)
	})
	const maxWorkers = 4
	var group errgroup.Group
	group.SetLimit(min(runtime.GOMAXPROCS(0), maxWorkers))
	for _, feature := range features {
		group.Go(func() error {
			defer options.Progress(len(feature.entryIndexes))
			return feature.analyseOnce()
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	report.addAnalysedFeatures(features)
	absent = slices.DeleteFunc(absent, func(name string) bool { return !options.Wanted(name) })
	report.Notes = logNotes(log, features, absent, zone)
	return report, nil
}

func (r *Report) addAnalysedFeatures(features []*loggedFeature) {
	// A package can take its recommendation from one of its components.
	for _, feature := range features {
		feature.recommendFromBusiestComponent()
	}
	for _, feature := range features {
		feature.Reason = cmp.Or(feature.Reason, recommend.FirstSentence(feature.Sentence))
		feature.addLicenseDetails()
		if !feature.FirstLineAt.IsZero() || feature.Seats > 0 {
			r.Features = append(r.Features, &feature.FeatureUsage)
		}
	}
	slices.SortFunc(r.Features, compareFeatures)
}

// compareFeatures orders features as recommend.ByUrgency orders products. The components of packages come last.
func compareFeatures(a, b *FeatureUsage) int {
	return cmp.Or(
		cmp.Compare(a.Package, b.Package), // only components have a Package, and "" sorts first
		recommend.ByUrgency(a.recommendationForSorting(), b.recommendationForSorting()),
		cmp.Compare(b.ShortageDenials, a.ShortageDenials),
		cmp.Compare(b.Peak, a.Peak),
		cmp.Compare(a.Feature, b.Feature),
	)
}

func (f *FeatureUsage) recommendationForSorting() *recommend.Recommendation {
	result := &recommend.Recommendation{Advice: cmp.Or(f.Advice, recommend.Keep)}
	switch {
	case !result.NeedsDecision() && (f.Range != nil || f.ShortageDenials > 0 && f.Seats == 0):
		result.Advice = recommend.Check
	case result.NeedsDecision() && f.SeatsNeeded != nil:
		result.SeatsToBuy = core.SubOrZero(*f.SeatsNeeded, f.Seats)
		result.SeatsToDrop = core.SubOrZero(f.Seats, *f.SeatsNeeded)
	}
	if result.SeatsToDrop > 0 {
		result.Advice = recommend.Drop // all features with spare seats sort together
	}
	return result
}

// logNotes says what the report had to leave out, and what it can't know. absent comes from mergeOwnedFeatures.
func logNotes(log *serverlog.Log, features []*loggedFeature, absent []string, zone *time.Location) (notes []string) {
	noteAbout := func(names []string, format string) {
		if len(names) > 0 {
			notes = append(notes, fmt.Sprintf(format, humanize.AbbreviateList(names)))
		}
	}
	notes = log.Flaws()
	var unmatched, unlicensed []string
	seen := map[*loggedDaemon]bool{}
	for _, feature := range features {
		standalone := feature.Package == ""
		if feature.unmatchedCheckIns > 0 && standalone {
			unmatched = append(unmatched, feature.Feature)
		}
		if feature.daemon.hasLicensedSeats && feature.Seats == 0 && feature.Checkouts > 0 && standalone {
			unlicensed = append(unlicensed, feature.Feature)
		}
		if daemon := feature.daemon; !seen[daemon] {
			seen[daemon] = true
			if daemon.denials == 0 && !log.HasReportLog(daemon.name) {
				notes = append(notes, fmt.Sprintf(
					"the log of %s has no denials; check that its options file doesn't have NOLOG DENIED", daemon.name))
			}
			for i := 1; i < min(len(daemon.loggedPeriods), core.MaxNotes); i++ {
				notes = append(notes, fmt.Sprintf(
					"the log of %s has a gap from %s to %s, and the report leaves that time out",
					daemon.name,
					dateOf(daemon.loggedPeriods[i-1].Until, zone), dateOf(daemon.loggedPeriods[i].From, zone)))
			}
		}
	}
	noteAbout(unmatched,
		"the log has check-ins without a checkout, as a rotated log does at its beginning, so the "+
			"real peaks of %s may be higher")
	noteAbout(unlicensed, "licet found no valid, counted license for %s; check that you have included "+
		"all of this server's license files, and that they are current")
	noteAbout(absent, "the log has no lines about %s; check that they are this server's features, and whether "+
		"their vendor daemon writes its own log")
	return notes
}

func dateOf(seconds int64, zone *time.Location) string {
	return time.Unix(seconds, 0).In(zone).Format(time.DateOnly)
}

// loggedDaemon summarises the lines of one vendor daemon, the process that serves a vendor's features.
type loggedDaemon struct {
	log           *serverlog.Log
	name          string
	loggedPeriods []serverlog.Period
	// startIndexes locates the daemon's starts in log.Entries.
	startIndexes                 []uint32
	checkouts, checkins, denials int
	// parallelUsers has the first few users who had several sessions on one host.
	parallelUsers    []string
	hasLicensedSeats bool
}

// groupByFeature returns the features that have entries other than daemon starts and reservations, and all daemons.
func groupByFeature(log *serverlog.Log, until time.Time) (list []*loggedFeature, daemons []*loggedDaemon) {
	byName := map[string]*loggedDaemon{}
	features := make([]*loggedFeature, len(log.Features))
	for i, id := range log.Features {
		if byName[id.Daemon] == nil {
			byName[id.Daemon] = &loggedDaemon{log: log, name: id.Daemon, loggedPeriods: log.PeriodsByDaemon[id.Daemon]}
			daemons = append(daemons, byName[id.Daemon])
		}
		features[i] = &loggedFeature{log: log, name: id.Name, daemon: byName[id.Daemon]}
	}
	for i, entry := range log.Entries {
		feature := features[entry.FeatureIndex]
		index := uint32(i)
		switch {
		case entry.Kind == serverlog.DaemonStarted:
			feature.daemon.startIndexes = append(feature.daemon.startIndexes, index)
			continue
		case entry.Kind == serverlog.Reserved:
			feature.reservationIndexes = append(feature.reservationIndexes, index)
			continue
		case entry.Kind == serverlog.Checkout:
			feature.daemon.checkouts++
		case entry.Kind == serverlog.CheckIn:
			feature.daemon.checkins++
		case entry.Kind.IsDenial():
			feature.daemon.denials++
		}
		feature.entryIndexes = append(feature.entryIndexes, index)
	}
	for _, feature := range features {
		feature.findParallelUsers()
	}
	findPrerequisites(log, features, until)
	return slices.DeleteFunc(features, func(f *loggedFeature) bool { return len(f.entryIndexes) == 0 }), daemons
}

// mergeOwnedFeatures sets the features' seats and display names, and adds the owned features that nobody used. absent
// names the owned features that this log doesn't mention, and whose daemon may write to another log.
func mergeOwnedFeatures(
	list []*loggedFeature, daemons []*loggedDaemon, owned []OwnedFeature,
) (_ []*loggedFeature, absent []string) {
	byName := map[string][]*loggedFeature{}
	for _, feature := range list {
		byName[strings.ToLower(feature.name)] = append(byName[strings.ToLower(feature.name)], feature)
	}
	for _, item := range owned {
		name := strings.ToLower(item.Name)
		irrelevant := func(d *loggedDaemon) bool { return d.checkouts == 0 || !item.isServedBy(d) }
		activeDaemons := slices.DeleteFunc(slices.Clone(daemons), irrelevant)
		i := slices.IndexFunc(byName[name], func(f *loggedFeature) bool { return item.isServedBy(f.daemon) })
		var feature *loggedFeature
		switch {
		case i >= 0:
			feature = byName[name][i]
		case len(item.Daemons) == 0 || len(activeDaemons) < len(item.Daemons): // it may be in another log
			absent = append(absent, item.Name)
			continue
		default:
			// All of the feature's daemons write to this log, so nobody has used the feature.
			feature = &loggedFeature{log: activeDaemons[0].log, name: item.Name, daemon: activeDaemons[0]}
			byName[name] = append(byName[name], feature)
			list = append(list, feature)
		}
		feature.Seats = item.Seats
		feature.idleReservedSeats = max(feature.idleReservedSeats, item.Reserved)
		feature.statusShowsCheckout = feature.statusShowsCheckout || item.InUse
		feature.hasServerStatus = feature.hasServerStatus || item.FromStatus
		feature.seatsOverridden = !item.fromLicense
	}
	// If several daemons serve features with the same name, each is shown as DAEMON.FEATURE.
	for _, feature := range list {
		feature.Feature = feature.name
		feature.Daemon = feature.daemon.name
		ofOtherDaemon := func(other *loggedFeature) bool { return other.daemon != feature.daemon }
		if slices.ContainsFunc(byName[strings.ToLower(feature.name)], ofOtherDaemon) {
			feature.Feature = feature.Daemon + "." + feature.name
		}
	}
	return list, absent
}

func (o OwnedFeature) isServedBy(daemon *loggedDaemon) bool {
	same := func(name string) bool { return strings.EqualFold(name, daemon.name) }
	return len(o.Daemons) == 0 || slices.ContainsFunc(o.Daemons, same)
}
