package audit

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// Recovery describes a file that Open repaired.
type Recovery struct {
	// Cut is how many bytes were removed from the end of File.
	Cut  int64
	File string
	// Aside is the path of a copy of the file, if complete entries followed the damage. Reason says why the file was
	// cut.
	Aside  string
	Reason error
}

// Open returns a Writer that continues after the last complete entry in the directory, which it creates if necessary.
// It also returns the repairs that it made after a crash or damage.
func Open(options auditdir.Options) (*Writer, []Recovery, error) {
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
	tempPath := filepath.Join(options.Dir, auditdir.WriterTempName)
	if err := errors.Join(dropSuperseded(options.Dir, list), auditdir.RemoveIfExists(tempPath)); err != nil {
		return nil, nil, err
	}
	var repairs []Recovery
	for len(list) > 0 && w.file == nil {
		newest := list[len(list)-1]
		if newest.IsPacked() {
			packed, err := auditfile.ReadContents(newest.Path)
			if err != nil {
				return nil, repairs, fmt.Errorf("%s: %w; move it elsewhere", newest.Path, err)
			}
			w.last = packed.Last
			w.chain = packed.Chain
			w.allowedVersion = auditfile.FoldingVersion
			break
		}
		repair, err := w.resumeFile(newest)
		if err != nil {
			return nil, repairs, fmt.Errorf("%s: %w", newest.Path, err)
		}
		if repair.Cut > 0 {
			repairs = append(repairs, repair)
		}
		list = list[:len(list)-1]
	}
	// The entries of a process that was killed may not be on disk yet.
	w.needsSync = w.file != nil
	return w, repairs, dropSnapshots(options.Dir, func(s SeatSnapshot) bool { return s.Seq > w.last })
}

// resumeFile opens the newest file for appending after its last complete entry. A file with an invalid header is
// removed, so that the one before it becomes the newest.
func (w *Writer) resumeFile(f auditdir.File) (repair Recovery, err error) {
	source, err := os.OpenFile(f.Path, os.O_RDWR, 0)
	if err != nil {
		return repair, err
	}
	defer func() {
		if w.file != source {
			err = errors.Join(err, source.Close())
		}
	}()
	end, entriesFollow, reason, err := w.replayLines(source, f.First)
	if err != nil {
		return repair, err
	}
	size := f.Size()
	if end == size && end > 0 {
		w.file = source
		w.size = end
		return repair, nil
	}
	repair = Recovery{Cut: size - end, File: f.Path, Reason: reason}
	if entriesFollow {
		repair.Aside = f.Path + auditdir.DamagedSuffix
		if err := copyFile(repair.Aside, f.Path); err != nil {
			return repair, err
		}
	}
	if end == 0 {
		return repair, os.Remove(f.Path)
	}
	w.file = source
	w.size = end
	return repair, source.Truncate(end)
}

// replayLines reads a file up to its first invalid line, and advances the writer's last entry and hash chain. It
// returns the offset at which the valid lines end, and the reason why the next line is invalid. entriesFollow is set if
// complete entries follow the invalid line, which indicates damage rather than an interrupted write.
func (w *Writer) replayLines(source io.Reader, first uint64) (end int64, entriesFollow bool, reason, err error) {
	chain := &auditfile.ChainChecker{Next: first}
	scanner := auditfile.NewLineScanner(source)
	for {
		switch err := scanner.Scan(); {
		case errors.Is(err, io.EOF):
			return end, entriesFollow, reason, nil
		case err != nil:
			return end, entriesFollow, reason, err
		}
		record, err := auditfile.DecodeLine(scanner.Text)
		if reason != nil {
			// The scan is past the invalid line, and only looks for a complete entry.
			if scanner.Complete && err == nil && record.Entry != nil {
				return end, true, reason, nil
			}
			continue
		}
		reason = chain.CheckLine(scanner, record, err)
		if errors.Is(reason, auditfile.ErrNewer) {
			return end, false, reason, reason
		}
		if reason == nil {
			end = scanner.NextOffset
			w.last = chain.Next - 1
			w.chain = chain.Head
			w.trackVersionAndDay(record)
		}
	}
}

// trackVersionAndDay records the version and the day of the newest file, which decide when that file ends.
func (w *Writer) trackVersionAndDay(record auditfile.Record) {
	if record.Header != nil {
		w.version = record.Header.Version
		w.allowedVersion = record.Header.Version
		w.day = 0
	} else if record.Entry != nil {
		w.day = dayOf(record.Entry.WallMs)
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
