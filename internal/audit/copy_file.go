package audit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"
)

// CopyFile is a file that rows are copied to, each once and in order. If the file is moved away or truncated, as
// logrotate does, CopyFile starts a new one. A new file is readable only by its owner, and an existing one keeps its
// mode.
type CopyFile struct {
	Path string
	// Node is the node that the rows come from.
	Node string

	file  *os.File
	lines Copy
	// last is the last row that was written, durable the last one that is on disk.
	last, durable uint64
}

var _ Target = (*CopyFile)(nil)

// Open implements Target. An unfinished line at the end is cut off; a file that holds something else is refused.
func (f *CopyFile) Open(context.Context) (uint64, error) {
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
	f.lines = Copy{Node: f.Node}
	if last != 0 {
		f.last, f.lines.Next = last, last+1
	}
	return last, nil
}

// resumeCopy returns the last row in a file, 0 if there is none.
func resumeCopy(file *os.File) (last uint64, err error) {
	info, err := file.Stat()
	if err != nil || info.Size() == 0 {
		return 0, err
	}
	l := newLines(io.NewSectionReader(file, 0, info.Size()))
	if err := l.scan(); err != nil {
		return 0, err
	}
	if _, err := decode(l.text); err != nil && (l.whole || !startsLikeCopy(l.text)) {
		return 0, fmt.Errorf("the file is not a copy of the audit trail; move it away, or use another file: %w", err)
	}
	size := min(info.Size(), maxLine)
	tail := make([]byte, size)
	if _, err := file.ReadAt(tail, info.Size()-size); err != nil {
		return 0, err
	}
	kept := completeLines(tail)
	if cut := int64(len(tail) - len(kept)); cut > 0 {
		if err := file.Truncate(info.Size() - cut); err != nil {
			return 0, err
		}
	}
	kept = bytes.TrimSuffix(kept, []byte("\n"))
	x, err := decode(kept[bytes.LastIndexByte(kept, '\n')+1:])
	switch {
	case len(kept) == 0:
		return 0, nil
	case err != nil:
		return 0, fmt.Errorf("its last line is not part of an audit trail copy: %w", err)
	case x.row != nil:
		return x.row.Seq, nil
	case x.gap != nil:
		return x.gap.To, nil
	}
	return x.header.First - 1, nil
}

// startsLikeCopy reports whether a text could be the beginning of a line of a copy.
func startsLikeCopy(text []byte) bool {
	return slices.ContainsFunc([]string{`{"licet_audit":`, `{"gap":`, `{"seq":`}, func(start string) bool {
		n := min(len(start), len(text))
		return string(text[:n]) == start[:n]
	})
}

// Write implements Target.
func (f *CopyFile) Write(rows []Passed, _ time.Duration) error {
	if err := f.reopenIfMoved(); err != nil {
		return err
	}
	info, err := f.file.Stat()
	if err != nil {
		return err
	}
	var text []byte
	if first := rows[0]; info.Size() == 0 && first.Before != nil {
		text = f.lines.Header(text, first.FirstSeq(), *first.Before)
		f.lines.Next = first.FirstSeq()
	}
	for _, row := range rows {
		if text, err = f.lines.Row(text, row.Write, row.Before); err != nil {
			return err
		}
	}
	if _, err := f.file.Write(text); err != nil {
		// Half a row would be in the way of the next one.
		return errors.Join(err, f.file.Truncate(info.Size()))
	}
	f.last = rows[len(rows)-1].Seq
	return nil
}

// reopenIfMoved opens a new file if the open one is no longer at Path.
func (f *CopyFile) reopenIfMoved() error {
	now, err := os.Stat(f.Path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	own, ownErr := f.file.Stat()
	if ownErr != nil || err == nil && os.SameFile(now, own) {
		return ownErr
	}
	if err := errors.Join(f.file.Sync(), f.file.Close()); err != nil {
		return err
	}
	next, last := f.lines.Next, f.last
	if _, err := f.Open(context.Background()); err != nil {
		return err
	}
	// The new file continues where the old one ended.
	if f.lines.Next == 0 {
		f.lines.Next = next
	}
	f.last = max(f.last, last)
	return nil
}

// Durable implements Target.
func (f *CopyFile) Durable() (uint64, error) {
	if f.file != nil {
		if err := f.file.Sync(); err != nil {
			return 0, err
		}
		f.durable = f.last
	}
	return f.durable, nil
}

// Close implements Target.
func (f *CopyFile) Close(time.Duration) {
	_ = f.file.Close() // what is not on disk is not durable, and written again
	f.file = nil
}
