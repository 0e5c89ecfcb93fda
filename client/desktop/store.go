// Package desktop gets seats for the programs on a user's machine, and records them in a directory, the Store. Borrowed
// seats are then found without a network, and users can list their leases although all desktops share a token. The
// command line, package keeper and client/activation build on it. It is not a stable API.
//
// A seat is an ordinary lease, which a running process (its holder) keeps renewing, or a borrow, which is checked out
// for days and works offline. A lease whose holder has died is abandoned. A job is a command that `licet run` starts.
// To activate is to borrow for the longest period, and to extend the borrow while the application runs.
//
//	store.go, request.go      the entries, and which of them fit a request
//	identity.go, cluster.go   which user, machine and cluster an entry belongs to
//	take.go, tracker.go       getting a seat for a program, and switching it to a borrow
//	seat.go, slot.go          the locks by which programs share a borrow
//	borrow.go, return.go      borrowing, confirming, recovering and returning
//	activate.go, file.go      activation, and the files for a computer without a network
//	unpaid.go                 activations that are no longer paid for
package desktop

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gofrs/flock"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/text"
)

// Store is a directory with a file for each seat. Several processes may use it at once.
type Store struct{ dir string }

// Open returns the user's store. It touches no file.
func Open(getenv func(string) string) Store {
	if dir := connection.UserDirectory(getenv); dir != "" {
		return Store{filepath.Join(dir, "seats")}
	}
	return Store{}
}

// Entry is a seat in the store. It is saved as NAME.json. Beside it may be NAME.lock, which the holder keeps locked
// while it is alive, the clock mark NAME.mark, and NAME.unpaid.
type Entry struct {
	// Endpoints and ClusterID are those of the cluster that granted the seat. Releases up to 0.6.0 stored no id.
	Endpoints []string `json:"endpoints"`
	ClusterID string   `json:"cluster,omitempty"`
	// Connection is the ConnectionDigest of the client that got the seat. It is empty for a seat from a response file
	// or an earlier release.
	Connection string `json:"connection,omitempty"`
	// Lease includes its secrets: the handle of an ordinary lease, or the signed token and the proof of a borrow.
	Lease apiv1.Lease `json:"lease"`
	// ClusterKeysPEM verifies a borrow if the program has no vendor's key.
	ClusterKeysPEM string `json:"keys,omitempty"`
	// Vendor is the cluster's name for the vendor, if it is known.
	Vendor string `json:"vendor,omitempty"`
	// MachineDigest identifies the machine that checked the seat out for its own use.
	MachineDigest string `json:"machine,omitempty"`
	// Original tells the entry from its copies (see fileIdentity). Releases up to 0.6.0 didn't store it.
	Original string `json:"original,omitempty"`
	// CanSwitchToBorrow is true if the holder keeps running on the borrow when the user borrows its seat. A holder from
	// an earlier release of licet can't do that.
	CanSwitchToBorrow  bool       `json:"follows,omitempty"`
	ProgramReleaseDate *time.Time `json:"released,omitempty"`
	// Groups are those that the request named.
	Groups []string `json:"groups,omitempty"`
	// ForCurrentUser is true if the user borrowed the seat for themselves. Comparing Lease.User with the login would
	// not show this, because a program may know the person by another name.
	ForCurrentUser bool `json:"own,omitempty"`
	// Predecessor is set if the borrow has replaced the lease of a running program.
	Predecessor *Predecessor `json:"predecessor,omitempty"`
	// InheritedSlotKeys has the slot keys of the borrows that this one has replaced, so that programs that still run on
	// them count against this borrow.
	InheritedSlotKeys []string `json:"continues,omitempty"`

	path       string
	holderLock *flock.Flock
	isCopy     bool
	// verifiedBorrow is the content of a borrow's token, once filterByProduct has verified it.
	verifiedBorrow *signed.Borrow
	// stateInCluster is set by confirmBorrows.
	stateInCluster apiv1.BorrowState
}

// Exists reports whether the entry is still in the store.
func (e Entry) Exists() bool {
	_, err := os.Stat(e.path)
	return !errors.Is(err, os.ErrNotExist)
}

// Remove takes the entry out of the store.
func (e Entry) Remove() {
	if e.path != "" {
		// An entry that can't be removed now is removed once it is stale.
		_ = atomicfile.Remove(e.path)
		e.unlock()
		_ = atomicfile.Remove(e.clockMarkPath())
		_ = os.Remove(e.unpaidMarkPath())
		_ = os.Remove(e.siblingPath(".lock"))
	}
}

func (e Entry) unlock() {
	if e.holderLock != nil {
		_ = e.holderLock.Close()
	}
}

func (e Entry) siblingPath(extension string) string {
	return strings.TrimSuffix(e.path, filepath.Ext(e.path)) + extension
}

// clockMarkPath names a borrow's clock mark. That file has the latest time seen, which reveals a clock that was set
// back.
func (e Entry) clockMarkPath() string { return e.siblingPath(".mark") }

// staleAfter is how long an entry stays after the original end of its lease. Only a process that was killed leaves an
// entry behind.
const staleAfter = 90 * 24 * time.Hour

// All returns the entries, oldest first. It passes over files that it can't read.
func (s Store) All() []Entry { return s.entries(".json") }

// entries reads the files with an extension, oldest entry first. It deletes stale entries on the way.
func (s Store) entries(extension string) []Entry {
	files, _ := os.ReadDir(s.dir) // without a directory there are no seats
	var all []Entry
	for _, file := range files {
		e := Entry{path: filepath.Join(s.dir, file.Name())}
		if filepath.Ext(e.path) != extension {
			continue
		}
		saved, err := text.ReadFile(e.path)
		// A broken symbolic link gives ErrNotExist too, but stays in the directory.
		vanished := errors.Is(err, os.ErrNotExist) && !slices.Contains(s.fileNames(), file.Name())
		switch {
		case vanished:
			// The file has just vanished, perhaps because a longer borrow has replaced its seat. Start again to see
			// the new file.
			return s.entries(extension)
		case err != nil || json.Unmarshal(saved, &e) != nil:
			// Skip an unreadable file.
		case !e.Lease.Borrow && time.Since(e.Lease.Ends) > staleAfter, e.isReturned() && e.hasExpired():
			e.Remove()
		default:
			e.isCopy = e.Original != "" && e.Original != e.fileIdentity(e.path)
			all = append(all, e)
		}
	}
	slices.SortFunc(all, func(a, b Entry) int {
		return cmp.Or(a.Lease.Since.Compare(b.Lease.Since), cmp.Compare(a.Lease.ID, b.Lease.ID))
	})
	return all
}

// save writes an entry. If its holder can switch to a borrow, save also locks the file that shows others that this
// process is alive.
func (s Store) save(e *Entry) error {
	if err := s.makeDirectory(); err != nil {
		return err
	}
	file, err := os.CreateTemp(s.dir, ".new-*") // only the user can read it
	if err != nil {
		return err
	}
	// Other processes take an unlocked lock file to mean that the holder has died. So take the lock before the entry
	// appears.
	e.path = s.pathOf(e.Lease)
	if e.CanSwitchToBorrow && !e.tryLock(os.O_CREATE) {
		// Save the entry without a lock file, so that nobody takes this process for dead.
		_ = os.Remove(e.siblingPath(".lock"))
	}
	e.Original = e.fileIdentity(file.Name())
	err = json.NewEncoder(file).Encode(e)
	// Only a borrow has to survive a power cut, and an ordinary checkout should not wait for the disk.
	if err == nil && e.Lease.Borrow {
		err = file.Sync()
	}
	if err = errors.Join(err, file.Close()); err == nil {
		err = atomicfile.Rename(file.Name(), e.path)
	}
	if err != nil {
		discardTemp(file)
	}
	return err
}

// tryLock tries to take the lock that shows that the entry's process is alive. flag is os.O_CREATE, or 0 to lock only
// an existing file.
func (e *Entry) tryLock(flag int) bool {
	e.holderLock = flock.New(e.siblingPath(".lock"), flock.SetFlag(os.O_RDWR|flag))
	locked, _ := e.holderLock.TryLock()
	return locked
}

// lockBorrowing takes the lock that lets one process borrow at a time, and returns the function that unlocks it. It
// waits for a minute at most, and not at all if the file system has no locks.
func (s Store) lockBorrowing(ctx context.Context) func() {
	if s.dir == "" {
		return func() {}
	}
	return awaitLock(ctx, s.borrowingLockPath(), time.Minute)
}

func (s Store) borrowingLockPath() string { return filepath.Join(s.dir, "borrow.lock") }

const lockRetryInterval = 50 * time.Millisecond

// awaitLock waits for the lock on a file, and returns the function that unlocks it. It reports no failure: after the
// timeout or an error, the caller goes on without the lock.
func awaitLock(ctx context.Context, path string, timeout time.Duration, options ...flock.Option) func() {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	lock := flock.New(path, options...)
	_, _ = lock.TryLockContext(ctx, lockRetryInterval)
	return func() { _ = lock.Close() }
}

func (s Store) pathOf(l apiv1.Lease) string {
	// Leases of two clusters can have the same number.
	sum := sha256.Sum256([]byte(l.Handle + l.Token))
	return filepath.Join(s.dir, fmt.Sprintf("%d-%x.json", l.ID, sum[:6]))
}

func (s Store) makeDirectory() error {
	if s.dir == "" {
		return errors.New("your home directory is not set in the environment")
	}
	return os.MkdirAll(s.dir, 0o700)
}

// checkWritable fails unless the store has room for a borrow. It must precede the request, because giving the seat
// back would use up one of the contract's moves, or be forbidden.
func (s Store) checkWritable() error {
	err := s.makeDirectory()
	if err == nil {
		err = atomicfile.Probe(filepath.Join(s.dir, "new"))
	}
	if err != nil {
		return storageError(err)
	}
	return nil
}

func storageError(err error) error {
	if e, ok := errors.AsType[*os.PathError](err); ok && strings.HasPrefix(filepath.Base(e.Path), ".new") {
		err = fmt.Errorf("%s: %w", filepath.Dir(e.Path), e.Err) // the name of a temporary file helps nobody
	}
	return &client.Error{
		Code: CodeStorage, Detail: fmt.Sprintf("The borrowed seat can't be saved: %v.", err),
		Next: "Check that your home directory is writable and that the disk isn't full, and try again.",
	}
}

// tryCreateIn creates and removes an empty file.
func tryCreateIn(dir string) error {
	file, err := os.CreateTemp(dir, ".new-*")
	if err == nil {
		discardTemp(file)
	}
	return err
}

func discardTemp(file *os.File) {
	_ = file.Close()
	_ = os.Remove(file.Name())
}
