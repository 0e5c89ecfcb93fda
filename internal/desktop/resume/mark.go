package resume

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gofrs/flock"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/input/text"
)

// ErrInUse means that another program owns a lease's handle.
var ErrInUse = errors.New("another program is using the lease")

// mustExist is the flag for tryLock and write that, unlike os.O_CREATE, doesn't create a missing file.
const mustExist = 0

// Mark is the local record of a lease that may be resumed: a directory with a lock file and lease.json. Only the
// process that holds the lock, the mark's owner, may start a program with the lease. To resume the lease is to start
// another program with it, once the previous program has stopped.
//
// Its methods are not safe for concurrent use. RecordProgramStopped, Unlock and Remove do nothing on a nil Mark.
type Mark struct {
	record
	store Store
	dir   string
	lock  *flock.Flock
}

// record is the content of lease.json.
type record struct {
	apiv1.Lease `json:"lease"`
	Nodes       []string `json:"nodes"`
	// BootID identifies the machine's current boot, and LockID the lock file. They distinguish the mark from its
	// copies.
	BootID string `json:"boot"`
	LockID string `json:"lock_id"`
	// ProgramStopped is true if the program is known to have stopped. Otherwise it may outlive the mark's owner by
	// ResumeDelay. AbandonedAt is when a process first found that the owner had died, as a reading of the clock
	// Store.Now.
	ProgramStopped bool           `json:"stopped,omitempty"`
	ResumeDelay    time.Duration  `json:"delay_ns,omitempty"`
	AbandonedAt    *time.Duration `json:"abandoned_ns,omitempty"`
}

func (m *Mark) lockPath() string   { return filepath.Join(m.dir, "lock") }
func (m *Mark) recordPath() string { return filepath.Join(m.dir, "lease.json") }

func (m *Mark) tryLock(flag int) error {
	m.lock = flock.New(m.lockPath(), flock.SetFlag(os.O_RDWR|flag))
	locked, err := m.lock.TryLock()
	if err == nil && !locked {
		return ErrInUse
	}
	return err
}

// read loads lease.json into the mark, and reports whether it succeeded.
func (m *Mark) read() bool {
	m.record = record{}
	saved, err := text.ReadFile(m.recordPath())
	return err == nil && json.Unmarshal(saved, &m.record) == nil
}

// write changes the file in place, because a rename could bring back a mark that another process has removed.
func (m *Mark) write(flag int) bool {
	file, err := os.OpenFile(m.recordPath(), os.O_WRONLY|os.O_TRUNC|flag, 0o600)
	if err != nil {
		return false
	}
	err = json.NewEncoder(file).Encode(m.record)
	return errors.Join(err, file.Close()) == nil
}

// reloadAndValidate reloads the mark. It reports whether the mark is the original and not a copy of the directory, and
// no request can have ended its lease. A request that may end the lease first suspends the mark, by creating an
// ending-* file.
func (m *Mark) reloadAndValidate() bool {
	files, err := os.ReadDir(m.dir)
	suspends := func(file os.DirEntry) bool { return strings.HasPrefix(file.Name(), endingPrefix) }
	if err != nil || slices.ContainsFunc(files, suspends) || !m.read() {
		return false
	}
	return m.BootID == m.store.BootID && m.LockID != "" && m.LockID == fileID(m.lockPath())
}

// pollProgramStopped reports whether the last program can't be running any more. The caller has the lock. If the mark's
// owner has died, the first call records the time, and the program counts as stopped ResumeDelay later.
func (m *Mark) pollProgramStopped() bool {
	if m.ProgramStopped {
		return true
	}
	if isSharedResource := m.SeatNumbers != nil; isSharedResource {
		// Work that a job has started on a shared resource, such as a test rig, may continue after the job has died.
		return false
	}
	if m.AbandonedAt == nil {
		m.AbandonedAt = new(m.store.Now())
		m.write(mustExist)
	}
	return m.store.Now()-*m.AbandonedAt >= m.ResumeDelay
}

// RecordProgramStopped records that the program has stopped, and lets the next one have the lease.
func (m *Mark) RecordProgramStopped() {
	if m != nil {
		m.ProgramStopped = true
		m.write(mustExist)
		m.Unlock()
	}
}

// Unlock releases the mark without recording that the program has stopped, as if its owner had died.
func (m *Mark) Unlock() {
	if m != nil && m.lock != nil {
		_ = m.lock.Close()
	}
}

// Remove removes the mark, so that nobody resumes its lease.
func (m *Mark) Remove() {
	if m == nil {
		return
	}
	// Remove lease.json first. If the lock or an ending-* file went first, another program could resume the lease.
	err := atomicfile.Remove(m.recordPath())
	m.Unlock()
	if err == nil || errors.Is(err, os.ErrNotExist) {
		_ = os.RemoveAll(m.dir)
	}
}
