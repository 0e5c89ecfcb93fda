package trail

import (
	"crypto/sha256"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// The state keeps the newest rows of the audit trail. They also serve to answer a retried request with its first
// outcome. Each row's Chain is a hash of the row and of the previous Chain, so that no row can change unnoticed.

// RecordWrite appends a row (a Write) with a command and its outcome to the audit trail. key is the RequestKey, which
// begins with the actor. reusedID is true if a different request has used the same request id. The row leaves out the
// hints of refusals, which are free text whose wording differs between builds.
func (s *State) RecordWrite(key, actor string, body []byte, o *fsmpb.Outcome, reusedID bool) {
	kind, _, _ := protowire.ConsumeTag(body) // the number of the body's first field is the kind of command
	s.Counters.LastAuditRow++
	w := &Write{
		Seq:              s.Counters.LastAuditRow,
		Index:            s.LastIndex,
		Position:         s.PositionInEntry,
		WallMs:           s.Now.WallMs,
		Kind:             uint32(kind), //nolint:gosec // G115: a field number is not negative
		Fingerprint:      sha256.Sum256(body),
		Key:              key,
		actorLen:         uint32(len(actor)), //nolint:gosec // G115: a name is short
		IgnoredByRetries: reusedID,
	}
	// The row keeps only the fingerprint of a body that is long, or that readers of the audit trail must not see.
	if len(body) > MaxKeptBody || slices.Contains(confidentialKinds(), kind) || s.holdsSecretURL(kind, body) {
		body = nil
	}
	w.setBodyAndOutcome(body, withoutHint(o))
	w.Chain = chainOverBytes(s.Counters.ChainHead, w.encodeForChain(s.Checksum.Encoder()))
	s.Counters.ChainHead = w.Chain
	s.AddWrite(w)
}

func (w *Write) setBodyAndOutcome(body []byte, o *fsmpb.Outcome) {
	outcomeSize := o.SizeVT()
	text := make([]byte, 0, len(body)+outcomeSize)
	text = append(text, body...)
	w.BodyAndOutcome = store.AppendSized(text, o, outcomeSize)
	w.bodyLen = uint32(len(body)) //nolint:gosec // G115: it is at most MaxKeptBody
}

// withoutHint returns o without the hints of its refusals. It copies o only if there is a hint.
func withoutHint(o *fsmpb.Outcome) *fsmpb.Outcome {
	hasHint := func(x *fsmpb.Outcome) bool { return x.Refusal.GetHint() != "" }
	if !hasHint(o) && !slices.ContainsFunc(o.GetBulk().GetOutcomes(), hasHint) {
		return o
	}
	recorded := store.Clone(o)
	for _, x := range append([]*fsmpb.Outcome{recorded}, recorded.GetBulk().GetOutcomes()...) {
		if hasHint(x) {
			x.Refusal.Hint = ""
		}
	}
	return recorded
}

// holdsSecretURL reports whether a body contains a webhook's secret URL. Earlier rules didn't treat URLs as secret.
func (s *State) holdsSecretURL(kind protowire.Number, body []byte) bool {
	return slices.Contains(webhookURLKinds(), kind) && s.Meta.Rules >= rules.Revision3 && base.URLWithPath.Match(body)
}

// AddWrite stores a row whose Chain is already set. The state's checksum uses Chain as the row's hash.
func (s *State) AddWrite(w *Write) {
	s.WriteTable.Rows.Set(w.Seq, w)
	s.Checksum.AddHashed(w)
	s.WriteBytes += w.MemoryBytes()
	if w.CanAnswerRetry() {
		s.RequestIndex.Set(w.Key, w.Seq)
	}
}

// DropOldWrites drops the oldest rows while they exceed the age, count or size limit, and leaves room for one more.
// It keeps the rows of the current log entry, because the nodes have yet to copy them into their audit files.
func (s *State) DropOldWrites() {
	limits := s.Meta.Settings
	for range base.ForgetAtOnce { // bounds the work of one call
		_, w, ok := s.WriteTable.Rows.Min()
		if !ok || w.Index == s.LastIndex {
			return
		}
		count := uint64(s.WriteTable.Len()) //nolint:gosec // G115: a length is not negative
		recent := s.CorrectedWallMs(w) >= s.retentionCutoffMs()
		if recent && count < limits.RequestLimit && s.WriteBytes <= limits.RequestBytes {
			return
		}
		s.DropWrite(w)
	}
}

// DropWrite removes w, which must be the oldest row, from the state.
func (s *State) DropWrite(w *Write) {
	s.WriteTable.Delete(&s.Checksum, w.Seq)
	s.WriteBytes -= w.MemoryBytes()
	s.Counters.ChainBase = w.Chain
	if !w.CanAnswerRetry() {
		return
	}
	if seq, ok := s.RequestIndex.Get(w.Key); ok && seq == w.Seq {
		s.RequestIndex.Delete(w.Key)
	}
}

// retentionCutoffMs returns the wall time before which outcomes are dropped. It returns 0 for a while after a
// clock jump or an outage, so that retries still find their outcomes.
func (t *Tables) retentionCutoffMs() int64 {
	if until := t.Counters.KeepOutcomesUntilMs; until != 0 && t.Now.LeaseMs() < until {
		return 0
	}
	return t.Now.WallMs - int64(t.Meta.Settings.RequestTTL)*1000 //nolint:gosec // G115: the setting is bounded
}

// WriteCount returns the number of audit rows in the state. Most of them can answer a repeated request.
func (t *Tables) WriteCount() int { return t.WriteTable.Len() }

// WritesAfter returns up to limit audit rows, starting after row seq.
func (t *Tables) WritesAfter(seq uint64, limit int) []*Write {
	seq = min(seq, t.Counters.LastAuditRow) // RowsAfter adds 1, which must not overflow
	return store.RowsAfter(t.WriteTable, seq, limit)
}

// OldestWrite returns the number of the oldest audit row in the view. If there is none, it returns
// the number of the next row.
func (t *Tables) OldestWrite() uint64 {
	if _, w, ok := t.WriteTable.Rows.Min(); ok {
		return w.Seq
	}
	return t.Counters.LastAuditRow + 1
}

// CorrectedWallMs returns the wall time of a row in Unix milliseconds, corrected for later setbacks of the clock.
func (t *Tables) CorrectedWallMs(w *Write) int64 {
	return t.Meta.ClockSetbacks.CorrectedMs(w.Seq, w.WallMs)
}
