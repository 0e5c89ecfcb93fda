package logreport

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
)

// A company orders packages, while the log names their components.
//
// A suite is a package whose components share its seats. A checkout from a suite is logged under both names, so the
// suite's own lines show how many seats it needs. In any other package, each component has separate seats, so the
// busiest component decides.
//
// For example, take 10 licenses of a package "office" with the components "write" and "draw". As a suite, it serves 10
// people in all. Otherwise it gives 10 seats of write and 10 seats of draw.
//
// A loggedFeature can be a package or a component. Servers ignore the case of names, so map keys are in lower case.
//
//	license.Seats  the seats of the feature's own licenses; 0 if none is known, or all have expired
//	Seats          the seats that the report assumes, which may come from a package or be overridden
//	packages       all packages that contain the feature
//	Package        the one suite under which the report shows the feature

// featuresLicensedBy lists the seats that some licenses give to features, either directly or through a package. A
// feature with several licenses appears several times with a running total, so its last item has all its seats.
func featuresLicensedBy(licenses []*serverlog.License) (list []OwnedFeature) {
	seats := map[serverlog.Feature]uint64{}
	add := func(daemon, name string, addedSeats uint64) {
		key := serverlog.Feature{Daemon: daemon, Name: name}.LowerCase()
		seats[key] = min(seats[key]+addedSeats, signed.MaxQuantity)
		list = append(list, OwnedFeature{Daemons: []string{daemon}, Name: name, Seats: seats[key], fromLicense: true})
	}
	for _, license := range licenses {
		if license.Seats > 0 || license.AwaitsRenewal {
			add(license.Daemon, license.Name, license.Seats)
		}
		if license.Seats == 0 || license.IsSuite {
			continue // its components have no separate seats
		}
		for _, name := range slices.Sorted(maps.Keys(license.Components)) {
			add(license.Daemon, name, license.Seats*license.Components[name])
		}
	}
	return list
}

// applyLicenses gives the features their licenses, and attributes the use of components to their packages.
func applyLicenses(features []*loggedFeature, licenses []*serverlog.License) {
	linkLicensedFeatures(features, licenses)
	// entriesForSuite has the indexes of the log entries that each suite takes over from its components. They are added
	// at the end, so that every component is compared with only the lines that name the suite.
	entriesForSuite := map[*loggedFeature][]uint32{}
	for _, feature := range features {
		if len(feature.packages) > 0 && len(feature.components) == 0 {
			// A component belongs to its package with the most log entries.
			parent := slices.MaxFunc(feature.packages, func(a, b *loggedFeature) int {
				return len(a.entryIndexes) - len(b.entryIndexes)
			})
			// A component without a sharing rule uses its package's.
			feature.license.Sharing = cmp.Or(feature.license.Sharing, parent.license.Sharing)
			if parent.license.IsSuite {
				feature.joinSuite(parent, entriesForSuite)
			} else {
				feature.inheritSeats(parent)
			}
		}
	}
	for suite, entries := range entriesForSuite {
		suite.entryIndexes = slices.Sorted(slices.Values(append(entries, suite.entryIndexes...)))
	}
}

func linkLicensedFeatures(features []*loggedFeature, licenses []*serverlog.License) {
	byName := map[serverlog.Feature]*loggedFeature{}
	for _, feature := range features {
		byName[serverlog.Feature{Daemon: feature.daemon.name, Name: feature.name}.LowerCase()] = feature
	}
	for _, license := range licenses {
		licensed := byName[license.LowerCase()]
		if licensed == nil {
			continue
		}
		licensed.license = *license
		if license.Seats > 0 {
			licensed.daemon.hasLicensedSeats = true
		}
		// Only a suite is logged under the package's own name, so a package with log entries must be one.
		licensed.license.IsSuite = license.IsSuite || len(licensed.entryIndexes) > 0
		for _, name := range slices.Sorted(maps.Keys(license.Components)) {
			feature := byName[serverlog.Feature{Daemon: license.LowerCase().Daemon, Name: name}]
			if feature != nil && feature != licensed {
				feature.packages = append(feature.packages, licensed)
				licensed.components = append(licensed.components, feature)
			}
		}
	}
}

// joinSuite decides where the log entries of f, a component of a suite, count. An entry of "write" that has a matching
// entry of "office" already counts for office. For the other entries (componentOnly), there are three cases:
//
//	write was also bought by itself  they count for write, which the report shows separately
//	the log never names office       office takes over all of them
//	otherwise                        office has its own checkouts, and takes over only denials and queueing
func (f *loggedFeature) joinSuite(suite *loggedFeature, entriesForSuite map[*loggedFeature][]uint32) {
	componentOnly := slices.DeleteFunc(slices.Clone(f.entryIndexes), f.loggedWithSuite)
	isCheckout := func(i uint32) bool { return f.log.Entries[i].Kind == serverlog.Checkout }
	// If the licenses give no seats for the suite, go by the log: a checkout without the suite suggests that the
	// component has a license of its own.
	usedWithoutSuite := suite.license.Seats == 0 && !suite.license.AwaitsRenewal &&
		slices.ContainsFunc(componentOnly, isCheckout)
	if f.license.Seats > 0 || usedWithoutSuite {
		f.entryIndexes = componentOnly // the other entries already count for the suite
		return
	}
	f.Package = suite.Feature
	for _, i := range componentOnly {
		kind := f.log.Entries[i].Kind
		if len(suite.entryIndexes) == 0 || kind == serverlog.Queued || kind == serverlog.Dequeued || kind.IsDenial() {
			entriesForSuite[suite] = append(entriesForSuite[suite], i)
		}
	}
}

// inheritSeats gives a component the seats of a package, unless the user has given those of the component itself.
func (f *loggedFeature) inheritSeats(parent *loggedFeature) {
	if f.seatsOverridden {
		return
	}
	seatsPerLicense := parent.seatsPerLicense(f)
	// f.Seats already includes what the package gives according to the license files. Replace that part with what
	// the package actually gives: if the files have 10 licenses and the user says 12, f gains the seats of 2.
	licensed := parent.license.Seats * seatsPerLicense
	actual := parent.Seats * seatsPerLicense
	f.Seats = min(core.SubOrZero(f.Seats+actual, licensed), signed.MaxQuantity)
	f.seatsOverridden = parent.seatsOverridden
	f.license.ChangedOn = core.Later(f.license.ChangedOn, parent.license.ChangedOn)
	if named := parent.license.Named; f.license.Named.Seats == 0 {
		named.Seats *= seatsPerLicense
		f.license.Named = named
		f.license.ExpiredSeats = parent.license.ExpiredSeats * seatsPerLicense
	}
	if f.Seats == actual {
		// All seats come from the package, so they are spread over the license files as the package's are.
		f.license.SeatsByFile = map[string]uint64{}
		for name, licenses := range parent.license.SeatsByFile {
			f.license.SeatsByFile[name] = licenses * seatsPerLicense
		}
	}
}

// loggedWithSuite reports whether one of a component's suites has a line for the same request as an entry:
// a nearby line of the same kind and holder, at almost the same time.
func (f *loggedFeature) loggedWithSuite(index uint32) bool {
	const searchLimit, withinSeconds = 64, 5
	entry := f.log.Entries[index]
	sameRequest := func(i uint32) bool {
		other := f.log.Entries[i]
		return other.HolderIndex == entry.HolderIndex && max(other.At-entry.At, entry.At-other.At) <= withinSeconds &&
			(other.Kind == entry.Kind || other.Kind.IsDenial() && entry.Kind.IsDenial())
	}
	return slices.ContainsFunc(f.packages, func(suite *loggedFeature) bool {
		i, _ := slices.BinarySearch(suite.entryIndexes, index)
		nearby := suite.entryIndexes[max(i-searchLimit, 0):min(i+searchLimit, len(suite.entryIndexes))]
		return slices.ContainsFunc(nearby, sameRequest)
	})
}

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

// licensesNeeded returns how many licenses of the package f cover a component's recommended seats, or else its peak.
func (f *loggedFeature) licensesNeeded(component *loggedFeature) uint64 {
	if component.SeatsNeeded == nil {
		return f.licensesFor(component, component.Peak)
	}
	return f.licensesFor(component, *component.SeatsNeeded)
}

func (f *loggedFeature) usageInLicenses(busiest *loggedFeature) FeatureUsage {
	result := busiest.FeatureUsage
	result.Feature = f.Feature
	result.Seats = f.licensesFor(busiest, result.Seats)
	result.Peak = f.licensesFor(busiest, result.Peak)
	result.Sentence = fmt.Sprintf(
		"Each license of this package has %s of %s, its busiest component. For that component: %s",
		humanize.Plural(f.seatsPerLicense(busiest), "seat"), busiest.name, result.Sentence)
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
	f.MayHaveReservations = false
	f.Pool = recommend.PoolResult{}
	f.Advice = ""
	f.Sentence = sentence
	f.Certainty = ""
	f.Why = ""
}

// addLicenseDetails adds the package, the expiry and the permanent seats to the feature's recommendation. The order
// makes no sense without a past expiry or the permanent seats, so its reason begins with them.
func (f *loggedFeature) addLicenseDetails() {
	switch license := f.license; {
	case f.Package != "":
		f.Seats = 0
		f.clearRecommendation("This feature is part of the package " + f.Package + ".")
	case len(license.SeatsByLastDay) > 0:
		next := slices.MinFunc(slices.Collect(maps.Keys(license.SeatsByLastDay)), time.Time.Compare)
		f.Expires = next.Format(time.DateOnly)
		f.Sentence += fmt.Sprintf(" The license for %s expires on %s.",
			humanize.Plural(license.SeatsByLastDay[next], "seat"), next.Format(recommend.DateLayout))
	case license.Seats == 0 && !license.LastExpiredOn.IsZero():
		f.Expires = license.LastExpiredOn.Format(time.DateOnly)
		expired := "Its license expired on " + license.LastExpiredOn.Format(recommend.DateLayout)
		f.Sentence += " " + expired + ", so check the license file."
		f.Reason = expired + ". " + f.Reason
	}
	f.Permanent = min(f.license.PermanentSeats, f.Seats)
	if f.Permanent > 0 && f.SeatsNeeded != nil {
		f.Sentence += fmt.Sprintf(" The license for %s is permanent, which leaves %d to order.",
			humanize.Plural(f.Permanent, "seat"), core.SubOrZero(*f.SeatsNeeded, f.Permanent))
		f.Reason = "You own " + humanize.Plural(f.Permanent, "permanent seat") + ". " + f.Reason
		if f.Permanent == f.Seats && *f.SeatsNeeded < f.Seats {
			f.Advice = recommend.Keep // there is no renewal to drop them from
		}
	}
}

// namedUse is how the named seats of a feature were used in a period.
type namedUse struct {
	// served counts the users or hosts that got a seat, and denied those that never did.
	served, denied uint64
	// overlapping is the most of them that were between their first and their last use at the same time. A seat can
	// pass from one name to the next, but not among these.
	overlapping uint64
}

func (f *loggedFeature) namedUseSince(from time.Time) (use namedUse) {
	var firsts, lasts []int64
	for _, period := range f.namesInLog(core.Later(from, f.lastYear.From)) {
		if period.From == 0 {
			use.denied++
		} else {
			firsts, lasts = append(firsts, period.From), append(lasts, period.Until)
		}
	}
	slices.Sort(firsts)
	slices.Sort(lasts)
	for _, first := range firsts {
		use.served++
		gone, _ := slices.BinarySearch(lasts, first)
		use.overlapping = max(use.overlapping, use.served-uint64(gone)) //nolint:gosec // G115: an index
	}
	return use
}

// seatsForNames converts users or hosts to named seats, rounding up.
func (f *loggedFeature) seatsForNames(names uint64) uint64 {
	named := f.license.Named
	return (names*named.Seats + named.Names - 1) / named.Names
}

// countNamedSeats works out the named seats that were used. If there are no others, it sets f.usage.NamedSeats.
// Otherwise it treats them like reservations, and returns them.
func (f *loggedFeature) countNamedSeats() (besideOthers uint64) {
	named := f.license.Named
	if named.Seats == 0 {
		return 0
	}
	owned := cmp.Or(f.Seats, f.license.ExpiredSeats, named.Seats)
	used := min(f.seatsForNames(f.namedUseSince(f.lastYear.From).served), named.Seats, owned)
	if owned <= named.Seats && named.Names <= named.Seats {
		recent := f.namedUseSince(f.until.Add(-core.RecentTime))
		f.usage.NamedSeats = max(used, f.seatsForNames(recent.overlapping))
		return 0
	}
	f.idleReservedSeats = min(f.idleReservedSeats+used, core.SubOrZero(owned, f.usage.Peak))
	return used
}

// recommendByNames replaces the result of the replay, because a named user needs a seat however rarely they work.
func (f *loggedFeature) recommendByNames() {
	needed, noun := f.usage.NamedSeats, "named user"
	if f.license.Named.ByHost {
		noun = "named host"
	}
	f.clearRecommendation("You need " + humanize.Plural(needed, "named seat") + ".")
	f.SeatsNeeded = &needed
	f.Certainty = "medium"
	f.Why = humanize.Plural(f.namedUseSince(f.lastYear.From).served, noun) +
		" used it, and each needs a seat however rarely they work."
	switch {
	case f.Seats == 0:
	case needed < f.Seats:
		f.Advice = recommend.Drop
		f.Why += " Check that the others on the server's list no longer need theirs."
	case needed > f.Seats:
		f.Advice = recommend.Buy
		f.Why += " That is more than your license allows, so check first whether a license file is missing."
	default:
		f.Advice, f.Certainty = recommend.Keep, "high"
	}
	recent := f.namedUseSince(f.until.Add(-core.RecentTime))
	lowest := min(needed, f.seatsForNames(recent.served))
	highest := max(needed, lowest+f.seatsForNames(recent.denied))
	if recommend.CertaintyBetween(lowest, highest) != recommend.HighCertainty {
		f.Why = fmt.Sprintf("In the last %d weeks, %s used it, and %d more got no seat. "+
			"Check who has left, and who should be on the server's list.",
			core.RecentWeeks, humanize.Plural(recent.served, noun), recent.denied)
		f.Range = &recommend.Range{Lowest: lowest, Highest: highest, Why: f.Why, Topics: []string{"named users"}}
		f.Certainty = "low"
	}
	f.Reason = recommend.FirstSentence(f.Why)
}
