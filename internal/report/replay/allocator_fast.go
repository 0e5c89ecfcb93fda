package replay

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// fastAllocator replaces the state machine for pools in which only the number of seats matters. A recommendation
// replays a year dozens of times, which would take the state machine a minute. A test checks that both give the same
// results.
type fastAllocator struct {
	size, seatsInUse uint64
	queue            []*Request
	queueLimit       int
}

// AllowsFastReplay reports whether the pool has no rules but its size: a request gets seats exactly if enough are
// free and nobody waits.
func (d *Demand) AllowsFastReplay() bool {
	pool := d.Definition.GetPool()
	if pool == nil || d.usesNamedSeatsOrPriority {
		return false
	}
	hasRules := needsStateMachine(pool) || len(pool.Limits)+len(pool.Seats) > 0
	resizesOneOfSeveral := len(pool.Products) > 1 && d.resizedProduct() != nil
	if hasRules || resizesOneOfSeveral {
		return false
	}
	return !slices.ContainsFunc(pool.Products, func(product *fsmpb.PoolProduct) bool {
		observed := d.termsByProduct[product.Name]
		reservesSeats := len(product.Reservations) > 0 || product.LowWater > 0
		capped := product.Cap != 0 && product.Cap < pool.Size
		sharesSeats := observed != nil && (observed.model != signed.Floating || observed.terms.Seat != "")
		return reservesSeats || capped || sharesSeats
	})
}

func newFastAllocator(pool *fsmpb.Pool) *fastAllocator {
	return &fastAllocator{size: pool.Size, queueLimit: int(pool.QueueLimit)}
}

// checkOut grants, queues or denies a request. It returns why the request got no seats, or "", and whether it was
// queued.
func (a *fastAllocator) checkOut(request *Request, checkout *fsmpb.Checkout) (refusals.Code, bool) {
	if len(a.queue) == 0 && a.seatsInUse+request.seatsWanted <= a.size {
		a.seatsInUse += request.seatsWanted
		return "", false
	}
	willWait := checkout.Queue && checkout.BorrowDays == 0
	fitsPool := request.seatsWanted <= a.size
	queueHasRoom := len(a.queue) < a.queueLimit
	if !willWait || !fitsPool || !queueHasRoom {
		return refusals.PoolFull, false
	}
	a.queue = append(a.queue, request)
	return refusals.PoolFull, true
}

// release frees a request's seats, or takes it out of the queue if it has none. A nil request has no effect.
func (a *fastAllocator) release(request *Request) {
	hasSeats := request != nil && request.replayGrantedMs != 0
	if hasSeats {
		a.seatsInUse -= request.seatsWanted
	} else {
		a.queue = slices.DeleteFunc(a.queue, func(other *Request) bool { return other == request })
	}
}

// serveNext grants seats to the first request in the queue. It returns nil if there is none, or if too few seats are
// free.
func (a *fastAllocator) serveNext() (request *Request) {
	if len(a.queue) > 0 && a.seatsInUse+a.queue[0].seatsWanted <= a.size {
		request = a.queue[0]
		a.queue = a.queue[1:]
		a.seatsInUse += request.seatsWanted
	}
	return request
}
