package command

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/input/text"
)

// Modes of the files that are saved.
const (
	// SecretMode is also applied to a file that already exists.
	SecretMode = 0o600
	// PublicMode applies only to new files. An existing file keeps its mode.
	PublicMode = 0o644
	// RecoveryMode is SecretMode for a recovery file, the only output that may replace another recovery file.
	RecoveryMode = SecretMode | fs.ModeExclusive
)

// RecoveryBlockType is the type of a recovery file's PEM block, without its version.
const RecoveryBlockType = "LICET RECOVERY FILE"

// maxLinks is the longest chain of symbolic links that is followed. Linux has the same limit.
const maxLinks = 40

// OutputFile is a file that a command is writing. A regular file is replaced atomically by Commit. A device, a pipe or
// standard output is written directly, and is never replaced.
type OutputFile struct {
	io.Writer
	// pending is set for a regular file, and special for a device or a pipe. Standard output has neither.
	pending *atomicfile.Pending
	special *os.File
}

// OpenOutput opens a file for writing, following symbolic links. Commands use it for every file that may already exist.
func OpenOutput(ctx context.Context, name string, mode fs.FileMode) (*OutputFile, error) {
	path, kind, err := classifyTarget(name, mode)
	if err != nil {
		return nil, err
	}
	if kind != regularTarget {
		var special *os.File
		if kind == inheritedTarget {
			special, err = openInherited(path)
		} else {
			special, err = openSpecial(ctx, path)
		}
		if err != nil {
			return nil, err
		}
		return &OutputFile{Writer: EscapeIfTerminal(special), special: special}, nil
	}
	pending, err := atomicfile.Create(path)
	if err != nil {
		return nil, err
	}
	mode = mode.Perm()
	if old, err := os.Stat(path); err == nil && mode != SecretMode {
		mode = old.Mode()
	}
	if err := pending.SetMode(mode); err != nil {
		pending.Discard()
		return nil, err
	}
	return &OutputFile{Writer: pending, pending: pending}, nil
}

// Commit finishes the file. A regular file is then complete and on disk.
func (f *OutputFile) Commit() error {
	switch {
	case f.pending != nil:
		return f.pending.Commit()
	case f.special != nil:
		return f.special.Close()
	}
	return nil
}

// Discard abandons the write, and leaves a regular file as it was. After Commit it does nothing.
func (f *OutputFile) Discard() {
	if f.pending != nil {
		f.pending.Discard()
	} else if f.special != nil {
		_ = f.special.Close() // writes were not buffered, so nothing is lost
	}
}

// StateAfterFailure describes the state of the file after a failure.
func (f *OutputFile) StateAfterFailure() string {
	if f.pending != nil {
		return "Any existing file is unchanged."
	}
	return "The output is incomplete."
}

type targetKind int

const (
	regularTarget   targetKind = iota // it may be missing
	inheritedTarget                   // a descriptor of this process, such as /dev/stdout
	deviceOrPipeTarget
)

// classifyTarget follows symbolic links, and returns the path and the kind of the file at their end. It fails for a
// file with private keys, which nothing could bring back.
func classifyTarget(name string, mode fs.FileMode) (path string, kind targetKind, err error) {
	info, err := os.Stat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return "", kind, err
	case info.IsDir():
		return "", kind, &fs.PathError{Op: "open", Path: name, Err: syscall.EISDIR}
	case !info.Mode().IsRegular():
		kind = deviceOrPipeTarget
	}
	path, isOwnDescriptor, err := followOutputLinks(name)
	if isOwnDescriptor {
		kind = inheritedTarget
	}
	if kind == regularTarget && err == nil {
		err = checkNoPrivateKey(path, mode)
	}
	return path, kind, err
}

// checkNoPrivateKey fails if a file is a text with a private key in PEM, or a recovery file that mode may not replace.
// A backup may also have a key, but is binary, and the next backup may replace it.
func checkNoPrivateKey(path string, mode fs.FileMode) error {
	file, err := os.Open(path)
	if err != nil {
		return nil // the file is usually missing, and writing reports any other problem
	}
	defer func() { _ = file.Close() }()

	const maxKeyFileSize = 64 << 10
	start, _ := io.ReadAll(io.LimitReader(file, maxKeyFileSize))
	decoded := text.Decode(start)
	switch {
	case bytes.Contains(decoded, []byte{0}):
	case bytes.Contains(decoded, []byte("PRIVATE KEY-----")):
		return errors.New("it contains a private key, which licet never overwrites")
	case mode != RecoveryMode && bytes.Contains(decoded, []byte("-----BEGIN "+RecoveryBlockType)):
		return errors.New("it is a recovery file with a cluster's private keys, so only a new recovery file may replace it")
	}
	return nil
}

// followOutputLinks returns the path at the end of a chain of symbolic links. Unlike filepath.EvalSymlinks, it accepts
// a link to a file that doesn't exist yet. It also stops at one of this process's file descriptors, which is where
// /dev/stdout leads.
func followOutputLinks(name string) (path string, isOwnDescriptor bool, err error) {
	ownDescriptorsDir := "/proc/" + strconv.Itoa(os.Getpid()) + "/fd"
	path = name
	for range maxLinks {
		dir, err := filepath.EvalSymlinks(filepath.Dir(path))
		if err != nil {
			return "", false, err
		}
		path = filepath.Join(dir, filepath.Base(path))
		if dir == ownDescriptorsDir {
			return path, true, nil
		}
		next, err := os.Readlink(path)
		if err != nil {
			return path, false, nil //nolint:nilerr // the chain ends here: the path is not a link, or doesn't exist
		}
		if !filepath.IsAbs(next) {
			next = filepath.Join(dir, next)
		}
		path = next
	}
	return "", false, &fs.PathError{Op: "open", Path: name, Err: syscall.ELOOP}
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
	file, err := OpenOutput(ctx, name, mode)
	if err != nil {
		return SaveError(name, err)
	}
	return file.WriteAndCommit(name, text)
}

// SaveError is the error of a file that could not be written.
func SaveError(name string, err error) error { return saveFailure("", name, err) }

func saveFailure(next, name string, err error) error {
	// Leave out the name of the temporary file, which begins with a dot.
	if e, ok := errors.AsType[*fs.PathError](err); ok && strings.HasPrefix(filepath.Base(e.Path), ".") {
		err = e.Err
	} else if e, ok := errors.AsType[*os.LinkError](err); ok {
		err = e.Err
	}
	return Failf(ExitInternal, next, "%.200s could not be written: %v", name, ShortenPathError(err))
}

// WriteAndCommit writes the whole text, and commits it. name is for the error.
func (f *OutputFile) WriteAndCommit(name string, text []byte) error {
	defer f.Discard()
	_, err := f.Write(text)
	if err == nil {
		err = f.Commit()
	}
	if err != nil {
		return SaveError(name, err)
	}
	return nil
}

// OpenOutput opens a file that the user named. "-" means standard output, and discards the command's other output.
func (s *Session) OpenOutput(name string, mode fs.FileMode) (*OutputFile, error) {
	if name == "-" {
		f := &OutputFile{Writer: EscapeIfTerminal(s.Out)}
		s.Out = io.Discard
		return f, nil
	}
	f, err := OpenOutput(s.Ctx(), name, mode)
	if err != nil {
		return nil, SaveError(name, err)
	}
	return f, nil
}

// Save writes a file that the user named, atomically if it is a regular file. "-" means standard output.
func (s *Session) Save(name string, text []byte, mode fs.FileMode) error {
	file, err := s.OpenOutput(name, mode)
	if err != nil {
		return err
	}
	return file.WriteAndCommit(name, text)
}

// CheckWritable fails if one of the files that the flags name can't be saved. A command calls it before it asks for a
// seat or a secret. It doesn't open devices and pipes, whose readers would notice.
func (s *Session) CheckWritable(flags ...string) error {
	for _, flag := range flags {
		name := s.String(flag)
		if name == "" || name == "-" {
			continue
		}
		path, kind, err := classifyTarget(name, SecretMode)
		if err == nil && kind == regularTarget {
			err = atomicfile.Probe(path)
		}
		if err != nil {
			return saveFailure("Nothing was changed. Set --"+flag+" to a file that you can write to.", name, err)
		}
	}
	return nil
}

// ErrorRecorder is a writer that records its errors, so that a download can tell a local disk error from a node's
// error.
type ErrorRecorder struct {
	io.Writer
	Err error
}

func (w *ErrorRecorder) Write(b []byte) (int, error) {
	n, err := w.Writer.Write(b)
	w.Err = errors.Join(w.Err, err)
	return n, err
}

// CheckFilesAbsent returns an error if any of the files exists.
func (s *Session) CheckFilesAbsent(names ...string) error {
	for _, name := range names {
		_, err := os.Lstat(name)
		switch {
		case err == nil:
			return Usagef("Choose another directory, or move the file away.",
				"%s: %s already exists and will not be overwritten", s.Name(), name)
		case !errors.Is(err, fs.ErrNotExist): // such as a file where a directory should be
			return s.Usagef("%v", ShortenPathError(err))
		}
	}
	return nil
}

// MakePrivateDirectory creates a directory that only its owner can enter, unless the directory exists.
func MakePrivateDirectory(name string) error {
	if name == "" {
		return nil
	}
	if err := os.MkdirAll(name, 0o700); err != nil {
		return Failf(ExitInternal, "", "%v", ShortenPathError(err))
	}
	return nil
}

// ExportPersonalData downloads the data of the person or customer in the first argument to the file named by --out, or
// to standard output. description names the data in the confirmation.
func (s *Session) ExportPersonalData[T any](
	description string,
	download func(*client.Client, context.Context, string, io.Writer, ...client.ReadOption) (*client.Answer[T], error),
) error {
	name := cmp.Or(s.String("out"), "-")
	out, err := s.OpenOutput(name, SecretMode)
	if err != nil {
		return err
	}
	defer out.Discard()
	// The recorder tells a failure to write the file from a failure of the node.
	sink := &ErrorRecorder{Writer: Escaped(out)}
	if _, err := s.Query2(download, s.Args[0], io.Writer(sink)).Send(); err != nil {
		if sink.Err != nil {
			return SaveError(name, sink.Err)
		}
		return err
	}
	if err := out.Commit(); err != nil {
		return SaveError(name, err)
	}
	return s.PrintValue(map[string]string{"file": name}, func(p *Page) {
		p.SafeLine("Saved %s to %s.", description, name)
	})
}

// workbookExtension marks output files that are written as Excel workbooks. CSV is not enough, because the separator
// that Excel expects depends on the user's locale.
const workbookExtension = ".xlsx"

// IsWorkbook reports whether a file name ends in .xlsx.
func IsWorkbook(file string) bool { return strings.HasSuffix(strings.ToLower(file), workbookExtension) }
