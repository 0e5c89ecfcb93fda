package desktop

import (
	"errors"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// A running program's seat is based either on an ordinary lease, which it renews with the cluster, or on a borrow,
// which is a lease for offline use. The store is a directory on this machine with a file (an Entry) for each lease and
// borrow. Other processes add and remove borrows there.

// pollInterval is how often a program looks for new borrows in the store.
const pollInterval = 500 * time.Millisecond

// Tracker records a running program's seat in the store, and watches the store. When the user borrows the product or
// extends a borrow, it switches the seat to the new borrow without interrupting the program.
type Tracker struct {
	store   Store
	request Request
	seat    *Seat
	// returned is closed when the borrow that the seat uses was returned.
	returned chan struct{}

	mu sync.Mutex
	// entry is the lease or borrow that the seat uses.
	entry         Entry
	lastFileNames []string
	stopped       bool
}

// Track starts tracking a seat. r is the request that got the seat.
func (s Store) Track(seat *Seat, r Request) *Tracker {
	t := &Tracker{store: s, request: r, seat: seat, returned: make(chan struct{})}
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
	go t.pollUntilSeatIsLost()
	return t
}

// pollUntilSeatIsLost checks the store every pollInterval.
func (t *Tracker) pollUntilSeatIsLost() {
	for {
		select {
		case <-time.After(pollInterval):
			t.syncWithStore()
		case <-t.seat.Lost():
			return
		}
	}
}

// ErrReturned is why a program must stop using a borrow that has left the store.
var ErrReturned = errors.New("the seat was returned, moved or ended")

// Returned returns a channel that is closed when the seat's borrow was returned, and no other has taken its place.
func (t *Tracker) Returned() <-chan struct{} { return t.returned }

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
	hasLockFile := t.entry.CanSwitchToBorrow // storeNewLease gives only these entries one
	switch {
	case t.stopped || t.entry.Lease.Borrow:
		// There is nothing to remove.
	case clusterMayHaveLease && hasLockFile:
		// An entry whose file is unlocked counts as abandoned.
		t.entry.unlock()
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
	hasResources := lease.SeatNumbers != nil // the numbers identify shared resources, such as test rigs
	// A job of `licet run` with resources never switches to a borrow, which could be returned while the job runs.
	isJobWithResources := !t.request.ForApplication && hasResources
	t.entry = Entry{
		Endpoints:          t.request.Endpoints,
		Lease:              lease,
		Vendor:             t.request.Checkout.Vendor,
		MachineDigest:      t.request.machineDigest(lease.Handle),
		CanSwitchToBorrow:  !isJobWithResources,
		ProgramReleaseDate: t.request.Checkout.Released,
		Groups:             t.request.Checkout.Groups,
		ForCurrentUser:     true,
	}
	// A lock file lets others see that this process has died. A job with resources gets none, because it may outlive
	// this process, so the next job must wait until the lease expires.
	withLock := !isJobWithResources
	_ = t.store.save(&t.entry, withLock) // the seat works without its entry
}
