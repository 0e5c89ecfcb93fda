package trail

import (
	"crypto/sha256"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// Clients send an id with each request, so that they can retry it safely. A retry gets the outcome that is recorded in
// the first attempt's audit row (a Write). RequestIndex maps each RequestKey to the number of that row.

// MaxRequestID is the maximum length of a request id, in bytes.
const MaxRequestID = 64

// RequestKey returns a request's key in RequestIndex. It joins actor and request id with a NUL, which names can't
// contain. A hash would be slower: a client's consecutive ids mostly sort together, so lookups stay in the processor's
// cache.
func RequestKey(actor, id string) string { return actor + "\x00" + id }

// CheckCaller validates a command's actor and request id.
func CheckCaller(c *fsmpb.Command) error {
	if err := signed.CheckName("actor", c.Actor); err != nil {
		return err
	}
	return CheckRequestID(c.RequestId)
}

// CheckRequestID validates a request id. It must have 1 to MaxRequestID characters from A-Z a-z 0-9 . _ : -.
func CheckRequestID(id string) error {
	if id == "" || len(id) > MaxRequestID {
		return fmt.Errorf("request id: its length of %d is not between 1 and %d", len(id), MaxRequestID)
	}
	for i := range len(id) {
		switch c := id[i]; {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9':
		case c == '.', c == '_', c == ':', c == '-':
		default:
			return fmt.Errorf("request id: %q may only contain letters, digits and . _ : -", id)
		}
	}
	return nil
}

// RecordedOutcome returns the first attempt's outcome if the command is a retry, or nil if it is a new request (rule
// E1). key is the command's RequestKey.
//
// If a different request has used the id, or the recorded outcome is unreadable, it returns a refusal and sets stray.
// The refusal's audit row must then be marked as IgnoredByRetries, so that it doesn't take the first attempt's place.
func (s *State) RecordedOutcome(c *fsmpb.Command, key string) (o *fsmpb.Outcome, stray bool) {
	seq, ok := s.RequestIndex.Get(key)
	if !ok {
		return nil, false
	}
	earlier, _ := s.WriteTable.Get(seq)
	if earlier.WallMs < s.retentionCutoffMs() {
		return nil, false // the id has expired, and may be used again
	}
	if earlier.Fingerprint != sha256.Sum256(c.Body) {
		refusal := refusals.New(refusals.IdempotencyMismatch, "request_id", c.RequestId)
		return s.base().RefusedOutcome(refusal), true
	}
	o = new(fsmpb.Outcome)
	if err := proto.Unmarshal(earlier.Outcome(), o); err != nil {
		refusal := refusals.BadInput(fmt.Errorf("the recorded outcome: %w", err))
		return s.base().RefusedOutcome(refusal), true
	}
	o.Repeated = true
	return o, false
}

// WriteForRequest returns the audit row that answers an actor's request id, or nil if there is none (rule E1).
func (t *Tables) WriteForRequest(actor, requestID string) *Write {
	seq, ok := t.RequestIndex.Get(RequestKey(actor, requestID))
	if !ok {
		return nil
	}
	w, _ := t.WriteTable.Get(seq)
	return w
}

// CanAnswerRetry reports whether the row can answer a repeated request.
func (w *Write) CanAnswerRetry() bool { return w.RequestID() != "" && !w.IgnoredByRetries }

// RequestCount returns the number of remembered request ids (rule E1).
func (t *Tables) RequestCount() int { return t.RequestIndex.Len() }
