// Package fold decides which audit entries compaction drops: heartbeats, such as lease renewals, and repeated denials.
// Dropping them is called folding, because the next entry that is kept records them in a trail.Fold.
package fold

import (
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditfile"
)

// IsHeartbeat reports whether an entry changed nothing but deadlines: it renewed leases or queue tickets, or reported
// that a monitored license server is unchanged.
func IsHeartbeat(entry *trail.Write) bool { return IsHeartbeatCached(entry, nil) }

// IsHeartbeatCached is like IsHeartbeat, but takes the decoded outcome from a cache, which may be nil.
func IsHeartbeatCached(entry *trail.Write, outcomes *OutcomeCache) bool {
	switch entry.KindName() {
	case "renew", "keep_ticket":
		return auditfile.OutcomeCode(entry) == "ok" && !changesSeats(entry.Outcome())
	case "observe":
		outcome, err := outcomes.OutcomeOf(entry)
		return err == nil && outcome.Refusal == nil && len(outcome.SeatChanges)+len(outcome.Watched) == 0
	case "bulk":
		// The entry of a long bulk command omits the requests, so renewals are recognised by their outcomes.
		outcome, err := outcomes.OutcomeOf(entry)
		items := outcome.GetBulk().GetOutcomes()
		return err == nil && len(items) > 0 && !slices.ContainsFunc(items, isMoreThanRenewal)
	}
	return false
}

// isMoreThanRenewal reports whether an item of a bulk outcome is not a renewal, or has also changed seats or
// pools.
func isMoreThanRenewal(item *fsmpb.Outcome) bool {
	isRenewal := item.GetLease().GetLease().GetRenewals() != 0
	return !isRenewal || len(item.SeatChanges) > 0 || len(item.Followed) > 0
}

// changesSeats reports whether an encoded outcome has changed seats or pools. Most entries are renewals, so it
// decodes nothing.
func changesSeats(outcome []byte) bool {
	// Field numbers of fsmpb.Outcome.
	const (
		seatChanges = 6
		poolChanges = 211
	)
	for {
		number, _, n := protowire.ConsumeField(outcome)
		if n < 0 { // no more fields
			return false
		}
		if number == seatChanges || number == poolChanges {
			return true
		}
		outcome = outcome[n:]
	}
}

// denialCodes returns the code and the pool of each denial in an outcome, or "" unless everything was denied.
func denialCodes(outcome *fsmpb.Outcome) (codes string) {
	for _, item := range OutcomeItems(outcome) {
		if item.GetRefusal() == nil || len(item.SeatChanges) > 0 {
			return ""
		}
		codes += item.Refusal.Code + " " + item.GetAsk().GetPool() + " "
	}
	return codes
}

// OutcomeItems returns the items of a bulk outcome, or else the outcome itself.
func OutcomeItems(outcome *fsmpb.Outcome) []*fsmpb.Outcome {
	if bulk := outcome.GetBulk(); bulk != nil {
		return bulk.Outcomes
	}
	return []*fsmpb.Outcome{outcome}
}

// IsFoldable reports whether any node may have folded an entry.
func IsFoldable(entry *trail.Write) bool {
	if IsHeartbeat(entry) {
		return true
	}
	outcome, err := entry.DecodeOutcome()
	return err == nil && denialCodes(outcome) != ""
}
