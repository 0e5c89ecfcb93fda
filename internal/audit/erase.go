package audit

import (
	"crypto/ed25519"
	"errors"
	"io"
	"path/filepath"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/audit/auditdir"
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
	// A crash may have left an uncompressed copy beside a packed (compressed) file.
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
// last deleted entry, or 0 if none has expired.
func (e Erasure) deleteExpiredEntries(dir string, list []auditdir.File) (lastDeleted uint64, err error) {
	read := func(after uint64, limit int) ([]*trail.Write, error) { return auditdir.ReadEntries(dir, after, limit) }
	openFile := list[len(list)-1]
	lastClosedEntry := openFile.FirstSeq - 1
	lastExpired, err := auditdir.LastEntryBefore(e.DeleteBeforeMs, lastClosedEntry, e.Setbacks, read)
	if err != nil || lastExpired == nil {
		return 0, err
	}
	return lastExpired.Seq, e.deleteUpTo(dir, list, lastExpired)
}

// deleteDamagedFiles deletes the damaged files that may hold expired entries or names to erase, because such files
// can't be rewritten.
func (e Erasure) deleteDamagedFiles(damaged []auditdir.File, lastDeleted uint64) (err error) {
	for _, f := range damaged {
		// NameEraser.Last is the number of the entry with the newest request to erase a name.
		if f.FirstSeq <= lastDeleted || f.FirstSeq <= e.NameEraser.Last() {
			err = errors.Join(err, auditdir.RemoveIfExists(f.Path))
		}
	}
	return err
}

// deleteUpTo deletes the entries up to lastExpired. It first stores a checkpoint that certifies the deletion, so that
// no entry is ever missing without one.
func (e Erasure) deleteUpTo(dir string, list []auditdir.File, lastExpired *trail.Write) error {
	document, err := e.SignDeletion(lastExpired)
	if err != nil {
		return err
	}
	if err := auditdir.Replace(filepath.Join(dir, auditdir.DeletionCheckpointFile), func(out io.Writer) error {
		_, err := io.WriteString(out, document+"\n")
		return err
	}); err != nil {
		return err
	}
	for i, file := range withoutOpenFile(list) {
		if file.FirstSeq > lastExpired.Seq {
			break
		}
		lastOfFile := list[i+1].FirstSeq - 1
		if lastOfFile > lastExpired.Seq {
			// Only the beginning of this file has expired.
			unchanged := func(entry *trail.Write) *trail.Write { return entry }
			err = e.rewriteFile(file, lastExpired, unchanged)
		} else {
			err = file.Delete()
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
	if err != nil {
		return err
	}
	for _, file := range withoutOpenFile(list) {
		if file.FirstSeq >= e.NameEraser.Last() {
			break
		}
		var noneExpired *trail.Write
		if err := e.rewriteFile(file, noneExpired, e.eraseNames); err != nil {
			return err
		}
	}
	return nil
}

// eraseNames returns a copy of an entry with its names erased, or the entry itself if it has none to erase. The copy is
// signed ("sealed"), so that verification can tell the erasure from tampering.
func (e Erasure) eraseNames(entry *trail.Write) *trail.Write {
	erased := e.NameEraser.EraseRow(entry)
	if erased == entry {
		return entry
	}
	// If an earlier erasure has no valid signature, a new signature would make that forgery look genuine.
	mayBeForged := entry.Erased() && !entry.SealedBy(e.TrustedKeys)
	if !mayBeForged {
		erased = erased.Sealed(e.SigningKey)
	}
	// Fold describes the entries before this one that packing has dropped, such as renewals. The copy must keep it.
	erased.Fold = entry.Fold
	return erased
}
