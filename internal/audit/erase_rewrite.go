package audit

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// This file rewrites one audit file for Erase, to drop expired entries or to erase names. The trail's Writer keeps
// running meanwhile, and may pack (compress) or delete the file at any time.

// rewriteFile passes the entries of a file through transform, and leaves out those up to lastExpired.
func (e Erasure) rewriteFile(
	f auditdir.File,
	lastExpired *trail.Write,
	transform func(*trail.Write) *trail.Write,
) error {
	for {
		source, packed, err := f.Open()
		if errors.Is(err, fs.ErrNotExist) {
			return nil // it was deleted meanwhile to make room
		} else if err != nil {
			return err
		}
		rewriter := &fileRewriter{
			lastExpired: lastExpired, transform: transform, yield: e.Yield, changed: lastExpired != nil,
		}
		err = rewriter.replaceFile(source, packed)
		_ = source.Close() // it was only read
		switch {
		case errors.Is(err, errUnchanged):
			return nil
		case errors.Is(err, auditfile.ErrDamaged):
			return f.Delete() // a damaged file can't be searched for names
		case errors.Is(err, fs.ErrNotExist):
			continue // the Writer has packed the file meanwhile, so try again with the packed file
		default:
			return err
		}
	}
}

// fileRewriter copies one audit file, dropping its expired entries and passing the others through transform.
type fileRewriter struct {
	// lastExpired is nil if all entries stay.
	lastExpired *trail.Write
	transform   func(*trail.Write) *trail.Write
	yield       func() error
	changed     bool
}

// errUnchanged says that a file can stay as it is.
var errUnchanged = errors.New("nothing has changed")

// replaceFile replaces source with a rewritten copy in the same format: JSON lines, or packed (compressed). It returns
// errUnchanged if the copy would be the same, and fs.ErrNotExist if source was replaced or deleted meanwhile.
func (r *fileRewriter) replaceFile(source *os.File, packed bool) error {
	target := auditdir.File{Path: source.Name()}
	if r.lastExpired != nil {
		// A file is named after its first entry.
		target.Path = filepath.Join(filepath.Dir(source.Name()), auditdir.FileName(r.lastExpired.Seq+1))
	}
	copyEntries := r.rewritePlain
	if packed {
		target.Path = target.PackedPath()
		copyEntries = r.rewritePacked
	}
	return auditdir.Supersede(source, target.Path, auditdir.TempName, func(out io.Writer) error {
		if err := copyEntries(source, out); err != nil {
			return err
		}
		if r.changed {
			return nil
		}
		if err := auditdir.CheckNotReplaced(source); err != nil {
			return err
		}
		return errUnchanged
	})
}

func (r *fileRewriter) isExpired(seq uint64) bool {
	return r.lastExpired != nil && seq <= r.lastExpired.Seq
}

// adjustHeader makes a file's header begin after the expired entries.
func (r *fileRewriter) adjustHeader(h auditfile.Header) auditfile.Header {
	if r.lastExpired != nil {
		h.FirstSeq = r.lastExpired.Seq + 1
		h.OldestRetainedSeq = h.FirstSeq
		h.HashBefore = r.lastExpired.Chain
	}
	return h
}

func (r *fileRewriter) transformEntry(entry *trail.Write) *trail.Write {
	next := r.transform(entry)
	r.changed = r.changed || next != entry
	return next
}

// rewritePlain copies a file of JSON lines. Unreadable lines are copied unchanged.
func (r *fileRewriter) rewritePlain(source *os.File, out io.Writer) error {
	var encoder auditfile.LineEncoder
	scanner := auditfile.NewLineScanner(source)
	for {
		if err := scanner.Scan(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		text := auditfile.WithNewline(scanner.Text)
		seq := auditfile.PeekSeq(scanner.Text) // 0 for a line without a number, such as the header
		if seq > 0 && r.isExpired(seq) {
			continue
		}
		record, parseErr := auditfile.SkimLine(scanner.Text)
		switch {
		case parseErr != nil: // copy the line unchanged
		case record.Header != nil:
			text = auditfile.AppendHeader(nil, r.adjustHeader(*record.Header))
		case record.Entry != nil:
			if next := r.transformEntry(record.Entry); next != record.Entry {
				text = encoder.Append(nil, next)
			}
		}
		_, err := out.Write(text)
		if err := cmp.Or(err, r.yield()); err != nil {
			return err
		}
	}
}

// rewritePacked copies a packed file. Its signature stays valid when names are erased or the oldest entries are
// dropped.
func (r *fileRewriter) rewritePacked(source *os.File, out io.Writer) error {
	reader, err := auditfile.NewPackReader(source, nil)
	if err != nil {
		return err
	}
	writer, err := auditfile.NewPackWriter(out, reader.Contents)
	if err != nil {
		return err
	}
	writer.Header = r.adjustHeader(reader.Header)
	for i := range reader.Blocks {
		records, err := reader.ReadBlock(i)
		if errors.Is(err, auditfile.ErrDamaged) {
			r.changed = true // the block is dropped, and verification reports its entries as missing
		} else if err != nil {
			return err
		}
		for _, record := range records {
			if err := cmp.Or(r.rewriteRecord(record, writer), r.yield()); err != nil {
				return err
			}
		}
	}
	return writer.Close()
}

// rewriteRecord copies one record of a packed file, unless it has expired. The file's signature covers a running hash
// of all records, which starts from writer.KeptHashBefore. Advancing that starting value past each expired record keeps
// the final hash the same.
func (r *fileRewriter) rewriteRecord(record auditfile.Record, writer *auditfile.PackWriter) error {
	if r.isExpired(record.LastSeq()) {
		writer.KeptHashBefore = auditfile.NextKeptHash(writer.KeptHashBefore, record)
		writer.FirstEntryMs = 0 // the first remaining entry sets it below
		return nil
	}
	if record.Entry != nil {
		if writer.FirstEntryMs == 0 {
			writer.FirstEntryMs = record.Entry.WallMs
		}
		record.Entry = r.transformEntry(record.Entry)
	}
	return writer.Add(record)
}
