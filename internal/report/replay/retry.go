package replay

import (
	"math"
	"slices"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
)

// A user who is denied three times and then gets a seat wanted one seat, not four. This file tells retries from new
// work, in two steps.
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
		othersRetry := overall[class].showsRetries(request.pauseAfterDenial <= likelyRetryWindow)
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
	inTime := earlier.AtMs <= r.AtMs && r.AtMs-earlier.retryChainStartMs < core.Day.Milliseconds()
	// A request that predates the recorded events has no known pause. A queued batch job counts as work of its own.
	if !inTime || r.predatesStart || r.isJob {
		return false
	}
	return r.gotSeatAtOnce() || events.IsShortage(r.denialCode) == events.IsShortage(earlier.denialCode)
}

func (r *Request) gotSeatAtOnce() bool { return r.denialCode == "" }

// requester records how long one user of a product pauses after denials and after checkouts.
type requester struct {
	// openRequest is the request to which a prompt retry is added as another attempt. latestRequest is the user's last
	// request, or nil if the Demand didn't store it.
	openRequest, latestRequest             *Request
	lastAttemptMs                          int64
	pausesAfterDenial, pausesAfterCheckout pauseCounts
	// overlappingRequests counts the requests made while the previous one still had its seats, and parallelStarts those
	// of them that came within promptRetryWindow.
	overlappingRequests, parallelStarts int32
}

// notePause counts the pause before a new request. If the previous request ended without a seat, it returns that
// request and the pause, which become the new request's previousDenied and pauseAfterDenial.
func (r *requester) notePause(event *events.Event) (denied *Request, pause time.Duration) {
	previous := r.latestRequest
	if previous != nil && previous.endedWithoutSeat() {
		failedAtMs := max(r.lastAttemptMs, previous.dequeuedMs) // a queued request fails when it leaves the queue
		pause = event.PauseSince(core.TimeFromMs(failedAtMs))
		r.pausesAfterDenial.add(pause)
		return previous, pause
	}
	pause = event.PauseSince(core.TimeFromMs(r.lastAttemptMs))
	r.pausesAfterCheckout.add(pause)
	if previous != nil && previous.releasedMs == 0 { // the previous request still has its seats
		r.overlappingRequests++
		if pause <= promptRetryWindow {
			r.parallelStarts++
		}
	}
	return nil, 0
}

// isFrequent reports whether overlappingRequests or parallelStarts exceeds a fifth of the requester's checkouts, which
// all count in class 0.
func (r *requester) isFrequent(times int32) bool { return 5*times > r.pausesAfterCheckout[0] }

// pauseLimits are the upper ends of the classes of pauses. An attempt after a longer pause is never a retry.
var pauseLimits = [...]time.Duration{
	promptRetryWindow, 20 * time.Minute, 40 * time.Minute, likelyRetryWindow,
	2 * time.Hour, 3 * time.Hour, 5 * time.Hour, 8 * time.Hour,
}

// pauseCounts counts, for each class, the pauses of that class or a longer one. For example, a pause of 30 minutes
// counts in classes 0, 1 and 2. The extra class at the end is for pauses above the last limit.
type pauseCounts [len(pauseLimits) + 1]int32

func pauseClass(pause time.Duration) int {
	class, _ := slices.BinarySearch(pauseLimits[:], pause)
	return class
}

func (p *pauseCounts) add(pause time.Duration) {
	for class := range pauseClass(pause) + 1 {
		p[class]++
	}
}

func (p *pauseCounts) inClass(class int) int32 { return p[class] - p[class+1] }

// retryEvidence counts the attempts that followed a denial after one class of pause, and how many of them new work
// alone would explain. Both are integers in thousandths, so that a sum doesn't depend on its order.
type retryEvidence struct{ observed, expected int64 }

// evidenceScale is the value of one attempt in a retryEvidence.
const evidenceScale = 1000

// retryEvidence compares the pauses of one class after denials with those after checkouts. Take the class of 20 to 40
// minutes. If 100 pauses after checkouts lasted over 20 minutes, and 10 of them ended within 40, new work arrives in
// this class a tenth of the time. So of 30 pauses after denials that lasted over 20 minutes, 3 are expected to end in
// it.
func (r *requester) retryEvidence(class int) retryEvidence {
	atLeastAsLong := int64(max(r.pausesAfterCheckout[class], 1))
	newWorkShare := evidenceScale * int64(r.pausesAfterCheckout.inClass(class)) / atLeastAsLong
	return retryEvidence{
		observed: evidenceScale * int64(r.pausesAfterDenial.inClass(class)),
		expected: newWorkShare * int64(r.pausesAfterDenial[class]),
	}
}

// showsRetries reports whether most of the attempts were retries, that is, whether there were more than twice as many
// as new work explains. If the numbers are too close to tell, it returns the caller's assumption.
func (e retryEvidence) showsRetries(assumed bool) bool {
	observed := float64(e.observed) / evidenceScale
	threshold := 2 * float64(e.expected) / evidenceScale
	// A difference within two standard deviations may be chance.
	if math.Abs(observed-threshold) <= 2*math.Sqrt(max(observed, threshold)) {
		return assumed
	}
	return observed > threshold
}

// LinkRetriesAcrossHosts treats a request as a retry if its user has just given up on another host, as happens when a
// scheduler restarts a job. It reports whether it found any.
func (d *Demand) LinkRetriesAcrossHosts() (linked bool) {
	// The candidates are the requests that a user has recently given up and not yet retried, the oldest first.
	candidatesByUser := map[requesterKey][]*Request{}
	for _, request := range d.Requests {
		ask := request.checkout
		user := requesterKey{ask.Product, ask.User, ask.Project, ask.Seat, ask.Where, ask.Job} // without the host
		candidates := candidatesByUser[user]
		for len(candidates) > 0 && request.AtMs-candidates[0].lastAttempt().AtMs > likelyRetryWindow.Milliseconds() {
			candidates = candidates[1:]
		}
		if len(candidates) > 0 && request.retryOf == nil && request.mayBeRetryFromOtherHost(candidates[0]) {
			request.markAsRetryOf(candidates[0])
			candidates = candidates[1:]
			linked = true
		}
		if request.gaveUp() {
			candidates = append(candidates, request)
		}
		if candidates != nil {
			candidatesByUser[user] = candidates
		}
	}
	return linked
}

func (r *Request) mayBeRetryFromOtherHost(earlier *Request) bool {
	gaveUpMs := max(earlier.lastAttempt().AtMs, earlier.dequeuedMs)
	return r.requester != earlier.requester && gaveUpMs <= r.AtMs && r.mayBeRetryOf(earlier)
}

// retriesChangeHosts reports whether denied users seem to retry from other hosts. The sign is that their pause after
// giving up on a host is less than half of their pause after a successful checkout.
func (d *Demand) retriesChangeHosts() bool {
	type pauseSum struct{ count, ms float64 }
	type history struct {
		nextRequestMs                int64
		afterGivingUp, afterCheckout pauseSum
	}
	var users []*history
	byName := map[string]*history{}
	// Go backwards, so that the time of each user's next request is already known.
	for _, request := range slices.Backward(d.Requests) {
		user := byName[request.checkout.User]
		if user == nil {
			user = &history{nextRequestMs: core.EndOfTimeMs}
			byName[request.checkout.User] = user
			users = append(users, user)
		}
		pause := float64(min(user.nextRequestMs-request.AtMs, likelyRetryWindow.Milliseconds()))
		if request.gaveUp() {
			user.afterGivingUp.count++
			user.afterGivingUp.ms += pause
		} else if request.gotSeatAtOnce() {
			user.afterCheckout.count++
			user.afterCheckout.ms += pause
		}
		user.nextRequestMs = request.AtMs
	}
	// expectedMs is the total if each pause after giving up were the user's average pause after a checkout.
	var observedMs, expectedMs float64
	for _, user := range users {
		observedMs += user.afterGivingUp.ms
		expectedMs += user.afterGivingUp.count * user.afterCheckout.ms / max(user.afterCheckout.count, 1)
	}
	return 2*observedMs < expectedMs
}
