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
const Version = foldingVersion

const (
	// firstVersion is that of copies, and of a node's files until the cluster adopts rules.OfYears.
	firstVersion = 1
	// foldingVersion has the same lines. It says that the file may be folded, and that the files
	// before it may be packed. Earlier releases refuse it, as they would overlook packed files.
	foldingVersion = 2
)

// timeLayout is RFC 3339 in UTC, with milliseconds.
const timeLayout = "2006-01-02T15:04:05.000Z"

// Hash is a head of the chain.
type Hash = [sha256.Size]byte

// header is the first line of a file.
type header struct {
	Version int `json:"licet_audit"`
	// Node is the node that wrote the file.
	Node string `json:"node"`
	// First is the number of the first row or gap; Before is the chain before it.
	First  uint64  `json:"first"`
	Before hexHash `json:"before"`
	// Oldest is the first row that the node had in its files when it started this one. It distinguishes a file that
	// somebody removed from one that the node deleted to make room.
	Oldest uint64 `json:"oldest"`
}

// Gap says that a node never had the rows From to To: it took a snapshot that no longer held them.
type Gap struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
	// after is the chain after To, or nil if the writer did not know it.
	after *Hash
}

func (g Gap) String() string { return span(g.From, g.To) }

// span names rows in a sentence.
func span(from, to uint64) string {
	if from == to {
		return fmt.Sprintf("entry %d", from)
	}
	return fmt.Sprintf("entries %d to %d", from, to)
}

// gapLine is a gap as a line.
type gapLine struct {
	Gap struct {
		From  uint64   `json:"from"`
		To    uint64   `json:"to"`
		After *hexHash `json:"after,omitempty"`
	} `json:"gap"`
}

// rowLine is a row as a line. Row has the complete row, and the fields before it are for human readers. Lines of
// copies have a Chain, and may have Facts and a Subject. The lines of a node's own files have none of the three.
type rowLine struct {
	Seq       uint64 `json:"seq"`
	Time      string `json:"time"`
	Index     uint64 `json:"index"`
	Actor     string `json:"actor"`
	RequestID string `json:"request_id"`
	Kind      string `json:"kind"`
	Outcome   string `json:"outcome"`
	// Facts are the numbers and names behind a refusal, Subject is what was asked.
	Facts   map[string]any  `json:"facts,omitempty"`
	Subject json.RawMessage `json:"subject,omitempty"`
	Chain   string          `json:"chain,omitempty"`
	// Folded, Before and Repeats are those of trail.Fold. Only copies have them.
	Folded  uint64   `json:"folded,omitempty"`
	Before  *hexHash `json:"chain_before,omitempty"`
	Repeats uint64   `json:"repeats,omitempty"`
	Row     []byte   `json:"row"`
}

// hexHash is a hash as JSON has it.
type hexHash Hash

func (h hexHash) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, h[:]), nil }

func (h *hexHash) UnmarshalText(text []byte) error {
	raw, err := hex.DecodeString(string(text))
	if err != nil || len(raw) != len(h) {
		return fmt.Errorf("%.80q is not a hash", text)
	}
	*h = hexHash(raw)
	return nil
}

// line is a line of a file, decoded; one of the three is set.
type line struct {
	header *header
	gap    *Gap
	row    *trail.Write
}

// last is the last row that a row or gap accounts for.
func (x line) last() uint64 {
	if x.gap != nil {
		return x.gap.To
	}
	return x.row.Seq
}

// errNewer says that a line is one of a newer build.
var errNewer = errors.New("it was written by a newer version of licet; use that version")

func appendHeader(b []byte, h header) []byte { return appendJSON(b, h) }

func appendGap(b []byte, g Gap) []byte {
	var l gapLine
	l.Gap.From = g.From
	l.Gap.To = g.To
	l.Gap.After = (*hexHash)(g.after)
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

// rowLines makes lines of rows, one after the other. The zero value is ready.
type rowLines struct {
	rows trail.RowEncoder
	// time caches the formatted wallMs, which is the same for all rows of a log entry.
	wallMs int64
	time   []byte
}

// append is written out by hand: each write passes here on each node.
func (l *rowLines) append(b []byte, w *trail.Write) []byte {
	if w.WallMs != l.wallMs || l.time == nil {
		l.wallMs = w.WallMs
		l.time = time.UnixMilli(w.WallMs).UTC().AppendFormat(l.time[:0], timeLayout)
	}
	b = strconv.AppendUint(append(b, `{"seq":`...), w.Seq, 10)
	b = append(append(b, `,"time":"`...), l.time...)
	b = strconv.AppendUint(append(b, `","index":`...), w.Index, 10)
	b = appendString(append(b, `,"actor":`...), w.Actor())
	b = appendString(append(b, `,"request_id":`...), w.RequestID())
	b = appendString(append(b, `,"kind":`...), kindOf(w))
	b = appendString(append(b, `,"outcome":`...), outcomeOf(w))
	b = base64.StdEncoding.AppendEncode(append(b, `,"row":"`...), l.rows.Encode(w))
	return append(b, "\"}\n"...)
}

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
	return append(append(append(b, '"'), text...), '"')
}

func kindOf(w *trail.Write) string {
	if name := w.KindName(); name != "" {
		return name
	}
	return "kind " + strconv.FormatUint(uint64(w.Kind), 10)
}

func outcomeOf(w *trail.Write) string {
	// A refusal is an outcome's first field; to decode all others would cost as much as all the rest of the line.
	if first, _, _ := protowire.ConsumeTag(w.Outcome()); first != 1 {
		return "ok"
	}
	o, err := w.DecodeOutcome()
	switch {
	case err != nil:
		return "unreadable"
	case o.Refusal != nil:
		return o.Refusal.Code
	}
	return "ok"
}

// decode reads a line, without its end.
func decode(text []byte) (line, error) {
	switch {
	case bytes.HasPrefix(text, []byte(`{"seq":`)):
		row, err := decodeRow(text)
		return line{row: row}, err
	case bytes.HasPrefix(text, []byte(`{"gap":`)):
		g, err := decodeGap(text)
		return line{gap: g}, err
	case bytes.HasPrefix(text, []byte(`{"licet_audit":`)):
		h, err := decodeHeader(text)
		return line{header: h}, err
	}
	return line{}, errors.New("it is neither an entry nor a gap record")
}

func decodeHeader(text []byte) (*header, error) {
	h := new(header)
	if err := json.Unmarshal(text, h); err != nil {
		return nil, err
	}
	if h.Version > Version {
		return nil, errNewer
	}
	if h.Version < 1 || h.First == 0 || h.Oldest == 0 || h.Oldest > h.First || !bytes.Equal(appendHeader(nil, *h), ended(text)) {
		return nil, errors.New("the header is altered or damaged")
	}
	return h, nil
}

func decodeGap(text []byte) (*Gap, error) {
	var l gapLine
	if err := json.Unmarshal(text, &l); err != nil {
		return nil, err
	}
	g := &Gap{From: l.Gap.From, To: l.Gap.To, after: (*Hash)(l.Gap.After)}
	if g.From == 0 || g.To < g.From || !bytes.Equal(appendGap(nil, *g), ended(text)) {
		return nil, errors.New("the gap record is altered or damaged")
	}
	return g, nil
}

// decodeRow reads a row, and checks that the line's readable fields match it.
func decodeRow(text []byte) (*trail.Write, error) {
	var l rowLine
	if err := json.Unmarshal(text, &l); err != nil {
		return nil, err
	}
	w, err := DecodeRow(l.Row)
	if err != nil {
		return nil, err
	}
	if l.Folded >= max(w.Seq, 1) || (l.Folded > 0) != (l.Before != nil) {
		return nil, fmt.Errorf("the record of compacted entries in entry %d is altered or damaged", l.Seq)
	}
	if l.Folded > 0 || l.Repeats > 0 {
		w.Fold = &trail.Fold{Rows: l.Folded, Before: *cmp.Or(l.Before, new(hexHash)), Repeats: l.Repeats}
	}
	again := new(rowLines).append(nil, w)
	if l.Chain != "" {
		again, err = appendCopy(nil, w, subject.Of, l.Subject)
		if err == nil && !bytes.Equal(again, ended(text)) {
			// Copies of older builds have what was asked as the subject of every row.
			again, err = appendCopy(nil, w, subject.CommandJSON, l.Subject)
		}
		if err != nil {
			return nil, err
		}
	}
	// Builds that do not know the kind have another name for it.
	if w.Seq == 0 || w.KindName() != "" && !bytes.Equal(again, ended(text)) {
		return nil, fmt.Errorf("the readable fields of entry %d don't match its encoded content", l.Seq)
	}
	return w, nil
}

// skim is like decode, for callers that verify nothing. It skips the readable fields, and so takes a tenth of the
// time.
func skim(text []byte) (line, error) {
	readable, rest, _ := bytes.Cut(text, []byte(`,"row":"`))
	if bytes.Contains(readable, []byte(`,"folded":`)) || bytes.Contains(readable, []byte(`,"repeats":`)) {
		return decode(text)
	}
	d := rowDecoders.Get().(*rowDecoder)
	defer rowDecoders.Put(d)
	var err error
	if d.raw, err = base64.StdEncoding.AppendDecode(d.raw[:0], bytes.TrimSuffix(rest, []byte(`"}`))); err == nil {
		if w, err := d.decode(d.raw); err == nil && w.Seq != 0 && w.Seq == number(text) {
			return line{row: w}, nil
		}
	}
	return decode(text)
}

// DecodeRow decodes the field "row" of a line. It does not check the chain.
func DecodeRow(row []byte) (*trail.Write, error) {
	d := rowDecoders.Get().(*rowDecoder)
	defer rowDecoders.Put(d)
	return d.decode(row)
}

// rowDecoder holds the memory that a row passes through. A report reads millions of rows.
type rowDecoder struct {
	raw    []byte
	record fsmpb.WriteRecord
}

var rowDecoders = sync.Pool{New: func() any { return new(rowDecoder) }}

func (d *rowDecoder) decode(row []byte) (*trail.Write, error) {
	p := &d.record
	// Only what WriteFromProto copies may be used again.
	*p = fsmpb.WriteRecord{Fingerprint: p.Fingerprint[:0], Body: p.Body[:0], Outcome: p.Outcome[:0], Chain: p.Chain[:0]}
	if err := p.UnmarshalVT(row); err != nil {
		return nil, err
	}
	if len(p.ProtoReflect().GetUnknown()) > 0 {
		return nil, errNewer
	}
	return trail.WriteFromProto(p)
}

func ended(text []byte) []byte { return append(text[:len(text):len(text)], '\n') }

// number is the number of the row or gap that a line begins with, without looking at the rest.
func number(text []byte) uint64 {
	for _, start := range []string{`{"seq":`, `{"gap":{"from":`} {
		rest, ok := bytes.CutPrefix(text, []byte(start))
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
