// Package atomicfile replaces files in one step, so that a reader, or a program that restarts after a crash, sees
// either the old content or the new one. It works on Unix and on Windows.
//
// The new content goes into a temporary file beside the target, whose name begins with a dot. A crash can leave that
// file behind.
package atomicfile

import (
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"time"
)

// Pending is a temporary file that will replace its target.
type Pending struct {
	*os.File
	target string
	done   bool
}

// Create starts a replacement of the target, which need not exist. Only its owner may read the new file.
func Create(target string) (*Pending, error) {
	file, err := os.CreateTemp(filepath.Dir(target), "."+filepath.Base(target)+".*")
	if err != nil {
		return nil, err
	}
	return &Pending{File: file, target: target}, nil
}

// probeSize is several times the size of a stored seat with all its signed documents.
const probeSize = 32 << 10

// Probe fails if a small file couldn't be written to the target now. It leaves the target as it is.
func Probe(target string) error {
	file, err := Create(target)
	if err != nil {
		return err
	}
	defer file.Discard()
	// A full disk still creates empty files, a compressing one stores zeros in no space, and a file server may report
	// an exceeded quota only at the sync.
	if _, err := io.CopyN(file, rand.Reader, probeSize); err != nil {
		return err
	}
	return file.Sync()
}

// SetMode sets the permissions of the new file. On Windows, a file gets the access rights of its directory instead.
func (p *Pending) SetMode(mode fs.FileMode) error {
	info, err := p.Stat()
	// Some file systems have fixed modes, and reject every attempt to set one.
	if err != nil || info.Mode().Perm() == mode.Perm() || runtime.GOOS == "windows" {
		return err
	}
	return p.Chmod(mode.Perm())
}

// Commit syncs the new file to disk and renames it to the target. If that fails, it removes the new file.
func (p *Pending) Commit() error {
	defer p.Discard()
	if err := errors.Join(p.Sync(), p.Close()); err != nil {
		return err
	}
	if err := Rename(p.Name(), p.target); err != nil {
		return err
	}
	p.done = true
	return nil
}

// Discard removes the new file and leaves the target unchanged. After Commit, it does nothing.
func (p *Pending) Discard() {
	if p.done {
		return
	}
	p.done = true
	_ = p.Close()        // it may be closed already
	_ = Remove(p.Name()) // nobody reads a temporary file that stays behind
}

// Write replaces a file and keeps its permissions. If the file is new, only its owner may read it. After a power
// failure the file is complete, but may have its old content.
func Write(path string, content []byte) error {
	file, err := Create(path)
	if err != nil {
		return err
	}
	defer file.Discard()
	if old, err := os.Lstat(path); err == nil && old.Mode().IsRegular() {
		if err := file.SetMode(old.Mode()); err != nil {
			return err
		}
	}
	if _, err := file.Write(content); err != nil {
		return err
	}
	return file.Commit()
}

// WriteDurably is like Write, but returns only when the new content would survive a power failure.
func WriteDurably(path string, content []byte) error {
	if err := Write(path, content); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// RenameDurably renames a file within its directory, and returns when the new name would survive a power failure.
// The caller must have synced the file's content.
func RenameDurably(from, to string) error {
	if err := Rename(from, to); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(to))
}

// SyncDir writes a directory's list of files to disk. It does nothing on Windows, which can't sync a directory.
func SyncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	dir, err := Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// busyTimeout is how long Open, Rename and Remove wait for a file. Windows rejects these calls while another program,
// such as a virus scanner, has the file open.
const busyTimeout = 2 * time.Second

// Open is like os.Open, but waits for a busy file.
func Open(path string) (f *os.File, err error) {
	err = retryWhileBusy(func() error {
		f, err = os.Open(path) //nolint:gosec // G304: the caller chooses the file.
		return err
	})
	return f, err
}

// Rename is like os.Rename, but waits for a busy file.
func Rename(from, to string) error {
	return retryWhileBusy(func() error { return os.Rename(from, to) })
}

// Remove is like os.Remove, but waits for a busy file.
func Remove(path string) error { return retryWhileBusy(func() error { return os.Remove(path) }) }

func retryWhileBusy(call func() error) error {
	// Add up the pauses instead of reading the clock, so that a laptop's sleep doesn't use up the timeout.
	var waited time.Duration
	for pause := time.Millisecond; ; pause += time.Millisecond {
		if err := call(); !isBusy(err) || waited >= busyTimeout {
			return err
		}
		<-time.After(pause)
		waited += pause
	}
}

// isBusy reports whether an error may mean that another program is using the file. Windows reports "access denied" for
// a file that is being replaced, so a real lack of permission also counts as busy.
func isBusy(err error) bool {
	const accessDenied, sharingViolation syscall.Errno = 5, 32
	return runtime.GOOS == "windows" && (errors.Is(err, accessDenied) || errors.Is(err, sharingViolation))
}
