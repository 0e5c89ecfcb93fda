package desktop

import (
	"os"
	"sync/atomic"

	"github.com/gofrs/flock"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// A seat comes from the cluster, or from the store: a local directory of borrows, which this machine may use offline. A
// borrow can include shared resources, such as test rigs. A job holds a lock file for each resource that it uses.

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
	// resources are the shared resources of a borrow that the job or the application has to itself.
	resources     []apiv1.LentSeat
	resourceLocks []*flock.Flock
	// slot is this program's place in a borrow that only a limited number of programs may use at once, or nil.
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
