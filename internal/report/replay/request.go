package replay

import (
	"cmp"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// This file defines the requests for seats that reports reconstruct from the audit trail. A Demand collects them, and
// a replay runs them again with another number of seats. One wish for a seat must count only once, so repetitions are
// linked in three ways:
//
//	Ann is denied, and then                  this is recorded as
//	promptly tries again                     another attempt of the same Request
//	gives up, but comes back later           a retry: a new Request, whose retryOf is the denied one
//	asks again while she waits in the queue  a new Request, whose primary is the waiting one

// Request is one user's wish for seats. Times are Unix milliseconds, and 0 for what has not happened.
type Request struct {
	// attempt is the first attempt.
	attempt
	// laterAttempts are the attempts after the first.
	laterAttempts []attempt
	// grantedMs and releasedMs are the times of its lease. queuedMs and dequeuedMs are the times of its ticket.
	grantedMs, releasedMs, queuedMs, dequeuedMs int64
	// primary is an earlier request of the same user that was still waiting, or nil. A person with several queued
	// requests waits only once, so only the primary request counts in the results.
	primary *Request
	// servedMs is when this request, or one that has it as its primary, first got a seat.
	servedMs int64
	site     string
	// requester is who made the request. It is nil if the request predates the replay.
	requester *requester
	// previousDenied is the candidate for retryOf: the requester's previous request, if that got no seat.
	// pauseAfterDenial is the time between the two, which helps to decide whether this request is a retry.
	previousDenied   *Request
	pauseAfterDenial time.Duration
	// retryOf is the denied request that this one repeats, and wasRetried is set on the denied one. Such a chain counts
	// as one request, and gets its seats only once. It can last for a day from its first request, at retryChainStartMs.
	retryOf           *Request
	wasRetried        bool
	retryChainStartMs int64
	// SeatsInUseBefore is how many seats were checked out at the first attempt. Sessions that share a seat count
	// separately.
	SeatsInUseBefore uint64
	// seatNumbers identify the shared resources that the request got.
	seatNumbers []uint32
	// predatesStart is true if the request was already active when the events began.
	predatesStart, movedToOtherPool bool
	// isJob is true for a batch job, whose waiting keeps nobody from working.
	isJob bool
	replayState
}

// attempt is one checkout, together with the identical denied checkouts that the audit trail has compacted into the
// same entry.
type attempt struct {
	checkout *fsmpb.Checkout
	// AtMs is the time of the last checkout. The repeats came before it, intervalMs apart.
	AtMs, intervalMs, repeats int64
	// Quantity is how many of the pool's seats or units the checkout takes.
	Quantity uint64
	// denialCode says why the checkout got no seat at once. It is empty if it got one.
	denialCode refusals.Code
	wasQueued  bool
}

// requesterKey is the key that distinguishes the requests that a user can have open at the same time.
type requesterKey struct{ product, user, project, seat, job string }

func (r *Request) attemptAt(i int) *attempt {
	if i == 0 {
		return &r.attempt
	}
	return &r.laterAttempts[i-1]
}

func (r *Request) lastAttempt() *attempt { return r.attemptAt(len(r.laterAttempts)) }

// countCheckouts counts the checkouts of all attempts, including the compacted repeats.
func (r *Request) countCheckouts() (count int64) {
	for i := range len(r.laterAttempts) + 1 {
		count += 1 + r.attemptAt(i).repeats
	}
	return count
}

// leasePeriod returns when the request had its seats. from is 0 if it got none.
func (r *Request) leasePeriod() (from, to int64) {
	return r.grantedMs, cmp.Or(r.releasedMs, calc.EndOfTimeMs)
}

// endedWithoutSeat reports whether the request got no seat, and doesn't wait in a queue.
func (r *Request) endedWithoutSeat() bool {
	gotNoSeat := r.denialCode != "" && r.grantedMs == 0 && r.servedMs == 0
	return gotNoSeat && !r.movedToOtherPool && !r.isStillQueued()
}

func (r *Request) isStillQueued() bool { return r.queuedMs != 0 && r.dequeuedMs == 0 }

// gaveUp reports whether the request lacked seats, and was never repeated.
func (r *Request) gaveUp() bool {
	return r.endedWithoutSeat() && !r.wasRetried && events.IsShortage(r.denialCode)
}

// isContinuedBy reports whether the user was still waiting for this request when they made an event's checkout.
// They were if the request is still queued, or if they paused for at most maxPause before they tried again.
func (r *Request) isContinuedBy(event *events.Event, maxPause time.Duration) bool {
	if r.servedMs != 0 {
		return false
	}
	if r.isStillQueued() {
		return true
	}
	lastSeen := calc.TimeFromMs(max(r.lastAttempt().AtMs, r.dequeuedMs))
	pause := event.PauseSince(lastSeen)
	return pause <= maxPause
}

// minFarmHosts is the number of hosts from which a user must queue on one day to count as a compute farm.
const minFarmHosts = 5

// markJobs finds the requests of batch jobs, which are meant to wait: they ask to queue, and either name a job or
// come from a compute farm.
func (d *Demand) markJobs() {
	for _, request := range d.Requests {
		if checkout := request.lastAttempt().checkout; checkout.Queue {
			request.isJob = checkout.Job != "" || d.queueHosts[checkout.User].isFarm()
		}
	}
}

// ShouldCount reports whether a request counts in the results. Retries, and requests outside the report's period,
// don't. Callers store the answer in request.CountsInResults.
func (d *Demand) ShouldCount(request *Request) bool {
	personAlreadyWaits := request.primary != nil && !request.isJob
	if request.predatesStart || request.retryOf != nil || personAlreadyWaits {
		return false
	}
	return d.includesAttempt(&request.attempt)
}

// outcome says whether a person's request got a seat in time.
type outcome int

const (
	served    outcome = iota // it got a seat in time
	unserved                 // it got a seat too late, or never
	undecided                // the report ends too early to tell
)

// outcomeOf says whether a request got a seat in time, which is at most d.AllowedWait after its first attempt. servedMs
// is when it got the seat, or 0 if it got none. endMs is the end of the report.
func (d *Demand) outcomeOf(request *Request, servedMs, endMs int64) outcome {
	switch deadline := request.AtMs + d.AllowedWait.Milliseconds(); {
	case servedMs != 0 && servedMs <= deadline:
		return served
	case endMs > deadline:
		return unserved
	}
	return undecided
}

// IsTrueDenial reports whether a person's recorded request went unserved for lack of seats.
func (d *Demand) IsTrueDenial(request *Request, until time.Time) bool {
	if !request.CountsInResults || request.isJob || !events.IsShortage(request.denialCode) {
		return false
	}
	return d.outcomeOf(request, request.servedMs, until.UnixMilli()) == unserved
}
