// Package resume lets a user restart a program during a network partition, with the lease that the program had before
// (rule S7). It keeps the lease's handle, which is the secret with which a holder renews or checks in a lease.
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
// A mark is named after its handle. Each resumption gives the lease another handle, and so another mark.
//
// Marks count only until the machine restarts. An old disk image therefore has none, and no write needs a sync. The
// functions report no errors of the file system, because a lease without a mark merely can't be resumed.
package resume

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gofrs/flock"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/pace"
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

// SameLease reports whether two handles belong to one lease. A resumption only changes the beginning of the handle.
func SameLease(a, b string) bool {
	const shortestHandle = 32
	end := func(handle string) string { return handle[max(len(handle)-shortestHandle, 0):] }
	return end(a) == end(b)
}

// marksOfLease returns the mark of a handle, which may not exist, and those of the lease's other handles. An earlier
// handle can end the lease until the cluster has heard of the resumption.
func (s Store) marksOfLease(handle string) []*Mark {
	if s.isDisabled() {
		return nil
	}
	marks := []*Mark{s.markOf(handle)}
	for _, m := range s.listMarks() {
		if m.dir != marks[0].dir && m.read() && SameLease(m.Handle, handle) {
			marks = append(marks, m)
		}
	}
	return marks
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
	if s.isDisabled() || l.Project != "" || l.Watched || !s.makeRoom() {
		return nil
	}
	m := s.markOf(l.Handle)
	if os.MkdirAll(s.bootDir(), 0o700) != nil || os.Mkdir(m.dir, 0o700) != nil || m.tryLock(os.O_CREATE) != nil {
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
		if m.tryLock(os.O_CREATE) == nil {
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

// Never is the delay for a program that keeps running when the process that holds its seat dies.
const Never time.Duration = math.MaxInt64

type delayKey struct{}

// WithDelay returns a context for checkouts whose program may keep running for delay after this process has died.
// Another program may resume such a lease only after the delay, so that the two never use one seat together.
func WithDelay(ctx context.Context, delay time.Duration) context.Context {
	return context.WithValue(ctx, delayKey{}, delay)
}

// DelayOf returns what WithDelay has set, or 0.
func DelayOf(ctx context.Context) time.Duration {
	delay, _ := ctx.Value(delayKey{}).(time.Duration)
	return delay
}

type checkInLimitKey struct{}

// WithCheckInLimit returns a context for the checkouts of a process that is killed if it takes too long to exit. Its
// check-ins give up after limit, because one that is interrupted leaves in doubt whether the lease has ended.
func WithCheckInLimit(ctx context.Context, limit time.Duration) context.Context {
	return context.WithValue(ctx, checkInLimitKey{}, limit)
}

// CheckInContext returns the context for checking in a seat whose own context has ended.
func CheckInContext(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx = context.WithoutCancel(ctx)
	if limit, ok := ctx.Value(checkInLimitKey{}).(time.Duration); ok {
		return context.WithTimeout(ctx, limit)
	}
	return ctx, func() {}
}

// endingPrefix begins the name of a file that suspends a mark. Each request has its own, because two may overlap.
const endingPrefix = "ending-"

// Ending suspends the marks of leases while a request that ends them is under way. It maps the ending-* files to their
// marks. If the process dies during the request, the marks stay suspended.
type Ending map[string]*Mark

// SuspendForCheckIn must be called before a lease is checked in.
func (s Store) SuspendForCheckIn(handle string) Ending {
	e := Ending{}
	for _, m := range s.marksOfLease(handle) {
		e.suspend(m)
	}
	return e
}

// SuspendForCheckout must be called before a checkout is sent, because it may replace leases (rule K9).
func (s Store) SuspendForCheckout(checkout apiv1.Checkout) Ending {
	if checkout.Replaces == nil {
		return nil
	}
	e := s.SuspendForCheckIn(checkout.Replaces.Handle)
	if checkout.BorrowDays == 0 {
		return e
	}
	// Until a cluster has revision 8 of the rules, a borrow ends all leases that share the seat. The request has only
	// one handle, so suspend every lease of the product that may share a seat. Suspend unreadable marks too, because
	// their owners may just be writing them.
	for _, m := range s.listMarks() {
		if !m.read() || m.Seat != "" && m.Product == checkout.Product {
			m.maySurvive = true
			e.suspend(m)
		}
	}
	return e
}

// suspend creates the file that suspends a mark. If it can't, it removes the mark to be safe.
func (e Ending) suspend(m *Mark) {
	file, err := os.CreateTemp(m.dir, endingPrefix)
	switch {
	case err == nil:
		_ = file.Close() // it is empty
		e[file.Name()] = m
	case !errors.Is(err, os.ErrNotExist):
		m.Remove()
	}
}

// Finish records the result of the request. mayHaveEnded must be true unless every attempt has certainly failed.
func (e Ending) Finish(mayHaveEnded bool) {
	for file, m := range e {
		switch {
		case !mayHaveEnded:
			_ = atomicfile.Remove(file)
		case m.maySurvive && m.hasOwner():
			// The mark stays suspended, and still shows that its program runs.
		default:
			m.Remove()
		}
	}
}

// IsRunning reports whether a program on this machine owns a lease of a product. It knows only leases with a mark,
// which are those that a node can extend during a partition.
func (s Store) IsRunning(product string, lease uint64) bool {
	return slices.ContainsFunc(s.listMarks(), func(m *Mark) bool {
		return m.read() && m.Product == product && m.ID == lease && m.hasOwner()
	})
}

func (m *Mark) hasOwner() bool {
	defer m.Unlock()
	return errors.Is(m.tryLock(mustExist), ErrInUse)
}

// ErrInUse means that another program owns a lease's handle.
var ErrInUse = errors.New("another program is using the lease")

// mustExist is the flag for tryLock and write that, unlike os.O_CREATE, doesn't create a missing file.
const mustExist = 0

// Mark is the record of a lease that may be resumed. Only the process that holds its lock, the mark's owner, may start
// a program with the lease. Its methods are not safe for concurrent use. The exported ones do nothing on a nil Mark.
type Mark struct {
	record
	store Store
	dir   string
	lock  *flock.Flock
	// maySurvive is true if the lease only shares a seat with the one that a request ends.
	maySurvive bool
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
	// Closing is true while the owner tries to check the lease in.
	Closing bool `json:"closing,omitempty"`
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

// reloadAndValidate reloads the mark, and reports whether it is the original, and no request can have ended its lease.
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
	if m.SeatNumbers != nil {
		// Work that a job has started on a shared resource may continue after the job has died.
		return false
	}
	if m.AbandonedAt == nil {
		m.AbandonedAt = new(m.store.Now())
		m.write(mustExist)
	}
	return m.store.Now()-*m.AbandonedAt >= m.ResumeDelay
}

// RecordClosing records that the program has stopped, and that the next one should wait for the result of the check-in.
func (m *Mark) RecordClosing() {
	if m != nil {
		m.ProgramStopped = true
		m.Closing = true
		m.write(mustExist)
	}
}

// RecordProgramStopped records that the program has stopped, and lets the next one have the lease.
func (m *Mark) RecordProgramStopped() {
	if m != nil {
		m.ProgramStopped = true
		m.Closing = false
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

// Search finds the marks that a checkout may resume. The caller gets one from Next, asks a node to extend its lease,
// and then calls ClaimMark. The search owns the unclaimed marks until it is closed, so that no other program resumes
// them.
type Search struct {
	store       Store
	checkout    apiv1.Checkout
	nodes       []string
	lockedMarks []*Mark
	// replacedMark is the mark of the lease that the checkout replaces, until Next has considered it.
	replacedMark *Mark
}

// Search begins a search among the leases from the cluster that has these nodes. It fails with ErrInUse if the
// checkout would replace a lease that another program has resumed.
func (s Store) Search(checkout apiv1.Checkout, nodes []string) (*Search, error) {
	search := &Search{store: s, checkout: checkout, nodes: nodes}
	if checkout.Replaces == nil {
		return search, nil
	}
	for _, m := range s.marksOfLease(checkout.Replaces.Handle) {
		err := m.tryLock(mustExist)
		switch {
		case errors.Is(err, ErrInUse):
			search.Close()
			return nil, err
		case err == nil:
			search.replacedMark = m
			search.lockedMarks = append(search.lockedMarks, m)
		}
	}
	return search, nil
}

// HasResumableLease reports whether a search would find a mark now.
func (s Store) HasResumableLease(checkout apiv1.Checkout, nodes []string) bool {
	search := &Search{store: s, checkout: checkout, nodes: nodes}
	defer search.Close()
	return search.Next() != nil
}

// Next returns a further mark whose program has stopped, or nil if there is none at the moment.
func (search *Search) Next() *Mark {
	replaced := search.replacedMark
	search.replacedMark = nil
	if replaced != nil && replaced.reloadAndValidate() && replaced.pollProgramStopped() {
		return replaced
	}
	for _, m := range search.store.listMarks() {
		// Locking also fails for the marks that this search already owns, so none is returned twice.
		if !m.read() || !search.matches(m) || m.tryLock(mustExist) != nil {
			continue
		}
		if m.reloadAndValidate() && m.pollProgramStopped() {
			search.lockedMarks = append(search.lockedMarks, m)
			return m
		}
		m.Unlock()
	}
	return nil
}

// closingPollInterval is how often NextOrWait looks whether a check-in has finished.
const closingPollInterval = 10 * time.Millisecond

// NextOrWait is like Next. But if the only suitable leases are being checked in, it waits for the result until ctx is
// done. A program that is restarted at once would otherwise take a second seat while it still has its first.
func (search *Search) NextOrWait(ctx context.Context) *Mark {
	closing := slices.DeleteFunc(search.store.listMarks(), func(m *Mark) bool {
		return !m.read() || !m.Closing || !search.matches(m)
	})
	for {
		closing = slices.DeleteFunc(closing, func(m *Mark) bool { return !m.isStillClosing() })
		if m := search.Next(); m != nil || len(closing) == 0 {
			return m
		}
		if !pace.Sleep(ctx, closingPollInterval) {
			return nil
		}
	}
}

// isStillClosing reports whether a mark's owner has yet to let go of it.
func (m *Mark) isStillClosing() bool {
	// The owner may just be writing the record. If the program isn't stopped, another one has claimed the mark.
	return m.hasOwner() && (!m.read() || m.ProgramStopped)
}

// matches reports whether a lease fits the checkout well enough to offer it to the node, which decides.
func (search *Search) matches(m *Mark) bool {
	checkout := search.checkout
	known := func(node string) bool { return slices.Contains(search.nodes, node) }
	return m.Product == checkout.Product && m.Count == max(checkout.Count, 1) && len(checkout.Parts) == 0 &&
		(checkout.Pool == "" || m.Pool == checkout.Pool) &&
		names.Key(m.User) == names.Key(checkout.User) &&
		names.Machine(m.Client) == names.Machine(checkout.Client) &&
		slices.ContainsFunc(m.Nodes, known)
}

// ClaimMark records that a program is starting with a mark from Next, after a node has extended the lease. If it
// returns true, the caller owns the mark; otherwise the program must not start. delay is how long the program may
// outlive this process.
func (search *Search) ClaimMark(m *Mark, delay time.Duration) bool {
	if !m.reloadAndValidate() {
		return false
	}
	m.ProgramStopped = false
	m.Closing = false
	m.AbandonedAt = nil
	m.ResumeDelay = delay
	if !m.write(mustExist) {
		return false
	}
	search.lockedMarks = slices.DeleteFunc(search.lockedMarks, func(other *Mark) bool { return other == m })
	return true
}

// Close leaves the marks that the search owns to other programs.
func (search *Search) Close() {
	for _, m := range search.lockedMarks {
		m.Unlock()
	}
}
