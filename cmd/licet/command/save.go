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
	// SecretMode also narrows the mode of a file that was there before.
	SecretMode = 0o600
	// PublicMode is for new files: one that was there keeps its mode.
	PublicMode = 0o644
)

// maxLinks is how many links to links are followed, as Linux does.
const maxLinks = 40

// Saving is a file that is being written. A regular one appears whole at commit, or not at all; a device, a pipe or the
// output gets what is written at once, and stays what it is.
type Saving struct {
	io.Writer
	pending *atomicfile.Pending
	special *os.File
}

// SaveTo begins to write what a name stands for, links being followed. All that licet writes over what may be there goes this way.
func SaveTo(ctx context.Context, name string, mode fs.FileMode) (*Saving, error) {
	at, special, err := target(ctx, name)
	switch {
	case err != nil:
		return nil, err
	case special != nil:
		return &Saving{Writer: ForTerminal(special), special: special}, nil
	}
	pending, err := atomicfile.Create(at)
	if err != nil {
		return nil, err
	}
	if old, err := os.Stat(at); err == nil && mode != SecretMode {
		mode = old.Mode()
	}
	if err := pending.SetMode(mode); err != nil {
		pending.Discard()
		return nil, err
	}
	return &Saving{Writer: pending, pending: pending}, nil
}

// Commit ends the writing. The file is then whole and on disk.
func (f *Saving) Commit() error {
	switch {
	case f.pending != nil:
		return f.pending.Commit()
	case f.special != nil:
		return f.special.Close()
	}
	return nil
}

// Discard ends the writing and leaves a regular file as it was. After commit it does nothing.
func (f *Saving) Discard() {
	if f.pending != nil {
		f.pending.Discard()
	} else if f.special != nil {
		_ = f.special.Close() // it has had what was written
	}
}

// Left describes the state of the file after a failure.
func (f *Saving) Left() string {
	if f.pending != nil {
		return "Any existing file is unchanged."
	}
	return "The output is incomplete."
}

// target is the path of the regular file, there or not, that a name stands for, or opens what is none.
func target(ctx context.Context, name string) (path string, special *os.File, err error) {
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
			special, err := inherited(path)
			return "", special, err
		}
		next, err := os.Readlink(path)
		if err != nil { // it is no link, or not there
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

// openSpecial opens a device or a pipe. That of a pipe waits for its reader, and ends with the context.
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
			_ = file.Close() // a reader came when nobody wanted to write any more
		}
	}()
	select {
	case o := <-done:
		return o.file, o.err
	case <-ctx.Done():
		return nil, &fs.PathError{Op: "open", Path: path, Err: context.Cause(ctx)}
	}
}

// Save writes a file whole or not at all, or into what is not a regular file.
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

// SaveTo is what a flag or an argument names. "-" is the output, which then gets nothing else.
func (s *Session) SaveTo(name string, mode fs.FileMode) (*Saving, error) {
	if name == "-" {
		f := &Saving{Writer: ForTerminal(s.Out)}
		s.Out = io.Discard
		return f, nil
	}
	return SaveTo(s.Ctx(), name, mode)
}

// Save writes what a flag or an argument names, whole or not at all.
func (s *Session) Save(name string, text []byte, mode fs.FileMode) error {
	file, err := s.SaveTo(name, mode)
	if err != nil {
		return NotSaved(name, err)
	}
	return file.All(name, text)
}

// Disk remembers an error of this machine's disk, which is not the node's.
type Disk struct {
	io.Writer
	Err error
}

func (l *Disk) Write(b []byte) (int, error) {
	n, err := l.Writer.Write(b)
	l.Err = errors.Join(l.Err, err)
	return n, err
}

// Absent refuses to go on if a file exists.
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

// MakeDirectory makes a directory, for secrets, if it is not there.
func MakeDirectory(name string) error {
	if name == "" {
		return nil
	}
	if err := os.MkdirAll(name, 0o700); err != nil {
		return Failf(ExitInternal, "", "%v", PathError(err))
	}
	return nil
}
