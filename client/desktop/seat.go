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
	"syscall"
	"time"

	"github.com/gofrs/flock"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop/rig"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/system/roundtrip"
)

// Seat is the seat of a job or an application.
type Seat struct {
	*client.Seat
	// CheckoutClient is nil for a seat from the store.
	CheckoutClient *client.Client
	// unlockProduct, if set, releases a lock on the product. Other processes that want to borrow the product wait for
	// that lock, until this seat's lease is in the store.
	unlockProduct func()
	// justBorrowed is true if Activate has borrowed the seat, which then needs no extension yet.
	justBorrowed bool
	// borrowFile is the stored borrow on which the program started, if any.
	borrowFile string
	// resources are the shared resources of a borrow that the job or the application has to itself.
	resources     []apiv1.LentSeat
	resourceLocks []*flock.Flock
	// slot is nil unless the seat is from a borrow that limits its programs.
	slot atomic.Pointer[programSlot]
}

// Lease returns the seat's lease. For a borrow, it adds the shared resources, which its signed token lacks.
func (s *Seat) Lease() apiv1.Lease {
	l := s.Seat.Lease()
	if s.resources != nil {
		var numbers []uint32
		for _, resource := range s.resources {
			numbers = append(numbers, resource.Number)
		}
		l.Count = uint64(len(numbers))
		l.SeatNumbers = &numbers
		l.OwnSeats = &s.resources
	}
	return l
}

func (s *Seat) releaseProductLock() {
	if s.unlockProduct != nil {
		s.unlockProduct()
	}
}

// Close releases the seat, and lets the next job use its part of a borrow.
func (s *Seat) Close() error {
	defer s.releaseProductLock()
	for _, lock := range s.resourceLocks {
		_ = os.Remove(usedMarkerPath(lock)) // a leftover marker only delays the next job by KillGrace
	}
	unlockAll(s.resourceLocks)
	s.resourceLocks = nil      // a second call must leave the next job's files alone
	s.slot.Swap(nil).release() // release accepts a nil slot
	return s.Seat.Close()
}

// The cluster can't stop two local jobs from using the same shared resource of a borrow, so each resource has a lock
// file in the store. The lock belongs to the resource and not to the entry, because a borrow may be extended while a
// job runs.

// KillGrace is how long a job may keep running after its `licet run` process was killed.
const KillGrace = 11 * time.Second

var errBorrowBusy = errors.New("another job is using it")

// acquireResources gives a job exclusive use of a borrow's shared resources. The error says why they are unavailable.
func (r Request) acquireResources(ctx context.Context, c *client.Client, e Entry, seat *Seat) error {
	count := max(r.Checkout.Count, 1)
	// Probe the locks first, so that a waiting job doesn't query the cluster on every attempt.
	_, probes := e.lockResources(r.resourcesFor(e), count)
	unlockAll(probes)
	if probes == nil {
		return errBorrowBusy
	}
	usable, whyUnusable := e.filterInService(ctx, c, r.resourcesFor(e))
	if uint64(len(usable)) < count {
		return whyUnusable
	}
	resources, locks := e.lockResources(usable, count)
	if resources == nil {
		return errBorrowBusy
	}
	if slices.ContainsFunc(locks, hasUsedMarker) {
		// The last holder was killed, and its job may still be running.
		if r.OnBorrowBusy != nil {
			r.OnBorrowBusy()
		}
		if !pace.Sleep(ctx, KillGrace) {
			unlockAll(locks)
			return ctx.Err()
		}
	}
	for _, lock := range locks {
		_ = os.WriteFile(usedMarkerPath(lock), nil, 0o600) // it matters only after a kill
	}
	seat.resources = resources
	seat.resourceLocks = locks
	return nil
}

func (r Request) resourcesFor(e Entry) []apiv1.LentSeat {
	isUnwanted := func(resource apiv1.LentSeat) bool { return !rig.Matches(r.Checkout, resource) }
	return slices.DeleteFunc(slices.Clone(rig.ResourcesOf(e.Lease)), isUnwanted)
}

func (r Request) wantsOtherResource(e Entry) bool {
	if len(r.Checkout.Parts) > 0 {
		return true // only the cluster assigns resources to parts
	}
	return rig.Selects(r.Checkout) && uint64(len(r.resourcesFor(e))) < max(r.Checkout.Count, 1)
}

// lockResources locks count of the candidates, or none if too few are free. If the file system has no locks, all count
// as free.
func (e Entry) lockResources(candidates []apiv1.LentSeat, count uint64) ([]apiv1.LentSeat, []*flock.Flock) {
	var resources []apiv1.LentSeat
	var locks []*flock.Flock
	for _, resource := range candidates {
		name := fmt.Sprintf("seat-%d-of-%s.lock", resource.Number, e.Lease.Pool)
		lock := flock.New(filepath.Join(filepath.Dir(e.path), name))
		if locked, err := lock.TryLock(); err == nil && !locked {
			continue // another job has it
		}
		resources = append(resources, resource)
		locks = append(locks, lock)
		if uint64(len(resources)) == count {
			return resources, locks
		}
	}
	unlockAll(locks)
	return nil, nil
}

// ReturnBorrow checks the entry's borrow in, unless its token would stay in use: a job is running on one of its shared
// resources, or the entry can't be removed.
func (e Entry) ReturnBorrow(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
	// A read-only directory is an obstacle, but a full one is not.
	if err := tryCreateIn(e.store().dir); errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.EROFS) {
		return nil, &client.Error{
			Code:   CodeStorage,
			Detail: fmt.Sprintf("The borrowed seat can't be removed from this computer: %v. Nothing was changed.", err),
			Next:   "Check that your home directory is writable, and try again.",
		}
	}
	all := rig.ResourcesOf(e.Lease)
	resources, locks := e.lockResources(all, uint64(len(all)))
	defer unlockAll(locks)
	if len(resources) < len(all) {
		return nil, &client.Error{
			Code: apiv1.CodeSeatInUse, Status: http.StatusConflict,
			Detail: "A job is using your borrowed seat of " + e.Lease.Product + ".",
			Next:   "Return the seat when the job has finished.",
		}
	}
	// The predecessor can only learn from the stored borrow that its lease has ended.
	if !awaitSwitch(ctx, func() bool { return e.reservedForPredecessor(Entry{}) > 0 }) {
		return nil, &client.Error{
			Code: apiv1.CodeSeatInUse, Status: http.StatusConflict,
			Detail: "A program has not yet switched to your borrowed seat of " + e.Lease.Product + ".",
			Next:   "Close the program, or let it continue if it is suspended. Then return the seat.",
		}
	}
	return c.ReturnBorrow(ctx, e.Lease.Token)
}

// awaitSwitch gives running programs time to switch to a new borrow. It returns false if one is still pending then.
func awaitSwitch(ctx context.Context, pending func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, turnTimeout)
	defer cancel()
	for pending() {
		if !pace.Sleep(ctx, lockRetryInterval) {
			return false
		}
	}
	return true
}

// usedMarkerPath names a file that exists while a resource is in use. Unlike the lock, it stays after a kill.
func usedMarkerPath(lock *flock.Flock) string { return lock.Path() + ".used" }

func hasUsedMarker(lock *flock.Flock) bool { return fileExists(usedMarkerPath(lock)) }

func unlockAll(locks []*flock.Flock) {
	for _, lock := range locks {
		_ = lock.Close()
	}
}

// filterInService returns the resources that the cluster still allows the borrow to use. reason says why others were
// left out, so both results can be set. Without a client or a response from the cluster, all resources are usable. If
// the borrow has ended, its entry is also removed from the store.
func (e Entry) filterInService(
	ctx context.Context, c *client.Client, resources []apiv1.LentSeat,
) (usable []apiv1.LentSeat, reason error) {
	if c == nil {
		return resources, nil
	}
	ctx, cancel := roundtrip.WithBriefTimeout(ctx, optionalQueryTimeout)
	defer cancel()
	switch e.ConfirmWithCluster(ctx, c) {
	case apiv1.BorrowStateEnded:
		e.Remove()
		return nil, errors.New("it is no longer valid on the license server")
	case apiv1.BorrowStateUncounted:
		return nil, errors.New("the license server has no record of it, and may have granted it to somebody else")
	default:
		pool, err := c.Pool(ctx, e.Lease.Pool)
		if err != nil {
			return resources, nil
		}
		return dropOutOfService(resources, pool.Value)
	}
}

// dropOutOfService removes the resources that are disabled or under maintenance, and returns one of the reasons.
func dropOutOfService(resources []apiv1.LentSeat, pool apiv1.Pool) (_ []apiv1.LentSeat, reason error) {
	drop := func(why string, isOut func(apiv1.LentSeat) bool) {
		if why != "" && slices.ContainsFunc(resources, isOut) {
			resources, reason = slices.DeleteFunc(resources, isOut), errors.New("it is out of service: "+why)
		}
	}
	for _, resource := range pool.Definition.Seats {
		if resource.OutOfService != nil {
			drop(*resource.OutOfService, func(x apiv1.LentSeat) bool { return x.Number == resource.Number })
		}
	}
	for _, window := range pool.Maintenance {
		drop(window.Reason, func(x apiv1.LentSeat) bool {
			return window.InProgress && (window.WholePool || slices.Contains(window.SeatNumbers, x.Number))
		})
	}
	return resources, reason
}
