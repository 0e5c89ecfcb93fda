package fold

import (
	"iter"

	"google.golang.org/protobuf/encoding/protowire"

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
		return hasOnlyRenewals(entry.Outcome())
	}
	return false
}

// Most entries are renewals, and a bulk command has up to a thousand items, so the next functions decode nothing. These
// are the numbers of the fields that they read.
const (
	outcomeSeatChanges = 6
	outcomeBulk        = 14
	outcomeLease       = 41
	outcomeFollowed    = 211
	bulkOutcomes       = 1
	statusLease        = 1
	leaseRenewals      = 16
)

// hasOnlyRenewals reports whether each item of an encoded bulk outcome has renewed a lease, and changed nothing else.
func hasOnlyRenewals(outcome []byte) (hasItems bool) {
	for number, item := range fields(fieldAt(outcome, outcomeBulk)) {
		if number != bulkOutcomes {
			continue
		}
		if fieldAt(item, outcomeLease, statusLease, leaseRenewals) == nil || changesSeats(item) {
			return false
		}
		hasItems = true
	}
	return hasItems
}

// changesSeats reports whether an encoded outcome has changed seats or pools.
func changesSeats(outcome []byte) bool {
	for number := range fields(outcome) {
		if number == outcomeSeatChanges || number == outcomeFollowed {
			return true
		}
	}
	return false
}

// fieldAt follows a path of field numbers through nested messages. It returns nil if a field is absent or zero.
func fieldAt(message []byte, path ...protowire.Number) []byte {
	if len(path) == 0 {
		return message
	}
	for number, value := range fields(message) {
		if number == path[0] {
			return fieldAt(value, path[1:]...)
		}
	}
	return nil
}

// fields yields the number and the encoded value of each field of a message.
func fields(message []byte) iter.Seq2[protowire.Number, []byte] {
	return func(yield func(protowire.Number, []byte) bool) {
		for {
			number, wireType, size := protowire.ConsumeField(message)
			if size < 0 { // no more fields
				return
			}
			value := message[protowire.SizeTag(number):size]
			if wireType == protowire.BytesType {
				value, _ = protowire.ConsumeBytes(value)
			}
			if !yield(number, value) {
				return
			}
			message = message[size:]
		}
	}
}
