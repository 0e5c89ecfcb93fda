package logreport

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/recommend"
)

// A license server's log understates the demand for a feature (a licensed product) if users first need another feature
// that is scarce. This file detects such a prerequisite, and adds a warning to the recommendation.

// findPrerequisites sets the prerequisite of each feature that has one. For example, if users mostly check out a
// toolbox while they hold the main program, and that program is often denied, it is the toolbox's prerequisite: its
// shortage holds down the use of the toolbox. Only the recent weeks count.
func findPrerequisites(log *serverlog.Log, features []*loggedFeature, until time.Time) {
	recent := entriesOfRecentWeeks(log, until)
	checkouts := make([]uint64, len(features))
	denials := make([]uint64, len(features))
	for _, entry := range recent {
		checkouts[entry.FeatureIndex] += calc.OneIf(entry.Kind == serverlog.Checkout)
		denials[entry.FeatureIndex] += calc.OneIf(entry.Kind == serverlog.DeniedNoSeat)
	}
	// candidates has, for each holder, the often denied feature that they currently have checked out, or nil.
	candidates := make([]*loggedFeature, len(log.Holders)+1)
	type featurePair struct{ held, checkedOut *loggedFeature }
	jointCheckouts := map[featurePair]uint64{}
	for _, entry := range recent {
		feature := features[entry.FeatureIndex]
		candidate := candidates[entry.HolderIndex]
		checksOutOther := entry.Kind == serverlog.Checkout && feature != candidate
		// A feature is often denied if it has more than one denial for 100 checkouts.
		oftenDenied := 100*denials[entry.FeatureIndex] > checkouts[entry.FeatureIndex]
		switch {
		case entry.Kind == serverlog.CheckIn && feature == candidate:
			candidates[entry.HolderIndex] = nil
		case checksOutOther && candidate == nil && oftenDenied:
			candidates[entry.HolderIndex] = feature
		case checksOutOther && candidate != nil:
			pair := featurePair{held: candidate, checkedOut: feature}
			jointCheckouts[pair]++
			mostlyTogether := 2*jointCheckouts[pair] > checkouts[entry.FeatureIndex]
			if mostlyTogether && jointCheckouts[pair] > minEvidence {
				feature.prerequisite = candidate
			}
		}
	}
}

// entriesOfRecentWeeks returns the entries of the core.RecentWeeks weeks that end at until.
func entriesOfRecentWeeks(log *serverlog.Log, until time.Time) []serverlog.Entry {
	indexAfter := func(at time.Time) int {
		return sort.Search(len(log.Entries), func(i int) bool { return log.Entries[i].At > at.Unix() })
	}
	from := until.Add(-core.RecentWeeks * calc.Week)
	return log.Entries[indexAfter(from):indexAfter(until)]
}

// explainPrerequisite warns that buying more of a feature's prerequisite may raise the demand for the feature itself.
func (f *loggedFeature) explainPrerequisite() {
	prerequisite := f.prerequisite
	usage := f.usage
	if prerequisite == nil || slices.Contains(f.components, prerequisite) || slices.Contains(f.packages, prerequisite) {
		return // a package and its components are bought together anyway
	}
	why := "This feature is mostly used together with " + prerequisite.Feature + ", which users were denied. " +
		"If you buy more of that, you may need "
	prerequisiteNeeds, known := prerequisite.analyseAsPrerequisite()
	if !known {
		usage.AddReasonf(recommend.MediumCertainty, "%smore of this feature too.", why)
		return
	}
	// Assume that the use of this feature grows by the same factor as its prerequisite. If the main program peaked at
	// 10 seats and needs 15, a toolbox that peaked at 4 may need 6. The factor applies to observed use, so start from
	// at most the peak, even if more seats are recommended. If only 2 are recommended, the peak needn't be covered, and
	// 2 become 3.
	seats := min(usage.SeatsNeeded(), usage.Peak) * prerequisiteNeeds / max(prerequisite.usage.Peak, 1)
	if seats > usage.SeatsNeeded() {
		usage.AddAlternative(seats, fmt.Sprint(why, seats, " of this one."), prerequisite.Feature)
	}
}

// analyseAsPrerequisite analyses the feature, if that has yet to be done, and returns the seats that it needs.
func (f *loggedFeature) analyseAsPrerequisite() (needed uint64, known bool) {
	if f.prerequisite != nil {
		// Don't follow a chain of prerequisites. In a cycle, the analyses would wait for each other forever.
		return 0, false
	}
	if err := f.analyseOnce(); err != nil || f.SeatsNeeded == nil {
		return 0, false
	}
	return *f.SeatsNeeded, true
}
