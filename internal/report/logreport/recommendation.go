package logreport

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// makeRecommendation replays the feature's demand to find how many seats it needs. If its current seats are unknown,
// the search starts from the peak.
func (f *loggedFeature) makeRecommendation(ctx context.Context) {
	usage := f.usage
	target := replay.DefaultTarget()
	reservedInLog := f.assumeReservations()
	namedSeats := f.countNamedSeats()
	usage.Size = cmp.Or(f.Seats, usage.Peak+f.idleReservedSeats, 1)
	usage.FromLogFile = true
	usage.SizeUnknown = f.Seats == 0
	if usage.CoveredTime >= stats.MinTrendDays*core.Day {
		player := logPlayer{loggedFeature: f, poolSize: usage.Size}
		usage.Simulate(player.collectDemand(ctx), target, f.until)
		player = logPlayer{loggedFeature: f, poolSize: usage.Size, everybodyWaits: true}
		usage.WarnOfBriefPeaks(func() *replay.Demand { return player.collectDemand(ctx) }, target, f.until)
	}
	f.explainMissingLines()
	if namedSeats > 0 {
		// The log doesn't say whether a checkout took a named seat.
		seats := max(core.SubOrZero(usage.SeatsNeeded(), f.idleReservedSeats), namedSeats)
		usage.AddAlternative(fmt.Sprintf("If the named users work at the busiest times, you need only %d. "+
			"The server's options file says who they are.", seats), "named users", seats)
		usage.AddReasonf(recommend.MediumCertainty, "The number includes %s.",
			humanize.Plural(namedSeats, "named seat"))
	} else {
		f.explainReservations(reservedInLog)
	}
	f.explainPrerequisite()
	// Package recommend works on products, so present the feature as a product with one pool.
	product := &recommend.ProductUsage{
		SeatOrUnit:            "seat",
		PoolUsages:            []*recommend.PoolUsage{usage},
		DailyUsage:            usage.DailyUsage,
		UnallocatedByContract: map[string]uint64{},
	}
	result := product.Recommend(recommend.Recommendation{Target: target}, f.until)
	f.Advice = result.Advice
	f.Sentence = result.Sentence
	if result.Advice == recommend.TooEarly || f.usage.Simulation == nil {
		return
	}
	f.Pool = result.Pools[0]
	f.SeatsNeeded = new(result.SeatsNeeded())
	f.Caveats = result.Caveats
	f.Sentence = f.renewalSentence(result)
	f.Certainty = result.Certainty
	f.Why = strings.TrimSpace(f.Pool.Why + " " + result.Why)
	if f.Seats == 0 {
		// The current seats are unknown, so licet can't say whether to buy or drop any.
		f.Advice = ""
		f.Pool.Size = 0
	}
}

func (f *loggedFeature) renewalSentence(result recommend.Recommendation) string {
	needed := humanize.Plural(*f.SeatsNeeded, "seat")
	switch {
	case result.Peak == 0:
		return recommend.FirstSentence(result.Sentence) // what to drop depends on the license
	case result.Range != nil:
		return fmt.Sprintf("You need %s seats, and the log alone can't tell how many.", result.Range)
	case f.Seats > 0 && result.SeatsToBuy > 0:
		return fmt.Sprintf("You need %s, so buy %d more.", needed, result.SeatsToBuy)
	case f.Seats > 0 && result.SeatsToDrop > 0:
		return fmt.Sprintf("You need %d of your %d seats.", *f.SeatsNeeded, f.Seats)
	}
	return "You need " + needed + "."
}

func (f *loggedFeature) explainMissingLines() {
	if f.stuckCheckouts > 0 {
		// The more of the peak the stuck checkouts explain, the lower the certainty.
		f.usage.AddReasonf(recommend.CertaintyBetween(f.usage.Peak, core.SubOrZero(f.usage.Peak, f.stuckCheckouts)),
			"The log has no check-in for %s after more than two weeks. If lines are missing, you need fewer seats.",
			humanize.Plural(f.stuckCheckouts, "checkout"))
	}
	if 100*f.Substituted > f.Checkouts {
		f.usage.AddReasonf(recommend.MediumCertainty,
			"licet has left out %s after which the program went on to another feature or server. "+
				"If users couldn't do their work that way, you need more seats.",
			humanize.Plural(f.Substituted, "denial"))
	}
}

// reconcileLicenseFiles questions f.Seats if it is the sum of several license files, because one file may only be the
// renewal of another. For example, if two files have 10 seats each, but users were denied with 10 in use, it lowers
// f.Seats from 20 to 10.
func (f *loggedFeature) reconcileLicenseFiles() {
	sizes := slices.Sorted(maps.Values(f.license.SeatsByFile))
	if f.seatsOverridden || len(sizes) < 2 || slices.Max(sizes) >= f.Seats {
		return
	}
	evidence := f.gatherEvidence(f.sharingRule)
	// sizes[i] is the smallest file that covers the peak by itself.
	i, _ := slices.BinarySearch(sizes, evidence.peak)
	recentlyDenied := f.until.Sub(time.Unix(evidence.lastDenialAt, 0)) < core.RecentTime
	switch {
	case i < len(sizes) && recentlyDenied:
		f.usage.AddReasonf(recommend.MediumCertainty,
			"The license files add up to %d seats, but users were denied with at most %d in use, "+
				"so licet counts only the file with %d. If that is wrong, add --seats.", f.Seats, evidence.peak,
			sizes[i])
		f.Seats = sizes[i]
	case evidence.peak <= f.Seats-sizes[0]: // the smallest file is not needed
		f.usage.AddReasonf(recommend.MediumCertainty, "The %d seats are the sum of %d license files. "+
			"If one file replaces another, you have fewer, so leave out the older file.", f.Seats, len(sizes))
	}
}

// outgrowsLicenseFiles reports whether the server has lately granted more seats than the license files have, although
// no license has changed since. The server must then have other files.
func (f *loggedFeature) outgrowsLicenseFiles() bool {
	if f.seatsOverridden || len(f.license.SeatsByFile) == 0 || f.usage.Peak <= f.Seats {
		return false
	}
	since := core.Later(f.until.Add(-core.RecentTime), f.license.ChangedOn.Add(core.Day))
	return f.Seats > 0 && f.gatherEvidence(f.sharingRule).exceedsSeatsSince(since)
}

// findPrerequisites sets the prerequisite of each feature that has one. For example, if users mostly check out a
// toolbox while they hold the main program, and that program is often denied, it is the toolbox's prerequisite: its
// shortage holds down the use of the toolbox. Only the recent weeks count.
func findPrerequisites(log *serverlog.Log, features []*loggedFeature, until time.Time) {
	recent := log.Between(until.Add(-core.RecentTime), until)
	checkouts := make([]uint64, len(features))
	denials := make([]uint64, len(features))
	for _, entry := range recent {
		checkouts[entry.FeatureIndex] += core.OneIf(entry.Kind == serverlog.Checkout)
		denials[entry.FeatureIndex] += core.OneIf(entry.Kind == serverlog.DeniedNoSeat)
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

// explainPrerequisite warns that buying more of a feature's prerequisite may raise the demand for the feature itself.
func (f *loggedFeature) explainPrerequisite() {
	prerequisite := f.prerequisite
	usage := f.usage
	if prerequisite == nil || slices.Contains(f.components, prerequisite) || slices.Contains(f.packages, prerequisite) {
		return // a package and its components are bought together anyway
	}
	why := "This feature is mostly used together with " + prerequisite.Feature + ", which users were denied. " +
		"If you buy more of that, you may need "
	// Don't follow a chain of prerequisites. In a cycle, the analyses would wait for each other forever.
	if prerequisite.prerequisite != nil || prerequisite.analyseOnce() != nil || prerequisite.SeatsNeeded == nil {
		usage.AddReasonf(recommend.MediumCertainty, "%smore of this feature too.", why)
		return
	}
	// Assume that the use of this feature grows by the same factor as its prerequisite. If the main program peaked at
	// 10 seats and needs 15, a toolbox that peaked at 4 may need 6. The factor applies to observed use, so start from
	// at most the peak, even if more seats are recommended. If only 2 are recommended, the peak needn't be covered, and
	// 2 become 3.
	seats := min(usage.SeatsNeeded(), usage.Peak) * *prerequisite.SeatsNeeded / max(prerequisite.usage.Peak, 1)
	if seats > usage.SeatsNeeded() {
		usage.AddAlternative(fmt.Sprint(why, seats, " of this one."), prerequisite.Feature, seats)
	}
}

// Idle reserved seats are needed on top of the logged usage. The log lists the reservations, but only the server's
// status says how many of them are idle. Say a feature has 20 seats, of which 5 are reserved, and the peak was 17:
//
//	                  reservedInLog   f.idleReservedSeats
//	with a status     0 (not read)    what the status says
//	without a status  5               3, because only 3 seats were unused at the peak

// assumeReservations estimates f.idleReservedSeats if there is no status. It assumes that the reserved seats were
// idle, as far as the peak leaves room for that.
func (f *loggedFeature) assumeReservations() (reservedInLog uint64) {
	if f.hasServerStatus || len(f.reservationIndexes) == 0 {
		return 0
	}
	reservedInLog = f.log.ReservedSeats(slices.Concat(f.reservationIndexes, f.daemon.startIndexes), f.until)
	f.idleReservedSeats = reservedInLog
	if f.Seats != 0 {
		f.idleReservedSeats = min(reservedInLog, core.SubOrZero(f.Seats, f.usage.Peak))
	}
	return reservedInLog
}

func (f *loggedFeature) explainReservations(reservedInLog uint64) {
	usage := f.usage
	if usage.Peak == 0 {
		return
	}
	if reserved := max(reservedInLog, f.idleReservedSeats); reserved > 0 {
		usage.AddReasonf(recommend.HighCertainty, "The number includes %s.", humanize.Plural(reserved, "reserved seat"))
	} else {
		// A status would have shown reservations, and so would a report log.
		f.MayHaveReservations = usage.SpareSeats > 0 && !f.hasServerStatus && !f.log.HasReportLog(f.daemon.name)
	}
	if reservedInLog > 0 {
		// licet has only assumed that 3 seats were idle. If all reserved seats were in use, the logged usage includes
		// them, and 3 fewer are needed. But the 5 reservations always need 5 seats.
		seats := max(core.SubOrZero(usage.SeatsNeeded(), f.idleReservedSeats), reservedInLog)
		usage.AddAlternative(fmt.Sprintf("If the reserved seats are in use at busy times, you need %d. "+
			"To settle that, add --status with the server's status at such a time.", seats), "reservations", seats)
	}
}
