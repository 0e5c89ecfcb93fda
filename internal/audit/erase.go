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
	// DeleteBeforeMs is the start of the retention period (rule R3).
	DeleteBeforeMs int64
	// SignDeletion returns a signed checkpoint of the last expired entry, which proves that licet itself has deleted
	// the entries.
	SignDeletion func(last *trail.Write) (string, error)
	// Setbacks are the occasions on which the cluster's clock was set back. They correct the times of entries.
	Setbacks base.ClockSetbacks
	// NameEraser erases names from the remaining entries, and SigningKey signs each changed entry (rule R4).
	NameEraser *trail.Eraser
	SigningKey ed25519.PrivateKey
	// TrustedKeys verify the signatures of earlier erasures.
	TrustedKeys []ed25519.PublicKey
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
	// A crash may have left a plain copy beside a packed file.
	if err := removePlainDuplicates(dir, list); err != nil {
		return 0, err
	}
	lastDeleted, err = e.deleteExpiredEntries(dir, list)
	if err != nil {
		return 0, err
	}
	// Each of these steps runs even if an earlier one fails.
	return lastDeleted, errors.Join(
		e.deleteDamagedFiles(damaged, lastDeleted),
		dropOldSnapshots(dir),
		e.eraseNamesInFiles(dir),
		e.eraseNamesInSnapshots(dir),
		atomicfile.SyncDir(dir),
	)
}

// withoutOpenFile returns all files of a list except the newest, to which the Writer still appends.
func withoutOpenFile(list []auditdir.File) []auditdir.File {
	if len(list) == 0 {
		return nil
	}
	return list[:len(list)-1]
}

// deleteExpiredEntries deletes the entries before e.DeleteBeforeMs from the closed files. It returns the number of the
// last one, or 0 if none has expired.
func (e Erasure) deleteExpiredEntries(dir string, list []auditdir.File) (lastDeleted uint64, err error) {
	read := func(after uint64, limit int) ([]*trail.Write, error) { return auditdir.ReadEntries(dir, after, limit) }
	lastClosedEntry := list[len(list)-1].FirstSeq - 1
	lastExpired, err := auditdir.LastEntryBefore(e.DeleteBeforeMs, lastClosedEntry, e.Setbacks, read)
	if err != nil || lastExpired == nil {
		return 0, err
	}
	// Certify the deletion first, so that no entry is ever missing without a checkpoint.
	document, err := e.SignDeletion(lastExpired)
	if err != nil {
		return 0, err
	}
	if err := auditdir.Replace(filepath.Join(dir, auditdir.DeletionCheckpointFile), func(out io.Writer) error {
		_, err := io.WriteString(out, document+"\n")
		return err
	}); err != nil {
		return 0, err
	}
	for i, file := range withoutOpenFile(list) {
		if file.FirstSeq > lastExpired.Seq {
			break
		}
		if list[i+1].FirstSeq-1 > lastExpired.Seq { // only the beginning of this file has expired
			err = e.rewriteFile(file, lastExpired)
		} else {
			err = file.Delete()
		}
		if err != nil {
			return 0, err
		}
	}
	return lastExpired.Seq, nil
}

// deleteDamagedFiles deletes the damaged files that may hold expired entries or names to erase, because such files
// can't be rewritten.
func (e Erasure) deleteDamagedFiles(damaged []auditdir.File, lastDeleted uint64) (err error) {
	for _, f := range damaged {
		// NameEraser.Last is the number of the entry with the newest request to erase a name.
		if f.FirstSeq <= max(lastDeleted, e.NameEraser.Last()) {
			err = errors.Join(err, auditdir.RemoveIfExists(f.Path))
		}
	}
	return err
}

// eraseNamesInFiles rewrites the closed files that begin before the newest request to erase a name.
func (e Erasure) eraseNamesInFiles(dir string) error {
	list, _, err := auditdir.ListFiles(dir)
	if err != nil {
		return err
	}
	for _, file := range withoutOpenFile(list) {
		if file.FirstSeq >= e.NameEraser.Last() {
			break
		}
		if err := e.rewriteFile(file, nil); err != nil {
			return err
		}
	}
	return nil
}

// rewriteFile drops a file's entries up to lastExpired, or erases the names in the file if lastExpired is nil. The
// Writer may pack or delete the file at any time.
func (e Erasure) rewriteFile(f auditdir.File, lastExpired *trail.Write) error {
	for {
		source, packed, err := f.Open()
		if errors.Is(err, fs.ErrNotExist) {
			return nil // it was deleted meanwhile to make room
		} else if err != nil {
			return err
		}
		rewriter := &fileRewriter{Erasure: e, lastExpired: lastExpired, changed: lastExpired != nil}
		err = rewriter.replaceFile(source, packed)
		_ = source.Close() // it was only read
		switch {
		case errors.Is(err, errUnchanged):
			return nil
		case errors.Is(err, auditfile.ErrDamaged):
			return f.Delete() // a damaged file can't be searched for names
		case !errors.Is(err, fs.ErrNotExist): // otherwise, the Writer has packed the file meanwhile, so try again
			return err
		}
	}
}

// fileRewriter is the state of rewriteFile.
type fileRewriter struct {
	Erasure
	lastExpired *trail.Write
	changed     bool
}

var errUnchanged = errors.New("nothing has changed")

// replaceFile replaces source with a rewritten copy in the same format. It returns errUnchanged if the copy would be
// the same, and fs.ErrNotExist if source was replaced or deleted meanwhile.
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
		if err := copyEntries(source, out); err != nil || r.changed {
			return err
		}
		return cmp.Or(auditdir.CheckNotReplaced(source), errUnchanged)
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

// eraseNames returns a copy of an entry with its names erased, or the entry itself if there is nothing to erase. The
// copy is signed ("sealed"), so that verification can tell the erasure from tampering.
func (r *fileRewriter) eraseNames(entry *trail.Write) *trail.Write {
	if r.lastExpired != nil {
		return entry
	}
	erased := r.NameEraser.EraseRow(entry)
	if erased == entry {
		return entry
	}
	// If an earlier erasure has no valid signature, a new signature would make that forgery look genuine.
	if !entry.Erased() || entry.SealedBy(r.TrustedKeys) {
		erased = erased.Sealed(r.SigningKey)
	}
	erased.Fold = entry.Fold
	r.changed = true
	return erased
}

// rewritePlain copies a file of JSON lines. Unreadable lines are copied unchanged.
func (r *fileRewriter) rewritePlain(source *os.File, out io.Writer) error {
	var encoder auditfile.LineEncoder
	scanner := auditfile.NewLineScanner(source)
	for scanner.Scan() {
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
			if next := r.eraseNames(record.Entry); next != record.Entry {
				text = encoder.Append(nil, next)
			}
		}
		_, err := out.Write(text)
		if err := cmp.Or(err, r.Yield()); err != nil {
			return err
		}
	}
	return scanner.Err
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
			if err := cmp.Or(r.rewriteRecord(record, writer), r.Yield()); err != nil {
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
		writer.FirstEntryMs = cmp.Or(writer.FirstEntryMs, record.Entry.WallMs)
		record.Entry = r.eraseNames(record.Entry)
	}
	return writer.Add(record)
}
