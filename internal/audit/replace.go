package audit

import (
	"bufio"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/licet/licet/internal/atomicfile"
)

const (
	// unfinished is the file that the upkeep of a directory writes before it puts it in place. The
	// next one overwrites what a crash left. The Writer has a name of its own for that.
	unfinished         = "unfinished"
	unfinishedByWriter = "unfinished-by-writer"
)

// swapping is held while a closed file is replaced or deleted, as the Writer and the upkeep both do that.
var swapping sync.Mutex

// replace puts a file in place whole or not at all.
func replace(path string, write func(io.Writer) error) error {
	next := filepath.Join(filepath.Dir(path), unfinished)
	if err := writeWhole(next, write); err != nil {
		return err
	}
	return atomicfile.RenameDurably(next, path)
}

// supersede puts a new file in the place of an open one, under the same path or another. If the
// old one was replaced or deleted meanwhile, it changes nothing and returns fs.ErrNotExist.
func supersede(old *os.File, path, temporary string, write func(io.Writer) error) error {
	dir := filepath.Dir(path)
	next := filepath.Join(dir, temporary)
	if err := writeWhole(next, write); err != nil {
		return err
	}
	swapping.Lock()
	defer swapping.Unlock()
	if err := inPlace(old); err != nil {
		return errors.Join(err, remove(next))
	}
	if err := atomicfile.RenameDurably(next, path); err != nil || old.Name() == path {
		return err
	}
	return remove(old.Name())
}

// inPlace fails unless an open file is still the one of its name.
func inPlace(f *os.File) error {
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

func writeWhole(path string, write func(io.Writer) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	w := bufio.NewWriterSize(f, stride)
	if err = write(w); err == nil {
		err = errors.Join(w.Flush(), f.Sync())
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, remove(path))
	}
	return nil
}

// delete removes a file, also if it was packed since it was listed.
func (f file) delete() error {
	swapping.Lock()
	defer swapping.Unlock()
	if filepath.Ext(f.path) == suffix {
		return errors.Join(remove(f.path), remove(f.packedPath()))
	}
	return remove(f.path)
}

func remove(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
