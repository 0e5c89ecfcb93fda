package replay

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// This file replays the recorded demand for a pool with a different number of seats, to find out who would have waited.
//
// A Request is one user's wish for seats. Suppose that Ann's program is denied at 9:00, 9:01 and 9:02, and gets a seat
// at 9:03. These four checkouts are one Request with two attempts, because identical denials that share an audit entry
// form one attempt. With a seat more, the replay may grant the first checkout, and never sends the rest.
//
// Separate Requests of a user can be linked too:
//
//	retryOf  an earlier request that was denied, and that this one repeats; only one of them gets seats
//	primary  an earlier request that was still waiting; both may get seats, but the user's wait counts once
//
// A Request has both what really happened (such as grantedMs), and what happens in the current replay (such as
// replayGrantedMs). Points in time are Unix milliseconds.

// ErrNoPool means that the audit trail does not contain the pool's definition.
var ErrNoPool = errors.New("the audit trail does not contain the pool's definition")

// requestsPerStep is the number of requests between two calls of Demand.PauseOrStop.
const requestsPerStep = 1024

// WhatIf replays the demand up to a time. The pool has its latest definition throughout, plus extraSeats, which may be
// negative.
func (d *Demand) WhatIf(extraSeats int64, until time.Time) (Scenario, error) {
	return d.Simulate(extraSeats, until, d.AllowsFastReplay())
}

// Simulate is like WhatIf, but lets the caller choose the fast allocator, which ignores the pool's rules.
func (d *Demand) Simulate(extraSeats int64, until time.Time, fast bool) (Scenario, error) {
	if err := d.finalise(); err != nil {
		return Scenario{}, err
	}
	if d.Definition == nil {
		return Scenario{}, ErrNoPool
	}
	size := int64(d.CurrentSeats()) + extraSeats //nolint:gosec // G115: a quantity is far below 2^63
	if size < 1 {
		return Scenario{}, fmt.Errorf("a change of %+d would leave none of the %d seats", extraSeats, d.CurrentSeats())
	}
	run := &simulation{
		Demand:   d,
		Scenario: Scenario{SeatChange: extraSeats, Size: uint64(size)},
		untilMs:  until.UnixMilli(),
	}
	if len(d.Requests) == 0 {
		return run.Scenario, nil
	}
	run.nowMs = d.Requests[0].AtMs
	if fast {
		run.allocator = newFastAllocator(d.resizedPool(run.Size))
	} else {
		run.allocator = newStateAllocator(run, d.resizedPool(run.Size))
	}
	run.replayRequests()
	run.sumResults()
	return run.Scenario, run.err
}

// simulation is one replay. It sends the recorded requests to an allocator in order of time, and sums up the results
// in a Scenario.
type simulation struct {
	*Demand
	Scenario
	allocator allocator
	// releases schedules everything that can free seats, and retries schedules the denied requests that will try
	// again.
	releases, retries schedule
	nowMs, untilMs    int64
	seatsHeld         uint64
	lastShortageDay   int64
	err               error
}

// replayState is what a replay needs to know about a request, beyond what was recorded.
type replayState struct {
	// holdMs is how long the request keeps its seats, or 0 if it keeps them until the end.
	holdMs int64
	// assumedRetryPauseMs is for a request that really got a seat, but is denied in the replay. The audit trail can't
	// show what its user would have done, so the replay assumes retries at this interval, or none if it is 0.
	assumedRetryPauseMs int64
	CountsInResults     bool
	progress
}

// progress is how far a request has come in the current replay. Each time is 0 until the event has happened.
type progress struct {
	// attemptIndex is the current attempt, and checkoutsSent is how many of its checkouts are done.
	attemptIndex, checkoutsSent int64
	// firstDenial is why it got no seat at first.
	firstDenial refusals.Code
	// A request ends when it gives up or checks in.
	replayQueuedMs, replayGrantedMs, replayEndedMs int64
	// If a user waits with several requests at once, the earliest is the primary request. Its replayServedMs is when
	// any of them first got seats.
	replayServedMs int64
	// seatsWanted is how many seats or units its latest checkout takes.
	leaseOrTicketID, seatsWanted uint64
}

// allocator decides who gets seats in a replay.
type allocator interface {
	// checkOut returns why a request gets no seats at once, or "" if it does, and whether it was queued instead.
	checkOut(request *Request, checkout *fsmpb.Checkout) (reason refusals.Code, queued bool)
	// release checks in a request's seats, or gives up its ticket. Seats may then linger: the pool keeps them for the
	// same user for a while. With nil, release frees the seats whose linger time is over.
	release(request *Request)
	// serveNext gives seats to the next ticket that can have them. It returns nil if there is none.
	serveNext() *Request
}

// dependsOnUsage reports whether a checkout with this result could have ended differently with other seats in use. A
// replay decides only such checkouts again.
func dependsOnUsage(code refusals.Code) bool {
	return code == "" || code == refusals.PoolFull || code.Is(refusals.Scarce) ||
		code == refusals.LimitReached || code == refusals.SeatInUse || code == refusals.SeatOutOfService
}

// replayRequests starts each request at its recorded time, and then runs on to the end of the replay.
func (s *simulation) replayRequests() {
	for i, request := range s.Requests {
		s.advanceTo(request.AtMs)
		if i%requestsPerStep == 0 && s.PauseOrStop != nil {
			s.err = cmp.Or(s.err, s.PauseOrStop())
		}
		request.progress = progress{}
		if request.retryOf != nil && request.retryOf.replayGrantedMs != 0 {
			// The earlier request succeeded in this replay, so its retry never happens.
			request.replayGrantedMs = request.retryOf.replayGrantedMs
			continue
		}
		s.tryCheckout(request)
	}
	s.advanceTo(s.untilMs)
}

// advanceTo runs the releases and retries that are due by a time. At the same moment, releases come first.
func (s *simulation) advanceTo(at int64) {
	for s.err == nil && min(s.releases.nextTime(), s.retries.nextTime()) <= at {
		s.nowMs = max(s.nowMs, min(s.releases.nextTime(), s.retries.nextTime()))
		if s.retries.nextTime() < s.releases.nextTime() {
			s.tryCheckout(s.retries.pop().request)
		} else {
			s.release(s.releases.pop())
		}
	}
	s.nowMs = max(s.nowMs, at)
}

// release ends a lease, a wait in the queue or a linger time, and gives the freed seats to the queue.
func (s *simulation) release(entry scheduled) {
	request := entry.request
	switch {
	case request == nil:
		// A linger time has ended, which concerns only the allocator.
	case request.replayEndedMs != 0:
		return // the request has already given up or checked in
	case request.replayGrantedMs == 0:
		request.replayEndedMs = s.nowMs // the user gives up waiting
	case request.leaseEndsAt(entry.at):
		s.endLease(request)
	default:
		return // the entry is for giving up in the queue, but the request has got its seats since
	}
	s.allocator.release(request)
	s.serveQueue()
}

// endLease notes that a request has checked in its seats, and schedules the end of their linger time.
func (s *simulation) endLease(request *Request) {
	s.seatsHeld -= request.seatsWanted
	request.replayEndedMs = s.nowMs
	if lingerSeconds := s.Definition.Pool.Linger; lingerSeconds > 0 {
		s.releases.push(s.nowMs+1000*int64(lingerSeconds), nil)
	}
}

func (s *simulation) serveQueue() {
	for request := s.allocator.serveNext(); request != nil; request = s.allocator.serveNext() {
		s.startLease(request)
	}
}

// startLease notes that a request has got its seats, and schedules their release.
func (s *simulation) startLease(request *Request) {
	s.seatsHeld += request.seatsWanted
	s.peakSeats = max(s.peakSeats, s.seatsHeld)
	request.replayGrantedMs = s.nowMs
	primary := cmp.Or(request.primary, request) // a request without a primary is its own
	if primary.replayServedMs == 0 {
		primary.replayServedMs = s.nowMs
	}
	if request.holdMs > 0 {
		s.releases.push(s.nowMs+request.holdMs, request)
	}
}

// tryCheckout sends one checkout of a request's current attempt. nextAttempt only looks that attempt up; after a
// denial, scheduleRetry moves on.
func (s *simulation) tryCheckout(request *Request) {
	attempt, _ := request.nextAttempt()
	// The recorded result stands, unless the number of seats could have changed it.
	code := attempt.denialCode
	queued := false
	request.seatsWanted = attempt.Quantity
	if attempt.wasQueued || dependsOnUsage(code) {
		code, queued = s.allocator.checkOut(request, attempt.checkout)
	}
	if request.firstDenial == "" {
		request.firstDenial = code
	}
	switch {
	case queued:
		request.replayQueuedMs = s.nowMs
		reallyGaveUp := request.grantedMs == 0 && request.dequeuedMs != 0
		if reallyGaveUp {
			// The user gives up after the same time in the replay.
			recordedWaitMs := max(request.dequeuedMs-request.queuedMs, 1)
			s.releases.push(s.nowMs+recordedWaitMs, request)
		}
	case code == "":
		s.startLease(request)
	default:
		s.scheduleRetry(request, dependsOnUsage(code))
	}
	s.serveQueue()
}

// leaseEndsAt reports whether a request that has its seats is due to check them in at exactly this time.
func (r *Request) leaseEndsAt(at int64) bool {
	return r.holdMs != 0 && at == r.replayGrantedMs+r.holdMs
}
