package audit

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// Erasure says what Erase removes from a directory: entries past their retention period, and the names of people who
// are to be forgotten.
type Erasure struct {
	// BeforeMs is the time before which entries are deleted (rule R3). SignCut returns a signed checkpoint of the last
	// deleted entry, which is called the cut.
	BeforeMs int64
	SignCut  func(last *trail.Write) (string, error)
	// Setbacks are the occasions on which the cluster's clock was set back. They correct the times of entries.
	Setbacks base.ClockSetbacks
	// Names erases names from the remaining entries, and Key signs each changed entry (rule R4).
	Names *trail.Eraser
	Key   ed25519.PrivateKey
	// Keys verify the signatures of earlier erasures.
	Keys []ed25519.PublicKey
	// Yield is called between entries. Its error ends the work.
	Yield func() error
}

// Erase applies an erasure to all files of a directory except the newest, and returns the number of the last deleted
// entry. The Writer may run meanwhile. After an error or a crash, another call completes the work.
func Erase(dir string, e Erasure) (lastDeleted uint64, err error) {
	list, damaged, err := auditdir.ListFiles(dir)
	if err != nil || len(list) == 0 {
		return 0, err
	}
	if err := dropSuperseded(dir, list); err != nil {
		return 0, err
	}
	read := func(after uint64, limit int) ([]*trail.Write, error) { return auditdir.ReadEntries(dir, after, limit) }
	lastClosed := list[len(list)-1].First - 1 // the last entry before the newest file, which is still open
	last, err := auditdir.LastBefore(e.BeforeMs, lastClosed, e.Setbacks, read)
	if err != nil {
		return 0, err
	}
	if last != nil {
		if err := e.deleteUpTo(dir, list, last); err != nil {
			return 0, err
		}
		lastDeleted = last.Seq
	}
	for _, f := range damaged {
		// A damaged file can't be searched for names, so it is deleted if it may hold anything to erase.
		// Names.Last is the entry of the newest request to erase a name.
		if f.First <= max(lastDeleted, e.Names.Last()) {
			err = errors.Join(err, auditdir.RemoveIfExists(f.Path))
		}
	}
	return lastDeleted, errors.Join(err, dropOldSnapshots(dir), e.eraseNamesInFiles(dir), e.eraseNamesInSnapshots(dir),
		atomicfile.SyncDir(dir))
}

// deleteUpTo deletes the entries up to last. It first stores a checkpoint that certifies the deletion, so that no entry
// is ever missing without one.
func (e Erasure) deleteUpTo(dir string, list []auditdir.File, last *trail.Write) error {
	document, err := e.SignCut(last)
	if err != nil {
		return err
	}
	if err := auditdir.Replace(filepath.Join(dir, auditdir.CutFile), func(out io.Writer) error {
		_, err := io.WriteString(out, document+"\n")
		return err
	}); err != nil {
		return err
	}
	for i := 0; i+1 < len(list) && list[i].First <= last.Seq; i++ {
		lastOfFile := list[i+1].First - 1
		if lastOfFile > last.Seq {
			// The cut is inside this file, so keep the entries after it.
			unchanged := func(entry *trail.Write) *trail.Write { return entry }
			err = e.rewriteFile(list[i], last, unchanged)
		} else {
			err = list[i].Delete()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// eraseNamesInFiles rewrites the closed files that begin before the newest request to erase a name.
func (e Erasure) eraseNamesInFiles(dir string) error {
	list, _, err := auditdir.ListFiles(dir)
	for i := 0; err == nil && i+1 < len(list) && list[i].First < e.Names.Last(); i++ {
		err = e.rewriteFile(list[i], nil, e.eraseNames)
	}
	return err
}

// eraseNames returns an entry with its names erased. An entry that somebody has altered still fails verification
// afterwards.
func (e Erasure) eraseNames(entry *trail.Write) *trail.Write {
	erased := e.Names.EraseRow(entry)
	if erased == entry {
		return entry
	}
	// Don't sign ("seal") the entry if an earlier erasure's signature is invalid: a forgery would then look genuine.
	if !entry.Erased() || entry.SealedBy(e.Keys) {
		erased = erased.Sealed(e.Key)
	}
	erased.Fold = entry.Fold // the record of the heartbeats and repeats that were dropped before this entry
	return erased
}

// fileRewriter copies one audit file, dropping its expired entries and passing the others through change.
type fileRewriter struct {
	// cut is the last entry that is left out; nil if none is.
	cut     *trail.Write
	change  func(*trail.Write) *trail.Write
	yield   func() error
	changed bool
}

// errUnchanged says that a file can stay as it is.
var errUnchanged = errors.New("nothing has changed")

// rewriteFile passes the entries of a file through change, and leaves out those up to cut.
func (e Erasure) rewriteFile(f auditdir.File, cut *trail.Write, change func(*trail.Write) *trail.Write) error {
	for {
		source, packed, err := f.Open()
		if errors.Is(err, fs.ErrNotExist) {
			return nil // it was deleted meanwhile to make room
		} else if err != nil {
			return err
		}
		rewriter := &fileRewriter{cut: cut, change: change, yield: e.Yield, changed: cut != nil}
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

// replaceFile replaces source with a rewritten copy in the same format: JSON lines, or packed (compressed). It returns
// errUnchanged if the copy would be the same, and fs.ErrNotExist if source was replaced or deleted meanwhile.
func (r *fileRewriter) replaceFile(source *os.File, packed bool) error {
	target := auditdir.File{Path: source.Name()}
	if r.cut != nil {
		// A file is named after its first entry.
		target.Path = filepath.Join(filepath.Dir(source.Name()), auditdir.FileName(r.cut.Seq+1))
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

// omits reports whether the line of an entry is left out.
func (r *fileRewriter) omits(seq uint64) bool { return r.cut != nil && seq <= r.cut.Seq }

// adjustHeader returns a file's header, adjusted to the cut.
func (r *fileRewriter) adjustHeader(h auditfile.Header) auditfile.Header {
	if r.cut != nil {
		h.First = r.cut.Seq + 1
		h.Oldest = h.First
		h.Before = r.cut.Chain
	}
	return h
}

func (r *fileRewriter) changeEntry(entry *trail.Write) *trail.Write {
	next := r.change(entry)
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
		seq := auditfile.PeekSeq(scanner.Text)
		record, err := auditfile.SkimLine(scanner.Text)
		switch {
		case seq > 0 && r.omits(seq):
			continue
		case err != nil: // copy the line unchanged
		case record.Header != nil:
			text = auditfile.AppendHeader(nil, r.adjustHeader(*record.Header))
		case record.Entry != nil:
			if next := r.changeEntry(record.Entry); next != record.Entry {
				text = encoder.Append(nil, next)
			}
		}
		_, err = out.Write(text)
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

// rewriteRecord copies one record of a packed file. An expired record is instead added to the hash with which the file
// starts, so that the final, signed hash stays the same.
func (r *fileRewriter) rewriteRecord(record auditfile.Record, writer *auditfile.PackWriter) error {
	if r.omits(record.LastSeq()) {
		writer.KeptBefore = auditfile.NextKeptHash(writer.KeptBefore, record)
		writer.FromMs = 0 // the first remaining entry sets it below
		return nil
	}
	if record.Entry != nil {
		writer.FromMs = cmp.Or(writer.FromMs, record.Entry.WallMs)
		record.Entry = r.changeEntry(record.Entry)
	}
	return writer.Add(record)
}
