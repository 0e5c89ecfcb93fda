package run

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Jobs with several products must neither block each other for ever, nor hold idle seats for long:
//
//   - Products that can compete for the same seats form a group (see orderRequests). A job takes its groups in order,
//     like locks, and never waits for one while it holds a later one.
//   - It queues for all products of a group at once, so that its tickets are next to each other. Otherwise, each job
//     in a deep queue would get its first product, and need the whole queue to pass before it got its second.
//   - A job that gets cad after 10 minutes, and then waits for solver, keeps cad for another 10 to 30 minutes: one to
//     three times its wait so far. Then it yields: it releases cad, but stays queued for solver. When it gets solver,
//     it asks for cad again. Each round is longer than the last, so the job eventually has both at once.
//   - Within one group, job A can hold cad and wait for solver, while job B holds solver and waits for cad. No wait is
//     long enough to resolve that. So a job that has only some seats of a group yields sooner, after a time called a
//     turn. Each turn that runs out makes the next one longer.
//
// eventLoop calls one function for each event, and then requestNext if a seat is still missing. With cad and solver in
// separate groups:
//
//	event               function      cad      solver   requestNext then
//	the job begins                    -        -        asks for cad
//	cad has to queue    beginWaiting  waiting  -        does nothing
//	cad is granted      markGranted   seat     -        asks for solver
//	solver must queue   beginWaiting  seat     waiting  starts yieldTimer
//	yieldTimer fires    yieldSeats    -        waiting  does nothing, because yielded is set
//	solver is granted   markGranted   -        seat     asks for cad
//	cad is granted      markGranted   seat     seat     is not called: the job starts

const (
	firstTurnLength  = 4 * time.Second
	maxTurnLength    = 24 * time.Hour
	turnGrowthFactor = 4
	// requeueJitter spreads out the jobs that queue for a group again, so that their tickets don't interleave.
	requeueJitter = 2 * time.Second
	// fullQueueDelay is the time between two requests to a pool whose queue has no room.
	fullQueueDelay = 10 * time.Second
)

// waitState is the part of a seatSet that is reset after each wait for all of its seats.
type waitState struct {
	// waitingSince is when the job first had to wait.
	waitingSince time.Time
	// expiredTurns counts the turns that have run out. limitedByTurn is true if yieldTimer measures a turn.
	expiredTurns  int
	limitedByTurn bool
	// yieldTimer fires when the job must release its seats. The job sends no request while requestDelayTimer is
	// running. Each is nil unless it is running.
	yieldTimer, requestDelayTimer <-chan time.Time
	// yielded stops the job from asking at once for the seats that it has just released. It lasts until the job gets a
	// seat or gives up a ticket. yieldNoted is true once the user was told.
	yielded, yieldNoted bool
	// reconnectTicks is nil until an error has kept a started job from its seats. hasReconnected is true once the job
	// has switched to a new connection file.
	reconnectTicks <-chan time.Time
	hasReconnected bool
}

// hasSeat is false for a seat that is getting a new lease, for example because the job was suspended for too long.
func (req *productRequest) hasSeat() bool   { return req.seat.Load() != nil && !req.regainingLease }
func (req *productRequest) lacksSeat() bool { return !req.hasSeat() }
func (req *productRequest) isWaiting() bool { return req.waiting }

// splitAtGroup returns the requests in the same group as req, and those in later groups. The requests of a group are
// next to each other in set.requests.
func (set *seatSet) splitAtGroup(req *productRequest) (group, later []*productRequest) {
	inGroup := func(other *productRequest) bool { return other.group == req.group }
	from := slices.IndexFunc(set.requests, inGroup)
	to := from + 1
	for to < len(set.requests) && inGroup(set.requests[to]) {
		to++
	}
	return set.requests[from:to], set.requests[to:]
}

// requestNext sends the next request in the group of firstMissing, the job's first request without a seat. If there is
// none to send, the job waits. Either way, set.awaitedRequest becomes the request that the job is waiting for.
func (set *seatSet) requestNext(ctx context.Context, firstMissing *productRequest) {
	group, _ := set.splitAtGroup(firstMissing)
	lacksSeatAndTicket := func(req *productRequest) bool { return req.lacksSeat() && !req.waiting }
	next := firstMatchingRequest(group, lacksSeatAndTicket)
	mayRequest := !set.yielded && set.requestDelayTimer == nil
	if next != nil && mayRequest {
		set.awaitedRequest = next
		if next.stopGoroutine == nil { // not sent yet
			set.startRequest(ctx, next)
		}
		return
	}
	set.awaitedRequest = cmp.Or(firstMatchingRequest(set.requests, (*productRequest).isWaiting), firstMissing)
	if set.yieldTimer == nil && anyHasSeat(set.requests) {
		set.startYieldTimer(group)
	}
}

func firstMatchingRequest(requests []*productRequest, matches func(*productRequest) bool) *productRequest {
	if i := slices.IndexFunc(requests, matches); i >= 0 {
		return requests[i]
	}
	return nil
}

func anyHasSeat(requests []*productRequest) bool {
	return slices.ContainsFunc(requests, (*productRequest).hasSeat)
}

// startYieldTimer limits how long the job keeps its seats while it waits for a group.
func (set *seatSet) startYieldTimer(group []*productRequest) {
	limit := time.Since(set.waitingSince)
	turn := firstTurnLength
	for range set.expiredTurns {
		turn = min(turnGrowthFactor*turn, maxTurnLength)
	}
	set.limitedByTurn = false
	switch {
	case slices.ContainsFunc(group, func(req *productRequest) bool { return req.outOfService }):
		limit = 0 // the job waits for a resource, such as a test rig, whose repair can take long
	case anyHasSeat(group) && turn < limit:
		limit = turn
		set.limitedByTurn = true
	}
	set.yieldTimer = time.After(limit + randomDuration(2*limit)) // one to three times the limit
}

func randomDuration(limit time.Duration) time.Duration {
	return rand.N(limit + 1) //nolint:gosec // G404: it only keeps jobs out of step
}

// yieldSeats releases the job's seats when their time is up, and keeps its tickets.
func (set *seatSet) yieldSeats() {
	if !set.yieldNoted {
		set.yieldNoted = true
		set.session.Note("the job lets others use its other seats while it waits for %s, and checks them out again later",
			set.awaitedRequest.checkout.Product)
	}
	if set.limitedByTurn {
		set.expiredTurns++
	}
	for _, req := range set.requests {
		req.keptTicket = req.waiting
		if !req.waiting {
			set.release(req)
		}
	}
	set.yieldTimer = nil
	set.yielded = slices.ContainsFunc(set.requests, (*productRequest).isWaiting)
}

// beginWaiting records that a request has to wait, and releases the seats that the job must not hold meanwhile.
func (set *seatSet) beginWaiting(req *productRequest, outOfService bool) {
	if set.hasFailed() {
		return
	}
	if outOfService && !req.outOfService {
		// Make requestNext set the timer again, with the limit for a resource that is out of service.
		set.yieldTimer = nil
	}
	req.outOfService = outOfService
	if req.waiting {
		return
	}
	req.waiting = true
	if set.waitingSince.IsZero() {
		set.waitingSince = time.Now()
	}
	group, later := set.splitAtGroup(req)
	set.release(later...)
	if slices.ContainsFunc(group, func(other *productRequest) bool { return other.keptTicket }) {
		// Another request of the group kept its ticket when the job yielded, and the new ticket is far behind that one.
		// Leave the queues and join them again together, so that the tickets are next to each other.
		set.release(group...)
		set.yielded = false
		set.requestDelayTimer = time.After(randomDuration(requeueJitter))
	}
}

// markGranted records that a request has its seat, and lets the job ask for its other seats at once. keptTicket stays
// set, so that beginWaiting requeues the whole group if another of its products now has to wait.
func (set *seatSet) markGranted(req *productRequest) {
	req.hadSeat = true
	req.regainingLease = false
	req.waiting = false
	req.outOfService = false
	set.yielded = false
	set.yieldTimer, set.requestDelayTimer = nil, nil
	// Only eventLoop ends the wait, once it has confirmed all seats. So awaitedRequest must not become nil here. If a
	// seat is still missing, requestNext points it to that request.
	if set.awaitedRequest != nil {
		set.awaitedRequest = req
	}
}

// mayQueue reports whether a request may wait. A paused program does so even with --wait 0, or its work would be lost.
func (set *seatSet) mayQueue(req *productRequest) bool {
	return req.checkout.Queue || set.pausesInOutage
}

// mayRetry reports whether a denial for a full queue or a host's limit should be retried instead of failing the job.
// That is so if the job may have caused the denial itself, by yielding the seat or by queuing for other products.
func (set *seatSet) mayRetry(req *productRequest, err error) bool {
	hasOtherTickets := slices.ContainsFunc(set.requests, func(other *productRequest) bool {
		return other != req && other.waiting
	})
	switch client.CodeOf(err) {
	case apiv1.CodeQueueFull, apiv1.CodeUserQueueFull:
		return set.mayQueue(req) && (req.hadSeat || hasOtherTickets)
	case apiv1.CodeClientLimitReached:
		return hasOtherTickets
	}
	return false
}

// retryLater sends a denied request again after a pause. The pause counts as waiting, so beginWaiting releases the
// later groups. The request has no ticket, however, so release resets it to be sent again. yielded is cleared because
// there may be no ticket left whose grant would clear it.
func (set *seatSet) retryLater(req *productRequest) {
	set.beginWaiting(req, false)
	set.release(req)
	set.yielded = false
	set.requestDelayTimer = time.After(fullQueueDelay)
}

// release checks in the seats of some requests, and leaves their queues. Earlier requests go first, so that another
// job which is offered a later seat finds the earlier ones free.
func (set *seatSet) release(requests ...*productRequest) {
	for _, req := range requests {
		req.seat.Store(nil)
		if req.stopGoroutine != nil {
			req.stopGoroutine()
		}
		req.stopGoroutine = nil
		req.regainingLease = false
		req.waiting = false
		req.outOfService = false
		req.keptTicket = false
	}
	if !anyHasSeat(set.requests) {
		set.yieldTimer = nil
	}
}
