package auditfile

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
)

// Each line of an audit file is a JSON object: the file's header, a gap (a range of missing entries), or an entry.
// An entry's line has the whole entry as base64 protobuf in the field "row". Its other fields, such as "seq", repeat
// parts of the entry in readable form. Compaction drops routine entries, and notes that in the next line that it keeps.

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
	if err := copyFoldFields(entry, &fields); err != nil {
		return nil, err
	}
	encoded, err := reencodeEntryLine(entry, &fields, text)
	if err != nil {
		return nil, err
	}
	// If this build doesn't know the entry's kind, it can't reproduce the line, and so can't compare it.
	isKnownKind := entry.KindName() != ""
	isAltered := isKnownKind && !bytes.Equal(encoded, WithNewline(text))
	if entry.Seq == 0 || isAltered {
		return nil, fmt.Errorf("the readable fields of entry %d don't match its encoded content", fields.Seq)
	}
	return entry, nil
}

// copyFoldFields checks what a line says about the entries that compaction dropped, and copies it to entry.Fold.
func copyFoldFields(entry *trail.Write, fields *entryLine) error {
	hasHash := fields.LastFoldedHash != nil
	valid := !hasHash
	if fields.FoldedEntries > 0 {
		valid = hasHash && fields.FoldedEntries < entry.Seq
	}
	if !valid {
		return fmt.Errorf("the record of compacted entries in entry %d is altered or damaged", fields.Seq)
	}
	if fields.FoldedEntries == 0 && fields.FoldedRepeats == 0 {
		return nil
	}
	entry.Fold = &trail.Fold{OmittedRows: fields.FoldedEntries, Repeats: fields.FoldedRepeats}
	if hasHash {
		entry.Fold.PreviousChain = *fields.LastFoldedHash
	}
	return nil
}

// reencodeEntryLine encodes an entry in the format of the line from which it was decoded. That is the format of a
// node's own files, or else one of two formats of `licet audit export`, which differ in the field "subject".
func reencodeEntryLine(entry *trail.Write, fields *entryLine, original []byte) ([]byte, error) {
	stored := new(LineEncoder).Append(nil, entry)
	if fields.Chain == "" { // only exported lines have this field
		return stored, nil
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
	hasFold := bytes.Contains(readable, []byte(`,"folded":`)) || bytes.Contains(readable, []byte(`,"repeats":`))
	if hasFold {
		return DecodeLine(text)
	}
	decoder := entryDecoders.Get().(*entryDecoder)
	defer entryDecoders.Put(decoder)
	var err error
	encoded := bytes.TrimSuffix(rest, []byte(`"}`))
	decoder.raw, err = base64.StdEncoding.AppendDecode(decoder.raw[:0], encoded)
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
