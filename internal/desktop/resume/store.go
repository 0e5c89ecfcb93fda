// Package resume remembers the leases with which a user may start a program again at an isolated site (rule S7).
//
// An isolated node can't know whether the quorum has ended a lease at its holder's request, and granted the seat to
// somebody else. So the holder's machine enforces this rule: a handle has one owner at a time, and once a request that
// ends its lease may have been applied, nobody starts a program with it.
//
// Each lease has a directory, which is called its mark:
//
//	lock        is locked by the process that owns the handle
//	lease.json  has the handle, and the identity of the lock file, which no copy shares
//	ending-*    exists from before a request that ends the lease until that request has certainly failed
//
// Marks count only until the machine restarts. An old disk image therefore has none, and no write needs a sync. The
// functions report no errors of the file system, because a lease without a mark merely can't be resumed.
package resume

import (
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// maxMarks is the number of leases that a store remembers. Each checkout reads them all.
const maxMarks = 256

// staleAfter is how long the marks of another boot stay. They may belong to a machine that shares the user's directory.
const staleAfter = 90 * 24 * time.Hour

// Store has a user's marks. The zero Store remembers nothing. Several goroutines and processes may use it at once.
type Store struct {
	// Dir is the user's directory, and BootID identifies the current boot of this machine.
	Dir, BootID string
	// Now reads a clock that all processes of this boot share.
	Now func() time.Duration
}

// CurrentBootID identifies the current boot of this machine. It returns "" if the system doesn't say.
var CurrentBootID = sync.OnceValue(bootID)

func (s Store) isDisabled() bool { return s.Dir == "" || s.BootID == "" }

func (s Store) bootDir() string { return filepath.Join(s.Dir, "resume", digest(s.BootID)) }

func (s Store) markOf(handle string) *Mark {
	return &Mark{store: s, dir: filepath.Join(s.bootDir(), digest(handle))}
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}

// listMarks returns this boot's marks, which are neither read nor locked yet.
func (s Store) listMarks() (marks []*Mark) {
	if s.isDisabled() {
		return nil
	}
	dir := s.bootDir()
	files, _ := os.ReadDir(dir) // without a directory there are no marks
	for _, file := range files {
		marks = append(marks, &Mark{store: s, dir: filepath.Join(dir, file.Name())})
	}
	return marks
}

// CreateMark records a lease that the caller's program is about to use. nodes are the addresses of its cluster, and
// delay is how long the program may outlive this process. The result is nil if the lease can't be resumed.
func (s Store) CreateMark(l apiv1.Lease, nodes []string, delay time.Duration) *Mark {
	if s.isDisabled() || l.Project != "" || l.Watched {
		return nil
	}
	if hasRoom := s.makeRoom(); !hasRoom {
		return nil
	}
	m := s.markOf(l.Handle)
	if os.MkdirAll(s.bootDir(), 0o700) != nil || os.Mkdir(m.dir, 0o700) != nil {
		return nil
	}
	if err := m.tryLock(os.O_CREATE); err != nil {
		return nil
	}
	l.OwnSeats = nil // don't store the shared resources, whose values may be secret
	m.record = record{Lease: l, Nodes: nodes, BootID: s.BootID, LockID: fileID(m.lockPath()), ResumeDelay: delay}
	m.write(os.O_CREATE)
	return m
}

// makeRoom reports whether a further mark fits. If the store is full, it removes one that has no owner.
func (s Store) makeRoom() bool {
	marks := s.listMarks()
	if len(marks) == 0 {
		s.removeStaleBoots() // this may be the first mark since the machine started
	}
	if len(marks) < maxMarks {
		return true
	}
	for _, m := range marks {
		if hasNoOwner := m.tryLock(os.O_CREATE) == nil; hasNoOwner {
			m.Remove()
			return true
		}
	}
	return false
}

func (s Store) removeStaleBoots() {
	parent := filepath.Dir(s.bootDir())
	boots, _ := os.ReadDir(parent) // without a directory there is nothing to remove
	for _, boot := range boots {
		// Remove only names that look like a digest, because the application may keep other files in this directory.
		if _, err := hex.DecodeString(boot.Name()); err != nil || len(boot.Name()) != len(digest("")) {
			continue
		}
		if info, err := boot.Info(); err == nil && time.Since(info.ModTime()) > staleAfter {
			_ = os.RemoveAll(filepath.Join(parent, boot.Name())) // the next start tries again
		}
	}
}
