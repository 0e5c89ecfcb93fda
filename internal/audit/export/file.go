package export

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// FileTarget appends audit entries to a file, each once and in order. If the file is moved away or truncated, as
// logrotate does, FileTarget starts a new one. A new file is readable only by its owner, and an existing one keeps its
// mode.
type FileTarget struct {
	Path string
	// Node is the node that the entries come from.
	Node string

	file                          *os.File
	encoder                       auditfile.ExportEncoder
	lastWrittenSeq, lastSyncedSeq uint64
}

var _ Target = (*FileTarget)(nil)

// Open implements Target. An unfinished line at the end is cut off; a file that holds something else is refused.
func (f *FileTarget) Open(context.Context) (uint64, error) {
	if info, err := os.Stat(f.Path); err == nil && !info.Mode().IsRegular() {
		return 0, fmt.Errorf("%s is not a regular file", f.Path)
	}
	file, err := os.OpenFile(f.Path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return 0, err
	}
	last, err := resumeCopy(file)
	if err != nil {
		return 0, errors.Join(fmt.Errorf("%s: %w", f.Path, err), file.Close())
	}
	f.file = file
	f.encoder = auditfile.ExportEncoder{Node: f.Node}
	if last != 0 {
		f.lastWrittenSeq = last
		f.encoder.NextSeq = last + 1
	}
	return last, nil
}

// resumeCopy checks by its first line that a file is a copy of the audit trail, and removes an unfinished last line.
// It returns the number of the last entry, or 0.
func resumeCopy(file *os.File) (last uint64, err error) {
	info, err := file.Stat()
	if err != nil || info.Size() == 0 {
		return 0, err
	}
	scanner := auditfile.NewLineScanner(io.NewSectionReader(file, 0, info.Size()))
	if !scanner.Scan() {
		return 0, scanner.Err
	}
	firstLineInterrupted := !scanner.HasNewline && startsLikeCopy(scanner.Text)
	if _, err := auditfile.DecodeLine(scanner.Text); err != nil && !firstLineInterrupted {
		return 0, fmt.Errorf("the file is not a copy of the audit trail; move it away, or use another file: %w", err)
	}
	tailStart := max(0, info.Size()-auditfile.MaxLineBytes)
	tail := make([]byte, info.Size()-tailStart)
	if _, err := file.ReadAt(tail, tailStart); err != nil {
		return 0, err
	}
	complete := auditfile.CompleteLines(tail)
	if len(complete) < len(tail) {
		if err := file.Truncate(tailStart + int64(len(complete))); err != nil {
			return 0, err
		}
	}
	return lastSeqOfLines(complete)
}

// lastSeqOfLines returns the entry number that the last of some lines has reached, or 0 if there are no lines.
func lastSeqOfLines(lines []byte) (uint64, error) {
	lines = bytes.TrimSuffix(lines, []byte("\n"))
	if len(lines) == 0 {
		return 0, nil
	}
	record, err := auditfile.DecodeLine(lines[bytes.LastIndexByte(lines, '\n')+1:])
	switch {
	case err != nil:
		return 0, fmt.Errorf("its last line is not part of an audit trail copy: %w", err)
	case record.Header != nil:
		return record.Header.FirstSeq - 1, nil // the header names the entry that comes next
	}
	return record.LastSeq(), nil
}

// startsLikeCopy reports whether a text could be the beginning of a line of a copy.
func startsLikeCopy(text []byte) bool {
	return slices.ContainsFunc([]string{`{"licet_audit":`, `{"gap":`, `{"seq":`}, func(start string) bool {
		n := min(len(start), len(text)) // the text may break off within start
		return string(text[:n]) == start[:n]
	})
}

// Write implements Target.
func (f *FileTarget) Write(entries []Outgoing, _ time.Duration) error {
	if err := f.reopenIfMoved(); err != nil {
		return err
	}
	info, err := f.file.Stat()
	if err != nil {
		return err
	}
	var text []byte
	// A new file begins with a header, if the hash chain before its first entry is known.
	if first := entries[0]; info.Size() == 0 && first.HashBefore != nil {
		text = f.encoder.AppendHeader(text, first.FirstSeq(), *first.HashBefore)
		f.encoder.NextSeq = first.FirstSeq()
	}
	for _, entry := range entries {
		if text, err = f.encoder.AppendEntry(text, entry.Write, entry.HashBefore); err != nil {
			return err
		}
	}
	if _, err := f.file.Write(text); err != nil {
		// Remove a partly written line, which would corrupt the next one.
		return errors.Join(err, f.file.Truncate(info.Size()))
	}
	f.lastWrittenSeq = entries[len(entries)-1].Seq
	return nil
}

// reopenIfMoved opens a new file if the open one is no longer at Path.
func (f *FileTarget) reopenIfMoved() error {
	if err := auditdir.CheckNotReplaced(f.file); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := errors.Join(f.file.Sync(), f.file.Close()); err != nil {
		return err
	}
	// Open takes the position from the new file. If that is empty, it must continue where the old one ended.
	oldNext := f.encoder.NextSeq
	oldLast := f.lastWrittenSeq
	lastInNewFile, err := f.Open(context.Background())
	if err != nil {
		return err
	}
	if lastInNewFile == 0 {
		f.encoder.NextSeq = oldNext
	}
	f.lastWrittenSeq = max(f.lastWrittenSeq, oldLast)
	return nil
}

// Durable implements Target.
func (f *FileTarget) Durable() (uint64, error) {
	if f.file != nil {
		if err := f.file.Sync(); err != nil {
			return 0, err
		}
		f.lastSyncedSeq = f.lastWrittenSeq
	}
	return f.lastSyncedSeq, nil
}

// Close implements Target.
func (f *FileTarget) Close(time.Duration) {
	_ = f.file.Close() // entries that were not synced are written again
	f.file = nil
}
