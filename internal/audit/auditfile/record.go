// Package auditfile encodes and decodes the files of the audit trail: plain files (record.go), packed files (pack.go)
// with their search terms (filter.go), and exported files (export_line.go).
//
// An entry is a trail.Write, and is called a row in the stored formats. Entries are numbered from 1 (Seq), and a range
// includes both ends. Each entry has a chain hash, which covers it and all entries before it, so files can be verified
// without the node. A checkpoint is a document in which a node signs the chain up to an entry.
//
// A plain file has JSON lines: a header, then entries, and gaps where the node never had the entries. Once it is
// closed, a packed file ("compacted" in messages) replaces it, which is compressed, indexed and signed. Packing folds
// (drops) heartbeats and repeated denials, and the next entry that is kept stands for them too: if 7 to 9 were folded,
// entry 10 has the FirstSeq 7, and its Fold has the chain hash of entry 9.
package auditfile

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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
	// FirstVersion is the version of exported files, and of a node's files until the cluster adopts rules.Revision4.
	FirstVersion = 1
	// FoldingVersion has the same line format. It says that the file may be folded, and that older files may be packed.
	// Earlier releases refuse this version, because they would overlook packed files.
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
	// FirstSeq is the number of the file's first entry, and HashBefore is the chain hash of the entry before it.
	FirstSeq   uint64  `json:"first"`
	HashBefore HexHash `json:"before"`
	// OldestRetainedSeq is the first entry that the node had in its files when it started this one. It distinguishes a
	// file that somebody removed from one that the node deleted to make room.
	OldestRetainedSeq uint64 `json:"oldest"`
}

// Gap is a range of entries that a node never had, because it installed a snapshot that no longer held them.
// Verification also uses the type for other ranges.
type Gap struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
	// HashAfter is the chain after To, or nil if the writer did not know it.
	HashAfter *Hash `json:"-"`
}

// String names the entries in a sentence.
func (g Gap) String() string {
	if g.From == g.To {
		return fmt.Sprintf("entry %d", g.From)
	}
	return fmt.Sprintf("entries %d to %d", g.From, g.To)
}

// gapLine is the JSON form of a gap.
type gapLine struct {
	Gap gapFields `json:"gap"`
}

type gapFields struct {
	From  uint64   `json:"from"`
	To    uint64   `json:"to"`
	After *HexHash `json:"after,omitempty"`
}

// entryLine is the JSON form of an entry. EncodedEntry is the complete entry, and the other fields are for human
// readers. Only exported lines have Chain, DenialFacts and Subject.
type entryLine struct {
	Seq       uint64 `json:"seq"`
	Time      string `json:"time"`
	Index     uint64 `json:"index"`
	Actor     string `json:"actor"`
	RequestID string `json:"request_id"`
	Kind      string `json:"kind"`
	Outcome   string `json:"outcome"`
	// DenialFacts has the details of a denial, Subject is the request, and Chain is the entry's chain hash.
	DenialFacts map[string]any  `json:"facts,omitempty"`
	Subject     json.RawMessage `json:"subject,omitempty"`
	Chain       string          `json:"chain,omitempty"`
	// Only exported lines have the next three fields, which are those of trail.Fold.
	FoldedEntries  uint64   `json:"folded,omitempty"`
	LastFoldedHash *HexHash `json:"chain_before,omitempty"`
	FoldedRepeats  uint64   `json:"repeats,omitempty"`
	EncodedEntry   []byte   `json:"row"`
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

// HashAfter returns the chain hash after an entry or a gap, or nil if it is unknown.
func (r Record) HashAfter() *Hash {
	if r.Gap != nil {
		return r.Gap.HashAfter
	}
	return &r.Entry.Chain
}

// ErrNewerVersion means that a newer version of licet wrote the data.
var ErrNewerVersion = errors.New("it was written by a newer version of licet; use that version")

// ChainChecker verifies the hash chain, one line at a time.
type ChainChecker struct {
	NextSeq uint64
	// LastHash is the hash of the entry before NextSeq. It is valid only if LastHashKnown is set.
	LastHash      Hash
	LastHashKnown bool
}

// Advance moves past the expected entry, and reports whether the entry matches the chain.
func (c *ChainChecker) Advance(entry *trail.Write) bool {
	if entry.FirstSeq() < entry.Seq {
		c.LastHash = entry.Fold.PreviousChain
		c.LastHashKnown = true
	}
	matches := !c.LastHashKnown || trail.NextChain(c.LastHash, entry.Proto()) == entry.Chain
	c.NextSeq = entry.Seq + 1
	c.LastHash = entry.Chain
	c.LastHashKnown = true
	return matches
}

// SkipGap advances past a range of entries that the trail records as missing.
func (c *ChainChecker) SkipGap(gap *Gap) {
	c.NextSeq = gap.To + 1
	c.LastHashKnown = gap.HashAfter != nil
	if c.LastHashKnown {
		c.LastHash = *gap.HashAfter
	}
}

// AdvanceLine checks the scanner's current line, and advances past it. The first line of a file must be its header.
// record and err are the results of decoding the line.
func (c *ChainChecker) AdvanceLine(scanner *LineScanner, record Record, err error) error {
	isHeader := record.Header != nil
	switch {
	case !scanner.HasNewline:
		return errors.New("the line is incomplete")
	case err != nil:
		return err
	case isHeader != (scanner.LineNumber == 1):
		return errors.New("the header is missing, or is not on the first line")
	case isHeader && record.Header.FirstSeq != c.NextSeq:
		return fmt.Errorf("the header belongs to a file that starts with entry %d", record.Header.FirstSeq)
	case isHeader:
		c.LastHash = Hash(record.Header.HashBefore)
		c.LastHashKnown = true
	case record.Gap != nil && record.Gap.From != c.NextSeq:
		return fmt.Errorf("found a gap starting at entry %d where entry %d was expected", record.Gap.From, c.NextSeq)
	case record.Gap != nil:
		c.SkipGap(record.Gap)
	case record.Entry.Seq != c.NextSeq:
		return fmt.Errorf("found entry %d where entry %d was expected", record.Entry.Seq, c.NextSeq)
	case record.Entry.Fold != nil || !c.Advance(record.Entry): // an entry of a plain file can't have a Fold
		return fmt.Errorf("entry %d does not match the hash chain", record.Entry.Seq)
	}
	return nil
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
		return nil, ErrNewerVersion
	}
	valid := h.Version >= FirstVersion && h.OldestRetainedSeq != 0 && h.OldestRetainedSeq <= h.FirstSeq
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
	g := &Gap{From: l.Gap.From, To: l.Gap.To, HashAfter: (*Hash)(l.Gap.After)}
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
	entry, err := DecodeEntry(fields.EncodedEntry)
	if err != nil {
		return nil, err
	}
	hasHash := fields.LastFoldedHash != nil
	if hasHash != (fields.FoldedEntries > 0) || hasHash && fields.FoldedEntries >= entry.Seq {
		return nil, fmt.Errorf("the record of compacted entries in entry %d is altered or damaged", fields.Seq)
	}
	if hasHash || fields.FoldedRepeats > 0 {
		entry.Fold = &trail.Fold{OmittedRows: fields.FoldedEntries, Repeats: fields.FoldedRepeats}
	}
	if hasHash {
		entry.Fold.PreviousChain = *fields.LastFoldedHash
	}
	encoded, err := reencodeEntryLine(entry, &fields, text)
	if err != nil {
		return nil, err
	}
	// If this build doesn't know the entry's kind, it can't reproduce the line, and so can't compare it.
	isAltered := entry.KindName() != "" && !bytes.Equal(encoded, WithNewline(text))
	if entry.Seq == 0 || isAltered {
		return nil, fmt.Errorf("the readable fields of entry %d don't match its encoded content", fields.Seq)
	}
	return entry, nil
}

// reencodeEntryLine encodes an entry in the format of the line from which it was decoded. That is the format of a
// node's own files, or else one of two formats of `licet audit export`, which differ in the field "subject".
func reencodeEntryLine(entry *trail.Write, fields *entryLine, original []byte) ([]byte, error) {
	if fields.Chain == "" { // only exported lines have this field
		return new(LineEncoder).Append(nil, entry), nil
	}
	exported, err := appendExportLine(nil, entry, subject.Of, fields.Subject)
	if err != nil || bytes.Equal(exported, WithNewline(original)) {
		return exported, err
	}
	// Older builds exported the command as the subject of every entry.
	return appendExportLine(nil, entry, subject.CommandJSON, fields.Subject)
}

// SkimLine is like DecodeLine, for callers that verify nothing. It decodes only the field "row", which holds the whole
// entry in base64, and so takes a tenth of the time. For any unusual line, it falls back to DecodeLine.
func SkimLine(text []byte) (Record, error) {
	readable, rest, _ := bytes.Cut(text, []byte(`,"row":"`))
	if bytes.Contains(readable, []byte(`,"folded":`)) || bytes.Contains(readable, []byte(`,"repeats":`)) {
		return DecodeLine(text)
	}
	decoder := entryDecoders.Get().(*entryDecoder)
	defer entryDecoders.Put(decoder)
	var err error
	decoder.raw, err = base64.StdEncoding.AppendDecode(decoder.raw[:0], bytes.TrimSuffix(rest, []byte(`"}`)))
	if err != nil {
		return DecodeLine(text)
	}
	entry, err := decoder.decode(decoder.raw)
	if err != nil || entry.Seq == 0 || entry.Seq != PeekSeq(text) {
		return DecodeLine(text)
	}
	return Record{Entry: entry}, nil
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
	// Reset the record, but keep four of its buffers. WriteFromProto copies those, so no earlier entry refers to them.
	*p = fsmpb.WriteRecord{Fingerprint: p.Fingerprint[:0], Body: p.Body[:0], Outcome: p.Outcome[:0], Chain: p.Chain[:0]}
	if err := p.UnmarshalVT(encoded); err != nil {
		return nil, err
	}
	if len(p.ProtoReflect().GetUnknown()) > 0 {
		return nil, ErrNewerVersion
	}
	return trail.WriteFromProto(p)
}

// WithNewline returns a copy of a line with a newline at its end.
func WithNewline(text []byte) []byte { return append(text[:len(text):len(text)], '\n') }

// PeekSeq returns the entry number at the start of a line, or 0 if there is none. It ignores the rest of the line.
func PeekSeq(text []byte) uint64 {
	for _, prefix := range []string{`{"seq":`, `{"gap":{"from":`} {
		if rest, ok := bytes.CutPrefix(text, []byte(prefix)); ok {
			digits, _, _ := bytes.Cut(rest, []byte(","))
			if n, err := strconv.ParseUint(string(digits), 10, 64); err == nil {
				return n
			}
		}
	}
	return 0
}

// PeekGap returns the gap that a line records, or nil if it is any other line.
func PeekGap(text []byte) *Gap {
	if !bytes.HasPrefix(text, []byte(`{"gap":`)) {
		return nil
	}
	gap, _ := decodeGap(text) // verification reports a damaged line
	return gap
}

// AppendHeader appends the first line of a file to b.
func AppendHeader(b []byte, h Header) []byte { return appendJSON(b, h) }

// AppendGap appends the line of a gap to b.
func AppendGap(b []byte, g Gap) []byte {
	return appendJSON(b, gapLine{gapFields{From: g.From, To: g.To, After: (*HexHash)(g.HashAfter)}})
}

func appendJSON(b []byte, v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic("trail: " + err.Error()) // numbers, hashes and strings can always be encoded
	}
	return append(append(b, text...), '\n')
}

// LineEncoder formats entries as the JSON lines of a node's audit files, reusing its buffers. The zero value is ready.
type LineEncoder struct {
	encoder trail.RowEncoder
	// formattedTime caches the formatted wallMs, which is the same for all audit entries of one Raft log entry.
	wallMs        int64
	formattedTime []byte
}

// Append appends the line of an entry to b. It avoids encoding/json, because every node calls it for every write.
func (e *LineEncoder) Append(b []byte, entry *trail.Write) []byte {
	if entry.WallMs != e.wallMs || e.formattedTime == nil {
		e.wallMs = entry.WallMs
		e.formattedTime = time.UnixMilli(entry.WallMs).UTC().AppendFormat(e.formattedTime[:0], timeLayout)
	}
	b = strconv.AppendUint(append(b, `{"seq":`...), entry.Seq, 10)
	b = append(append(b, `,"time":"`...), e.formattedTime...)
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
			b = appendJSON(b, text)
			return b[:len(b)-1] // without the newline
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
	// A denial comes first in an encoded outcome. Decoding every outcome would double the cost of a line.
	const denialField = 1 // the field number of fsmpb.Outcome.Refusal
	if firstField, _, _ := protowire.ConsumeTag(entry.Outcome()); firstField != denialField {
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

const (
	// MaxLineBytes is more than any line takes, because an outcome has less than 16 MiB.
	MaxLineBytes = 32 << 20
	// BufferBytes is how much is read or written at once. A binary search for an entry stops at this size.
	BufferBytes = 64 << 10
)

// LineScanner reads a file line by line. Unlike bufio.Scanner, it reports offsets and an unfinished last line.
type LineScanner struct {
	source *bufio.Reader
	// Text is the current line without its newline.
	Text []byte
	// LineNumber counts the lines from 1.
	LineNumber int
	// HasNewline is false for a last line that was truncated or is still being written.
	HasNewline bool
	// NextOffset is where the next line begins.
	NextOffset int64
	// Err is the error that has ended the scan. It is nil at the end of the file.
	Err error
}

// NewLineScanner returns a scanner that is positioned before the first line.
func NewLineScanner(source io.Reader) *LineScanner {
	return &LineScanner{source: bufio.NewReaderSize(source, BufferBytes)}
}

// Scan advances to the next line, and reports whether there is one.
func (s *LineScanner) Scan() bool {
	s.Text = s.Text[:0]
	s.LineNumber++
	for {
		part, err := s.source.ReadSlice('\n')
		s.Text = append(s.Text, part...)
		s.NextOffset += int64(len(part))
		switch {
		case err == nil:
			s.Text = s.Text[:len(s.Text)-1]
			s.HasNewline = true
			return true
		case errors.Is(err, io.EOF):
			s.HasNewline = false
			return len(s.Text) > 0
		case !errors.Is(err, bufio.ErrBufferFull):
			s.Err = err
			return false
		case len(s.Text) > MaxLineBytes:
			s.Err = fmt.Errorf("line %d has more than %d bytes", s.LineNumber, MaxLineBytes)
			return false
		}
		// The line is longer than the buffer, so read its next part.
	}
}

// CompleteLines returns a text without its unfinished last line.
func CompleteLines(text []byte) []byte { return text[:bytes.LastIndexByte(text, '\n')+1] }
