package logreport

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// This part recommends how many seats of a feature (a licensed product) to renew, from the log of another license
// server such as FlexNet. A simulation gives the number. The explain functions then add reasons, which are sentences
// that explain the number and can lower its certainty, and alternatives, which are the numbers that apply if an
// assumption is wrong.

// makeRecommendation replays the feature's demand to find how many seats it needs. If its current seats are unknown,
// the search starts from the peak.
func (f *loggedFeature) makeRecommendation(ctx context.Context, target replay.Target, until time.Time) {
	usage := f.usage
	reservedInLog := f.assumeReservations(until)
	usage.Size = cmp.Or(f.Seats, usage.Peak+f.idleReservedSeats, 1)
	usage.FromLogFile = true
	usage.SizeUnknown = f.Seats == 0
	if usage.CoveredTime >= stats.MinTrendDays*calc.Day {
		demand := f.collectDemand(usage.Size, until)
		demand.PauseOrStop = ctx.Err // stops the simulation when ctx ends
		usage.Simulate(demand, target, until)
	}
	f.explainMissingLines()
	f.explainReservations(reservedInLog)
	f.explainPrerequisite()
	// Package recommend works on products, so present the feature as a product with one pool.
	product := &recommend.ProductUsage{
		ProductKey:            recommend.ProductKey{Name: f.Feature},
		SeatOrUnit:            "seat",
		PoolUsages:            []*recommend.PoolUsage{usage},
		DailyUsage:            usage.DailyUsage,
		UnallocatedByContract: map[string]uint64{},
	}
	f.storeRecommendation(product.Recommend(recommend.Recommendation{Target: target}, until))
}

// storeRecommendation copies a recommendation into the feature's part of the report. It includes numbers only if there
// was enough history for a simulation.
func (f *loggedFeature) storeRecommendation(result recommend.Recommendation) {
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
	if result.Range != nil {
		// The result is a range of seats. Move the sentence that says why to the front, because the reader has to
		// settle that question.
		otherReasons := strings.Replace(f.Why, " "+result.Range.Why, "", 1)
		f.Why = result.Range.Why + " " + otherReasons
	}
	if f.Seats == 0 {
		// The current seats are unknown, so licet can't say whether to buy or drop any.
		f.Advice = ""
		f.Pool.Size = 0
	}
}

// renewalSentence gives the recommendation in the words of a renewal.
func (f *loggedFeature) renewalSentence(result recommend.Recommendation) string {
	needed := phrase.CountOf(*f.SeatsNeeded, "seat")
	peak := fmt.Sprintf("Usage peaked at %d.", result.Peak)
	switch {
	case result.Peak == 0:
		return fmt.Sprintf("Nobody has used this feature in %d days, so you needn't renew it.", result.Days)
	case result.Range != nil:
		return fmt.Sprintf("You need %s seats, and the log alone can't tell how many. %s", result.Range, peak)
	case f.Seats == 0:
		return fmt.Sprintf("You need %s. %s", needed, peak)
	case result.SeatsToBuy > 0:
		return fmt.Sprintf("You need %s, so buy %d more.", needed, result.SeatsToBuy)
	case result.SeatsToDrop > 0:
		return fmt.Sprintf("Renew %d of your %d seats, and drop %d. %s %s",
			*f.SeatsNeeded, f.Seats, result.SeatsToDrop, recommend.TradeOff(result), peak)
	}
	return fmt.Sprintf("Renew your %s. %s", needed, peak)
}

// explainMissingLines lowers the certainty if check-ins may be missing, or if many denials were left out.
func (f *loggedFeature) explainMissingLines() {
	if f.stuckCheckouts > 0 {
		// Stuck checkouts never ended. The more of the peak they explain, the lower the certainty.
		peakWithoutStuck := calc.SubOrZero(f.usage.Peak, f.stuckCheckouts)
		f.usage.AddReasonf(recommend.CertaintyBetween(f.usage.Peak, peakWithoutStuck),
			"The log has no check-in for %s after more than two weeks. If lines are missing, you need fewer seats.",
			phrase.CountOf(f.stuckCheckouts, "checkout"))
	}
	// Substituted counts the denials after which the program used another feature or server instead.
	overOnePercent := 100*f.Substituted > f.Checkouts
	if overOnePercent {
		f.usage.AddReasonf(recommend.MediumCertainty,
			"licet has left out %s after which the program went on to another feature or server. "+
				"If users couldn't do their work that way, you need more seats.",
			phrase.CountOf(f.Substituted, "denial"))
	}
}

// reconcileLicenseFiles questions f.Seats if it is the sum of several license files, because one file may only be the
// renewal of another. For example, if two files have 10 seats each, but users were denied with 10 in use, it lowers
// f.Seats from 20 to 10.
func (f *loggedFeature) reconcileLicenseFiles(until time.Time) {
	sizes := slices.Sorted(maps.Values(f.license.SeatsByFile))
	isSumOfFiles := !f.seatsOverridden && len(sizes) >= 2 && slices.Max(sizes) < f.Seats
	if !isSumOfFiles {
		return
	}
	evidence := f.gatherEvidence(f.sharingRule, until)
	// sizes[i] is the smallest file that covers the peak by itself.
	i, _ := slices.BinarySearch(sizes, evidence.peak)
	recentlyDenied := until.Sub(time.Unix(evidence.lastDenialAt, 0)) < core.RecentWeeks*calc.Week
	oneFileCoversPeak := i < len(sizes)
	smallestFileUnneeded := evidence.peak <= f.Seats-sizes[0]
	switch {
	case oneFileCoversPeak && recentlyDenied:
		f.usage.AddReasonf(recommend.MediumCertainty,
			"The license files add up to %d seats, but users were denied with at most %d in use, "+
				"so licet counts only the file with %d. If that is wrong, add --seats.", f.Seats, evidence.peak,
			sizes[i])
		f.Seats = sizes[i]
	case smallestFileUnneeded:
		f.usage.AddReasonf(recommend.MediumCertainty, "The %d seats are the sum of %d license files. "+
			"If one file replaces another, you have fewer, so leave out the older file.", f.Seats, len(sizes))
	}
}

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

// A license server such as FlexNet can reserve seats of a feature for certain users. Nobody else can use a reserved
// seat while it is idle, so such seats are needed on top of the logged usage. The log lists the reservations, but only
// the server's status, an optional input, says how many of them are idle.
//
// Say a feature has 20 seats, of which 5 are reserved, and the peak use was 17:
//
//	                  reservedInLog   f.idleReservedSeats
//	with a status     0 (not read)    what the status says
//	without a status  5               3, because only 3 seats were unused at the peak

// assumeReservations estimates f.idleReservedSeats if there is no status. It assumes that the reserved seats were
// idle, as far as the peak leaves room for that.
func (f *loggedFeature) assumeReservations(until time.Time) (reservedInLog uint64) {
	if f.hasServerStatus || len(f.reservationIndexes) == 0 {
		return 0
	}
	reservedInLog = f.lastListedReservations(until)
	f.idleReservedSeats = reservedInLog
	// f.Seats is 0 if the number of seats is unknown.
	if f.Seats != 0 {
		unusedAtPeak := calc.SubOrZero(f.Seats, f.usage.Peak)
		f.idleReservedSeats = min(reservedInLog, unusedAtPeak)
	}
	return reservedInLog
}

// lastListedReservations adds up the seats in the last list of reservations that the vendor daemon logged before
// until. A start of the daemon counts as an empty list, so a restart cancels the earlier reservations.
func (f *loggedFeature) lastListedReservations(until time.Time) (seats uint64) {
	const listSeconds = 60 // the lines of one list of reservations are at most this far apart
	var listEnd int64
	seenHolders := map[uint32]bool{}
	indexes := slices.Concat(f.reservationIndexes, f.daemon.startIndexes)
	slices.Sort(indexes)
	for _, i := range slices.Backward(indexes) {
		entry := f.log.Entries[i]
		if entry.At >= until.Unix() {
			continue
		}
		listEnd = max(listEnd, entry.At) // the loop runs backwards, so the first entry to get here sets it
		inLastList := entry.Kind == serverlog.Reserved && listEnd-entry.At <= listSeconds
		// The holder is whom a reservation is for. The daemon repeats the list whenever it reads its options, so count
		// only each holder's latest line.
		if inLastList && !seenHolders[entry.HolderIndex] {
			seats += uint64(entry.Seats)
			seenHolders[entry.HolderIndex] = true
		}
	}
	return seats
}

// explainReservations says how reserved seats affect the recommended number.
func (f *loggedFeature) explainReservations(reservedInLog uint64) {
	usage := f.usage
	if usage.Peak == 0 {
		return
	}
	switch {
	case reservedInLog > 0 || f.idleReservedSeats > 0:
		// Name all 5 reserved seats if they were read from the log, and otherwise the idle ones from the status.
		usage.AddReasonf(recommend.HighCertainty, "The number includes %s.",
			phrase.CountOf(max(reservedInLog, f.idleReservedSeats), "reserved seat"))
		if reservedInLog > 0 {
			// licet has only assumed that 3 seats were idle. If all reserved seats were in use, the logged usage
			// includes them, and 3 fewer are needed. But the 5 reservations always need 5 seats.
			seats := max(calc.SubOrZero(usage.SeatsNeeded(), f.idleReservedSeats), reservedInLog)
			why := fmt.Sprintf("If the reserved seats are in use at busy times, you need %d. "+
				"To settle that, add --status with the server's status at such a time.", seats)
			usage.AddAlternative(seats, why, "reservations")
		}
	case usage.SpareSeats > 0 && !f.hasServerStatus && !f.log.HasReportLog(f.daemon.name):
		// licet knows of no reservations, but may have missed some, so warn before seats are given up. A status would
		// have shown them, and so would a report log, which is more detailed than the usual debug log.
		usage.AddReasonf(recommend.HighCertainty,
			"Any seats that are reserved but idle come on top; add --status to include them.")
	}
}
