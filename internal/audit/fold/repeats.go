package fold

import (
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

// A client that polls for a seat fills the audit trail with equal denials. This file groups such denials into series,
// so that compaction (folding) can drop the repeats in the middle of a series.

const (
	// seriesSpan is the longest series of equal denials. Series end on the quarter hour, so that
	// counts by the hour are exact in every time zone.
	seriesSpan = 15 * time.Minute
	// maxPending bounds the entries and series that folding holds in memory.
	maxPending = 20_000
)

// denialSeries is a request that is denied again and again for the same reason.
type denialSeries struct {
	// newestRepeat is dropped when another repeat arrives. It is nil if there is no repeat that may be dropped.
	newestRepeat *pendingEntry
}

// RepeatDetector recognises repeated denials in consecutive audit entries, such as those of a client that polls for a
// seat. The zero value is ready.
type RepeatDetector struct {
	quarterHour int64
	series      map[string]*denialSeries
	// grantsSinceDenial counts the grants to each user and product that had a denial. A grant ends the series, because
	// reports need to know whether somebody got a seat soon after a denial.
	grantsSinceDenial map[userProduct]uint64
}

type userProduct struct{ user, product string }

// trackEntry records an entry, and returns the series that it continues, or nil if the entry is not a repeat.
func (r *RepeatDetector) trackEntry(entry *trail.Write) *denialSeries {
	outcome, _ := entry.DecodeOutcome() // an entry that can't be read is not a repeat
	return r.trackOutcome(entry, outcome)
}

// TrackRepeat records an entry with its outcome, and reports whether it repeats an earlier denial.
func (r *RepeatDetector) TrackRepeat(entry *trail.Write, outcome *fsmpb.Outcome) bool {
	return r.trackOutcome(entry, outcome) != nil
}

// TrackRoutine records an entry, and reports whether it is a heartbeat or repeats an earlier denial.
func (r *RepeatDetector) TrackRoutine(entry *trail.Write) bool {
	return IsHeartbeat(entry) || r.trackEntry(entry) != nil
}

// trackOutcome is like trackEntry, for an entry whose outcome is already decoded.
func (r *RepeatDetector) trackOutcome(entry *trail.Write, outcome *fsmpb.Outcome) *denialSeries {
	quarterHour := entry.WallMs / seriesSpan.Milliseconds()
	if r.series == nil || quarterHour != r.quarterHour || len(r.series)+len(r.grantsSinceDenial) >= maxPending {
		*r = RepeatDetector{
			quarterHour:       quarterHour,
			series:            map[string]*denialSeries{},
			grantsSinceDenial: map[userProduct]uint64{},
		}
	}
	codes := denialCodes(outcome)
	if codes == "" {
		r.countGrants(outcome)
		return nil
	}
	key := codes + entry.Actor() + "\x00" + r.requestKey(entry)
	existing := r.series[key]
	if existing == nil {
		// The first denial starts a series, but is not a repeat itself.
		r.series[key] = new(denialSeries)
	}
	return existing
}

// countGrants counts the leases in an outcome whose user was denied the same product earlier.
func (r *RepeatDetector) countGrants(outcome *fsmpb.Outcome) {
	for _, item := range OutcomeItems(outcome) {
		if lease := item.GetLease().GetLease(); lease != nil && len(r.grantsSinceDenial) > 0 {
			key := userProduct{names.Key(lease.User), lease.Product}
			if count, wasDenied := r.grantsSinceDenial[key]; wasDenied {
				r.grantsSinceDenial[key] = count + 1
			}
		}
	}
}

// requestKey returns the same key for two denials of the same request, unless the user was granted a seat between them.
// The key is the encoded request, followed by the number of grants so far. If the request can't be read, the key is its
// fingerprint.
func (r *RepeatDetector) requestKey(entry *trail.Write) string {
	body := new(fsmpb.Body)
	if len(entry.Body()) == 0 || body.UnmarshalVT(entry.Body()) != nil {
		return string(entry.Fingerprint[:])
	}
	var grants uint64
	for _, item := range append([]*fsmpb.Body{body}, body.GetBulk().GetItems()...) {
		if checkout := item.GetCheckout(); checkout != nil {
			checkout.Holder = nil // this secret differs in each attempt
			grants += r.startCountingGrants(userProduct{names.Key(checkout.User), checkout.Product})
		}
	}
	text, err := proto.MarshalOptions{Deterministic: true}.Marshal(body)
	if err != nil {
		return string(entry.Fingerprint[:])
	}
	return string(protowire.AppendVarint(text, grants))
}

// startCountingGrants makes countGrants count the grants to a user and product from now on, and returns the count so
// far.
func (r *RepeatDetector) startCountingGrants(key userProduct) uint64 {
	count, watched := r.grantsSinceDenial[key]
	if !watched {
		r.grantsSinceDenial[key] = 0
	}
	return count
}
