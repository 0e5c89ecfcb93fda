package desktop

import (
	"context"
	"errors"
	"os"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop/resume"
)

const (
	// pollInterval is how often a program looks for new borrows in the store.
	pollInterval = 500 * time.Millisecond
	// replacementTimeout is how long a program whose borrow has left the store waits for a process that is borrowing.
	// That process may be suspended, or borrow something else, so the wait must end.
	replacementTimeout = 2 * client.DefaultTimeout
)

// Tracker records a running program's seat in the store, and watches the store. When the user borrows the product or
// extends a borrow, it switches the seat to the new borrow without interrupting the program.
type Tracker struct {
	store   Store
	request Request
	seat    *Seat
	// returned is closed when the borrow that the seat uses was returned or is unpaid. cause then says which.
	returned chan struct{}
	cause    error

	mu sync.Mutex
	// entry is the lease or borrow that the seat uses.
	entry         Entry
	lastFileNames []string
	// lastStored is when the tracker last saw its entry in the store.
	lastStored time.Time
	stopped    bool
}

// Track starts tracking a seat. r is the request that got the seat.
func (s Store) Track(seat *Seat, r Request) *Tracker {
	t := &Tracker{store: s, request: r, seat: seat, returned: make(chan struct{}), lastStored: time.Now()}
	if lease := seat.Lease(); lease.Borrow {
		t.entry.Lease = lease // in case the store doesn't have the borrow
		for _, e := range s.borrows(r) {
			if e.borrowText() == lease.Token {
				t.entry = e
			}
		}
	}
	seat.BeforeLoss(t.switchToBorrowBeforeLoss)
	t.syncWithStore()
	seat.releaseProductLock() // the lease is in the store now, so other processes may borrow the product
	go func() {
		for {
			select {
			case <-time.After(pollInterval):
				t.syncWithStore()
			case <-seat.Lost():
				return
			}
		}
	}()
	return t
}

// ErrReturned is why a program must stop using a borrow that has left the store.
var ErrReturned = errors.New("the seat was returned, moved or ended")

// Returned returns a channel that is closed when the seat's borrow was returned or is no longer paid for, and no other
// has taken its place.
func (t *Tracker) Returned() <-chan struct{} { return t.returned }

// Cause returns ErrReturned, or else why the borrow is unpaid. Call it only after Returned is closed.
func (t *Tracker) Cause() error { return t.cause }

// WasReturned reports whether Returned is closed.
func (t *Tracker) WasReturned() bool {
	select {
	case <-t.returned:
		return true
	default:
		return false
	}
}

// Stop ends the tracking, and removes an ordinary lease from the store. releaseErr is the error of the check-in or the
// last renewal. If it shows that the cluster may still have the lease, the entry stays, as if its process had died. A
// borrow always stays. Further calls do nothing.
func (t *Tracker) Stop(releaseErr error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	clusterMayHaveLease := releaseErr != nil && !isLeaseGone(releaseErr)
	switch {
	case t.stopped || t.entry.Lease.Borrow:
		// There is nothing to remove.
	case clusterMayHaveLease && t.entry.CanSwitchToBorrow:
		t.entry.unlock() // the entry now counts as abandoned
	default:
		t.entry.Remove()
	}
	t.stopped = true
}

// syncWithStore saves the seat's lease if it is new, and reacts to borrows that have appeared or disappeared.
func (t *Tracker) syncWithStore() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped || t.WasReturned() {
		return
	}
	// Compare paths rather than ids, because after a restore a new lease may have the id of the old one.
	if lease := t.seat.Lease(); !t.entry.Lease.Borrow && t.store.pathOf(lease) != t.store.pathOf(t.entry.Lease) {
		t.storeNewLease(lease)
	}
	t.reactToBorrowChanges()
}

// storeNewLease replaces the tracker's entry with one for a new lease. The caller holds t.mu.
func (t *Tracker) storeNewLease(lease apiv1.Lease) {
	t.entry.Remove()
	for _, e := range t.store.borrows(t.request) {
		if e.Lease.Ends.Before(lease.Since) {
			// The borrow has expired by the cluster's clock, so error messages need not mention it any more.
			e.Remove()
		}
	}
	if lease.Riding {
		for _, e := range t.store.productEntries(t.request) {
			if !e.Lease.Borrow && resume.SameLease(e.Lease.Handle, lease.Handle) {
				e.Remove() // the entry of the program whose lease this one has resumed
			}
		}
	}
	// A job with shared resources never switches to a borrow, which could be returned while the job runs. It gets no
	// lock file either, because it may outlive this process, so the next job must wait until the lease expires.
	isJobWithResources := !t.request.ForApplication && lease.SeatNumbers != nil
	t.entry = Entry{
		Lease:              lease,
		Vendor:             t.request.Checkout.Vendor,
		MachineDigest:      t.request.machineDigest(lease),
		CanSwitchToBorrow:  !isJobWithResources,
		ProgramReleaseDate: t.request.Checkout.Released,
		Groups:             t.request.Checkout.Groups,
		ForCurrentUser:     true,
	}
	if k := t.request.Cluster; k != nil {
		t.entry.Endpoints = k.client.Endpoints()
		t.entry.ClusterID = k.client.ClusterID()
		t.entry.Connection = k.client.ConnectionDigest()
	}
	_ = t.store.save(&t.entry) // the seat works without its entry
}

// reactToBorrowChanges switches to a better borrow if the store has changed. It closes t.returned if the current borrow
// was returned or is unpaid, and no other can take its place. The caller holds t.mu.
func (t *Tracker) reactToBorrowChanges() {
	// Check the entry before listing the files. An extended borrow is stored before the old one is removed, so if the
	// entry is gone, the list includes any replacement.
	borrowMissing := t.entry.Lease.Borrow && !t.entry.Exists()
	if !borrowMissing {
		t.lastStored = time.Now()
	}
	files := t.store.fileNames()
	if !borrowMissing && slices.Equal(files, t.lastFileNames) {
		return
	}
	t.lastFileNames = files
	// A missing borrow may also have been replaced by a newer one, or the directory may be unreadable.
	returned := borrowMissing && !t.awaitsReplacement() && t.store.wasReturned(t.entry)
	cause := t.whyUnpaid(borrowMissing)
	if returned {
		cause = ErrReturned
	}
	if switched := t.switchToBestBorrow(borrowMissing || cause != nil); cause != nil && !switched {
		t.cause = cause
		close(t.returned)
	}
}

// whyUnpaid returns nil unless the seat's borrow is unpaid, or has been replaced by one that is.
func (t *Tracker) whyUnpaid(borrowMissing bool) error {
	if !borrowMissing {
		return t.entry.unpaidError()
	}
	for _, e := range slices.Backward(t.store.All()) {
		if t.entry.isReplacedBy(e) {
			return e.unpaidError()
		}
	}
	return nil
}

// awaitsReplacement reports whether a process is borrowing, and may be about to replace the missing borrow.
func (t *Tracker) awaitsReplacement() bool {
	return time.Since(t.lastStored) < replacementTimeout && isFileLocked(t.store.borrowingLockPath())
}

// switchToBestBorrow switches the seat to the newest suitable borrow, unless its current borrow lasts as long.
// mustSwitch means that the current borrow has left the store, or is unpaid. It reports whether it has switched.
func (t *Tracker) switchToBestBorrow(mustSwitch bool) bool {
	current := t.entry.Lease
	if !current.Borrow && !t.entry.CanSwitchToBorrow {
		return false
	}
	for _, e := range t.store.borrows(t.request) { // the newest first
		isBetter := !current.Borrow || mustSwitch || e.Lease.Ends.After(current.Ends)
		if !isBetter || e.IsUnpaid() || !t.isCompatible(e) || !t.switchToBorrow(e) {
			continue
		}
		if !current.Borrow {
			t.entry.Remove()
		}
		t.entry = e
		return true
	}
	return false
}

// isCompatible reports whether a borrow has the same vendor and shared resources as the seat's current lease.
func (t *Tracker) isCompatible(e Entry) bool {
	current := t.entry.Lease
	if !reflect.DeepEqual(e.Lease.SeatNumbers, current.SeatNumbers) {
		return false
	}
	borrowedMeanwhile := !current.Borrow && e.Lease.Since.After(current.Since)
	if borrowedMeanwhile && !e.isPredecessor(t.entry) && !t.request.hasHostNameOf(e) {
		return false // a clone that shares the directory has borrowed the seat for its own programs
	}
	if e.Lease.Pool == current.Pool {
		return true
	}
	// In another pool, the same seat numbers would mean other resources.
	return t.request.isKnownToMatchVendor(e) && current.SeatNumbers == nil
}

// switchToBorrow switches the seat to a borrow, if the borrow covers the request and has room for the program.
func (t *Tracker) switchToBorrow(e Entry) bool {
	currentSlot := t.seat.slot.Load()
	// Pass the entry and slot used so far, so that the program's own seats don't count against it.
	next, err := e.acquireSlot(t.seat.Context(), t.request.Checkout.Count, t.entry, currentSlot)
	if err != nil {
		return false
	}
	isNewSlot := next != currentSlot // acquireSlot returns the current slot if that counts for this borrow too
	if err := t.seat.UseBorrow(t.request.verifier(e), e.borrowText()); err != nil {
		if isNewSlot {
			next.release()
		}
		return false
	}
	previous := t.seat.slot.Swap(next)
	if isNewSlot {
		previous.release()
	}
	return true
}

// fileNames returns the names in the store, which change with each new entry.
func (s Store) fileNames() (names []string) {
	files, _ := os.ReadDir(s.dir) // without a directory there are no seats
	for _, file := range files {
		names = append(names, file.Name())
	}
	return names
}

// switchToBorrowBeforeLoss runs when the cluster reports that the seat's lease has ended. Ann's borrow may have
// replaced the lease without having reached the store yet. The seat waits for this function until ctx is done, and is
// not lost if either call of syncWithStore switches it to a borrow.
func (t *Tracker) switchToBorrowBeforeLoss(ctx context.Context) {
	// Another process may be borrowing right now. Take its lock only to wait until it has finished.
	unlock := t.store.lockBorrowing(ctx)
	unlock()
	t.mu.Lock()
	t.lastFileNames = nil // look at all borrows again, because one that was full may have room by now
	canSwitch := t.entry.CanSwitchToBorrow
	t.mu.Unlock()
	t.syncWithStore()
	// Recovery is only for a borrow that never reached the store. If one is stored, syncWithStore has just considered
	// it.
	stored := slices.DeleteFunc(t.store.borrows(t.request), Entry.isOver)
	if !canSwitch || t.seat.CheckoutClient == nil || len(stored) > 0 {
		return
	}
	// The process that borrowed may have died, or lost the response, so ask the cluster for the borrow.
	if recovered, _ := t.store.recoverBorrow(ctx, t.seat.CheckoutClient, t.request, t.seat.Lease().ID); recovered {
		t.syncWithStore()
	}
}
