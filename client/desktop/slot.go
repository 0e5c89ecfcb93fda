package desktop

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gofrs/flock"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/roundtrip"
)

// A borrow that is tied to one machine allows only as many programs as its seats would online (rule K12).
//
// Each running program holds a slot: it locks a file named KEY-SEATS-RANDOM.lock. KEY, the slot key, is a hash that
// says which borrow the program uses. A crash unlocks the file, and so frees the slot.

// turnTimeout is how long a program waits for others to finish counting the slots.
const turnTimeout = 5 * time.Second

type programSlot struct {
	// slotKey stays the same when the borrow is extended.
	slotKey string
	lock    *flock.Flock
}

func (p *programSlot) release() {
	if p != nil && p.lock != nil {
		// Errors are harmless: the lock ends with the process, and countUsedSeats removes unlocked files.
		_ = p.lock.Close()
		_ = os.Remove(p.lock.Path())
	}
}

// acquireSlot takes a slot of count seats on a borrow. It returns nil if the borrow has no limit. previous and own are
// the entry and the slot that the program has used so far, if any.
func (e Entry) acquireSlot(ctx context.Context, count uint64, previous Entry, own *programSlot) (*programSlot, error) {
	if !e.isTiedToMachine() || e.verifiedBorrow.Lock.Sessions == 0 { // Sessions is the number of programs per seat
		return nil, nil
	}
	capacity := e.verifiedBorrow.Count * uint64(e.verifiedBorrow.Lock.Sessions)
	count = max(count, 1)
	slot := &programSlot{slotKey: e.slotKey()}
	dir := filepath.Join(e.store().dir, "programs")
	if own != nil && slices.Contains(e.slotKeys(), own.slotKey) {
		return own, nil // the slot already counts for this borrow
	}
	_ = os.Mkdir(dir, 0o700) // tryCreateIn notices a failure
	// Only one program at a time counts the slots and takes one.
	unlock := awaitLock(ctx, filepath.Join(dir, "turn.lock"), turnTimeout)
	defer unlock()
	// The predecessor takes its slot before it releases its lock, so counting in this order never misses it.
	used := e.reservedForPredecessor(previous) + countUsedSeats(dir, e.slotKeys())
	// Programs that share the borrow online count too, except when one of them, or the predecessor, only changes over.
	if sharers := sharersOf(e.Lease); !slices.Contains(sharers, previous.Lease.ID) && !e.isPredecessor(previous) {
		used += uint64(len(sharers)) * count
	}
	if e.Lease.AllLogins || tryCreateIn(dir) != nil {
		// The slots of other logins count too, and the new slot must be where those logins can see it. A full or
		// read-only store has its slots there as well.
		dir = machineDirectory()
		unlockMachine := awaitMachineLock(ctx, filepath.Join(dir, slot.slotKey+".turn"))
		defer unlockMachine()
		used += countUsedSeats(dir, e.slotKeys())
	}
	if used+count > capacity {
		return nil, borrowFullError{capacity}
	}
	slot.lock = flock.New(filepath.Join(dir, fmt.Sprintf("%s-%d-%s.lock", slot.slotKey, count, rand.Text())))
	// The name is new, so only the file system can make this fail. The program then runs without being counted,
	// which is better than denying a valid borrowed seat while offline.
	if locked, _ := slot.lock.TryLock(); locked && e.Lease.AllLogins {
		_ = os.Chmod(slot.lock.Path(), 0o666) //nolint:gosec // G302: it is empty, and other logins probe its lock
	}
	return slot, nil
}

// awaitMachineLock is awaitLock for a file that all logins share.
func awaitMachineLock(ctx context.Context, path string) func() {
	// Creating is a separate step, because Linux can refuse O_CREATE for another login's file in /tmp.
	if file, err := os.OpenFile(filepath.Clean(path), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600); err == nil {
		_ = file.Chmod(0o666) // after an error, other logins go on without the lock
		_ = file.Close()      // nothing was written
	}
	return awaitLock(ctx, path, turnTimeout, flock.SetFlag(os.O_RDWR))
}

// slotKey returns the prefix of the slot files of a verified borrow. Slots are counted per user, or per machine if the
// borrow is for all of the machine's logins.
func (e Entry) slotKey() string {
	b := e.verifiedBorrow
	prefix := ""
	owner := fmt.Appendln(nil, b.Cluster, b.Pool, b.Product, names.Key(b.User), b.Client)
	if e.Lease.AllLogins && e.isTiedToMachine() {
		prefix = "licet." // these files are in machineDirectory, among those of other programs
		owner = fmt.Appendln(nil, b.Cluster, b.Pool, b.Lock.Fingerprint)
	}
	sum := sha256.Sum256(owner)
	return fmt.Sprintf("%s%x", prefix, sum[:8])
}

// slotKeys returns the entry's slot key, and the keys of the borrows that it has replaced.
func (e Entry) slotKeys() []string { return append([]string{e.slotKey()}, e.InheritedSlotKeys...) }

// Predecessor is a program that was already running when the user turned its ordinary lease into a borrow. A slot is
// reserved for it, so that no other program takes its place before it has switched to the borrow.
type Predecessor struct {
	// LockFileName names the file that the program keeps locked until it has switched to the borrow.
	LockFileName string `json:"lock"`
	Count        uint64 `json:"count"`
}

// reservedForPredecessor returns how many seats are reserved for the predecessor, or 0 if the caller is that program.
func (e Entry) reservedForPredecessor(caller Entry) uint64 {
	p := e.Predecessor
	if p == nil || e.isPredecessor(caller) || !isFileLocked(filepath.Join(e.store().dir, p.LockFileName)) {
		return 0
	}
	return p.Count
}

func (e Entry) isPredecessor(caller Entry) bool {
	return e.Predecessor != nil && e.Predecessor.LockFileName == filepath.Base(caller.siblingPath(".lock"))
}

// currentSharers asks the cluster which programs still share a borrow online. Without a response, it returns those that
// run here and have a home node, which may be extending their leases (rule S2).
func (r Request) currentSharers(ctx context.Context, e Entry) []uint64 {
	if r.Cluster != nil && !r.NoConnectionFile {
		ctx, cancel := roundtrip.WithBriefTimeout(ctx, optionalQueryTimeout)
		defer cancel()
		borrow, err := r.Cluster.client.Lease(ctx, e.Lease.ID, client.WithHandle(e.Lease.Handle), client.Stale())
		if err == nil {
			return sharersOf(borrow.Value)
		}
	}
	hasStopped := func(lease uint64) bool { return !e.store().marks().IsRunning(e.Lease.Product, lease) }
	return slices.DeleteFunc(slices.Clone(sharersOf(e.Lease)), hasStopped)
}

func sharersOf(borrow apiv1.Lease) []uint64 {
	if borrow.SharedWith == nil {
		return nil
	}
	return *borrow.SharedWith
}

// countUsedSeats adds up the seats of the programs on a borrow. It removes the files of programs that have died.
func countUsedSeats(dir string, keys []string) (used uint64) {
	files, _ := os.ReadDir(dir) // without a directory there are no programs
	for _, file := range files {
		parts := strings.Split(file.Name(), "-") // KEY, SEATS and RANDOM.lock
		path := filepath.Join(dir, file.Name())
		switch {
		case len(parts) != 3 || !slices.Contains(keys, parts[0]):
			// The file is not a slot of this borrow.
		case !isFileLocked(path):
			_ = os.Remove(path) // the next call tries again
		default:
			n, _ := strconv.ParseUint(parts[1], 10, 32) // a file that acquireSlot didn't create counts as 0
			used += n
		}
	}
	return used
}

func isFileLocked(path string) bool {
	lock := flock.New(path, flock.SetFlag(os.O_RDWR))
	locked, err := lock.TryLock()
	_ = lock.Close() // the lock was only a probe
	return !locked && err == nil
}

// borrowFullError says that other programs use all of a borrow.
type borrowFullError struct{ capacity uint64 }

func (e borrowFullError) Error() string {
	return "it is in use, and covers " + humanize.Plural(e.capacity, "program") + " at a time"
}

func (borrowFullError) Is(target error) bool { return target == errBorrowBusy }

// inheritSlots makes the programs on replaced borrows count for a new one.
func (e *Entry) inheritSlots(replaced []Entry) {
	for _, old := range replaced {
		if old.verifiedBorrow != nil {
			e.InheritedSlotKeys = append(e.InheritedSlotKeys, old.slotKeys()...)
		}
	}
	slices.Sort(e.InheritedSlotKeys)
	e.InheritedSlotKeys = slices.Compact(e.InheritedSlotKeys)
}

// wasReturned is called for a borrow whose file is missing. It reports whether the borrow has really ended, by ruling
// out the other explanations.
func (s Store) wasReturned(e Entry) bool {
	if _, err := os.ReadDir(s.dir); err != nil {
		return false // the file may still be there
	}
	// If a newer borrow has replaced this one, its programs may continue, even if they can't switch to the new one.
	return !slices.ContainsFunc(s.All(), e.isReplacedBy)
}

func (e Entry) isReplacedBy(x Entry) bool {
	return e.verifiedBorrow != nil && slices.Contains(x.InheritedSlotKeys, e.slotKey()) // the key needs the token
}

// machineDirectory returns a directory in which all logins can create files. TMPDIR may be different for each.
func machineDirectory() string {
	if runtime.GOOS == "windows" {
		return cmp.Or(os.Getenv("PUBLIC"), os.TempDir())
	}
	return "/tmp"
}

// A user may start a program and borrow the same product at the same moment. Each of the two operations looks in the
// store for the other's seat, to reuse it. If the cluster has granted that seat but it isn't stored yet, the user would
// end up with two seats. A file lock per product prevents this: a checkout holds it in shared mode until its lease is
// stored, and borrowing holds it exclusively. A program that starts on a stored seat never needs the lock.

// productLockTimeout bounds the wait for a product's lock, whose holder may be suspended.
const productLockTimeout = client.DefaultTimeout

// errNewBorrow means that a checkout was given up, because the user has borrowed a seat meanwhile.
var errNewBorrow = errors.New("the user has borrowed a seat")

// checkoutWithLock asks the cluster for a seat, while it holds the product's lock in shared mode. It unlocks if the
// request fails or is queued. Otherwise the returned Seat keeps the lock until Store.Track has stored its lease.
//
// knownFiles lists the files that the store had when the caller last looked for a borrow. If a suitable borrow appears
// in any other file, the checkout fails with errNewBorrow, so that the caller can use the borrow instead.
func (s Store) checkoutWithLock(ctx context.Context, c *client.Client, r Request, knownFiles []string) (*Seat, error) {
	unlockProduct := s.lockProductShared(ctx, r)
	if s.hasNewBorrow(ctx, r, knownFiles) {
		unlockProduct()
		return nil, errNewBorrow
	}
	checkoutCtx, cancel := context.WithCancelCause(ctx)
	stopWatching := s.onChange(func() {
		// Leave the queue, or the program might wait for the very seat that its user has just borrowed.
		if s.hasNewBorrow(ctx, r, knownFiles) {
			cancel(errNewBorrow)
		}
	})
	unlockWhenQueued := []func(apiv1.Ticket){func(apiv1.Ticket) { unlockProduct() }}
	attempt := r // the watcher reads r
	attempt.onTicket = slices.Concat(unlockWhenQueued, r.onTicket)
	seat, err := s.checkout(checkoutCtx, c, attempt)
	stopWatching()
	// If only checkoutCtx has ended, the watcher above has found a borrow.
	if ctx.Err() == nil && checkoutCtx.Err() != nil {
		err = errNewBorrow // the cancellation has also released any seat that was granted at the last moment
	}
	if err != nil {
		cancel(err)
		unlockProduct()
		return nil, err
	}
	return &Seat{Seat: seat, CheckoutClient: c, unlockProduct: unlockProduct}, nil
}

// productLockPath names a lock for each product, so that one vendor's outage doesn't delay another's programs.
func (s Store) productLockPath(r Request) string {
	sum := sha256.Sum256([]byte(r.Checkout.Product))
	return filepath.Join(s.dir, fmt.Sprintf("product-%x.lock", sum[:6]))
}

// lockProductShared returns the function that unlocks the product.
func (s Store) lockProductShared(ctx context.Context, r Request) func() {
	if s.makeDirectory() != nil {
		return func() {} // nobody can borrow either
	}
	ctx, cancel := context.WithTimeout(ctx, productLockTimeout)
	defer cancel()
	lock := flock.New(s.productLockPath(r))
	_, _ = lock.TryRLockContext(ctx, lockRetryInterval) // a checkout without the lock is better than none
	return func() { _ = lock.Close() }
}

// hasNewBorrow reports whether the store has a borrow that can serve the request, and whose file is not in knownFiles.
func (s Store) hasNewBorrow(ctx context.Context, r Request, knownFiles []string) bool {
	known := func(e Entry) bool { return slices.Contains(knownFiles, filepath.Base(e.path)) }
	added := slices.DeleteFunc(s.All(), known)
	return slices.ContainsFunc(r.borrowsIn(added), func(e Entry) bool { return r.isCoveredBy(ctx, e) })
}

// onChange calls f whenever the store may have a new entry. f is not running any more once stop has returned.
func (s Store) onChange(f func()) (stop func()) {
	stopped := make(chan struct{})
	go func() {
		var seen []string
		for {
			select {
			case <-stopped:
				return
			case <-time.After(pollInterval):
			}
			if files := s.fileNames(); !slices.Equal(files, seen) {
				seen = files
				f()
			}
		}
	}()
	return func() { stopped <- struct{}{} }
}
