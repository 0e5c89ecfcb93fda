package replay

import (
	"maps"
	"time"

	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// A user who is denied three times and then gets a seat wanted one seat, not four. So before a pool's recorded requests
// (its Demand) are replayed, this file tells retries from new work, in two steps.
//
// While the events are read, notePause counts each user's pauses between requests by class: up to 10 minutes (class 0),
// 10 to 20 minutes, and so on up to 8 hours (pauseLimits). Most prompt retries are merged into the denied Request at
// that stage.
//
// LinkRetries then judges the remaining requests. New work comes as often after a checkout as after a denial. If Ann
// comes back 20 to 40 minutes after a tenth of her checkouts, 3 such returns are expected after 30 denials:
//
//	observed  showsRetries(fallback)
//	20        true: most returns are retries
//	6         fallback: the evidence is too weak

const (
	// An attempt within promptRetryWindow of a denial is always a retry. One within likelyRetryWindow is a retry unless
	// the history shows otherwise.
	promptRetryWindow, likelyRetryWindow = 10 * time.Minute, time.Hour
	// spareRequesters is how many requesters a Demand remembers, in addition to two for each stored request.
	spareRequesters = 100_000
)

// LinkRetries finds the requests that only repeat an earlier one. A requester with little history is assumed to
// behave like the others.
func (d *Demand) LinkRetries() {
	var overall [len(pauseLimits)]retryEvidence
	for _, history := range d.requesters {
		for class := range overall {
			evidence := history.retryEvidence(class)
			overall[class].observed += evidence.observed
			overall[class].expected += evidence.expected
		}
	}
	for _, request := range d.Requests {
		request.retryOf = nil
		request.wasRetried = false
		request.retryChainStartMs = request.AtMs
		class := pauseClass(request.pauseAfterDenial)
		pauseTooLong := class == len(pauseLimits)
		if request.previousDenied == nil || pauseTooLong || !request.mayBeRetryOf(request.previousDenied) {
			continue
		}
		// The requester's own history decides. If that is unclear, everybody's history does, and then the default.
		retryByDefault := request.pauseAfterDenial <= likelyRetryWindow
		othersRetry := overall[class].showsRetries(retryByDefault)
		isPrompt := class == 0
		if isPrompt || request.requester.retryEvidence(class).showsRetries(othersRetry) {
			request.markAsRetryOf(request.previousDenied)
		}
	}
}

func (r *Request) markAsRetryOf(earlier *Request) {
	r.retryOf = earlier
	r.retryChainStartMs = earlier.retryChainStartMs
	earlier.wasRetried = true
}

// mayBeRetryOf reports whether r can be linked to an earlier request. A chain of retries ends after a day, or an hourly
// script that never gets a seat would count only once. If only one of two denials was for lack of seats, they stay
// apart, because linking them would hide one of the reasons.
func (r *Request) mayBeRetryOf(earlier *Request) bool {
	inTime := earlier.AtMs <= r.AtMs && r.AtMs-earlier.retryChainStartMs < calc.Day.Milliseconds()
	// A request that predates the recorded events has no known pause. A queued batch job counts as work of its own.
	if !inTime || r.predatesStart || r.isJob {
		return false
	}
	return r.gotSeatAtOnce() || events.IsShortage(r.denialCode) == events.IsShortage(earlier.denialCode)
}

func (r *Request) gotSeatAtOnce() bool {
	return r.denialCode == ""
}

// requester records how long one user of a product pauses after denials and after checkouts.
type requester struct {
	// openRequest is the request to which a prompt retry is added as another attempt. latestRequest is the user's last
	// request, or nil if the Demand didn't store it.
	openRequest, latestRequest             *Request
	lastAttemptMs                          int64
	pausesAfterDenial, pausesAfterCheckout pauseCounts
	// These two counts show whether the user runs several programs at once. LinkRetries doesn't use them.
	// overlappingRequests counts the requests made while the previous one still had its seats, and parallelStarts those
	// of them that came within promptRetryWindow.
	overlappingRequests, parallelStarts int32
}

// findOrAddRequester finds or adds the history of whoever made an event's request.
func (d *Demand) findOrAddRequester(event *events.Event) *requester {
	history := d.requesters[d.requesterKeyOf(event)]
	if history == nil {
		if len(d.requesters) > 2*len(d.Requests)+spareRequesters {
			// Limit the memory by forgetting everybody who has no open request.
			maps.DeleteFunc(d.requesters, func(_ requesterKey, h *requester) bool { return h.openRequest == nil })
		}
		history = new(requester)
		d.requesters[d.requesterKeyOf(event)] = history
	}
	return history
}

// notePause counts the pause before a new request. If the previous request ended without a seat, it returns that
// request and the pause, which become the new request's previousDenied and pauseAfterDenial.
func (r *requester) notePause(event *events.Event) (denied *Request, pause time.Duration) {
	previous := r.latestRequest
	if previous != nil && previous.endedWithoutSeat() {
		failedAtMs := max(r.lastAttemptMs, previous.dequeuedMs) // a queued request fails when it leaves the queue
		pause = event.PauseSince(calc.TimeFromMs(failedAtMs))
		r.pausesAfterDenial.add(pause)
		return previous, pause
	}
	pause = event.PauseSince(calc.TimeFromMs(r.lastAttemptMs))
	r.pausesAfterCheckout.add(pause)
	if previous != nil && previous.releasedMs == 0 { // the previous request still has its seats
		r.overlappingRequests++
		if pause <= promptRetryWindow {
			r.parallelStarts++
		}
	}
	return nil, 0
}

// isFrequent reports whether overlappingRequests or parallelStarts, passed as times, exceeds a fifth of the requester's
// checkouts.
func (r *requester) isFrequent(times int32) bool {
	checkouts := r.pausesAfterCheckout[0] // element i counts the pauses of class i or above, so this is the total
	return 5*times > checkouts
}
