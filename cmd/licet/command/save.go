package command

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/licet/licet/internal/atomicfile"
)

// Modes of the files that are saved.
const (
	// SecretMode is also applied to a file that already exists.
	SecretMode = 0o600
	// PublicMode applies only to new files. An existing file keeps its mode.
	PublicMode = 0o644
)

// maxLinks is the longest chain of symbolic links that is followed. Linux has the same limit.
const maxLinks = 40

// Saving is a file that a command is writing. A regular file is replaced atomically by Commit. A device, a pipe or
// standard output is written directly, and is never replaced.
type Saving struct {
	io.Writer
	// pending is set for a regular file, and special for a device or a pipe.
	pending *atomicfile.Pending
	special *os.File
}

// SaveTo opens a file for writing, following symbolic links. Commands use it for every file that may already exist.
func SaveTo(ctx context.Context, name string, mode fs.FileMode) (*Saving, error) {
	path, special, err := resolveTarget(ctx, name)
	switch {
	case err != nil:
		return nil, err
	case special != nil:
		return &Saving{Writer: ForTerminal(special), special: special}, nil
	}
	pending, err := atomicfile.Create(path)
	if err != nil {
		return nil, err
	}
	if old, err := os.Stat(path); err == nil && mode != SecretMode {
		mode = old.Mode()
	}
	if err := pending.SetMode(mode); err != nil {
		pending.Discard()
		return nil, err
	}
	return &Saving{Writer: pending, pending: pending}, nil
}

// Commit finishes the file. A regular file is then complete and on disk.
func (f *Saving) Commit() error {
	switch {
	case f.pending != nil:
		return f.pending.Commit()
	case f.special != nil:
		return f.special.Close()
	}
	return nil
}

// Discard abandons the write, and leaves a regular file as it was. After Commit it does nothing.
func (f *Saving) Discard() {
	if f.pending != nil {
		f.pending.Discard()
	} else if f.special != nil {
		_ = f.special.Close() // writes were not buffered, so nothing is lost
	}
}

// Left describes the state of the file after a failure.
func (f *Saving) Left() string {
	if f.pending != nil {
		return "Any existing file is unchanged."
	}
	return "The output is incomplete."
}

// resolveTarget follows symbolic links. For a regular or missing file, it returns the path. For a device, a pipe or
// an inherited descriptor, it returns the open file.
func resolveTarget(ctx context.Context, name string) (path string, special *os.File, err error) {
	info, err := os.Stat(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", nil, err
	}
	if err == nil && info.IsDir() {
		return "", nil, &fs.PathError{Op: "open", Path: name, Err: syscall.EISDIR}
	}
	path = name
	for range maxLinks {
		dir, err := filepath.EvalSymlinks(filepath.Dir(path))
		if err != nil {
			return "", nil, err
		}
		path = filepath.Join(dir, filepath.Base(path))
		if dir == "/proc/"+strconv.Itoa(os.Getpid())+"/fd" {
			special, err := openInherited(path)
			return "", special, err
		}
		next, err := os.Readlink(path)
		if err != nil { // the path is not a link, or doesn't exist
			if info == nil || info.Mode().IsRegular() {
				return path, nil, nil
			}
			special, err := openSpecial(ctx, path)
			return "", special, err
		}
		if !filepath.IsAbs(next) {
			next = filepath.Join(dir, next)
		}
		path = next
	}
	return "", nil, &fs.PathError{Op: "open", Path: name, Err: syscall.ELOOP}
}

// openSpecial opens a device or a pipe. Opening a pipe blocks until it has a reader, or until ctx ends.
func openSpecial(ctx context.Context, path string) (*os.File, error) {
	type opened struct {
		file *os.File
		err  error
	}
	done := make(chan opened)
	go func() {
		file, err := os.OpenFile(path, os.O_WRONLY, 0)
		select {
		case done <- opened{file, err}:
		case <-ctx.Done():
			_ = file.Close() // the caller has stopped waiting
		}
	}()
	select {
	case o := <-done:
		return o.file, o.err
	case <-ctx.Done():
		return nil, &fs.PathError{Op: "open", Path: path, Err: context.Cause(ctx)}
	}
}

// Save replaces a regular file atomically, or writes to a device or a pipe.
func Save(ctx context.Context, name string, text []byte, mode fs.FileMode) error {
	file, err := SaveTo(ctx, name, mode)
	if err != nil {
		return NotSaved(name, err)
	}
	return file.All(name, text)
}

// NotSaved is the error of a file that could not be written.
func NotSaved(name string, err error) error {
	return Failf(ExitInternal, "", "%.200s could not be written: %v", name, PathError(err))
}

// All writes the whole text, and commits it. name is for the error.
func (f *Saving) All(name string, text []byte) error {
	defer f.Discard()
	_, err := f.Write(text)
	if err == nil {
		err = f.Commit()
	}
	if err != nil {
		return NotSaved(name, err)
	}
	return nil
}

// SaveTo opens a file that the user named. "-" means standard output, and discards the command's other output.
func (s *Session) SaveTo(name string, mode fs.FileMode) (*Saving, error) {
	if name == "-" {
		f := &Saving{Writer: ForTerminal(s.Out)}
		s.Out = io.Discard
		return f, nil
	}
	return SaveTo(s.Ctx(), name, mode)
}

// Save writes a file that the user named, atomically if it is a regular file. "-" means standard output.
func (s *Session) Save(name string, text []byte, mode fs.FileMode) error {
	file, err := s.SaveTo(name, mode)
	if err != nil {
		return NotSaved(name, err)
	}
	return file.All(name, text)
}

// Disk is a writer that records its errors, so that a download can tell a local disk error from a node's error.
type Disk struct {
	io.Writer
	Err error
}

func (w *Disk) Write(b []byte) (int, error) {
	n, err := w.Writer.Write(b)
	w.Err = errors.Join(w.Err, err)
	return n, err
}

// Absent returns an error if any of the files exists.
func (s *Session) Absent(names ...string) error {
	for _, name := range names {
		_, err := os.Lstat(name)
		switch {
		case err == nil:
			return Usagef("Choose another directory, or move the file away.",
				"%s: %s already exists and will not be overwritten", s.Name(), name)
		case !errors.Is(err, fs.ErrNotExist): // such as a file where a directory should be
			return s.Usagef("%v", PathError(err))
		}
	}
	return nil
}

// MakeDirectory creates a directory that only its owner can enter, unless the directory exists.
func MakeDirectory(name string) error {
	if name == "" {
		return nil
	}
	if err := os.MkdirAll(name, 0o700); err != nil {
		return Failf(ExitInternal, "", "%v", PathError(err))
	}
	return nil
}
