package auditdir

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditfile"
)

// Walk visits the entries of a directory or an exported file, beginning with number after+1, until visit returns false.
// It skips missing entries and unreadable lines, and may run while the files are written or packed.
//
// With after = 6, an entry 9 that stands for the folded entries 5 to 8 is shortened to begin at 7. visit also gets the
// chain hash before the entry's FirstSeq, or nil if that is unknown.
func Walk(dir string, after uint64, visit func(w *trail.Write, hashBefore *auditfile.Hash) bool) error {
	list, _, err := ListFiles(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	// Start with the last file that begins at or before the first wanted entry.
	start := 0
	for i, f := range list {
		if f.FirstSeq <= after+1 {
			start = i
		}
	}
	w := walker{afterSeq: after, visit: visit}
	for _, f := range list[start:] {
		if err := w.walkFile(f); err != nil && !auditfile.IsUnreadable(err) {
			return err
		}
		if w.done {
			break
		}
		w.afterSeq = max(w.afterSeq, w.lastVisitedSeq) // files overlap while a gap is being filled
	}
	return nil
}

// ReadEntries returns up to limit of the entries that Walk would visit.
func ReadEntries(dir string, after uint64, limit int) ([]*trail.Write, error) {
	var entries []*trail.Write
	if limit <= 0 {
		return nil, nil
	}
	err := Walk(dir, after, func(entry *trail.Write, _ *auditfile.Hash) bool {
		entries = append(entries, entry)
		return len(entries) < limit
	})
	return entries, err
}

// ViewBatchEntries is how many entries are read from a view of the state at once.
const ViewBatchEntries = 512

// WalkWithView is like Walk, for a node's own trail. It takes entries from a view of the state if the view still has
// them, which saves reading and decoding them. view may be nil.
func WalkWithView(dir string, view *fsm.View, after uint64, visit func(*trail.Write) bool) error {
	for view != nil && view.OldestWrite() <= after+1 {
		entries := view.WritesAfter(after, ViewBatchEntries)
		if len(entries) == 0 {
			break
		}
		for _, entry := range entries {
			after = entry.Seq
			if !visit(entry) {
				return nil
			}
		}
	}
	return Walk(dir, after, func(entry *trail.Write, _ *auditfile.Hash) bool { return visit(entry) })
}

type walker struct {
	afterSeq uint64
	visit    func(*trail.Write, *auditfile.Hash) bool
	done     bool
	// lastVisitedSeq is 0 before the first entry.
	lastVisitedSeq uint64
	// previousLine is the line before the current one. previousEntry is its entry, if that was visited.
	previousLine  []byte
	previousEntry *trail.Write
}

func (w *walker) walkFile(f File) error {
	source, packed, err := f.Open()
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	if packed {
		return w.walkPacked(source)
	}
	return w.walkPlain(source, f)
}

func (w *walker) walkPacked(source *os.File) error {
	reader, err := auditfile.NewPackReader(source, nil)
	if err != nil {
		return err
	}
	// Start in the block of the preceding entry, which has the hash chain so far.
	first := reader.FindBlock(w.afterSeq)
	var hashBefore *auditfile.Hash
	if first == 0 {
		hashBefore = (*auditfile.Hash)(&reader.HashBefore)
	}
	for i := first; i < len(reader.Blocks) && !w.done; i++ {
		records, err := reader.ReadBlock(i)
		if auditfile.IsUnreadable(err) {
			hashBefore = nil // skip the damaged block, which interrupts the chain
		} else if err != nil {
			return fmt.Errorf("%s: %w", source.Name(), err)
		}
		for _, record := range records {
			if record.Gap != nil {
				hashBefore = record.Gap.HashAfter
				continue
			}
			if record.Entry.Seq > w.afterSeq && !w.done {
				w.visitEntry(record.Entry, hashBefore)
			}
			hashBefore = &record.Entry.Chain
		}
	}
	return nil
}

// visitEntry visits an entry. If the entry stands for folded entries with numbers up to w.afterSeq, visitEntry first
// removes those numbers from the entry's range.
func (w *walker) visitEntry(entry *trail.Write, hashBefore *auditfile.Hash) {
	if entry.FirstSeq() <= w.afterSeq {
		// OmittedRows counts the folded entries. Only the last one's chain hash is stored (PreviousChain). So the hash
		// before the shortened range is known only if no folded entry remains in the range.
		entry.Fold.OmittedRows = entry.Seq - w.afterSeq - 1
		hashBefore = nil
		if entry.Fold.OmittedRows == 0 {
			hashBefore = &entry.Fold.PreviousChain
		}
	}
	w.lastVisitedSeq = entry.Seq
	w.done = !w.visit(entry, hashBefore)
}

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
	for !w.done && scanner.Scan() {
		stillBeingWritten := !scanner.HasNewline && !f.Exported
		if auditfile.PeekSeq(scanner.Text) > w.afterSeq && !stillBeingWritten {
			record, err := auditfile.SkimLine(scanner.Text)
			if err == nil && record.Entry != nil {
				w.visitEntry(record.Entry, w.hashBeforeEntry(record.Entry))
			}
			w.previousEntry = record.Entry
		}
		w.previousLine = append(w.previousLine[:0], scanner.Text...)
	}
	if scanner.Err != nil {
		return fmt.Errorf("%s: %w", f.Path, scanner.Err)
	}
	return nil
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
