package desktop

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gofrs/flock"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop/rig"
)

// The cluster can't keep the jobs on a borrow apart, so each shared resource has a lock in the store. The
// lock belongs to the resource and not to the entry, because a borrow may be extended while a job runs.

// AfterKill is how long a job may outlive a `run` that was killed.
const AfterKill = 11 * time.Second

var errBusy = errors.New("another job is using it")

// Seat is the seat of a job or an application.
type Seat struct {
	*client.Seat
	// From is the client that has checked the seat out. It is nil for a seat from the store.
	From *client.Client
	// unlockProduct is set if borrows wait for the seat's lease to be stored.
	unlockProduct func()
	// justBorrowed is true if Activate has borrowed the seat, which then needs no extension yet.
	justBorrowed bool
	// resources are the shared resources of a borrow that the job or the application has to itself.
	resources []apiv1.LentSeat
	locks     []*flock.Flock
	// slot is its part of a borrow that limits its programs, or nil.
	slot atomic.Pointer[programSlot]
}

// Lease also returns the shared resources of a borrow, which its token doesn't list.
func (s *Seat) Lease() apiv1.Lease {
	l := s.Seat.Lease()
	if s.resources != nil {
		var numbers []uint32
		for _, x := range s.resources {
			numbers = append(numbers, x.Number)
		}
		l.Count = uint64(len(numbers))
		l.SeatNumbers = &numbers
		l.OwnSeats = &s.resources
	}
	return l
}

func (s *Seat) allowBorrows() {
	if s.unlockProduct != nil {
		s.unlockProduct()
	}
}

// Close also lets the next job have the seats of a borrow.
func (s *Seat) Close() error {
	defer s.allowBorrows()
	for _, lock := range s.locks {
		_ = os.Remove(usedMarkerPath(lock)) // else the next job starts later
	}
	unlockAll(s.locks)
	s.locks = nil // a second call must leave the next job's files alone
	s.slot.Swap(nil).release()
	return s.Seat.Close()
}

// usedMarkerPath names a file that stays if the holder of a lock is killed.
func usedMarkerPath(lock *flock.Flock) string { return lock.Path() + ".used" }

func unlockAll(locks []*flock.Flock) {
	for _, lock := range locks {
		_ = lock.Close()
	}
}

// lockResources locks so many of a borrow's seats, all or none. Without locks in the file system, all count as free.
func (e Entry) lockResources(candidates []apiv1.LentSeat, count uint64) (rigs []apiv1.LentSeat, locks []*flock.Flock) {
	for _, x := range candidates {
		lock := flock.New(filepath.Join(filepath.Dir(e.path), fmt.Sprintf("seat-%d-of-%s.lock", x.Number, e.Lease.Pool)))
		if locked, err := lock.TryLock(); locked || err != nil {
			rigs = append(rigs, x)
			locks = append(locks, lock)
			if uint64(len(rigs)) == count {
				return rigs, locks
			}
		}
	}
	unlockAll(locks)
	return nil, nil
}

// ReturnBorrow checks the entry's borrow in, unless a job is running on one of its shared resources.
func (e Entry) ReturnBorrow(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
	all := rig.Of(e.Lease)
	rigs, locks := e.lockResources(all, uint64(len(all)))
	defer unlockAll(locks)
	if len(rigs) < len(all) {
		return nil, &client.Error{
			Code: apiv1.CodeSeatInUse, Status: http.StatusConflict,
			Detail: "A job is using your borrowed seat of " + e.Lease.Product + ".",
			Next:   "Return the seat when the job has finished.",
		}
	}
	return c.ReturnBorrow(ctx, e.Lease.Token)
}

// resourcesFor returns the shared resources of an entry that a request could use.
func (r Request) resourcesFor(e Entry) []apiv1.LentSeat {
	return slices.DeleteFunc(slices.Clone(rig.Of(e.Lease)), func(x apiv1.LentSeat) bool {
		return r.Ask.Seat != "" && r.Ask.Seat != x.Name && r.Ask.Seat != fmt.Sprint(x.Number)
	})
}

// acquireResources gives a job exclusive use of a borrow's shared resources. The error says why they are unavailable.
func (r Request) acquireResources(ctx context.Context, c *client.Client, e Entry, seat *Seat) error {
	count := max(r.Ask.Count, 1)
	// This first try spares the cluster the questions of a job that waits.
	_, locks := e.lockResources(r.resourcesFor(e), count)
	unlockAll(locks)
	if locks == nil {
		return errBusy
	}
	usable, err := e.filterInService(ctx, c, r.resourcesFor(e))
	if uint64(len(usable)) < count {
		return err
	}
	rigs, locks := e.lockResources(usable, count)
	if rigs == nil {
		return errBusy
	}
	if slices.ContainsFunc(locks, func(lock *flock.Flock) bool { _, err := os.Stat(usedMarkerPath(lock)); return err == nil }) {
		if r.Waits != nil {
			r.Waits()
		}
		if !pause(ctx, AfterKill) {
			unlockAll(locks)
			return ctx.Err()
		}
	}
	for _, lock := range locks {
		_ = os.WriteFile(usedMarkerPath(lock), nil, 0o600) // it matters only after a kill
	}
	seat.resources = rigs
	seat.locks = locks
	return nil
}

// filterInService drops the seats that the cluster has taken from a borrow, if it answers. The error says why.
func (e Entry) filterInService(ctx context.Context, c *client.Client, rigs []apiv1.LentSeat) (_ []apiv1.LentSeat, reason error) {
	if c == nil {
		return rigs, nil
	}
	ctx, cancel := context.WithTimeout(ctx, briefTimeout)
	defer cancel()
	switch e.Confirm(ctx, c) {
	case apiv1.BorrowStateEnded, stateMissing:
		e.Remove()
		return nil, errors.New("it is no longer valid on the license server")
	case apiv1.BorrowStateUncounted:
		return nil, errors.New("the license server has no record of it, and may have granted it to somebody else")
	default:
	}
	if a, err := c.Pool(ctx, e.Lease.Pool); err == nil {
		for _, x := range a.Value.Definition.Seats {
			i := slices.IndexFunc(rigs, func(y apiv1.LentSeat) bool { return y.Number == x.Number })
			if i >= 0 && x.OutOfService != nil && *x.OutOfService != "" {
				rigs, reason = slices.Delete(rigs, i, i+1), errors.New("it is out of service: "+*x.OutOfService)
			}
		}
	}
	return rigs, reason
}

// pause reports whether the time has passed before the context ended.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
