package auditdir

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditfile"
)

// This file is the part of Walk that reads plain audit files. Each line is a JSON record: the file's header, an entry,
// or a gap that stands for missing entries. Each entry stores a chain hash, which covers all entries up to it.

func (w *walker) walkPlain(source *os.File, f File) error {
	// In a node's own file, skip ahead to the wanted entries. An exported file is read from its beginning.
	if !f.Exported {
		start, err := findOffset(source, w.afterSeq)
		if err != nil {
			return err
		}
		if _, err := source.Seek(start, io.SeekStart); err != nil {
			return err
		}
	}
	scanner := auditfile.NewLineScanner(f.TextReader(source))
	for !w.done {
		if err := scanner.Scan(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("%s: %w", f.Path, err)
		}
		w.visitLine(scanner, f)
		w.previousLine = append(w.previousLine[:0], scanner.Text...)
	}
	return nil
}

// visitLine visits the entry on the scanner's current line, if the line has one that the caller asked for.
func (w *walker) visitLine(scanner *auditfile.LineScanner, f File) {
	stillBeingWritten := !scanner.HasNewline && !f.Exported
	if auditfile.PeekSeq(scanner.Text) <= w.afterSeq || stillBeingWritten {
		return
	}
	record, err := auditfile.SkimLine(scanner.Text)
	if err == nil && record.Entry != nil {
		w.visitEntry(record.Entry, w.hashBeforeEntry(record.Entry))
	}
	w.previousEntry = record.Entry
}

// hashBeforeEntry returns the hash chain before an entry according to the previous line, or nil if it is unknown.
func (w *walker) hashBeforeEntry(entry *trail.Write) *auditfile.Hash {
	previous := auditfile.Record{Entry: w.previousEntry}
	var err error
	if w.previousEntry == nil {
		previous, err = auditfile.DecodeLine(w.previousLine)
	}
	switch {
	case entry.FirstSeq() == 1:
		return new(auditfile.Hash) // the chain starts with zeros
	case err != nil:
		return nil
	case previous.Header != nil && previous.Header.FirstSeq == entry.FirstSeq():
		return (*auditfile.Hash)(&previous.Header.HashBefore)
	case previous.Gap != nil && previous.Gap.To+1 == entry.FirstSeq():
		return previous.Gap.HashAfter
	case previous.Entry != nil && previous.Entry.Seq+1 == entry.FirstSeq():
		return &previous.Entry.Chain
	}
	return nil
}

// findOffset returns the offset of a line from which a scan will reach entry after+1. Entries are in order, so it uses
// a binary search.
func findOffset(source *os.File, after uint64) (int64, error) {
	info, err := source.Stat()
	if err != nil {
		return 0, err
	}
	low := int64(0)
	high := info.Size()
	buffer := make([]byte, auditfile.BufferBytes)
	for high-low > auditfile.BufferBytes {
		middle := low + (high-low)/2
		n, err := source.ReadAt(buffer, middle)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		// Skip to the start of the next line, whose first JSON field is the entry's number.
		_, rest, found := bytes.Cut(buffer[:n], []byte{'\n'})
		seqField, _, complete := bytes.Cut(rest, []byte{','})
		// If no line begins within the buffer, continue in the lower half, which is always safe.
		if found && complete && auditfile.PeekSeq(seqField) <= after {
			low = middle + int64(n-len(rest)) // the start of that line
		} else {
			high = middle
		}
	}
	return low, nil
}
