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
	"github.com/licet/licet/internal/names"
	"github.com/licet/licet/internal/sharedfile"
	"github.com/licet/licet/internal/text"
)

// ErrInUse means that another program owns a lease's handle.
var ErrInUse = errors.New("another program is using the lease")

// Mark is the right to start a program with a lease. Its methods are not safe for concurrent use. Stop, Unlock and
// Forget do nothing on a nil Mark.
type Mark struct {
	record
	store Store
	dir   string
	lock  *flock.Flock
}

// record is the content of lease.json.
type record struct {
	Lease   uint64   `json:"lease"`
	Handle  string   `json:"handle"`
	Nodes   []string `json:"nodes"`
	Pool    string   `json:"pool"`
	Product string   `json:"product"`
	User    string   `json:"user"`
	Client  string   `json:"client"`
	Count   uint64   `json:"count"`
	// Shared is true if other sessions may share the seat (rule H1), and Resources if it has shared resources.
	Shared    bool `json:"shared,omitempty"`
	Resources bool `json:"resources,omitempty"`
	// Seal ties the record to its boot and its lock.
	Seal string `json:"seal"`
	// Stopped is true if the program is known to have stopped. Otherwise it may outlive the mark's owner by Delay.
	// Abandoned is when a process first found that the owner had died.
	Stopped   bool           `json:"stopped,omitempty"`
	Delay     time.Duration  `json:"delay_ns,omitempty"`
	Abandoned *time.Duration `json:"abandoned_ns,omitempty"`
}

func recordOf(l apiv1.Lease, nodes []string) record {
	return record{
		Lease: l.ID, Handle: l.Handle, Nodes: nodes, Pool: l.Pool, Product: l.Product, Count: l.Count,
		User: names.Key(l.User), Client: names.Machine(l.Client), Shared: l.Seat != "", Resources: l.SeatNumbers != nil,
	}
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

func (m *Mark) create() bool {
	if m.tryLock(os.O_CREATE) != nil {
		return false
	}
	m.Seal = m.seal()
	return m.Seal != "" && m.write(os.O_CREATE)
}

// seal returns "" if the lock has no identity.
func (m *Mark) seal() string {
	id := fileID(m.lockPath())
	if id == "" {
		return ""
	}
	return digest(m.store.Boot + id + m.Handle)
}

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

// isValid reports whether the mark is no copy, and no request can have ended its lease.
func (m *Mark) isValid() bool {
	files, err := os.ReadDir(m.dir)
	suspends := func(file os.DirEntry) bool { return strings.HasPrefix(file.Name(), endingPrefix) }
	return err == nil && !slices.ContainsFunc(files, suspends) && m.read() && m.Seal == m.seal()
}

// hasStopped reports whether the last program can't be running any more. The caller has the lock.
func (m *Mark) hasStopped() bool {
	if m.Stopped || m.Resources {
		// What a job has started on a rig may go on without the job.
		return m.Stopped
	}
	if m.Abandoned == nil {
		m.Abandoned = new(m.store.Now())
		m.write(0)
	}
	return m.store.Now()-*m.Abandoned >= m.Delay
}

// Stop records that the program has stopped, and lets the next one have the lease.
func (m *Mark) Stop() {
	if m != nil {
		m.Stopped = true
		m.write(0)
		m.Unlock()
	}
}

// Unlock leaves the mark as the death of its owner would.
func (m *Mark) Unlock() {
	if m != nil && m.lock != nil {
		_ = m.lock.Close()
	}
}

// Forget removes the mark, so that nobody resumes its lease.
func (m *Mark) Forget() {
	if m == nil {
		return
	}
	// The record goes first, because the lock and the other files keep programs from using it.
	err := sharedfile.Remove(m.recordPath())
	m.Unlock()
	if err == nil || errors.Is(err, os.ErrNotExist) {
		_ = os.RemoveAll(m.dir)
	}
}
