package audit

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
)

// Version is the newest version of files that this build reads.
const Version = FoldingVersion

const (
	// FirstVersion is the version of exported files, and of a node's files until the cluster adopts rules.OfYears.
	FirstVersion = 1
	// FoldingVersion has the same lines. It says that the file may be folded, and that the files
	// before it may be packed. Earlier releases refuse it, as they would overlook packed files.
	FoldingVersion = 2
)

// timeLayout is RFC 3339 in UTC, with milliseconds.
const timeLayout = "2006-01-02T15:04:05.000Z"

// Hash is a value of the hash chain, which covers an entry and all entries before it.
type Hash = [sha256.Size]byte

// Header is the first line of a file.
type Header struct {
	Version int `json:"licet_audit"`
	// Node is the node that wrote the file.
	Node string `json:"node"`
	// First is the number of the first entry or gap; Before is the chain before it.
	First  uint64  `json:"first"`
	Before HexHash `json:"before"`
	// Oldest is the first entry that the node had in its files when it started this one. It distinguishes a file that
	// somebody removed from one that the node deleted to make room.
	Oldest uint64 `json:"oldest"`
}

// Gap is a range of entries that a node never had, because it installed a snapshot that no longer held them.
// Verification also uses the type for other ranges.
type Gap struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
	// After is the chain after To, or nil if the writer did not know it.
	After *Hash `json:"-"`
}

func (g Gap) String() string { return formatRange(g.From, g.To) }

// formatRange names entries in a sentence.
func formatRange(from, to uint64) string {
	if from == to {
		return fmt.Sprintf("entry %d", from)
	}
	return fmt.Sprintf("entries %d to %d", from, to)
}

// gapLine is the JSON form of a gap.
type gapLine struct {
	Gap struct {
		From  uint64   `json:"from"`
		To    uint64   `json:"to"`
		After *HexHash `json:"after,omitempty"`
	} `json:"gap"`
}

// entryLine is the JSON form of an entry. Row has the complete encoded entry, and the other fields are for human
// readers. Only exported lines have Chain, Facts and Subject.
type entryLine struct {
	Seq       uint64 `json:"seq"`
	Time      string `json:"time"`
	Index     uint64 `json:"index"`
	Actor     string `json:"actor"`
	RequestID string `json:"request_id"`
	Kind      string `json:"kind"`
	Outcome   string `json:"outcome"`
	// Facts are the numbers and names behind a denial, and Subject is the request.
	Facts   map[string]any  `json:"facts,omitempty"`
	Subject json.RawMessage `json:"subject,omitempty"`
	Chain   string          `json:"chain,omitempty"`
	// Folded, Before and Repeats hold the entry's trail.Fold. Only exported lines have them.
	Folded  uint64   `json:"folded,omitempty"`
	Before  *HexHash `json:"chain_before,omitempty"`
	Repeats uint64   `json:"repeats,omitempty"`
	Row     []byte   `json:"row"`
}

// HexHash is a Hash that is hexadecimal in JSON.
type HexHash Hash

// MarshalText implements encoding.TextMarshaler.
func (h HexHash) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, h[:]), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (h *HexHash) UnmarshalText(text []byte) error {
	raw, err := hex.DecodeString(string(text))
	if err != nil || len(raw) != len(h) {
		return fmt.Errorf("%.80q is not a hash", text)
	}
	*h = HexHash(raw)
	return nil
}

// Record is a decoded line of an audit file. Exactly one field is set.
type Record struct {
	Header *Header
	Gap    *Gap
	Entry  *trail.Write
}

// LastSeq returns the last entry number that an entry or a gap covers.
func (r Record) LastSeq() uint64 {
	if r.Gap != nil {
		return r.Gap.To
	}
	return r.Entry.Seq
}

// ErrNewer means that a newer version of licet wrote the data.
var ErrNewer = errors.New("it was written by a newer version of licet; use that version")

// AppendHeader appends the first line of a file to b.
func AppendHeader(b []byte, h Header) []byte { return appendJSON(b, h) }

// AppendGap appends the line of a gap to b.
func AppendGap(b []byte, g Gap) []byte {
	var l gapLine
	l.Gap.From = g.From
	l.Gap.To = g.To
	l.Gap.After = (*HexHash)(g.After)
	return appendJSON(b, l)
}

func appendJSON(b []byte, v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		// Numbers, hashes and strings can always be encoded.
		panic("trail: " + err.Error())
	}
	return append(append(b, text...), '\n')
}

// LineEncoder formats entries as the JSON lines of a node's audit files, reusing its buffers. The zero value is ready.
type LineEncoder struct {
	encoder trail.RowEncoder
	// time caches the formatted wallMs, which is the same for all audit entries of one Raft log entry.
	wallMs int64
	time   []byte
}

// Append appends the line of an entry to b. It avoids encoding/json, because every node calls it for every write.
func (e *LineEncoder) Append(b []byte, entry *trail.Write) []byte {
	if entry.WallMs != e.wallMs || e.time == nil {
		e.wallMs = entry.WallMs
		e.time = time.UnixMilli(entry.WallMs).UTC().AppendFormat(e.time[:0], timeLayout)
	}
	b = strconv.AppendUint(append(b, `{"seq":`...), entry.Seq, 10)
	b = append(append(b, `,"time":"`...), e.time...)
	b = strconv.AppendUint(append(b, `","index":`...), entry.Index, 10)
	b = appendString(append(b, `,"actor":`...), entry.Actor())
	b = appendString(append(b, `,"request_id":`...), entry.RequestID())
	b = appendString(append(b, `,"kind":`...), kindName(entry))
	b = appendString(append(b, `,"outcome":`...), OutcomeCode(entry))
	b = base64.StdEncoding.AppendEncode(append(b, `,"row":"`...), e.encoder.Encode(entry))
	return append(b, "\"}\n"...)
}

// appendString appends a JSON string. It allocates only if the text needs escaping.
func appendString(b []byte, text string) []byte {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			quoted, err := json.Marshal(text)
			if err != nil {
				panic("trail: " + err.Error()) // a string can always be encoded
			}
			return append(b, quoted...)
		}
	}
	b = append(b, '"')
	b = append(b, text...)
	return append(b, '"')
}

func kindName(entry *trail.Write) string {
	if name := entry.KindName(); name != "" {
		return name
	}
	return "kind " + strconv.FormatUint(uint64(entry.Kind), 10)
}

// OutcomeCode returns "ok", or the error code if the entry's request was denied.
func OutcomeCode(entry *trail.Write) string {
	// A denial is field 1 of an outcome. Decoding every outcome would double the cost of a line.
	if first, _, _ := protowire.ConsumeTag(entry.Outcome()); first != 1 {
		return "ok"
	}
	outcome, err := entry.DecodeOutcome()
	switch {
	case err != nil:
		return "unreadable"
	case outcome.Refusal != nil:
		return outcome.Refusal.Code
	}
	return "ok"
}

// DecodeLine decodes a line without its newline. It detects edits by encoding the result again and comparing the two.
func DecodeLine(text []byte) (Record, error) {
	switch {
	case bytes.HasPrefix(text, []byte(`{"seq":`)):
		entry, err := decodeEntryLine(text)
		return Record{Entry: entry}, err
	case bytes.HasPrefix(text, []byte(`{"gap":`)):
		g, err := decodeGap(text)
		return Record{Gap: g}, err
	case bytes.HasPrefix(text, []byte(`{"licet_audit":`)):
		h, err := decodeHeader(text)
		return Record{Header: h}, err
	}
	return Record{}, errors.New("it is neither an entry nor a gap record")
}

func decodeHeader(text []byte) (*Header, error) {
	h := new(Header)
	if err := json.Unmarshal(text, h); err != nil {
		return nil, err
	}
	if h.Version > Version {
		return nil, ErrNewer
	}
	valid := h.Version >= FirstVersion && h.Oldest != 0 && h.Oldest <= h.First
	if !valid || !bytes.Equal(AppendHeader(nil, *h), WithNewline(text)) {
		return nil, errors.New("the header is altered or damaged")
	}
	return h, nil
}

func decodeGap(text []byte) (*Gap, error) {
	var l gapLine
	if err := json.Unmarshal(text, &l); err != nil {
		return nil, err
	}
	g := &Gap{From: l.Gap.From, To: l.Gap.To, After: (*Hash)(l.Gap.After)}
	if g.From == 0 || g.To < g.From || !bytes.Equal(AppendGap(nil, *g), WithNewline(text)) {
		return nil, errors.New("the gap record is altered or damaged")
	}
	return g, nil
}

// decodeEntryLine reads an entry, and checks that the line's readable fields match it.
func decodeEntryLine(text []byte) (*trail.Write, error) {
	var fields entryLine
	if err := json.Unmarshal(text, &fields); err != nil {
		return nil, err
	}
	entry, err := DecodeEntry(fields.Row)
	if err != nil {
		return nil, err
	}
	if fields.Folded >= max(entry.Seq, 1) || (fields.Folded > 0) != (fields.Before != nil) {
		return nil, fmt.Errorf("the record of compacted entries in entry %d is altered or damaged", fields.Seq)
	}
	if fields.Folded > 0 || fields.Repeats > 0 {
		entry.Fold = &trail.Fold{Rows: fields.Folded, Before: *cmp.Or(fields.Before, new(HexHash)), Repeats: fields.Repeats}
	}
	encoded := new(LineEncoder).Append(nil, entry)
	if fields.Chain != "" {
		encoded, err = appendExportLine(nil, entry, subject.Of, fields.Subject)
		if err == nil && !bytes.Equal(encoded, WithNewline(text)) {
			// Older builds exported the command as the subject of every entry.
			encoded, err = appendExportLine(nil, entry, subject.CommandJSON, fields.Subject)
		}
		if err != nil {
			return nil, err
		}
	}
	// Builds that do not know the kind have another name for it.
	if entry.Seq == 0 || entry.KindName() != "" && !bytes.Equal(encoded, WithNewline(text)) {
		return nil, fmt.Errorf("the readable fields of entry %d don't match its encoded content", fields.Seq)
	}
	return entry, nil
}

// SkimLine is like DecodeLine, for callers that verify nothing. It skips the readable fields, and so takes a tenth of
// the time.
func SkimLine(text []byte) (Record, error) {
	readable, rest, _ := bytes.Cut(text, []byte(`,"row":"`))
	if bytes.Contains(readable, []byte(`,"folded":`)) || bytes.Contains(readable, []byte(`,"repeats":`)) {
		return DecodeLine(text)
	}
	decoder := entryDecoders.Get().(*entryDecoder)
	defer entryDecoders.Put(decoder)
	var err error
	if decoder.raw, err = base64.StdEncoding.AppendDecode(decoder.raw[:0], bytes.TrimSuffix(rest, []byte(`"}`))); err == nil {
		if entry, err := decoder.decode(decoder.raw); err == nil && entry.Seq != 0 && entry.Seq == PeekSeq(text) {
			return Record{Entry: entry}, nil
		}
	}
	return DecodeLine(text)
}

// DecodeEntry decodes the field "row" of a line. It does not check the chain.
func DecodeEntry(encoded []byte) (*trail.Write, error) {
	decoder := entryDecoders.Get().(*entryDecoder)
	defer entryDecoders.Put(decoder)
	return decoder.decode(encoded)
}

// entryDecoder holds reusable buffers, because a report decodes millions of entries.
type entryDecoder struct {
	raw    []byte
	record fsmpb.WriteRecord
}

var entryDecoders = sync.Pool{New: func() any { return new(entryDecoder) }}

func (d *entryDecoder) decode(encoded []byte) (*trail.Write, error) {
	p := &d.record
	// Only the buffers that WriteFromProto copies may be reused.
	*p = fsmpb.WriteRecord{Fingerprint: p.Fingerprint[:0], Body: p.Body[:0], Outcome: p.Outcome[:0], Chain: p.Chain[:0]}
	if err := p.UnmarshalVT(encoded); err != nil {
		return nil, err
	}
	if len(p.ProtoReflect().GetUnknown()) > 0 {
		return nil, ErrNewer
	}
	return trail.WriteFromProto(p)
}

// WithNewline returns a copy of a line with a newline at its end.
func WithNewline(text []byte) []byte { return append(text[:len(text):len(text)], '\n') }

// PeekSeq returns the entry number at the start of a line, or 0 if there is none. It ignores the rest of the line.
func PeekSeq(text []byte) uint64 {
	for _, prefix := range []string{`{"seq":`, `{"gap":{"from":`} {
		rest, ok := bytes.CutPrefix(text, []byte(prefix))
		if !ok {
			continue
		}
		digits, _, _ := bytes.Cut(rest, []byte(","))
		n, err := strconv.ParseUint(string(digits), 10, 64)
		if err == nil {
			return n
		}
	}
	return 0
}
