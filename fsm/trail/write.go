package trail

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

const (
	// MaxKeptBody is the longest command body that the audit trail keeps, in bytes. For longer ones
	// it keeps only the fingerprint.
	MaxKeptBody = 1 << 10
	// WriteOverhead estimates the bytes of memory that a row needs besides its body and outcome.
	WriteOverhead = 400
)

// Write is one row of the audit trail: a command and its outcome. It also supplies the answer when
// the request is repeated (rule E1). It is immutable.
type Write struct {
	// Seq numbers all rows from 1, without gaps.
	Seq uint64
	// Index is the index of the command's log entry.
	Index uint64
	// WallMs is the state's wall clock, in Unix milliseconds.
	WallMs int64
	// Position is the index of the command within its log entry.
	Position uint32
	// Kind is the command's field number in fsmpb.Body.
	Kind uint32
	// Fingerprint is the SHA-256 of the command's body, even if the row doesn't keep the body.
	Fingerprint [sha256.Size]byte
	// Chain is the SHA-256 over the previous chain value and this row's hash.
	Chain [sha256.Size]byte
	// Key and BodyAndOutcome each pack two values, because there are many rows, and every pointer slows down garbage
	// collection. Key is the actor (actorLen bytes), a separator byte and the request id; see RequestKey.
	// BodyAndOutcome is the encoded command (bodyLen bytes), followed by the encoded outcome.
	Key               string
	BodyAndOutcome    []byte
	actorLen, bodyLen uint32
	// IgnoredByRetries is true if the row must not be used to answer a retry: its request reused another request's
	// id, its actor was erased, or it records only one step of its request.
	IgnoredByRetries bool
	// erased is nil unless people's names were erased from the row.
	erased *erasedRow
	// Fold is set only in a node's audit files.
	Fold *Fold
}

// Actor returns who sent the command. It is empty for the leader's own commands.
func (w *Write) Actor() string { return w.Key[:w.actorLen] }

// RequestID returns the request id. It is empty for the leader's own commands.
func (w *Write) RequestID() string { return w.Key[w.actorLen+1:] }

// Body returns the encoded command. It is empty if the command was too long or held a document or
// secret. The caller must not change it.
func (w *Write) Body() []byte { return w.BodyAndOutcome[:w.bodyLen:w.bodyLen] }

// Outcome returns the encoded outcome. The caller must not change it.
func (w *Write) Outcome() []byte { return w.BodyAndOutcome[w.bodyLen:] }

// DecodeOutcome returns the decoded outcome. It lacks the refusal's hint, which only the original caller received.
func (w *Write) DecodeOutcome() (*fsmpb.Outcome, error) {
	o := new(fsmpb.Outcome)
	if err := o.UnmarshalVT(w.Outcome()); err != nil {
		return nil, fmt.Errorf("audit entry %d: the recorded outcome: %w", w.Seq, err)
	}
	return o, nil
}

// ClockSetback returns the old and new time if the row's command set the clock back, and otherwise nil.
func (w *Write) ClockSetback() *fsmpb.ClockSetback {
	if w.KindName() != "set_clock" {
		return nil
	}
	o, _ := w.DecodeOutcome() // an unreadable outcome shows no setback
	set := o.GetClockSet()
	if set.GetToMs() >= set.GetFromMs() {
		return nil
	}
	return &fsmpb.ClockSetback{Row: w.Seq, FromMs: set.FromMs, ToMs: set.ToMs}
}

// RestoredJSON returns the description of the backup as JSON if the row records a restore, and otherwise nil.
func (w *Write) RestoredJSON() json.RawMessage {
	if w.Kind != KindRestore {
		return nil
	}
	// The body is a single protobuf field, whose value is the JSON text.
	_, _, tagLen := protowire.ConsumeTag(w.Body())
	valueStart := max(tagLen, 0) // tagLen is negative if the body is empty or malformed
	text, _ := protowire.ConsumeBytes(w.Body()[valueStart:])
	return text
}

// MemoryBytes estimates how much memory the row takes.
func (w *Write) MemoryBytes() uint64 { return uint64(len(w.BodyAndOutcome)) + WriteOverhead }

// Proto returns the row in the form that nodes store in their audit files.
func (w *Write) Proto() *fsmpb.WriteRecord {
	m := w.fillRecord(new(fsmpb.WriteRecord))
	m.Chain = w.Chain[:]
	return m
}

// fillRecord converts the row without its chain value. The chain hashes this form.
func (w *Write) fillRecord(into *fsmpb.WriteRecord) *fsmpb.WriteRecord {
	*into = fsmpb.WriteRecord{
		Seq:         w.Seq,
		Index:       w.Index,
		Position:    w.Position,
		WallMs:      w.WallMs,
		Actor:       w.Actor(),
		RequestId:   w.RequestID(),
		Kind:        w.Kind,
		Fingerprint: w.Fingerprint[:],
		Body:        w.Body(),
		Outcome:     w.Outcome(),
		Stray:       w.IgnoredByRetries,
	}
	if w.erased != nil {
		into.Original = w.erased.originalHash
		into.Seal = w.erased.seal
	}
	return into
}

// WriteFromProto is the reverse of Proto. It does not verify the chain; use NextChain for that.
func WriteFromProto(p *fsmpb.WriteRecord) (*Write, error) {
	if len(p.Fingerprint) != sha256.Size || len(p.Chain) != sha256.Size {
		return nil, fmt.Errorf("audit entry %d: invalid lengths of fingerprint (%d bytes) or chain (%d bytes)",
			p.Seq, len(p.Fingerprint), len(p.Chain))
	}
	var erased *erasedRow
	if len(p.Original) > 0 || len(p.Seal) > 0 {
		if len(p.Original) != sha256.Size {
			return nil, fmt.Errorf("audit entry %d: the hash of its original has %d bytes", p.Seq, len(p.Original))
		}
		erased = &erasedRow{p.Original, p.Seal}
	}
	return &Write{
		Seq:              p.Seq,
		Index:            p.Index,
		WallMs:           p.WallMs,
		Position:         p.Position,
		Kind:             p.Kind,
		Fingerprint:      [sha256.Size]byte(p.Fingerprint),
		Chain:            [sha256.Size]byte(p.Chain),
		Key:              RequestKey(p.Actor, p.RequestId),
		BodyAndOutcome:   slices.Concat(p.Body, p.Outcome),
		actorLen:         uint32(len(p.Actor)), //nolint:gosec // G115: a record is far smaller than 4 GiB
		bodyLen:          uint32(len(p.Body)),  //nolint:gosec // G115: a record is far smaller than 4 GiB
		IgnoredByRetries: p.Stray,
		erased:           erased,
	}, nil
}

// Message implements store.Row. The result is valid until e encodes the next row.
func (w *Write) Message(e *store.Encoder) store.Message {
	m := w.fillRecord(&e.WriteRecord)
	m.Chain = w.Chain[:]
	return m
}

// RowHash implements store.Row. The chain value covers the row, so it also serves as the row's hash.
func (w *Write) RowHash() store.Lanes { return store.LanesOf(&w.Chain) }

// SetRowHash does nothing, because RowHash needs no cache.
func (w *Write) SetRowHash(store.Lanes) {}

// RowEncoder encodes rows for the audit files and reuses its buffer. The zero value is ready to
// use. It is not safe for concurrent use.
type RowEncoder struct{ store.Encoder }

// Encode returns the encoding of w.Proto(). The result is valid until the next call.
func (e *RowEncoder) Encode(w *Write) []byte {
	m := w.Message(&e.Encoder)
	return e.Marshal(m)
}

// Each row has a chain value: a hash over the row and the previous row's chain value. Changing or removing a row
// therefore breaks the chain.

// Chain returns the number of the last audit row and the chain value after it. base is the chain
// value before the oldest row in the state.
func (t *Tables) Chain() (last uint64, head, base [sha256.Size]byte) {
	return t.Counters.LastAuditRow, t.Counters.ChainHead, t.Counters.ChainBase
}

// NextChain returns the chain value after row p. That is the SHA-256 over the previous value and
// the row's own SHA-256, which leaves out the chain field.
func NextChain(previous [sha256.Size]byte, p *fsmpb.WriteRecord) [sha256.Size]byte {
	if len(p.Original) == sha256.Size {
		// Names were erased from the row, so the chain uses the hash that the row had before.
		return chainOverHash(previous, [sha256.Size]byte(p.Original))
	}
	row := store.Clone(p)
	row.Chain = nil
	return chainOverHash(previous, sha256.Sum256(store.AppendSized(nil, row, row.SizeVT())))
}

// chainOverHash returns the chain value after a row with the given hash.
func chainOverHash(previous, hash [sha256.Size]byte) [sha256.Size]byte {
	var both [2 * sha256.Size]byte
	copy(both[:sha256.Size], previous[:])
	copy(both[sha256.Size:], hash[:])
	return sha256.Sum256(both[:])
}

// originalHash returns the hash of the row as it was first written, before any erasure.
func (w *Write) originalHash(e *store.Encoder) [sha256.Size]byte {
	if w.erased != nil {
		return [sha256.Size]byte(w.erased.originalHash)
	}
	return sha256.Sum256(w.encodeForChain(e))
}

// encodeForChain encodes an audit row for hashing into the chain. The result is valid until e is used again.
func (w *Write) encodeForChain(e *store.Encoder) []byte {
	return e.Marshal(w.fillRecord(&e.WriteRecord))
}

// loadWrite loads an audit row from a snapshot and verifies its chain value. Rows must arrive in order.
func (s *State) loadWrite(p *fsmpb.WriteRecord) error {
	w, err := WriteFromProto(p)
	if err != nil {
		return store.Damaged(err)
	}
	previous := s.Counters.ChainBase
	if _, last, ok := s.WriteTable.Rows.Max(); ok {
		previous = last.Chain
		if w.Seq != last.Seq+1 {
			return store.Damaged(fmt.Errorf("audit entry %d follows entry %d", w.Seq, last.Seq))
		}
	}
	if chainOverHash(previous, w.originalHash(s.Encoder())) != w.Chain {
		return store.Damaged(fmt.Errorf("audit entry %d does not match the hash chain", w.Seq))
	}
	s.AddWrite(w)
	return nil
}

// CheckTrail verifies that no audit rows are missing at the end of a snapshot: the last loaded row must have the number
// and the chain value that the counters expect.
func (s *State) CheckTrail() error {
	// Without rows, there is no number to check, and the chain ends where it begins.
	lastSeq := s.Counters.LastAuditRow
	head := s.Counters.ChainBase
	if _, last, ok := s.WriteTable.Rows.Max(); ok {
		lastSeq = last.Seq
		head = last.Chain
	}
	if lastSeq != s.Counters.LastAuditRow || head != s.Counters.ChainHead {
		return store.Damaged(fmt.Errorf("the audit trail ends with entry %d (expected: %d), or its hash chain differs",
			lastSeq, s.Counters.LastAuditRow))
	}
	return nil
}

// Fold describes the audit rows that were left out before a row (a Write) that was kept. To save space, a node leaves
// heartbeats and repeated refusals out of its audit files. Each node does so independently, so a Fold is not part of
// the replicated state or of the row's hash.
type Fold struct {
	// OmittedRows is how many rows directly before this one were left out. If there are any, PreviousChain is the
	// chain value after the last of them.
	OmittedRows   uint64
	PreviousChain [sha256.Size]byte
	// Repeats is how many copies of this refusal were left out since the last one that was kept.
	Repeats uint64
}

// FirstSeq returns the number of the first row that was left out directly before w, or else w's own number.
func (w *Write) FirstSeq() uint64 {
	if w.Fold == nil {
		return w.Seq
	}
	return w.Seq - w.Fold.OmittedRows
}

// Occurrences returns how many requests the row stands for: itself and the repeats that were left out.
func (w *Write) Occurrences() uint64 {
	if w.Fold == nil {
		return 1
	}
	return 1 + w.Fold.Repeats
}
