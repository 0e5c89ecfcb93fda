package logreport

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
)

// Ann opens a program three times on one host, and the debug log of a FlexNet or RLM server shows three checkouts. Do
// her sessions take three seats or one? That depends on the sharing rule, which the log doesn't show. Unless the
// license file settles it, gatherEvidence replays the log under each rule, to see which fits. With 10 seats, it might
// find:
//
//	                     unshared  shared  under the right rule
//	peak                 14        10      it is within the server's seats
//	lastExcessAt         today     0       0 (never): this is when more than 10 seats were last in use
//	denials at the peak  1         40      far more (explainsDenials), because only a full server denies seats
//
// So these sessions share. If both rules fit, licet uses the likelier one, and widens its recommendation to a range
// that covers the other, the alternative.

// sharingByUserAndHost is the rule that licet tries if it knows of none.
var sharingByUserAndHost = serverlog.Sharing{Shared: true, SameUser: true, SameHost: true}

// chooseSharing sets f.sharingRule to the likeliest rule, by default no sharing, and f.exceedsSeats. If the log also
// fits a second rule, it returns that alternative.
func (f *loggedFeature) chooseSharing() (alternative *serverlog.Sharing) {
	var noSharing serverlog.Sharing
	rule := f.license.Sharing
	switch {
	case f.log.HasReportLog(f.daemon.name):
		return nil // this kind of log records seats instead of sessions
	case rule != nil && rule.Shared:
		f.sharingRule = *rule
		// The log doesn't show displays. If the rule depends on them, each session may have had its own display
		// and seat, provided that the server has enough seats for that.
		if rule.SameDisplay && f.gatherEvidence(noSharing).lastExcessAt == 0 {
			return &noSharing
		}
		return nil
	}
	// The license is unknown or doesn't mention sharing, but a program can ask for it all the same.
	unshared := f.gatherEvidence(noSharing)
	f.exceedsSeats = unshared.exceedsSeatsSince(f.until.Add(-recentExcess))
	if !unshared.hasParallelCheckouts {
		return nil // nobody had two sessions at once, so there was nothing to share
	}
	if f.license.Sharing != nil && !f.exceedsSeats {
		return nil // the license forbids sharing
	}
	shared := f.gatherEvidence(sharingByUserAndHost)
	likely, certain := f.compareSharing(unshared, shared)
	alternative = &sharingByUserAndHost
	if likely {
		f.sharingRule = sharingByUserAndHost
		alternative = &noSharing
		f.exceedsSeats = shared.exceedsSeatsSince(f.until.Add(-recentExcess))
	}
	if certain {
		return nil
	}
	return alternative
}

// compareSharing says whether sharingByUserAndHost is likelier than no sharing, and whether that answer is certain.
func (f *loggedFeature) compareSharing(unshared, shared sharingEvidence) (likely, certain bool) {
	switch {
	case f.exceedsSeats, shared.explainsDenials(unshared):
		// Without sharing, usage has recently exceeded the server's seats, or fits the denials much worse.
		return true, true
	case unshared.denialsWhileHolding >= minEvidence && !unshared.hasMultiSeatCheckout:
		// Holders who had a seat were denied another session. With sharing, that session would have needed no free
		// seat, unless it asked for more seats than they had.
		return false, true
	case unshared.explainsDenials(shared), unshared.peak == shared.peak:
		// Sharing fits the denials worse, or makes no difference.
		return false, true
	case f.Seats > 0:
		// Any excess is too old to be proof, because the server may have had more seats then. Prefer the rule that has
		// kept within today's seats for longer.
		return unshared.lastExcessAt > shared.lastExcessAt, false
	}
	// The server's seats are unknown, so guess from the users' habits (see findParallelUsers).
	return len(f.daemon.parallelUsers) >= minEvidence && !unshared.hasMultiSeatCheckout, false
}

// minEvidence is how many users or denials it takes to rule out coincidence.
const minEvidence = 3

// findParallelUsers adds users with parallel sessions to the daemon's parallelUsers, up to minEvidence. If there are
// that many, they are probably people with several windows, which suggests sharing. Parallel batch jobs come from
// fewer accounts. A vendor's features usually have the same rule, so the list is for the whole daemon.
func (f *loggedFeature) findParallelUsers() {
	open := map[uint32]uint64{}
	for _, i := range f.entryIndexes {
		entry := f.log.Entries[i]
		daemon := f.daemon
		if entry.Kind == serverlog.Checkout {
			open[entry.HolderIndex]++
		}
		if entry.Kind == serverlog.CheckIn {
			open[entry.HolderIndex] = core.SubOrZero(open[entry.HolderIndex], 1)
		}
		if len(daemon.parallelUsers) >= minEvidence {
			return
		}
		user := f.log.Holders[entry.HolderIndex].User
		if open[entry.HolderIndex] > 1 && !slices.Contains(daemon.parallelUsers, user) {
			daemon.parallelUsers = append(daemon.parallelUsers, user)
		}
	}
}

func (f *loggedFeature) addSharingAlternative(ctx context.Context, rule serverlog.Sharing) error {
	variant := *f
	variant.sharingRule = rule
	variant.usage = recommend.NewPoolUsage(f.Feature)
	if err := variant.computeStatistics(f.lastYear.From); err != nil {
		return err
	}
	variant.makeRecommendation(ctx)
	if variant.SeatsNeeded == nil {
		return nil
	}
	condition := "each session takes its own seat"
	if rule.Shared {
		condition = "a user's sessions on one host share a seat"
	}
	nextStep := "The vendor's license file would settle that, so add it to the logs."
	if f.log.HasLicenseFile() {
		nextStep = "The license file doesn't settle that, so check whether the server's status counts each session."
	}
	why := fmt.Sprintf("If %s, you need %s. %s", condition, humanize.Plural(*variant.SeatsNeeded, "seat"), nextStep)
	f.usage.AddAlternative(why, "sharing", *variant.SeatsNeeded)
	return nil
}

func (f *loggedFeature) sharingSentence() string {
	if !f.sharingRule.Shared {
		return ""
	}
	whose := "all sessions"
	switch {
	case f.sharingRule.SameUser && f.sharingRule.SameHost:
		whose = "a user's sessions on one host"
	case f.sharingRule.SameUser:
		whose = "a user's sessions"
	case f.sharingRule.SameHost:
		whose = "the sessions on one host"
	}
	if rule := f.license.Sharing; rule != nil && rule.Shared {
		return "The license file lets " + whose + " share a seat."
	}
	return "licet has counted " + whose + " as one seat."
}

// sharingEvidence is what the last 12 months of a log look like under one rule.
type sharingEvidence struct {
	peak uint64
	// lastExcessAt is the last Unix time at which more seats were in use than the server has today, or 0.
	lastExcessAt int64
	// lastDenialAt is the Unix time of the last denial for lack of seats.
	lastDenialAt int64
	// denialsByUsage counts such denials by the number of seats that were in use at the time.
	denialsByUsage      map[uint64]int
	denialsWhileHolding int
	// Checkouts are parallel if one holder has them at the same time.
	hasParallelCheckouts, hasMultiSeatCheckout bool
}

// gatherEvidence goes through the feature's entries as if a sharing rule applied.
func (f *loggedFeature) gatherEvidence(rule serverlog.Sharing) sharingEvidence {
	evidence := sharingEvidence{denialsByUsage: map[uint64]int{}}
	variant := *f
	variant.sharingRule = rule
	player := &logPlayer{loggedFeature: &variant}
	player.visitEntry = func(entry serverlog.Entry, used uint64) {
		switch {
		case entry.At < f.lastYear.From.Unix():
			// The entry is older than 12 months.
		case entry.Kind == serverlog.DeniedNoSeat:
			evidence.lastDenialAt = entry.At
			evidence.denialsByUsage[used]++
			if len(player.holdings[entry.HolderIndex]) > 0 {
				evidence.denialsWhileHolding++
			}
		case entry.Kind == serverlog.Checkout:
			evidence.peak = max(evidence.peak, used)
			evidence.hasMultiSeatCheckout = evidence.hasMultiSeatCheckout || entry.Seats > 1
			if f.Seats > 0 && used > f.Seats+f.license.Overdraft {
				evidence.lastExcessAt = entry.At
			}
			isParallel := len(player.holdings[entry.HolderIndex]) > 1
			evidence.hasParallelCheckouts = evidence.hasParallelCheckouts || isParallel
		}
	}
	player.play()
	return evidence
}

// recentExcess is how long an excess disproves a sharing rule. Before that, the server may have had more seats.
const recentExcess = 2 * core.Week

func (e sharingEvidence) exceedsSeatsSince(since time.Time) bool {
	excess := time.Unix(e.lastExcessAt, 0)
	// If denials went on after the last excess, the server may have lost seats in between.
	deniedLater := time.Unix(e.lastDenialAt, 0).Sub(excess) >= core.Day
	return excess.After(since) && !deniedLater
}

// explainsDenials reports whether the denials happened at the peak far more often than under the other rule.
// A server denies seats only when it is full, so that speaks for this rule.
func (e sharingEvidence) explainsDenials(other sharingEvidence) bool {
	const factor, margin = 3, 10
	return e.denialsByUsage[e.peak] >= factor*other.denialsByUsage[other.peak]+margin
}
