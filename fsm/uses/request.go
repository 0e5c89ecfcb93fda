package uses

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// A retry must never count twice, but no cluster can remember every request id (rule X3). So each id has the time at
// which it was made, and Counters.UsesForgottenMs is the latest time of any id that was forgotten. An unknown id with a
// later time is certainly new, and any other is refused.

// MaxAheadMs is how far the time in a request id may be ahead of the cluster's. Once such an id is forgotten, it keeps
// all others out for that long.
const MaxAheadMs = 10_000

const (
	// idleCleanupMs delays the Expire command for old ids. While uses arrive, they drop the old ids themselves.
	idleCleanupMs = 60_000
	// requestsDroppedAtOnce bounds the work of that command.
	requestsDroppedAtOnce = 10 * base.ExpireLimit
)

var errUndatedID = errors.New("request id: for uses it must be a ULID or a version 7 UUID, " +
	"whose time tells a late retry from a new request; leave it out, and licet makes one")

// IssuedMs returns the time in a ULID or a version 7 UUID, or an error for any other request id.
func IssuedMs(id string) (ms int64, err error) {
	const base32 = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
	if len(id) == 36 && id[8] == '-' && id[13] == '-' && id[14] == '7' {
		if ms, err = strconv.ParseInt(id[:8]+id[9:13], 16, 64); err != nil || ms < 0 {
			return 0, errUndatedID
		}
		return ms, nil
	}
	if len(id) != 26 || id[0] > '7' {
		return 0, errUndatedID
	}

	for i, c := range []byte(strings.ToUpper(id)) {
		digit := strings.IndexByte(base32, c)
		if digit < 0 {
			return 0, errUndatedID
		}
		if i < 10 {
			ms = ms<<5 | int64(digit)
		}
	}
	return ms, nil
}

func issuedMsOf(x *fsmpb.UseRequestRecord) (ms int64) {
	for _, b := range x.Key[:min(len(x.Key), 8)] {
		ms = ms<<8 | int64(b)
	}
	return ms
}

func (s *State) setRequest(x *fsmpb.UseRequestRecord) {
	s.SetRow(&s.useRequests, string(x.Key), &row[*fsmpb.UseRequestRecord]{record: x})
}

// Once returns the outcome of a command. It calls execute only if the command's request id is certainly new.
func (s *State) Once(c *fsmpb.Command, execute func() *fsmpb.Outcome) *fsmpb.Outcome {
	refused := base.NewState(s.seats.BaseTables(), s.Current).RefusedOutcome
	issuedMs, err := IssuedMs(c.RequestId)
	if err != nil {
		return refused(refusals.BadInput(err))
	}
	idHash, bodyHash := sha256.Sum256([]byte(trail.RequestKey(c.Actor, c.RequestId))), sha256.Sum256(c.Body)
	next := &fsmpb.UseRequestRecord{
		Key:         append([]byte(sortable(issuedMs)), idHash[:16]...),
		Fingerprint: binary.BigEndian.Uint64(bodyHash[:]),
		ArrivedMs:   s.seats.Now.LeaseMs(),
	}

	if earlier := recordOf(s.useRequests, string(next.Key)); earlier != nil {
		o := new(fsmpb.Outcome)
		if earlier.Fingerprint != next.Fingerprint || o.UnmarshalVT(earlier.Outcome) != nil {
			return refused(refusals.New(refusals.IdempotencyMismatch, "request_id", c.RequestId))
		}
		o.Repeated = true
		return o
	}
	if refusal := s.ageRefusal(c.RequestId, issuedMs); refusal != nil {
		return refused(refusal)
	}

	s.dropOldRequests(base.ForgetAtOnce)
	o := execute()
	recorded := trail.WithoutHint(o)
	next.Outcome = store.AppendSized(nil, recorded, recorded.SizeVT())
	s.setRequest(next)
	return o
}

// ageRefusal refuses an unknown id that may have been forgotten, or that is from the future. The fact usable_ms is a
// time that a new id can have, for a client whose clock is wrong.
func (t *Tables) ageRefusal(id string, issuedMs int64) *fsmpb.Refusal {
	nowMs, forgottenMs := t.seats.Now.WallMs, t.seats.Counters.UsesForgottenMs
	code := refusals.RequestTooOld
	switch {
	case issuedMs > max(nowMs+MaxAheadMs, forgottenMs+1):
		code = refusals.RequestTooNew
	case issuedMs > forgottenMs:
		return nil
	}
	return refusals.New(code, "request_id", id, "issued", refusals.Time(issuedMs), "usable_ms", t.UsableMs(nowMs))
}

// UsableMs returns a time that a new request id can have at wall time nowMs.
func (t *Tables) UsableMs(nowMs int64) int64 {
	return max(nowMs, t.seats.Now.WallMs, t.seats.Counters.UsesForgottenMs+1)
}

// requestExpiryMs returns the wall time at which an id may be forgotten. It goes by the lease clock, so that neither an
// outage nor a jump of the wall clock makes ids old just when clients retry.
func (t *Tables) requestExpiryMs(x *fsmpb.UseRequestRecord) int64 {
	ttlMs := int64(t.seats.Meta.Settings.RequestTTL) * 1000 //nolint:gosec // G115: the setting is bounded
	return max(x.ArrivedMs+t.seats.Now.PauseMs+ttlMs, issuedMsOf(x))
}

// dropOldRequests forgets up to a number of ids that have expired or exceed the limit, and leaves room for one more.
func (s *State) dropOldRequests(atMost int) {
	counters, nowMs := &s.seats.Counters, s.seats.Now.WallMs
	for range atMost {
		key, oldest, ok := s.useRequests.Rows.Min()
		isFull := uint64(s.useRequests.Len()) >= s.seats.Meta.Settings.RequestLimit //nolint:gosec // G115: a length
		if !ok || !isFull && nowMs < s.requestExpiryMs(oldest.record) {
			return
		}

		// Only a setback of the clock leaves ids in the future. They must neither fill the table nor keep new ones out.
		lastKey, last, _ := s.useRequests.Rows.Max()
		if isFull && issuedMsOf(last.record) > max(nowMs+MaxAheadMs, counters.UsesForgottenMs+1) {
			s.DeleteRow(&s.useRequests, lastKey)
			continue
		}
		s.DeleteRow(&s.useRequests, key)
		counters.UsesForgottenMs = max(counters.UsesForgottenMs, issuedMsOf(oldest.record))
	}
}
