package logreport

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

// This file analyses one feature in the log of another vendor's license server. A feature is that server's word for a
// product, a daemon is the process that serves it, and a package is a bundle of features. The analysis produces usage
// statistics, and recommends a number of seats. License files and the server's status output are optional inputs.

// loggedFeature is one licensed feature of the log while it is analysed. FeatureUsage collects the results.
type loggedFeature struct {
	FeatureUsage
	log    *serverlog.Log
	name   string
	daemon *loggedDaemon
	// These are indexes into log.Entries.
	entryIndexes, reservationIndexes []uint32
	idleReservedSeats                uint64
	// seatsOverridden is true if the number of seats comes from the user or the server's status, and not the license
	// files.
	seatsOverridden bool
	hasServerStatus bool
	// prerequisite is a feature that is often denied, and that most users of this one check out first.
	prerequisite *loggedFeature
	analyseOnce  func() error
	license      serverlog.License
	// packages are those that contain the feature, and components are the features that it contains.
	packages, components []*loggedFeature
	// sharingRule says which sessions share one seat, for example those of the same user on the same host.
	sharingRule serverlog.Sharing
	// exceedsSeats is true if, under every sharing rule that licet has tried, more seats are in use than exist.
	exceedsSeats        bool
	statusShowsCheckout bool
	unmatchedCheckIns   int
	// stuckCheckouts counts the checkouts that lasted for weeks and never ended.
	stuckCheckouts uint64

	// The rest is for the 12 months on which the recommendation is based.
	lastYear core.Span
	usage    *recommend.PoolUsage
}

// analyse goes through the feature's entries several times: to choose its sharing rule, for its statistics, and for
// the recommendation.
func (f *loggedFeature) analyse(ctx context.Context, report *Report, zone *time.Location) error {
	periods := f.daemon.loggedPeriods
	until := time.Unix(min(periods[len(periods)-1].Until, report.Until.Unix()), 0).UTC()
	from := calc.Later(report.From, time.Unix(periods[0].From, 0)).UTC()
	if until.Before(from) {
		// The log has nothing about this feature's daemon in the report's period.
		f.Seats = 0
		return nil
	}
	// From here on, until is exclusive. The extra second keeps the log's last line in the report.
	until = until.Add(time.Second)
	f.lastYear = core.Span{Pool: f.Feature, From: calc.Later(from, core.YearBefore(until))}
	f.usage = recommend.NewPoolUsage(f.Feature)
	// If the log also fits another sharing rule, the recommendation says how many seats that rule would need.
	otherRule := f.chooseSharing(until)
	if otherRule != nil && !f.defersToPackage() {
		if err := f.addSharingAlternative(ctx, *otherRule, report.Target, until); err != nil {
			return err
		}
	}
	f.reconcileLicenseFiles(until)
	if err := cmp.Or(ctx.Err(), f.computeStatistics(from, until, zone)); err != nil {
		return err
	}
	f.recommendOrExplain(ctx, report.Target, until)
	return ctx.Err()
}

// defersToPackage reports whether the feature gets no recommendation of its own, because its package has one.
func (f *loggedFeature) defersToPackage() bool { return f.Package != "" }

// recommendOrExplain gives the feature a recommendation, or a sentence that says why the log doesn't allow one.
func (f *loggedFeature) recommendOrExplain(ctx context.Context, target replay.Target, until time.Time) {
	f.Advice, f.Sentence = f.whyNoRecommendation()
	canRecommend := f.Sentence == ""
	if canRecommend && !f.defersToPackage() {
		if f.Seats > 0 && f.usage.Peak > f.Seats {
			f.usage.AddReasonf(recommend.MediumCertainty,
				"Up to %d seats were in use, so licet assumes that the server had more seats before.", f.usage.Peak)
		}
		f.makeRecommendation(ctx, target, until)
	}
	hasRecommendation := f.SeatsNeeded != nil
	if hasRecommendation && f.Peak > 0 {
		f.Why = strings.TrimSpace(f.sharingSentence() + " " + f.Why)
	}
}

// whyNoRecommendation says why the log doesn't show how many seats are needed, or returns no sentence. The advice is
// Check if the administrator can do something about that.
func (f *loggedFeature) whyNoRecommendation() (recommend.Advice, string) {
	const maxStuckPercent = 5
	const fewCheckouts = 10
	switch daemon := f.daemon; {
	case daemon.checkouts == 0:
		return recommend.Check, "The log has no checkouts at all. If the options file has NOLOG OUT, remove that."
	case daemon.checkins == 0 && daemon.checkouts >= fewCheckouts:
		return recommend.Check, "The log has no check-ins at all, so the peak is too high. " +
			"If the options file has NOLOG IN, remove that."
	case f.stuckCheckouts >= fewCheckouts && 100*f.stuckCheckouts > maxStuckPercent*f.Checkouts:
		return recommend.Check, fmt.Sprintf(
			"%d checkouts have no check-in after weeks, so the peak is probably too high. "+
				"Add any missing files, and check the options file for NOLOG IN.", f.stuckCheckouts)
	case f.exceedsSeats && f.license.Sharing == nil:
		return recommend.Check, fmt.Sprintf(
			"The log shows up to %d seats in use, but the server has only %d. Add the vendor's "+
				"license file, which says whether sessions share seats, and any missing log files.", f.usage.Peak,
			f.Seats)
	case f.usage.Peak > 0:
		return "", "" // the log shows usage, so a recommendation is possible
	case f.usage.Denials+f.usage.ShortageDenials > 0:
		return "", "All requests were denied, so the log can't tell how many seats you need."
	case f.unmatchedCheckIns > 0 || f.statusShowsCheckout:
		return "", "Its seats were checked out before the log begins. Add the older log files."
	}
	return "", ""
}
