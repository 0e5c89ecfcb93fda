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

// LogQuestion says what a report on a log is about.
type LogQuestion struct {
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
	Daemons           []string
	Name              string
	Seats, Reserved   uint64
	InUse, FromStatus bool
	fromLicense       bool
}

// LogReport is a report on a log. Its features are in order of urgency.
type LogReport struct {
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
	// True counts the requests that got no seat in time, and Scarce those of them for which seats were lacking.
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
	Points []Point     `json:"-"`
	Week   []WeekHour  `json:"-"`
	Pool   PoolVerdict `json:"-"`
}

// AnalyseLog makes a report on a log. Its errors are a *Fault, or that of ctx.
func AnalyseLog(ctx context.Context, log *serverlog.Log, q LogQuestion) (*LogReport, error) {
	from, until := log.Span()
	a := &LogReport{
		From: later(from, q.From), Until: until, Lines: log.Lines, Unreadable: log.Unreadable.Lines,
		Target: defaultTarget(), Features: []*FeatureUsage{},
	}
	if !q.To.IsZero() && !q.To.After(until) {
		a.Until = q.To.Add(-time.Second)
	}
	if a.Until.Before(a.From) {
		return nil, faultf(NoRows, "the log has no lines in this period; it covers %s to %s",
			from.Format(time.DateOnly), until.Format(time.DateOnly))
	}
	zone := cmp.Or(q.Zone, time.UTC)
	a.From = a.From.In(zone)
	a.Until = a.Until.In(zone)
	features, daemons := featuresOf(log, a.Until)
	licenses := log.Licenses(a.Until)
	features, absent := withOwned(features, daemons, append(ownedIn(licenses), q.Owned...))
	applyLicenses(features, licenses)
	for _, f := range features {
		f.analyseOnce = sync.OnceValue(func() error { return f.analyse(ctx, a, zone) })
	}
	features = chosen(features, q.Wanted)
	var work errgroup.Group
	work.SetLimit(min(runtime.GOMAXPROCS(0), 4))
	for _, f := range features {
		work.Go(func() error {
			defer q.Progress(len(f.entries))
			return f.analyseOnce()
		})
	}
	if err := work.Wait(); err != nil {
		return nil, err
	}
	for _, f := range features {
		f.followBusiestComponent()
	}
	for _, f := range features {
		f.describeLicense()
		if !f.First.IsZero() || f.Seats > 0 {
			a.Features = append(a.Features, &f.FeatureUsage)
		}
	}
	slices.SortFunc(a.Features, byUrgency)
	a.Notes = logNotes(log, features, slices.DeleteFunc(absent, func(name string) bool { return !q.Wanted(name) }))
	return a, nil
}

// chosen returns the wanted features, together with their packages and the components of those.
func chosen(features []*loggedFeature, wanted func(name string) bool) []*loggedFeature {
	named := func(f *loggedFeature) bool { return wanted(f.name) }
	needed := func(f *loggedFeature) bool { return named(f) || slices.ContainsFunc(f.components, named) }
	return slices.DeleteFunc(features, func(f *loggedFeature) bool {
		return !needed(f) && !slices.ContainsFunc(f.packages, needed)
	})
}

// NeedsDecision reports whether the administrator should look at the feature before the others.
func (x *FeatureUsage) NeedsDecision() bool {
	return x.Scarce > 0 && x.Package == "" || x.Range != nil ||
		x.Advice != "" && (&Verdict{Advice: x.Advice}).NeedsDecision()
}

func byUrgency(a, b *FeatureUsage) int {
	verdict := func(x *FeatureUsage) *Verdict {
		v := &Verdict{Advice: cmp.Or(x.Advice, Keep)}
		switch {
		case !v.NeedsDecision() && x.Scarce > 0 && x.Seats == 0:
			v.Advice = Check
		case v.NeedsDecision() && x.Needed != nil:
			v.Buy = less(*x.Needed, x.Seats)
			v.Drop = less(x.Seats, *x.Needed)
		}
		if v.Drop > 0 {
			v.Advice = Drop
		}
		return v
	}
	return cmp.Or(cmp.Compare(a.Package, b.Package), ByUrgency(verdict(a), verdict(b)), cmp.Compare(b.Scarce, a.Scarce),
		cmp.Compare(b.Peak, a.Peak), cmp.Compare(a.Feature, b.Feature))
}

// loggedDaemon is what the log has of one vendor daemon.
type loggedDaemon struct {
	log     *serverlog.Log
	name    string
	periods []serverlog.Period
	// starts has the indexes of its Started entries.
	starts             []uint32
	outs, ins, denials int
	// parallel has the first few users who had several sessions on one host. licensed is true if the files give
	// the seats of any of its features.
	parallel []string
	licensed bool
}

// featuresOf sorts a log's entries by feature.
func featuresOf(log *serverlog.Log, until time.Time) (list []*loggedFeature, daemons []*loggedDaemon) {
	byName := map[string]*loggedDaemon{}
	all := make([]*loggedFeature, len(log.Features))
	for i, x := range log.Features {
		if byName[x.Daemon] == nil {
			byName[x.Daemon] = &loggedDaemon{log: log, name: x.Daemon, periods: log.Periods[x.Daemon]}
			daemons = append(daemons, byName[x.Daemon])
		}
		all[i] = &loggedFeature{log: log, name: x.Name, daemon: byName[x.Daemon]}
	}
	for i, e := range log.Entries {
		f := all[e.Feature]
		index := uint32(i)
		switch {
		case e.Kind == serverlog.Started:
			f.daemon.starts = append(f.daemon.starts, index)
			continue
		case e.Kind == serverlog.Reserved:
			f.reservations = append(f.reservations, index)
			continue
		case e.Kind == serverlog.Out:
			f.daemon.outs++
		case e.Kind == serverlog.In:
			f.daemon.ins++
		case e.Kind.IsDenial():
			f.daemon.denials++
		}
		f.entries = append(f.entries, index)
	}
	for _, f := range all {
		f.findParallelUsers()
	}
	findPrerequisites(log, all, until)
	return slices.DeleteFunc(all, func(f *loggedFeature) bool { return len(f.entries) == 0 }), daemons
}

func (x Owned) isOf(d *loggedDaemon) bool {
	same := func(name string) bool { return strings.EqualFold(name, d.name) }
	return len(x.Daemons) == 0 || slices.ContainsFunc(x.Daemons, same)
}

// withOwned gives the features their seats and their full names, and adds those that nobody used. absent has the
// owned features of which the log can't say that, because it may not be their daemon's.
func withOwned(list []*loggedFeature, daemons []*loggedDaemon, owned []Owned) (_ []*loggedFeature, absent []string) {
	byName := map[string][]*loggedFeature{}
	for _, f := range list {
		byName[strings.ToLower(f.name)] = append(byName[strings.ToLower(f.name)], f)
	}
	for _, x := range owned {
		name := strings.ToLower(x.Name)
		irrelevant := func(d *loggedDaemon) bool { return d.outs == 0 || !x.isOf(d) }
		active := slices.DeleteFunc(slices.Clone(daemons), irrelevant)
		i := slices.IndexFunc(byName[name], func(f *loggedFeature) bool { return x.isOf(f.daemon) })
		if i < 0 && (len(x.Daemons) == 0 || len(active) < len(x.Daemons)) {
			absent = append(absent, x.Name)
			continue
		}
		if i < 0 {
			i = len(byName[name])
			byName[name] = append(byName[name], &loggedFeature{log: active[0].log, name: x.Name, daemon: active[0]})
			list = append(list, byName[name][i])
		}
		f := byName[name][i]
		f.Seats = x.Seats
		f.reserved = max(f.reserved, x.Reserved)
		f.inUse = f.inUse || x.InUse
		f.hasStatus = f.hasStatus || x.FromStatus
		f.seatsGiven = !x.fromLicense
	}
	for _, f := range list {
		f.Feature = f.name
		f.Daemon = f.daemon.name
		ofOtherDaemon := func(other *loggedFeature) bool { return other.daemon != f.daemon }
		if slices.ContainsFunc(byName[strings.ToLower(f.name)], ofOtherDaemon) {
			f.Feature = f.Daemon + "." + f.name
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
		log.Unreadable.Lines, counted(log.Lines, "line"))
	notef(log.Replaced > 0, "licet left out the debug log of each ISV server that also has a report log")
	notef(len(log.Truncated) > 0, "compressed data ends early, and the rest is missing: %s", someOf(log.Truncated))
	notef(log.Repeated > 0, "the files overlap; licet counted %s only once", counted(log.Repeated, "repeated line"))
	notef(len(log.Guessed) > 0, "the dates in %s are incomplete, so licet took the rest from the time at which the file "+
		"was last written", someOf(log.Guessed))
	var unmatched, unlicensed []string
	seen := map[*loggedDaemon]bool{}
	for _, f := range features {
		if f.unmatched > 0 && f.Package == "" {
			unmatched = append(unmatched, f.Feature)
		}
		if f.daemon.licensed && f.Seats == 0 && f.Checkouts > 0 && f.Package == "" {
			unlicensed = append(unlicensed, f.Feature)
		}
		if d := f.daemon; !seen[d] {
			seen[d] = true
			notef(d.denials == 0 && !log.CountsSeats(d.name),
				"the log of %s has no denials; check that its options file doesn't have NOLOG DENIED", d.name)
			for i := 1; i < min(len(d.periods), maxNotes); i++ {
				notef(true, "the log of %s has a gap from %s to %s, and the report leaves that time out", d.name,
					dateOf(d.periods[i-1].Until), dateOf(d.periods[i].From))
			}
		}
	}
	notef(len(unmatched) > 0, "the log has check-ins without a checkout, as a rotated log does at its beginning, so the "+
		"real peaks of %s may be higher", someOf(unmatched))
	notef(len(unlicensed) > 0, "licet found no valid, counted license for %s; check that you have included "+
		"all of this server's license files, and that they are current", someOf(unlicensed))
	notef(len(absent) > 0, "the log has no lines about %s; check that they are this server's features, and whether "+
		"their vendor daemon writes its own log", someOf(absent))
	return notes
}

func dateOf(seconds int64) string { return time.Unix(seconds, 0).UTC().Format(time.DateOnly) }

func someOf(names []string) string {
	if len(names) > maxNotes {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNotes], ", "), len(names)-maxNotes)
	}
	return listed(names)
}
