package serverlog

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

// Sharing says which sessions share a seat. With the zero value, each session takes its own.
type Sharing struct {
	Shared bool
	// User, Host and Display say what the sessions must have in common.
	User, Host, Display bool
	// Limit is the most sessions on one seat, or 0.
	Limit uint64
}

// License is what the files say about a feature's seats.
type License struct {
	Feature
	// Seats is 0 if the number is unknown, or if all licenses have expired.
	Seats, Permanent uint64
	// PerFile has the seats that each license file would give by itself.
	PerFile map[string]uint64
	// Expiries has the seats that aren't permanent, by their last day.
	Expiries map[time.Time]uint64
	// Expired is the last day of the licenses that have ended.
	Expired time.Time
	// Sharing is nil if the rule is unknown.
	Sharing *Sharing
	// Components has a package's features in lower case, each with the seats that one license of the package gives it.
	Components map[string]uint64
	// Suite is true if a checkout of a component also takes a seat of the package.
	Suite bool
}

// Folded returns the feature in lower case, because servers ignore the case of names.
func (f Feature) Folded() Feature { return Feature{strings.ToLower(f.Daemon), strings.ToLower(f.Name)} }

type licenseSet map[Feature]*License

func (set licenseSet) of(f Feature) *License {
	if set[f.Folded()] == nil {
		set[f.Folded()] = &License{
			Feature: f, Expiries: map[time.Time]uint64{}, Components: map[string]uint64{}, PerFile: map[string]uint64{},
		}
	}
	return set[f.Folded()]
}

// Licenses returns the counted licenses at a time, in order of name. A license file overrides what the logs list.
func (l *Log) Licenses(at time.Time) []*License {
	set := licenseSet{}
	for _, x := range l.linesInForce(at) {
		set.of(x.Feature).add(x, at)
	}
	for suite, components := range l.suites {
		x := set.of(suite)
		x.Suite = x.Suite || len(x.Components) == 0
		for name := range components {
			x.Components[name] = max(x.Components[name], 1)
		}
	}
	for _, reported := range l.reported {
		for product, seats := range reported.products {
			x := set.of(product)
			x.Seats = cmp.Or(x.Seats, min(seats, maxSeats))
		}
	}
	return slices.SortedFunc(maps.Values(set), func(a, b *License) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Daemon, b.Daemon))
	})
}

func (x licenseLine) hasExpired(at time.Time) bool {
	return !x.lastDay.IsZero() && at.Format(time.DateOnly) > x.lastDay.Format(time.DateOnly)
}

// linesInForce leaves out the lines that are uncounted, superseded or yet to start, and all but one FEATURE line of
// each feature. It keeps superseded PACKAGE lines, because the log may still have their components.
func (l *Log) linesInForce(at time.Time) []licenseLine {
	lines := l.startedLines(at)
	superseded := map[Feature]int64{}
	for _, x := range lines {
		for _, name := range x.supersedes() {
			f := Feature{x.Daemon, name}.Folded()
			superseded[f] = max(superseded[f], x.issued.Unix())
		}
	}
	// FlexNet sorts the lines in this way before it takes the first FEATURE line.
	slices.SortStableFunc(lines, func(a, b licenseLine) int {
		return cmp.Or(cmp.Compare(b.version, a.version), b.issued.Compare(a.issued))
	})
	var kept []licenseLine
	taken := map[Feature]bool{}
	for _, x := range lines {
		f := x.Folded()
		single := x.keyword == "FEATURE" && !x.hasExpired(at)
		if x.keyword == "PACKAGE" || x.seats > 0 && max(x.issued.Unix(), 0) >= superseded[f] && (!single || !taken[f]) {
			kept = append(kept, x)
			taken[f] = taken[f] || single
		}
	}
	return kept
}

// startedLines leaves out the licenses that start after a time. The file may be newer than the log, so a feature
// without a valid license keeps those that start next.
func (l *Log) startedLines(at time.Time) []licenseLine {
	first := map[Feature]time.Time{}
	for _, x := range l.licenseLines {
		if start, found := first[x.Folded()]; x.seats > 0 && !x.hasExpired(at) && (!found || x.start.Before(start)) {
			first[x.Folded()] = x.start
		}
	}
	return slices.DeleteFunc(slices.Clone(l.licenseLines), func(x licenseLine) bool {
		return x.start.After(at) && x.start.After(first[x.Folded()])
	})
}

func (l *License) add(x licenseLine, at time.Time) {
	if x.keyword == "PACKAGE" {
		l.Suite = l.Suite || strings.HasPrefix(strings.ToUpper(x.options["OPTIONS"]), "SUITE")
		for component := range strings.FieldsSeq(strings.ToLower(x.options["COMPONENTS"])) {
			parts := strings.Split(component+"::", ":") // the name, the version and the seats
			l.Components[parts[0]] = cmp.Or(l.Components[parts[0]], uint64(seatCount(parts[2])), 1)
		}
		return
	}
	if l.Seats == 0 {
		l.Sharing = x.sharing()
	}
	if x.hasExpired(at) {
		l.Expired = slices.MaxFunc([]time.Time{l.Expired, x.lastDay}, time.Time.Compare)
		return
	}
	if rule := x.sharing(); rule == nil || l.Sharing != nil && *rule != *l.Sharing {
		l.Sharing = nil
	}
	l.Seats = min(l.Seats+x.seats, maxSeats)
	for name := range x.files {
		l.PerFile[name] += x.seats
	}
	if x.lastDay.IsZero() {
		l.Permanent += x.seats
	} else {
		l.Expiries[x.lastDay] += x.seats
	}
}
