package audit

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// The audit trail is a directory of files, whose numbered entries are linked by a chain of hashes. The Writer appends
// to the newest file, which is plain text with one entry on each line. Older files are packed (compressed). This file
// finds where to continue when a node starts, and cuts off what a crash has left incomplete.

// Repair describes a file that Open repaired.
type Repair struct {
	TruncatedBytes int64
	File           string
	// DamagedCopyPath has the file as it was. The copy is made only if the truncation removes complete entries.
	DamagedCopyPath string
	Reason          error
}

// Open returns a Writer that continues after the last complete entry in the directory, which it creates if necessary.
// It also returns the repairs that it made after a crash or damage.
func Open(options auditdir.Options) (*Writer, []Repair, error) {
	w := &Writer{
		Options:        options,
		allowedVersion: auditfile.FirstVersion,
		packer:         Packer{Options: options, tempName: auditdir.WriterTempName},
	}
	if err := os.MkdirAll(options.Dir, 0o700); err != nil {
		return nil, nil, err
	}
	list, _, err := auditdir.ListFiles(options.Dir)
	if err != nil {
		return nil, nil, err
	}
	// Remove what a crash during compaction may have left: a file that was already packed, and a temporary file.
	tempPath := filepath.Join(options.Dir, auditdir.WriterTempName)
	if err := errors.Join(removePlainDuplicates(options.Dir, list), auditdir.RemoveIfExists(tempPath)); err != nil {
		return nil, nil, err
	}
	repairs, err := w.resumeNewestFile(list)
	if err != nil {
		return nil, repairs, err
	}
	// The entries of a process that was killed may not be on disk yet.
	w.needsSync = w.file != nil
	// Delete the snapshots of seats that were taken after the last remaining entry.
	return w, repairs, dropSnapshots(options.Dir, func(s SeatSnapshot) bool { return s.Seq > w.lastSeq })
}

// resumeNewestFile makes the writer continue after the newest usable file of the list.
func (w *Writer) resumeNewestFile(list []auditdir.File) (repairs []Repair, err error) {
	for _, f := range slices.Backward(list) {
		if f.IsPacked() {
			return repairs, w.resumeAfterPacked(f)
		}
		repair, err := w.resumeFile(f)
		if err != nil {
			return repairs, fmt.Errorf("%s: %w", f.Path, err)
		}
		if repair.TruncatedBytes > 0 {
			repairs = append(repairs, repair)
		}
		if resumed := w.file != nil; resumed {
			break
		}
		// resumeFile has removed f, so try the file before it.
	}
	return repairs, nil
}

// resumeAfterPacked takes over the last entry and the hash chain of a packed (compressed) file. Such a file can't be
// appended to, so the next entry starts a new file.
func (w *Writer) resumeAfterPacked(f auditdir.File) error {
	packed, err := auditfile.ReadContents(f.Path)
	if err != nil {
		return fmt.Errorf("%s: %w; move it elsewhere", f.Path, err)
	}
	w.lastSeq = packed.LastSeq
	w.lastHash = packed.LastHash
	w.allowedVersion = auditfile.FoldingVersion // the format that introduced packed files
	return nil
}

// resumeFile opens the newest file for appending after its last complete entry. A file with an invalid header is
// removed, so that the one before it becomes the newest.
func (w *Writer) resumeFile(f auditdir.File) (repair Repair, err error) {
	source, err := os.OpenFile(f.Path, os.O_RDWR, 0)
	if err != nil {
		return repair, err
	}
	defer func() {
		if keptByWriter := w.file == source; !keptByWriter {
			err = errors.Join(err, source.Close())
		}
	}()
	valid, err := w.replayLines(source, f.FirstSeq)
	if err != nil {
		return repair, err
	}
	size := f.Size()
	hasHeader := valid.endOffset > 0 // the header is the first line
	isIntact := hasHeader && valid.endOffset == size
	if isIntact {
		w.file = source
		w.fileSize = valid.endOffset
		return repair, nil
	}
	repair = Repair{TruncatedBytes: size - valid.endOffset, File: f.Path, Reason: valid.fault}
	if valid.entriesFollow {
		repair.DamagedCopyPath = f.Path + auditdir.DamagedSuffix
		if err := copyFile(repair.DamagedCopyPath, f.Path); err != nil {
			return repair, err
		}
	}
	if !hasHeader {
		return repair, os.Remove(f.Path)
	}
	w.file = source
	w.fileSize = valid.endOffset
	return repair, source.Truncate(valid.endOffset)
}

// validPrefix describes the valid lines with which a file begins.
type validPrefix struct {
	endOffset int64
	// fault says why the next line is invalid. It is nil if all lines are valid.
	fault error
	// entriesFollow is set if a complete entry follows the invalid line, which indicates damage rather than an
	// interrupted write.
	entriesFollow bool
}

// replayLines reads a file up to its first invalid line, and advances the writer's last entry and hash chain.
func (w *Writer) replayLines(source io.Reader, first uint64) (validPrefix, error) {
	var valid validPrefix
	chain := &auditfile.ChainChecker{NextSeq: first}
	scanner := auditfile.NewLineScanner(source)
	for {
		switch err := scanner.Scan(); {
		case errors.Is(err, io.EOF):
			return valid, nil
		case err != nil:
			return valid, err
		}
		record, decodeErr := auditfile.DecodeLine(scanner.Text)
		valid.fault = chain.AdvanceLine(scanner, record, decodeErr)
		if errors.Is(valid.fault, auditfile.ErrNewerVersion) {
			return valid, valid.fault // a newer version of licet wrote the file, so it must not be repaired
		}
		if valid.fault != nil {
			var err error
			valid.entriesFollow, err = scanForCompleteEntry(scanner)
			return valid, err
		}
		valid.endOffset = scanner.NextOffset
		w.lastSeq = chain.NextSeq - 1
		w.lastHash = chain.LastHash
		w.trackVersionAndDay(record)
	}
}

// scanForCompleteEntry reports whether any of the remaining lines is a complete entry.
func scanForCompleteEntry(scanner *auditfile.LineScanner) (found bool, err error) {
	for {
		switch err := scanner.Scan(); {
		case errors.Is(err, io.EOF):
			return false, nil
		case err != nil:
			return false, err
		}
		record, decodeErr := auditfile.DecodeLine(scanner.Text)
		if scanner.HasNewline && decodeErr == nil && record.Entry != nil {
			return true, nil
		}
	}
}

// trackVersionAndDay records the file's format version and the day of its last entry. The writer uses both to decide
// when to start a new file.
func (w *Writer) trackVersionAndDay(record auditfile.Record) {
	if record.Header != nil {
		w.fileVersion = record.Header.Version
		w.allowedVersion = record.Header.Version
		w.lastEntryDay = 0
	} else if record.Entry != nil {
		w.lastEntryDay = dayOf(record.Entry.WallMs)
	}
}

func copyFile(to, from string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	if err := os.Remove(to); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Sync(), target.Close())
}
