package auditdir

import (
	"bufio"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/audit/auditfile"
)

// An audit file is replaced by writing a temporary file and renaming it. A temporary file that a crash leaves behind
// may hold personal data that must be erased. Its name is therefore fixed, so that it is overwritten or removed later.
const (
	// TempName is used by background maintenance, which packs (compacts) files, erases people's names from them, and
	// saves snapshots of the seats in use.
	TempName = "unfinished"
	// WriterTempName is used by audit.Writer, which appends new entries, and may pack a file at the same time.
	WriterTempName = "unfinished-by-writer"
)

// replaceMu is held while a closed file is replaced or deleted, because the writer and background maintenance both do
// so.
var replaceMu sync.Mutex

// Replace creates or replaces a file atomically and durably.
func Replace(path string, write func(io.Writer) error) error {
	tempPath := filepath.Join(filepath.Dir(path), TempName)
	if err := writeAndSync(tempPath, write); err != nil {
		return err
	}
	return atomicfile.RenameDurably(tempPath, path)
}

// Supersede puts a new file in the place of an open one, under the same path or another. If the
// old one was replaced or deleted meanwhile, it changes nothing and returns fs.ErrNotExist.
func Supersede(old *os.File, path, tempName string, write func(io.Writer) error) error {
	dir := filepath.Dir(path)
	tempPath := filepath.Join(dir, tempName)
	if err := writeAndSync(tempPath, write); err != nil {
		return err
	}
	replaceMu.Lock()
	defer replaceMu.Unlock()
	if err := CheckNotReplaced(old); err != nil {
		return errors.Join(err, RemoveIfExists(tempPath))
	}
	if err := atomicfile.RenameDurably(tempPath, path); err != nil {
		return err
	}
	if old.Name() == path {
		return nil // the new file has overwritten the old one
	}
	return RemoveIfExists(old.Name())
}

// CheckNotReplaced returns fs.ErrNotExist if an open file has been replaced or deleted.
func CheckNotReplaced(f *os.File) error {
	opened, err := f.Stat()
	if err != nil {
		return err
	}
	named, err := os.Stat(f.Name())
	if err == nil && !os.SameFile(opened, named) {
		return fs.ErrNotExist
	}
	return err
}

// writeAndSync writes a file to disk, and removes it if that fails.
func writeAndSync(path string, write func(io.Writer) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	w := bufio.NewWriterSize(f, auditfile.BufferBytes)
	if err = write(w); err == nil {
		err = errors.Join(w.Flush(), f.Sync())
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, RemoveIfExists(path))
	}
	return nil
}

// Delete removes the file, even if it has been packed since it was listed.
func (f File) Delete() error {
	replaceMu.Lock()
	defer replaceMu.Unlock()
	if filepath.Ext(f.Path) == plainSuffix {
		return errors.Join(RemoveIfExists(f.Path), RemoveIfExists(f.PackedPath()))
	}
	return RemoveIfExists(f.Path)
}

// RemoveIfExists is like os.Remove, but a missing file is not an error.
func RemoveIfExists(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
