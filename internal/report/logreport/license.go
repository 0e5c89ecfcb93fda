package logreport

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/recommend"
)

// This file applies a server's license files. A license can be for a package of features, its components. A company
// orders packages, while the log names their components.
//
// A suite is a package whose components share its seats. A checkout from a suite is logged under both names, so the
// suite's own lines show how many seats it needs. In any other package, each component has separate seats, so the
// busiest component decides.

// ownedIn lists the seats that some licenses give to features, either directly or through a package. The last entry
// of a feature counts.
func ownedIn(licenses []*serverlog.License) (list []Owned) {
	seats := map[serverlog.Feature]uint64{}
	add := func(daemon, name string, addedSeats uint64) {
		key := serverlog.Feature{Daemon: daemon, Name: name}.Folded()
		seats[key] = min(seats[key]+addedSeats, signed.MaxQuantity)
		if addedSeats > 0 {
			list = append(list, Owned{Daemons: []string{daemon}, Name: name, Seats: seats[key], fromLicense: true})
		}
	}
	for _, license := range licenses {
		add(license.Daemon, license.Name, license.Seats)
		for _, name := range slices.Sorted(maps.Keys(license.Components)) {
			add(license.Daemon, name, license.Seats*license.Components[name]*calc.OneIf(!license.Suite))
		}
	}
	return list
}

// applyLicenses gives the features their licenses, and links packages with their components.
func applyLicenses(features []*loggedFeature, licenses []*serverlog.License) {
	byName := map[serverlog.Feature]*loggedFeature{}
	for _, feature := range features {
		byName[serverlog.Feature{Daemon: feature.daemon.name, Name: feature.name}.Folded()] = feature
	}
	for _, license := range licenses {
		licensed := byName[license.Folded()]
		if licensed == nil {
			continue
		}
		licensed.license = *license
		licensed.daemon.licensed = licensed.daemon.licensed || license.Seats > 0
		licensed.license.Suite = license.Suite || len(licensed.entries) > 0
		for _, name := range slices.Sorted(maps.Keys(license.Components)) {
			feature := byName[serverlog.Feature{Daemon: license.Folded().Daemon, Name: name}]
			if feature != nil && feature != licensed {
				feature.packages = append(feature.packages, licensed)
				licensed.components = append(licensed.components, feature)
			}
		}
	}
	moved := map[*loggedFeature][]uint32{}
	for _, feature := range features {
		if len(feature.packages) > 0 && len(feature.components) == 0 {
			feature.joinPackage(moved)
		}
	}
	for suite, entries := range moved {
		suite.entries = slices.Sorted(slices.Values(append(entries, suite.entries...)))
	}
}

// joinPackage decides whether a component's packages cover all its use. It adds to moved the requests that count for
// a suite although the log has them only under the component's name.
func (f *loggedFeature) joinPackage(moved map[*loggedFeature][]uint32) {
	parent := slices.MaxFunc(f.packages, func(a, b *loggedFeature) int { return len(a.entries) - len(b.entries) })
	f.license.Sharing = cmp.Or(f.license.Sharing, parent.license.Sharing)
	if !parent.license.Suite {
		f.inheritSeats(parent)
		return
	}
	ownEntries := slices.DeleteFunc(slices.Clone(f.entries), f.loggedWithSuite)
	isCheckout := func(i uint32) bool { return f.log.Entries[i].Kind == serverlog.Out }
	usedWithoutSuite := parent.license.Seats == 0 && slices.ContainsFunc(ownEntries, isCheckout)
	if f.license.Seats > 0 || usedWithoutSuite {
		// The component has also been bought by itself.
		f.entries = ownEntries
		return
	}
	f.Package = parent.Feature
	for _, i := range ownEntries {
		// The kinds from Queued on are changes of the queue, and denials.
		gotNoSeat := f.log.Entries[i].Kind >= serverlog.Queued
		if len(parent.entries) == 0 || gotNoSeat {
			moved[parent] = append(moved[parent], i)
		}
	}
}

// inheritSeats gives a component the seats of a package, which the user may have overridden.
func (f *loggedFeature) inheritSeats(parent *loggedFeature) {
	if f.seatsGiven {
		return
	}
	seatsPerLicense := parent.license.Components[strings.ToLower(f.name)]
	// Replace the package's seats according to the license files with its actual seats.
	licensed := parent.license.Seats * seatsPerLicense
	actual := parent.Seats * seatsPerLicense
	f.Seats = min(calc.SubOrZero(f.Seats+actual, licensed), signed.MaxQuantity)
	f.seatsGiven = parent.seatsGiven
	if f.Seats == actual {
		f.license.PerFile = map[string]uint64{}
		for name, licenses := range parent.license.PerFile {
			f.license.PerFile[name] = licenses * seatsPerLicense
		}
	}
}

// loggedWithSuite reports whether one of a component's suites has a line for the same request as an entry.
func (f *loggedFeature) loggedWithSuite(index uint32) bool {
	const searchLimit, withinSeconds = 64, 5
	entry := f.log.Entries[index]
	sameRequest := func(i uint32) bool {
		other := f.log.Entries[i]
		secondsApart := max(other.At-entry.At, entry.At-other.At)
		if other.Holder != entry.Holder || secondsApart > withinSeconds {
			return false
		}
		bothDenied := other.Kind.IsDenial() && entry.Kind.IsDenial()
		return other.Kind == entry.Kind || bothDenied
	}
	return slices.ContainsFunc(f.packages, func(suite *loggedFeature) bool {
		i, _ := slices.BinarySearch(suite.entries, index)
		nearby := suite.entries[max(i-searchLimit, 0):min(i+searchLimit, len(suite.entries))]
		return slices.ContainsFunc(nearby, sameRequest)
	})
}

// followBusiestComponent gives a package that isn't a suite its recommendation, once its components have theirs.
func (f *loggedFeature) followBusiestComponent() {
	if f.license.Suite || len(f.components) == 0 {
		return
	}
	hasOtherSeats := func(component *loggedFeature) bool {
		return len(component.packages) > 1 || component.license.Seats > 0
	}
	if slices.ContainsFunc(f.components, hasOtherSeats) {
		f.clearRecommendation("Its components also have seats from other licenses, so see their recommendations.")
		return
	}
	seatsPerLicense := func(component *loggedFeature) uint64 {
		return f.license.Components[strings.ToLower(component.name)]
	}
	licensesFor := func(component *loggedFeature, seats uint64) uint64 {
		return (seats + seatsPerLicense(component) - 1) / seatsPerLicense(component)
	}
	licensesNeeded := func(component *loggedFeature) uint64 {
		return licensesFor(component, *cmp.Or(component.Needed, &component.Peak))
	}
	busiest := slices.MaxFunc(f.components, func(a, b *loggedFeature) int {
		return cmp.Or(cmp.Compare(licensesNeeded(a), licensesNeeded(b)), cmp.Compare(a.Checkouts, b.Checkouts))
	})
	result := busiest.FeatureUsage
	result.Feature = f.Feature
	result.Seats = licensesFor(busiest, result.Seats)
	result.Peak = licensesFor(busiest, result.Peak)
	result.Sentence = fmt.Sprintf(
		"Each license of this package has %s of %s, its busiest component. For that component: %s",
		phrase.CountOf(seatsPerLicense(busiest), "seat"), busiest.name, result.Sentence)
	if result.Needed != nil {
		result.Needed = new(licensesNeeded(busiest))
		if *result.Needed == result.Seats && result.Advice != recommend.Check {
			result.Advice = recommend.Keep
		}
	}
	if bounds := result.Range; bounds != nil {
		bounds.Lowest = licensesFor(busiest, bounds.Lowest)
		bounds.Highest = licensesFor(busiest, bounds.Highest)
	}
	f.FeatureUsage = result
	for _, component := range f.components {
		component.Package = f.Feature
	}
}

func (f *loggedFeature) clearRecommendation(sentence string) {
	f.Needed = nil
	f.Caveats = recommend.Caveats{}
	f.Pool = recommend.PoolResult{}
	f.Advice = ""
	f.Sentence = sentence
	f.Certainty = ""
	f.Why = ""
}

// describeLicense adds the package and the next expiry to the feature's recommendation.
func (f *loggedFeature) describeLicense() {
	const layout = "2 Jan 2006"
	switch license := f.license; {
	case f.Package != "":
		f.Seats = 0
		f.clearRecommendation("This feature is part of the package " + f.Package + ".")
	case len(license.Expiries) > 0:
		next := slices.MinFunc(slices.Collect(maps.Keys(license.Expiries)), time.Time.Compare)
		f.Expires = next.Format(time.DateOnly)
		f.Sentence += fmt.Sprintf(" The license for %s expires on %s.",
			phrase.CountOf(license.Expiries[next], "seat"), next.Format(layout))
	case license.Seats == 0 && !license.Expired.IsZero():
		f.Expires = license.Expired.Format(time.DateOnly)
		f.Sentence += " Its license expired on " + license.Expired.Format(layout) + ", so check the license file."
	}
	if n := min(f.license.Permanent, f.Seats); n > 0 {
		f.Sentence += " The license for " + phrase.CountOf(n, "seat") + " is permanent, and needs no renewal."
	}
}
