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

// lookEvery is how soon a seat that is held notices a new borrow.
const lookEvery = 500 * time.Millisecond

// Note keeps a seat that is held in the store, and moves the seat on to the user's next borrow.
type Note struct {
	store Store
	r     Request
	seat  *Seat
	gone  chan struct{}

	mu      sync.Mutex
	entry   Entry
	files   []string
	stopped bool
}

// Follow makes the Note of a seat. r is the request that got it.
func (s Store) Follow(seat *Seat, r Request) *Note {
	n := &Note{store: s, r: r, seat: seat, gone: make(chan struct{})}
	if lease := seat.Lease(); lease.Borrow {
		n.entry.Lease = lease
		for _, e := range s.borrows(r) {
			if e.text() == lease.Token {
				n.entry = e
			}
		}
	}
	seat.BeforeLoss(n.findBorrow)
	n.look()
	seat.allowBorrows()
	go func() {
		for {
			select {
			case <-time.After(lookEvery):
				n.look()
			case <-seat.Lost():
				return
			}
		}
	}()
	return n
}

// findBorrow looks for a borrow that has replaced the seat's lease. If it finds one, ctx ends.
func (n *Note) findBorrow(ctx context.Context) {
	n.store.awaitTurn(ctx)()
	n.mu.Lock()
	n.files = nil // a borrow that was full may have room by now
	follows := n.entry.Follows
	n.mu.Unlock()
	n.look()
	stored := slices.DeleteFunc(n.store.borrows(n.r), Entry.hasExpired)
	if !follows || n.seat.From == nil || len(stored) > 0 {
		return
	}
	// The process that borrowed may have died, or lost the response.
	if recovered, _ := n.store.recoverBorrow(ctx, n.seat.From, n.r, n.seat.Lease().ID); recovered {
		n.look()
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
func (n *Note) Stop(kept error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case n.stopped || n.entry.Lease.Borrow:
	case kept != nil && !isGone(kept) && n.entry.Follows:
		n.entry.unlock()
	default:
		n.entry.Remove()
	}
	n.stopped = true
}

func (n *Note) look() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.stopped || n.GivenBack() {
		return
	}
	// After a restore, a new lease may have the number of the old one.
	if lease := n.seat.Lease(); !n.entry.Lease.Borrow && n.store.pathOf(lease) != n.store.pathOf(n.entry.Lease) {
		n.entry.Remove()
		for _, e := range n.store.borrows(n.r) {
			// By the cluster's clock it is over, so errors need not speak of it any more.
			if e.Lease.Ends.Before(lease.Since) {
				e.Remove()
			}
		}
		// A job keeps its rig as a lease, which can't be freed under it as a borrow can. It may also outlive
		// this process, and the next must not get its rig before the lease runs out.
		follows := n.r.Child || lease.SeatNumbers == nil
		n.entry = Entry{
			Endpoints: n.r.Endpoints, Lease: lease, Vendor: n.r.Ask.Vendor, Machine: n.r.seal(lease.Handle),
			Follows: follows, Released: n.r.Ask.Released, Groups: n.r.Ask.Groups, Own: true,
		}
		// A seat is no worse for not being listed, so errors are dropped.
		_ = n.store.save(&n.entry, follows)
	}
	// A longer borrow is stored before the shorter one is removed.
	gone := n.entry.Lease.Borrow && !n.entry.Exists()
	if files := n.store.files(); gone || !slices.Equal(files, n.files) {
		n.files = files
		givenBack := gone && n.store.wasGivenBack(n.entry)
		if !n.move(gone) && givenBack {
			close(n.gone)
		}
	}
}

// move has the seat use the newest borrow that serves it, unless its own borrow is as good.
func (n *Note) move(gone bool) bool {
	now := n.entry.Lease
	if !now.Borrow && !n.entry.Follows {
		return false
	}
	for _, e := range n.store.borrows(n.r) {
		if now.Borrow && !gone && !e.Lease.Ends.After(now.Ends) || !reflect.DeepEqual(e.Lease.SeatNumbers, now.SeatNumbers) ||
			e.Lease.Pool != now.Pool && (!n.r.isOfVendor(e) || now.SeatNumbers != nil) || !n.use(e) {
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

// use switches the seat to a borrow, if the borrow covers the request and has room for the program.
func (n *Note) use(e Entry) bool {
	has := n.seat.place.Load()
	next, err := e.admit(n.seat.Context(), n.r.Ask.Count, n.entry, has)
	if err != nil {
		return false
	}
	used := n.seat.UseBorrow(n.r.verifier(e), e.text()) == nil
	spare := next
	if used {
		spare = n.seat.place.Swap(next)
	}
	if next != has {
		spare.leave()
	}
	return used
}

// files returns the names in the store, which change with each new entry.
func (s Store) files() (names []string) {
	files, _ := os.ReadDir(s.dir) // without a directory there are no seats
	for _, file := range files {
		names = append(names, file.Name())
	}
	return names
}
