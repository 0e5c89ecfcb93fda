package backup

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"time"
)

// The history follows a backup's seal, as one or more tar archives in gzip's container. That container adds a checksum
// and an end, but doesn't compress, because each file is compressed already. Audit files have signatures of their own.

const (
	// GapsFile lists the audit entries that the node lacks, as JSON. It comes first.
	GapsFile = "gaps.json"
	// closedPrefix is the directory of the closed files in an archive.
	closedPrefix = "closed/"
)

// HistoryFile is a packed audit file, a seat snapshot, a day of statistics or the GapsFile.
type HistoryFile struct {
	Name    string
	Size    int64
	ModTime time.Time
	// Closed means that only an erasure changes the file.
	Closed  bool
	Content io.Reader
}

// History visits files, and stops at the first error. A file's Content is valid only during the call.
type History func(visit func(HistoryFile) error) error

// Then returns the files of both histories.
func (h History) Then(next History) History {
	return func(visit func(HistoryFile) error) error {
		if err := h(visit); err != nil {
			return err
		}
		return next(visit)
	}
}

// MinFreeBytes is the space that a backup must leave free, because the Raft log may be on the same disk.
const MinFreeBytes = 256 << 20

// WhileRoomIn returns a history that fails with a *fs.PathError before a file that would fill a directory's disk.
func (h History) WhileRoomIn(dir string, freeSpace func(dir string) (uint64, error)) History {
	return func(visit func(HistoryFile) error) error {
		return h(func(f HistoryFile) error {
			if free, err := freeSpace(dir); err == nil && free < MinFreeBytes+uint64(max(f.Size, 0)) {
				return &fs.PathError{Op: "write", Path: dir, Err: fmt.Errorf("the disk has only %d MiB free", free>>20)}
			}
			return visit(f)
		})
	}
}

// WriteHistory writes files as one archive.
func WriteHistory(w io.Writer, history History) error {
	container, _ := gzip.NewWriterLevel(w, gzip.NoCompression) // it fails only for an unknown level
	archive := tar.NewWriter(container)
	err := history(func(f HistoryFile) error {
		header := &tar.Header{Name: f.Name, Size: f.Size, ModTime: f.ModTime, Mode: 0o600, Format: tar.FormatPAX}
		if f.Closed {
			header.Name = closedPrefix + f.Name
		}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		_, err := io.Copy(archive, f.Content)
		return err
	})
	if err != nil {
		return err // an unfinished archive must not get an end
	}
	return errors.Join(archive.Close(), container.Close())
}

// ReadHistory returns the files of the archives in r, which may have none. Its error comes from r or from the visitor,
// or wraps ErrDamaged. The files are known to be intact only at the end.
func ReadHistory(r io.Reader) History {
	return func(visit func(HistoryFile) error) error {
		source := &recordingReader{Reader: r}
		in := bufio.NewReader(source)
		for {
			if _, err := in.Peek(1); err != nil {
				return source.err
			}
			damage, err := readArchive(in, visit)
			switch {
			case source.err != nil:
				return fmt.Errorf("read backup: %w", source.err)
			case damage != nil:
				return fmt.Errorf("%w: the history after its signature: %w", ErrDamaged, damage)
			case err != nil:
				return err
			}
		}
	}
}

func readArchive(in *bufio.Reader, visit func(HistoryFile) error) (damage, err error) {
	container, err := gzip.NewReader(in)
	if err != nil {
		return err, nil
	}
	container.Multistream(false)
	archive := tar.NewReader(container)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			_, err = io.ReadAll(io.LimitReader(container, 1)) // checks the checksum
			return err, nil
		}
		if err != nil {
			return err, nil
		}
		name, isClosed := strings.CutPrefix(header.Name, closedPrefix)
		if !filepath.IsLocal(name) || filepath.Base(name) != name {
			return fmt.Errorf("%.80q is not a file's name", header.Name), nil
		}
		content := &recordingReader{Reader: archive}
		err = visit(HistoryFile{
			Name: name, Size: header.Size, ModTime: header.ModTime, Closed: isClosed, Content: content,
		})
		if err != nil {
			return content.err, err
		}
	}
}

// recordingReader remembers why reading has failed, so that the cause can be told from its effects.
type recordingReader struct {
	io.Reader
	err error
}

func (r *recordingReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		r.err = err
	}
	return n, err
}
