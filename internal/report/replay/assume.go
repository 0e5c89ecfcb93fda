package replay

import (
	"cmp"
	"slices"

	"github.com/licet/licet/internal/report/internal/calc"
)

// A replay runs a pool's recorded requests again with another number of seats. It assumes that a denied user who
// retries does so each minute or at their own slower pace, for half an hour but at least once.
const (
	// minRetryPauseMs is the shortest pause between the retries that a replay assumes.
	minRetryPauseMs = 60_000
	// patienceMs is how long a user is assumed to keep retrying.
	patienceMs = calc.HourMs / 2
)

// anyHour is the index in requestsByHour that has the requests of all hours.
const anyHour = 24

// requestsByHour groups requests by the hour of the day in which they were made.
type requestsByHour [anyHour + 1][]*Request

// FillInAssumptions fills in what a replay needs and the audit trail doesn't record: how long a denied user would have
// kept their seat, and whether a user who got a seat would have retried after a denial.
func (d *Demand) FillInAssumptions() {
	finished, retryPauses := d.observedBehaviour()
	for _, request := range d.Requests {
		for k := range len(request.laterAttempts) + 1 {
			request.attemptAt(k).Quantity = d.quantityOf(request.attemptAt(k).checkout)
		}
		request.CountsInResults = d.ShouldCount(request)
		if request.grantedMs == 0 {
			request.holdMs = assumedHoldTime(finished[request.checkout.Product], request)
			continue
		}
		request.holdMs = recordedHoldTime(request)
		if request.checkout.BorrowDays == 0 {
			request.assumedRetryPauseMs = assumedRetryPause(retryPauses, request)
		}
	}
	if isMonitored := d.Definition.GetWatch() != nil; isMonitored {
		// The log of another license server may not say how many seats a denied request asked for.
		d.assumeDeniedSizes()
	}
	d.RefineHoldTimes()
}

// recordedHoldTime returns how many milliseconds a granted request kept its seats. 0 means that the lease never ends.
func recordedHoldTime(request *Request) int64 {
	if request.releasedMs == 0 {
		return 0
	}
	return max(request.releasedMs-request.grantedMs, 1)
}

// assumedHoldTime guesses how many milliseconds a request that got no seat would have kept one. It takes the first that
// exists of: the time to borrow, a sample from the same hour of the day, a sample from any hour, and one hour.
func assumedHoldTime(finished *requestsByHour, request *Request) int64 {
	borrowMs := int64(request.checkout.BorrowDays) * 24 * calc.HourMs
	sameHourMs := sampleHoldTime(finished[request.hourOfDay()], request)
	anyHourMs := sampleHoldTime(finished[anyHour], request)
	return cmp.Or(borrowMs, sameHourMs, anyHourMs, calc.HourMs)
}

// assumedRetryPause guesses after how many milliseconds the user would retry a denied request. 0 means that they would
// give up. Users behave as they did after their latest denial. Those who were never denied retry half of the time.
func assumedRetryPause(retryPauses map[string]int64, request *Request) int64 {
	if pauseMs, known := retryPauses[request.checkout.User]; known {
		return pauseMs
	}
	// The time's last bit is a coin toss that gives the same result in every report.
	if request.AtMs%2 == 0 {
		return 0
	}
	return minRetryPauseMs
}

func (r *Request) hourOfDay() int64 { return r.AtMs / calc.HourMs % 24 }

// runsOneAtATime reports whether the requester rarely asks for seats while their previous request still has some.
func (r *requester) runsOneAtATime() bool { return !r.isFrequent(r.overlappingRequests) }

// RefineHoldTimes corrects the guess of how long each denied request would have held its seats. A retry shows how long
// the work takes. Somebody who runs one program at a time would have finished before their next request.
func (d *Demand) RefineHoldTimes() {
	// Go backwards, so that a hold time passes through a whole chain of retries.
	for _, request := range slices.Backward(d.Requests) {
		denied := request.previousDenied
		switch {
		case request.retryOf != nil:
			request.retryOf.holdMs = request.holdMs
		case denied != nil && !request.isJob && request.requester.runsOneAtATime():
			denied.holdMs = min(denied.holdMs, max(request.AtMs-denied.AtMs, 1))
		}
	}
}

// observedBehaviour returns each product's requests that have checked their seats in, and each user's pause in
// milliseconds before retrying after their latest denial. The pause is 0 for a user who gave up.
func (d *Demand) observedBehaviour() (finished map[string]*requestsByHour, retryPauses map[string]int64) {
	finished = map[string]*requestsByHour{}
	retryPauses = map[string]int64{}
	for product := range d.termsByProduct {
		finished[product] = new(requestsByHour)
	}
	for _, request := range d.Requests {
		if request.predatesStart || request.checkout.BorrowDays > 0 {
			continue
		}
		if request.releasedMs > request.grantedMs {
			byHour := finished[request.checkout.Product]
			hour := request.hourOfDay()
			byHour[hour] = append(byHour[hour], request)
			byHour[anyHour] = append(byHour[anyHour], request)
		}
		switch {
		case len(request.laterAttempts) > 0:
			retryPauses[request.checkout.User] = max(minRetryPauseMs, request.lastAttempt().intervalMs)
		case request.retryOf != nil:
			retryPauses[request.checkout.User] = max(minRetryPauseMs, request.AtMs-request.retryOf.lastAttempt().AtMs)
		case request.denialCode != "": // denied, and not retried
			retryPauses[request.checkout.User] = 0
		}
	}
	return finished, retryPauses
}

// sampleHoldTime returns how long one of the requests shortly before a given one kept its seats, or 0 if there is
// none. It prefers earlier requests, so that later events don't change the result.
func sampleHoldTime(finished []*Request, request *Request) int64 {
	const maxCandidates = 101
	candidates := min(len(finished), maxCandidates)
	if candidates == 0 {
		return 0
	}
	i, _ := slices.BinarySearchFunc(finished, request, func(a, b *Request) int { return cmp.Compare(a.AtMs, b.AtMs) })
	firstCandidate := max(0, i-candidates)
	// The request's time serves as a random number that is the same in every report.
	choice := int(request.AtMs % int64(candidates))
	sample := finished[firstCandidate+choice]
	return sample.releasedMs - sample.grantedMs
}
