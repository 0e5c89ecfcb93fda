package logreport

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// This file recommends how many seats of a feature (a licensed product) to renew, from the log of another license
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
