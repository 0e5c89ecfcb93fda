package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
)

// A ticket (a queued request) that can't get its seats yet holds back the later requests that want the same seats. This
// file records which seats those are, while a queueScan goes through a pool's queue. A Claimant describes what a new or
// queued request wants. Tickets for the same product and reservation form a lane.

// scannedQueue is what a scan knows about one pool's queue: which later requests the skipped tickets hold back.
type scannedQueue struct {
	pool *Pool
	// poolFull is true if a ticket waits because the pool is full. That holds back every later request.
	poolFull bool
	// blockedLanes lists the products and reservations that the earlier tickets wait for. They hold back only requests
	// for the same seats.
	blockedLanes []productLane
	// reservationsCompete is true if a ticket waits for a seat that several reservations compete for.
	reservationsCompete bool
	// reservationsNeedingRoom has the reservations of tickets that wait for a named resource, and also need room in the
	// pool.
	reservationsNeedingRoom []string
	// limits passes over the tickets that wait because of a limit for their user or group.
	limits limitQueue
}

// productLane names a product and one of its reservations. reservation is empty for unreserved seats.
type productLane struct{ product, reservation string }

// holdsBack reports whether a claimant must wait behind earlier tickets. freeReserved is the number of free seats
// in its reservation. If those are enough, only tickets in the same lane hold it back.
func (q *scannedQueue) holdsBack(claimant Claimant, freeReserved uint64) bool {
	if claimant.reservation != "" && claimant.count <= freeReserved {
		return q.reservationsCompete ||
			slices.Contains(q.blockedLanes, productLane{claimant.product, claimant.reservation})
	}
	sameProduct := func(lane productLane) bool { return lane.product == claimant.product }
	return q.poolFull || slices.ContainsFunc(q.blockedLanes, sameProduct)
}

// blockLane holds back the later requests that want the same seats as a claimant.
func (q *scannedQueue) blockLane(claimant Claimant) {
	q.blockedLanes = append(q.blockedLanes, productLane{claimant.product, claimant.reservation})
}

// blockForShortage is like blockLane, but holds back the other products too if the whole pool is short of seats.
func (q *scannedQueue) blockForShortage(claimant Claimant, shortage *Shortage) {
	q.blockLane(claimant)
	if shortage.wholePool {
		q.poolFull = true
	}
}

// freeInReservation returns the number of free seats in the claimant's reservation, or 0 if it has none.
func (t *Tables) freeInReservation(p *Pool, claimant Claimant) uint64 {
	if claimant.reservation == "" {
		return 0
	}
	reserved := reservationNamed(p.Product(claimant.product), claimant.reservation).GetSeats()
	used := t.UseOf(p).ofProduct(claimant.product).reservedInUse.Get(claimant.reservation)
	return contracts.Excess(reserved, used)
}
