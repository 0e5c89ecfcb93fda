package logreport

import (
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/internal/calc"
)

// The debug log of a FlexNet or RLM server doesn't say which sessions share a seat (the sharing rule). This file tests
// a possible rule against the log of one feature, or product. Under the right rule, usage never exceeds the server's
// seats, and denials happen at the peak. A holder is a user on a host.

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
func (f *loggedFeature) gatherEvidence(rule serverlog.Sharing, until time.Time) sharingEvidence {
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
			if len(player.holdings[entry.HolderIndex].checkouts) > 0 {
				evidence.denialsWhileHolding++
			}
		case entry.Kind == serverlog.Checkout:
			evidence.peak = max(evidence.peak, used)
			evidence.hasMultiSeatCheckout = evidence.hasMultiSeatCheckout || entry.Seats > 1
			if f.Seats > 0 && used > f.Seats {
				evidence.lastExcessAt = entry.At
			}
			isParallel := len(player.holdings[entry.HolderIndex].checkouts) > 1
			evidence.hasParallelCheckouts = evidence.hasParallelCheckouts || isParallel
		}
	}
	player.play(until.Add(-time.Second))
	return evidence
}

// exceedsServerSeats reports whether the rule would mean more seats in use than the server has. Only a recent excess
// counts, because the server may have had more seats in the past.
func (e sharingEvidence) exceedsServerSeats(until time.Time) bool {
	excess := time.Unix(e.lastExcessAt, 0)
	isRecent := until.Sub(excess) < 2*calc.Week
	// If denials went on after the last excess, the server may have lost seats in between.
	deniedLater := time.Unix(e.lastDenialAt, 0).Sub(excess) >= calc.Day
	return isRecent && !deniedLater
}

// explainsDenials reports whether the denials happened at the peak far more often than under the other rule.
// A server denies seats only when it is full, so that speaks for this rule.
func (e sharingEvidence) explainsDenials(other sharingEvidence) bool {
	const factor, margin = 3, 10
	return e.denialsByUsage[e.peak] >= factor*other.denialsByUsage[other.peak]+margin
}
