package trail

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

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
	o = WithoutHint(o)
	outcomeSize := o.SizeVT()
	text := append(make([]byte, 0, len(body)+outcomeSize), body...)
	w.BodyAndOutcome = store.AppendSized(text, o, outcomeSize)
	w.bodyLen = uint32(len(body)) //nolint:gosec // G115: it is at most MaxKeptBody
	w.Chain = chainOverHash(s.Counters.ChainHead, sha256.Sum256(w.encodeForChain(s.Encoder())))
	s.Counters.ChainHead = w.Chain
	s.AddWrite(w)
}

// WithoutHint returns o without the hints of its refusals. It copies o only if there is a hint.
func WithoutHint(o *fsmpb.Outcome) *fsmpb.Outcome {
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
	s.SetHashedRow(&s.WriteTable, w.Seq, w)
	s.WriteBytes += w.MemoryBytes()
	if w.CanAnswerRetry() {
		s.SetEntry(&s.RequestIndex, w.Key, w.Seq)
	}
	s.packOlderRows(w.Seq)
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

// DropAllWrites removes all rows from the state.
func (s *State) DropAllWrites() {
	for s.WriteTable.Len() > 0 {
		_, oldest, _ := s.WriteTable.Rows.Min()
		s.DropWrite(oldest)
	}
}

// DropWrite removes w, which must be the oldest row, from the state.
func (s *State) DropWrite(w *Write) {
	s.DeleteRow(&s.WriteTable, w.Seq)
	s.WriteBytes -= w.MemoryBytes()
	s.Counters.ChainBase = w.Chain
	if !w.CanAnswerRetry() {
		return
	}
	if seq, ok := s.RequestIndex.Get(w.Key); ok && seq == w.Seq {
		s.DeleteEntry(&s.RequestIndex, w.Key)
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
	earlier := s.WriteTable.Row(seq)
	if earlier.WallMs < s.retentionCutoffMs() {
		return nil, false // the id has expired, and may be used again
	}
	if earlier.Fingerprint != sha256.Sum256(c.Body) {
		return s.base().RefusedOutcome(refusals.New(refusals.IdempotencyMismatch, "request_id", c.RequestId)), true
	}
	o = new(fsmpb.Outcome)
	if err := proto.Unmarshal(earlier.Outcome(), o); err != nil {
		return s.base().RefusedOutcome(refusals.BadInput(fmt.Errorf("the recorded outcome: %w", err))), true
	}
	o.Repeated = true
	return o, false
}

// WriteForRequest returns the audit row that answers an actor's request id, or nil if there is none (rule E1).
func (t *Tables) WriteForRequest(actor, requestID string) *Write {
	seq, _ := t.RequestIndex.Get(RequestKey(actor, requestID)) // an unknown id gives 0, which is no row's number
	return t.WriteTable.Row(seq)
}

// CanAnswerRetry reports whether the row can answer a repeated request.
func (w *Write) CanAnswerRetry() bool { return w.RequestID() != "" && !w.IgnoredByRetries }

// RequestCount returns the number of remembered request ids (rule E1).
func (t *Tables) RequestCount() int { return t.RequestIndex.Len() }

// Tables holds the audit trail. Its methods answer queries.
type Tables struct {
	*base.Tables

	// WriteTable holds the most recent audit rows, keyed by their number.
	WriteTable store.Table[uint64, *Write]
	// BackupTable lists the backups that were taken, and ForgottenTable the erasures of people's names. Both are keyed
	// by the number of their audit row.
	BackupTable    store.Table[uint64, *TakenBackup]
	ForgottenTable store.Table[uint64, *Forgotten]

	// The remaining fields are derived from the rows.

	// RequestIndex maps an actor and request id to the number of the request's audit row, so that a retry gets the
	// same outcome.
	RequestIndex store.Ordered[string, uint64]
	// WriteBytes estimates the memory that the audit rows take.
	WriteBytes uint64
}

// Declare lists the tables and indexes of this package.
func (s *State) Declare(v store.Visitor) {
	v.Table("writeTable", 4, &s.WriteTable, s.loadWrite)
	v.Table("backupTable", 102, &s.BackupTable, s.loadBackup)
	v.Table("forgottenTable", 103, &s.ForgottenTable, s.loadForgotten)
	v.Map("requestIndex", &s.RequestIndex)
	v.Value("writeBytes", &s.WriteBytes)
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, current *base.Current) *State { return &State{t, current} }

// TrailTables returns the part of larger tables that this package has.
func (t *Tables) TrailTables() *Tables { return t }

func (s *State) base() *base.State { return base.NewState(s.BaseTables(), s.Current) }

// The kinds of read that leave a row in the audit trail (rule R2).
const (
	AccessBackup   = "backup"          // a backup
	AccessAccounts = "account_export"  // an export of an instance's accounts
	AccessTrail    = "audit_export"    // an export of the audit trail
	AccessRows     = "audit_names"     // audit rows with real names, if reports are set to use pseudonyms
	AccessKey      = "license_key"     // an instance's license key
	AccessNames    = "report_names"    // a report with real names
	AccessPerson   = "person"          // all data about one person
	AccessJoin     = "join_token"      // a token with which a node can join the cluster
	AccessCustomer = "customer_export" // an export of a hosted customer's data
)

// MaxBackups is the maximum number of backups that the state remembers.
const MaxBackups = 10_000

// TakenBackup records that somebody took a backup. It is immutable.
type TakenBackup struct {
	*fsmpb.BackupRecord
	store.Hashed
}

// Message implements store.Row.
func (x *TakenBackup) Message(*store.Encoder) store.Message { return x.BackupRecord }

// NoteAccess validates a command that records a read of sensitive data in its audit row (rule R2). cmd.What is one of
// the kinds above, and cmd.Of names the object that was read.
func (s *State) NoteAccess(o *fsmpb.Outcome, cmd *fsmpb.NoteAccess) {
	if err := errors.Join(signed.CheckName("what", cmd.What), plain.CheckNote("of", cmd.Of)); err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	if cmd.What != AccessBackup {
		return
	}
	// Backups have a table of their own, because a backup can outlive its audit row.
	if s.BackupTable.Len() >= MaxBackups {
		oldest, _, _ := s.BackupTable.Rows.Min()
		s.DeleteRow(&s.BackupTable, oldest)
	}
	record := &fsmpb.BackupRecord{Row: s.Counters.LastAuditRow + 1, WallMs: s.Now.WallMs, Actor: s.Actor, Node: cmd.Of}
	s.SetRow(&s.BackupTable, record.Row, &TakenBackup{BackupRecord: record})
}

// BackupsBefore returns the backups that were taken before an audit row, oldest first. The caller must not change them.
func (t *Tables) BackupsBefore(row uint64) (list []*fsmpb.BackupRecord) {
	for _, x := range t.BackupTable.Values() {
		if x.Row < row {
			list = append(list, x.BackupRecord)
		}
	}
	return list
}

// A command's body is an fsmpb.Body, a protobuf oneof with one field for each kind of command. The kind is the number
// of that field, and its name is the field's name.

// KindRestore is the kind of the audit row for a restored backup. A restore takes several commands, but leaves only
// this one row. fsmpb.Body reserves the number, so no command can use it.
const KindRestore = 10_000

// KindName returns the name of the command's kind, such as create_instance, or "" if this build does not know it.
func (w *Write) KindName() string { return KindName(w.Kind) }

// KindName returns the name of a command kind, or "" if this build does not know the number.
func KindName(kind uint32) string {
	if kind == KindRestore {
		return "restore_backup"
	}
	if int64(kind) >= int64(len(kindNames())) {
		return ""
	}
	return kindNames()[kind]
}

// KindNames returns the names of all kinds of audit row that this build knows.
func KindNames() []string {
	names := append(slices.Clone(kindNames()), KindName(KindRestore))
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// CommandName returns the name of a command's kind, or "kind N" if this build does not know it.
func CommandName(c *fsmpb.Command) string {
	// The encoded body begins with the tag of its only field.
	kind, _, tagSize := protowire.ConsumeTag(c.Body)
	if tagSize < 0 {
		return "malformed"
	}
	if name := KindName(uint32(kind)); name != "" { //nolint:gosec // G115: a field number is not negative
		return name
	}
	return fmt.Sprintf("kind %d", kind)
}

// kindNames holds the names of this build's command kinds, indexed by number.
var kindNames = sync.OnceValue(func() (names []string) {
	for i := range bodyFields().Len() {
		f := bodyFields().Get(i)
		for len(names) <= int(f.Number()) {
			names = append(names, "")
		}
		names[f.Number()] = string(f.Name())
	}
	return names
})

func bodyFields() protoreflect.FieldDescriptors {
	return (&fsmpb.Body{}).ProtoReflect().Descriptor().Fields()
}

var (
	// confidentialKinds lists the command kinds whose bodies stay out of the audit trail. Its readers
	// must not see license keys, borrow tokens, API token hashes or personal data.
	confidentialKinds = kindsNamed(
		"put_contract", "activate_instance", "put_profile", "note_login",
		"return_borrow", "confirm_borrow", "create_token", "forget_person", "observe", "keep_standby", "report_outage",
		"configure",
	)
	// webhookURLKinds lists the command kinds that can contain a webhook's secret URL.
	webhookURLKinds = kindsNamed("put_webhook", "note_delivery")
)

// kindsNamed returns a function that lists the numbers of the named kinds. It looks them up on its first call.
func kindsNamed(names ...protoreflect.Name) func() []protowire.Number {
	return sync.OnceValue(func() (kinds []protowire.Number) {
		for _, name := range names {
			kinds = append(kinds, bodyFields().ByName(name).Number())
		}
		return kinds
	})
}

func (s *State) loadBackup(r *fsmpb.BackupRecord) error {
	s.SetRow(&s.BackupTable, r.Row, &TakenBackup{BackupRecord: r})
	return nil
}

func (s *State) loadForgotten(r *fsmpb.ForgottenRecord) error {
	s.SetRow(&s.ForgottenTable, r.Row, &Forgotten{ForgottenRecord: r})
	return nil
}
