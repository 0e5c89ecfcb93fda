package auditfile

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
)

// ExportEncoder formats entries as the lines of an exported file, which can be read and verified on its own: each line
// also has the hash chain, the request, and the facts of a denial. The zero value is ready. It is not safe for
// concurrent use.
type ExportEncoder struct {
	// Node is the node that the entries come from.
	Node string
	// NextSeq is the number of the expected entry, or 0 if any entry may come next.
	NextSeq uint64
}

// AppendHeader appends the first line of a file. It has the first entry's number and the chain before that entry, so
// that the entry can be verified.
func (c *ExportEncoder) AppendHeader(b []byte, first uint64, hashBefore Hash) []byte {
	return AppendHeader(b, Header{
		Version: FirstVersion, Node: c.Node, FirstSeq: first, HashBefore: HexHash(hashBefore), OldestRetainedSeq: first,
	})
}

// AppendEntry appends the line of an entry, preceded by a gap record if entries are missing. hashBefore is the chain
// hash before entry.FirstSeq(), or nil if it is not known.
func (c *ExportEncoder) AppendEntry(b []byte, entry *trail.Write, hashBefore *Hash) ([]byte, error) {
	if c.NextSeq != 0 && entry.FirstSeq() > c.NextSeq {
		b = AppendGap(b, Gap{From: c.NextSeq, To: entry.FirstSeq() - 1, HashAfter: hashBefore})
	}
	c.NextSeq = entry.Seq + 1
	return appendExportLine(b, entry, subject.Of, nil)
}

// appendExportLine appends an entry as a line of an exported file. subjectOf returns the line's field "subject", which
// is the request as JSON. If this build can't decode the request, fallback is used instead.
func appendExportLine(
	b []byte, entry *trail.Write, subjectOf func(*trail.Write) (json.RawMessage, error), fallback json.RawMessage,
) ([]byte, error) {
	outcome, err := entry.DecodeOutcome()
	if err != nil {
		return nil, err
	}
	fields := shortLine(entry)
	fields.EncodedEntry = new(trail.RowEncoder).Encode(entry)
	fields.DenialFacts = map[string]any{}
	for _, fact := range outcome.GetRefusal().GetFacts() {
		if n, ok := fact.Value.(*fsmpb.Fact_Number); ok {
			fields.DenialFacts[fact.Name] = n.Number
		} else {
			fields.DenialFacts[fact.Name] = fact.GetText()
		}
	}
	fields.FoldedEntries = entry.Seq - entry.FirstSeq()
	fields.FoldedRepeats = entry.Occurrences() - 1
	if fields.FoldedEntries > 0 {
		fields.LastFoldedHash = (*HexHash)(&entry.Fold.PreviousChain)
	}
	fields.Subject, err = subjectOf(entry)
	if errors.Is(err, store.ErrUnknown) {
		fields.Subject = fallback
	} else if err != nil {
		return nil, err
	}
	if fields.Subject != nil && !json.Valid(fields.Subject) {
		return nil, fmt.Errorf("entry %d: its request is not valid JSON", entry.Seq)
	}
	return appendJSON(b, fields), nil
}

// FormatTime returns an entry's time in the format of audit files.
func FormatTime(entry *trail.Write) string {
	return time.UnixMilli(entry.WallMs).UTC().Format(timeLayout)
}

// ShortExportLine returns an entry's line without the newline, the request and the encoded entry. The chain still
// identifies the entry.
func ShortExportLine(entry *trail.Write) []byte {
	text := appendJSON(nil, shortLine(entry))
	return text[:len(text)-1]
}

func shortLine(entry *trail.Write) entryLine {
	return entryLine{
		Seq:          entry.Seq,
		Time:         FormatTime(entry),
		Index:        entry.Index,
		Actor:        entry.Actor(),
		RequestID:    entry.RequestID(),
		Kind:         kindName(entry),
		Outcome:      OutcomeCode(entry),
		Chain:        hex.EncodeToString(entry.Chain[:]),
		EncodedEntry: []byte{},
	}
}
