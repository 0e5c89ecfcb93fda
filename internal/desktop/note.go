package desktop

import (
	"context"
	"errors"
	"os"
	"reflect"
	"slices"
	"sync"
	"time"
)

// pollInterval is how soon a seat that is held notices a new borrow.
const pollInterval = 500 * time.Millisecond

// Note keeps a seat that is held in the store, and moves the seat on to the user's next borrow.
type Note struct {
	store   Store
	request Request
	seat    *Seat
	gone    chan struct{}

	mu      sync.Mutex
	entry   Entry
	files   []string
	stopped bool
}

// Follow makes the Note of a seat. r is the request that got it.
func (s Store) Follow(seat *Seat, r Request) *Note {
	n := &Note{store: s, request: r, seat: seat, gone: make(chan struct{})}
	if lease := seat.Lease(); lease.Borrow {
		n.entry.Lease = lease
		for _, e := range s.borrows(r) {
			if e.borrowText() == lease.Token {
				n.entry = e
			}
		}
	}
	seat.BeforeLoss(n.findBorrow)
	n.syncWithStore()
	seat.allowBorrows()
	go func() {
		for {
			select {
			case <-time.After(pollInterval):
				n.syncWithStore()
			case <-seat.Lost():
				return
			}
		}
	}()
	return n
}

// findBorrow looks for a borrow that has replaced the seat's lease. If it finds one, ctx ends.
func (n *Note) findBorrow(ctx context.Context) {
	n.store.lockBorrowing(ctx)()
	n.mu.Lock()
	n.files = nil // a borrow that was full may have room by now
	follows := n.entry.Follows
	n.mu.Unlock()
	n.syncWithStore()
	stored := slices.DeleteFunc(n.store.borrows(n.request), Entry.hasExpired)
	if !follows || n.seat.From == nil || len(stored) > 0 {
		return
	}
	// The process that borrowed may have died, or lost the response.
	if recovered, _ := n.store.recoverBorrow(ctx, n.seat.From, n.request, n.seat.Lease().ID); recovered {
		n.syncWithStore()
	}
}

// ErrGivenBack is why a program must stop using a borrow that has left the store.
var ErrGivenBack = errors.New("the seat was returned, moved or ended")

// Gone returns a channel that is closed when the seat's borrow was returned, and no other has taken its place.
func (n *Note) Gone() <-chan struct{} { return n.gone }

// GivenBack reports whether Gone is closed.
func (n *Note) GivenBack() bool {
	select {
	case <-n.gone:
		return true
	default:
		return false
	}
}

// Stop takes the seat's lease out of the store. A borrow stays. So does a lease that the cluster may still have, as if
// its process had died: kept is the error that its return or its last renewal ended with. Further calls do nothing.
func (n *Note) Stop(releaseErr error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case n.stopped || n.entry.Lease.Borrow:
	case releaseErr != nil && !isGone(releaseErr) && n.entry.Follows:
		n.entry.unlock()
	default:
		n.entry.Remove()
	}
	n.stopped = true
}

func (n *Note) syncWithStore() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.stopped || n.GivenBack() {
		return
	}
	// After a restore, a new lease may have the number of the old one.
	if lease := n.seat.Lease(); !n.entry.Lease.Borrow && n.store.pathOf(lease) != n.store.pathOf(n.entry.Lease) {
		n.entry.Remove()
		for _, e := range n.store.borrows(n.request) {
			// By the cluster's clock it is over, so errors need not speak of it any more.
			if e.Lease.Ends.Before(lease.Since) {
				e.Remove()
			}
		}
		// A job keeps its rig as a lease, which can't be freed under it as a borrow can. It may also outlive
		// this process, and the next must not get its rig before the lease runs out.
		follows := n.request.Child || lease.SeatNumbers == nil
		n.entry = Entry{
			Endpoints: n.request.Endpoints, Lease: lease, Vendor: n.request.Ask.Vendor, Machine: n.request.machineDigest(lease.Handle),
			Follows: follows, Released: n.request.Ask.Released, Groups: n.request.Ask.Groups, Own: true,
		}
		// A seat is no worse for not being listed, so errors are dropped.
		_ = n.store.save(&n.entry, follows)
	}
	// A longer borrow is stored before the shorter one is removed.
	gone := n.entry.Lease.Borrow && !n.entry.Exists()
	if files := n.store.fileNames(); gone || !slices.Equal(files, n.files) {
		n.files = files
		givenBack := gone && n.store.wasReturned(n.entry)
		if !n.switchToBestBorrow(gone) && givenBack {
			close(n.gone)
		}
	}
}

// switchToBestBorrow has the seat use the newest borrow that serves it, unless its own borrow is as good.
func (n *Note) switchToBestBorrow(gone bool) bool {
	now := n.entry.Lease
	if !now.Borrow && !n.entry.Follows {
		return false
	}
	for _, e := range n.store.borrows(n.request) {
		if now.Borrow && !gone && !e.Lease.Ends.After(now.Ends) || !reflect.DeepEqual(e.Lease.SeatNumbers, now.SeatNumbers) ||
			e.Lease.Pool != now.Pool && (!n.request.isOfVendor(e) || now.SeatNumbers != nil) || !n.switchToBorrow(e) {
			continue
		}
		if !now.Borrow {
			n.entry.Remove()
		}
		n.entry = e
		return true
	}
	return false
}

// switchToBorrow switches the seat to a borrow, if the borrow covers the request and has room for the program.
func (n *Note) switchToBorrow(e Entry) bool {
	current := n.seat.slot.Load()
	next, err := e.acquireSlot(n.seat.Context(), n.request.Ask.Count, n.entry, current)
	if err != nil {
		return false
	}
	used := n.seat.UseBorrow(n.request.verifier(e), e.borrowText()) == nil
	spare := next
	if used {
		spare = n.seat.slot.Swap(next)
	}
	if next != current {
		spare.release()
	}
	return used
}

// fileNames returns the names in the store, which change with each new entry.
func (s Store) fileNames() (names []string) {
	files, _ := os.ReadDir(s.dir) // without a directory there are no seats
	for _, file := range files {
		names = append(names, file.Name())
	}
	return names
}
