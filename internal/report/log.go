package report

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

	"github.com/licet/licet/internal/monitor/serverlog"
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
	Owned []Owned
	// Progress is called with the number of log entries that have been analysed since the last call. It
	// must be safe for concurrent use.
	Progress func(entries int)
}

// Owned says how many seats of a feature the server has. Daemons is empty if any daemon may serve it.
type Owned struct {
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
	Target     Target          `json:"target"`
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
	// True counts the true denials, which are the requests that got no seat in time. Scarce counts those of them that
	// were caused by a lack of seats.
	True   uint64 `json:"true"`
	Scarce uint64 `json:"scarce"`
	Peak   uint64 `json:"peak"`
	Users  int    `json:"users"`
	// First and Last are the times of its first and last line.
	First time.Time `json:"first,omitzero"`
	Last  time.Time `json:"last,omitzero"`
	// Seats is how many the server has, or 0 if that is unknown. Needed is nil without a recommendation.
	Seats  uint64  `json:"seats,omitempty"`
	Needed *uint64 `json:"needed,omitempty"`
	// Advice is empty if the log calls for no decision that licet can name, as when Seats is unknown.
	Advice   Advice `json:"advice,omitempty"`
	Sentence string `json:"sentence"`
	Sure     string `json:"sure,omitempty"`
	Why      string `json:"why,omitempty"`
	Caveats

	// Points, Week and Pool are for charts. Pool has no Trial without a recommendation.
	Points []Point    `json:"-"`
	Week   []WeekHour `json:"-"`
	Pool   PoolResult `json:"-"`
}

// Analyse makes a report on a log. It returns a *core.Fault, or the error of ctx.
func Analyse(ctx context.Context, log *serverlog.Log, options Options) (*Report, error) {
	from, until := log.Span()
	report := &Report{
		From: later(from, options.From), Until: until, Lines: log.Lines, Unreadable: log.Unreadable.Lines,
		Target: defaultTarget(), Features: []*FeatureUsage{},
	}
	if !options.To.IsZero() && !options.To.After(until) {
		report.Until = options.To.Add(-time.Second)
	}
	if report.Until.Before(report.From) {
		return nil, faultf(NoRows, "the log has no lines in this period; it covers %s to %s",
			from.Format(time.DateOnly), until.Format(time.DateOnly))
	}
	zone := cmp.Or(options.Zone, time.UTC)
	report.From = report.From.In(zone)
	report.Until = report.Until.In(zone)
	features, daemons := groupByFeature(log, report.Until)
	licenses := log.Licenses(report.Until)
	features, absent := withOwned(features, daemons, append(ownedIn(licenses), options.Owned...))
	applyLicenses(features, licenses)
	for _, feature := range features {
		feature.analyseOnce = sync.OnceValue(func() error { return feature.analyse(ctx, report, zone) })
	}
	features = selectFeatures(features, options.Wanted)
	var group errgroup.Group
	group.SetLimit(min(runtime.GOMAXPROCS(0), 4))
	for _, feature := range features {
		group.Go(func() error {
			defer options.Progress(len(feature.entries))
			return feature.analyseOnce()
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	for _, feature := range features {
		feature.followBusiestComponent()
	}
	for _, feature := range features {
		feature.describeLicense()
		if !feature.First.IsZero() || feature.Seats > 0 {
			report.Features = append(report.Features, &feature.FeatureUsage)
		}
	}
	slices.SortFunc(report.Features, compareFeatures)
	absent = slices.DeleteFunc(absent, func(name string) bool { return !options.Wanted(name) })
	report.Notes = logNotes(log, features, absent)
	return report, nil
}

// selectFeatures returns the wanted features, together with their packages and the components of those.
func selectFeatures(features []*loggedFeature, wanted func(name string) bool) []*loggedFeature {
	named := func(f *loggedFeature) bool { return wanted(f.name) }
	needed := func(f *loggedFeature) bool { return named(f) || slices.ContainsFunc(f.components, named) }
	return slices.DeleteFunc(features, func(feature *loggedFeature) bool {
		return !needed(feature) && !slices.ContainsFunc(feature.packages, needed)
	})
}

// NeedsDecision reports whether the administrator should look at the feature before the others.
func (f *FeatureUsage) NeedsDecision() bool {
	return f.Scarce > 0 && f.Package == "" || f.Range != nil ||
		f.Advice != "" && (&Recommendation{Advice: f.Advice}).NeedsDecision()
}

// compareFeatures orders features as recommend.ByUrgency orders products. The components of packages come last.
func compareFeatures(a, b *FeatureUsage) int {
	asRecommendation := func(feature *FeatureUsage) *Recommendation {
		result := &Recommendation{Advice: cmp.Or(feature.Advice, Keep)}
		switch {
		case !result.NeedsDecision() && feature.Scarce > 0 && feature.Seats == 0:
			result.Advice = Check
		case result.NeedsDecision() && feature.Needed != nil:
			result.Buy = subOrZero(*feature.Needed, feature.Seats)
			result.Drop = subOrZero(feature.Seats, *feature.Needed)
		}
		if result.Drop > 0 {
			result.Advice = Drop
		}
		return result
	}
	return cmp.Or(cmp.Compare(a.Package, b.Package), ByUrgency(asRecommendation(a), asRecommendation(b)), cmp.Compare(b.Scarce, a.Scarce),
		cmp.Compare(b.Peak, a.Peak), cmp.Compare(a.Feature, b.Feature))
}

// loggedDaemon summarises the lines of one vendor daemon, the process that serves a vendor's features.
type loggedDaemon struct {
	log     *serverlog.Log
	name    string
	periods []serverlog.Period
	// starts has the indexes of its Started entries.
	starts                       []uint32
	checkouts, checkins, denials int
	// parallelUsers has the first few users who had several sessions on one host. licensed is true if the files give
	// the seats of any of its features.
	parallelUsers []string
	licensed      bool
}

// groupByFeature sorts a log's entries by feature.
func groupByFeature(log *serverlog.Log, until time.Time) (list []*loggedFeature, daemons []*loggedDaemon) {
	byName := map[string]*loggedDaemon{}
	all := make([]*loggedFeature, len(log.Features))
	for i, id := range log.Features {
		if byName[id.Daemon] == nil {
			byName[id.Daemon] = &loggedDaemon{log: log, name: id.Daemon, periods: log.Periods[id.Daemon]}
			daemons = append(daemons, byName[id.Daemon])
		}
		all[i] = &loggedFeature{log: log, name: id.Name, daemon: byName[id.Daemon]}
	}
	for i, entry := range log.Entries {
		feature := all[entry.Feature]
		index := uint32(i)
		switch {
		case entry.Kind == serverlog.Started:
			feature.daemon.starts = append(feature.daemon.starts, index)
			continue
		case entry.Kind == serverlog.Reserved:
			feature.reservations = append(feature.reservations, index)
			continue
		case entry.Kind == serverlog.Out:
			feature.daemon.checkouts++
		case entry.Kind == serverlog.In:
			feature.daemon.checkins++
		case entry.Kind.IsDenial():
			feature.daemon.denials++
		}
		feature.entries = append(feature.entries, index)
	}
	for _, feature := range all {
		feature.findParallelUsers()
	}
	findPrerequisites(log, all, until)
	return slices.DeleteFunc(all, func(f *loggedFeature) bool { return len(f.entries) == 0 }), daemons
}

func (o Owned) isServedBy(daemon *loggedDaemon) bool {
	same := func(name string) bool { return strings.EqualFold(name, daemon.name) }
	return len(o.Daemons) == 0 || slices.ContainsFunc(o.Daemons, same)
}

// withOwned gives the features their seats and their full names, and adds the owned features that nobody used. absent
// lists the owned features that have no lines, but whose daemon may write to another log.
func withOwned(list []*loggedFeature, daemons []*loggedDaemon, owned []Owned) (_ []*loggedFeature, absent []string) {
	byName := map[string][]*loggedFeature{}
	for _, feature := range list {
		byName[strings.ToLower(feature.name)] = append(byName[strings.ToLower(feature.name)], feature)
	}
	for _, item := range owned {
		name := strings.ToLower(item.Name)
		irrelevant := func(d *loggedDaemon) bool { return d.checkouts == 0 || !item.isServedBy(d) }
		active := slices.DeleteFunc(slices.Clone(daemons), irrelevant)
		i := slices.IndexFunc(byName[name], func(f *loggedFeature) bool { return item.isServedBy(f.daemon) })
		if i < 0 && (len(item.Daemons) == 0 || len(active) < len(item.Daemons)) {
			absent = append(absent, item.Name)
			continue
		}
		if i < 0 {
			i = len(byName[name])
			byName[name] = append(byName[name], &loggedFeature{log: active[0].log, name: item.Name, daemon: active[0]})
			list = append(list, byName[name][i])
		}
		feature := byName[name][i]
		feature.Seats = item.Seats
		feature.reserved = max(feature.reserved, item.Reserved)
		feature.inUse = feature.inUse || item.InUse
		feature.hasStatus = feature.hasStatus || item.FromStatus
		feature.seatsGiven = !item.fromLicense
	}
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

// logNotes says what the report had to leave out, and what it can't know.
func logNotes(log *serverlog.Log, features []*loggedFeature, absent []string) (notes []string) {
	notef := func(when bool, format string, args ...any) {
		if when {
			notes = append(notes, fmt.Sprintf(format, args...))
		}
	}
	notef(log.Unreadable.Lines > 0, "%d of %s could not be read, and were left out",
		log.Unreadable.Lines, countOf(log.Lines, "line"))
	notef(log.Replaced > 0, "licet left out the debug log of each ISV server that also has a report log")
	notef(len(log.Truncated) > 0, "compressed data ends early, and the rest is missing: %s", abbreviateList(log.Truncated))
	notef(log.Repeated > 0, "the files overlap; licet counted %s only once", countOf(log.Repeated, "repeated line"))
	notef(len(log.Guessed) > 0, "the dates in %s are incomplete, so licet took the rest from the time at which the file "+
		"was last written", abbreviateList(log.Guessed))
	var unmatched, unlicensed []string
	seen := map[*loggedDaemon]bool{}
	for _, feature := range features {
		if feature.unmatched > 0 && feature.Package == "" {
			unmatched = append(unmatched, feature.Feature)
		}
		if feature.daemon.licensed && feature.Seats == 0 && feature.Checkouts > 0 && feature.Package == "" {
			unlicensed = append(unlicensed, feature.Feature)
		}
		if daemon := feature.daemon; !seen[daemon] {
			seen[daemon] = true
			notef(daemon.denials == 0 && !log.CountsSeats(daemon.name),
				"the log of %s has no denials; check that its options file doesn't have NOLOG DENIED", daemon.name)
			for i := 1; i < min(len(daemon.periods), maxNotes); i++ {
				notef(true, "the log of %s has a gap from %s to %s, and the report leaves that time out", daemon.name,
					dateOf(daemon.periods[i-1].Until), dateOf(daemon.periods[i].From))
			}
		}
	}
	notef(len(unmatched) > 0, "the log has check-ins without a checkout, as a rotated log does at its beginning, so the "+
		"real peaks of %s may be higher", abbreviateList(unmatched))
	notef(len(unlicensed) > 0, "licet found no valid, counted license for %s; check that you have included "+
		"all of this server's license files, and that they are current", abbreviateList(unlicensed))
	notef(len(absent) > 0, "the log has no lines about %s; check that they are this server's features, and whether "+
		"their vendor daemon writes its own log", abbreviateList(absent))
	return notes
}

func dateOf(seconds int64) string { return time.Unix(seconds, 0).UTC().Format(time.DateOnly) }

func abbreviateList(names []string) string {
	if len(names) > maxNotes {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNotes], ", "), len(names)-maxNotes)
	}
	return joinAnd(names)
}
