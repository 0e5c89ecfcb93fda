package logreport

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/recommend"
)

// This file adapts recommendations to the licenses that a company can order. A license can be for a package of
// features, its components. For example, if one license of "office" gives 2 seats of "write", and write needs 9 seats,
// the company needs 5 licenses. A suite, whose components share its seats, needs no such conversion.

// recommendFromBusiestComponent gives a package that isn't a suite its recommendation, once its components have theirs.
func (f *loggedFeature) recommendFromBusiestComponent() {
	if f.license.IsSuite || len(f.components) == 0 {
		return
	}
	hasOtherSeats := func(component *loggedFeature) bool {
		return len(component.packages) > 1 || component.license.Seats > 0
	}
	if slices.ContainsFunc(f.components, hasOtherSeats) {
		f.clearRecommendation("Its components also have seats from other licenses, so see their recommendations.")
		return
	}
	busiest := slices.MaxFunc(f.components, func(a, b *loggedFeature) int {
		return cmp.Or(cmp.Compare(f.licensesNeeded(a), f.licensesNeeded(b)), cmp.Compare(a.Checkouts, b.Checkouts))
	})
	f.FeatureUsage = f.usageInLicenses(busiest)
	for _, component := range f.components {
		component.Package = f.Feature
	}
}

// seatsPerLicense returns how many seats of a component one license of the package f gives.
func (f *loggedFeature) seatsPerLicense(component *loggedFeature) uint64 {
	return f.license.Components[strings.ToLower(component.name)]
}

// licensesFor converts seats of a component to licenses of the package f, rounding up.
func (f *loggedFeature) licensesFor(component *loggedFeature, seats uint64) uint64 {
	perLicense := f.seatsPerLicense(component)
	return (seats + perLicense - 1) / perLicense
}

// licensesNeeded returns how many licenses of the package f cover a component's recommended seats, or its peak if it
// has no recommendation.
func (f *loggedFeature) licensesNeeded(component *loggedFeature) uint64 {
	if component.SeatsNeeded == nil {
		return f.licensesFor(component, component.Peak)
	}
	return f.licensesFor(component, *component.SeatsNeeded)
}

// usageInLicenses converts the busiest component's usage and recommendation to licenses of the package f.
func (f *loggedFeature) usageInLicenses(busiest *loggedFeature) FeatureUsage {
	result := busiest.FeatureUsage
	result.Feature = f.Feature
	result.Seats = f.licensesFor(busiest, result.Seats)
	result.Peak = f.licensesFor(busiest, result.Peak)
	result.Sentence = fmt.Sprintf(
		"Each license of this package has %s of %s, its busiest component. For that component: %s",
		phrase.CountOf(f.seatsPerLicense(busiest), "seat"), busiest.name, result.Sentence)
	if result.SeatsNeeded != nil {
		result.SeatsNeeded = new(f.licensesNeeded(busiest))
		if *result.SeatsNeeded == result.Seats && result.Advice != recommend.Check {
			// After rounding to whole licenses, there is nothing to buy or drop.
			result.Advice = recommend.Keep
		}
	}
	if bounds := result.Range; bounds != nil {
		bounds.Lowest = f.licensesFor(busiest, bounds.Lowest)
		bounds.Highest = f.licensesFor(busiest, bounds.Highest)
	}
	return result
}

func (f *loggedFeature) clearRecommendation(sentence string) {
	f.SeatsNeeded = nil
	f.Caveats = recommend.Caveats{}
	f.Pool = recommend.PoolResult{}
	f.Advice = ""
	f.Sentence = sentence
	f.Certainty = ""
	f.Why = ""
}

// addLicenseDetails adds the package and the next expiry to the feature's recommendation.
func (f *loggedFeature) addLicenseDetails() {
	const layout = "2 Jan 2006"
	switch license := f.license; {
	case f.Package != "":
		f.Seats = 0
		f.clearRecommendation("This feature is part of the package " + f.Package + ".")
	case len(license.SeatsByLastDay) > 0:
		next := slices.MinFunc(slices.Collect(maps.Keys(license.SeatsByLastDay)), time.Time.Compare)
		f.Expires = next.Format(time.DateOnly)
		f.Sentence += fmt.Sprintf(" The license for %s expires on %s.",
			phrase.CountOf(license.SeatsByLastDay[next], "seat"), next.Format(layout))
	case license.Seats == 0 && !license.LastExpiredOn.IsZero():
		f.Expires = license.LastExpiredOn.Format(time.DateOnly)
		f.Sentence += " Its license expired on " + license.LastExpiredOn.Format(layout) + ", so check the license file."
	}
	if n := min(f.license.PermanentSeats, f.Seats); n > 0 {
		f.Sentence += " The license for " + phrase.CountOf(n, "seat") + " is permanent, and needs no renewal."
	}
}
