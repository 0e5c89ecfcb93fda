package replay

import (
	"cmp"
	"slices"

	"github.com/licet/licet/internal/report/internal/calc"
)

// A user who keeps retrying does so each minute or at their own pace, for half an hour but at least once.
const (
	// usualRetryMs is the shortest pause between the retries that a replay assumes.
	usualRetryMs = 60_000
	// patienceMs is how long a user is assumed to keep retrying.
	patienceMs = calc.HourMs / 2
)

// anyHour is the index in requestsByHour that has the requests of all hours.
const anyHour = 24

// requestsByHour groups requests by the hour of the day in which they were made.
type requestsByHour [anyHour + 1][]*Request

// FillInAssumptions fills in what a replay needs and the audit trail doesn't record. A user who never got a seat
// would have kept it as long as others who started at that time of day. A user who was not denied would have retried
// if they do so on other occasions. Of the users who were never denied, half would have retried.
func (d *Demand) FillInAssumptions() {
	finished, retryPauses := d.observedBehaviour()
	for _, request := range d.Requests {
		for k := range len(request.laterAttempts) + 1 {
			request.attemptAt(k).Weight = d.weightOf(request.attemptAt(k).checkout)
		}
		retryMs, known := retryPauses[request.checkout.User]
		if !known {
			// The time's last bit is a coin toss that gives the same result in every report.
			retryMs = usualRetryMs * (request.AtMs % 2)
		}
		request.Counted = d.ShouldCount(request)
		if request.grantedMs != 0 && request.checkout.BorrowDays == 0 {
			request.retryMs = retryMs
		}
		// A hold time of 0 means that the lease never ends, so a lease that has ended gets at least 1 ms.
		minHoldMs := min(request.endedMs, 1)
		request.holdMs = max(request.endedMs-request.grantedMs, minHoldMs)
		if request.grantedMs == 0 {
			others := finished[request.checkout.Product]
			borrowMs := int64(request.checkout.BorrowDays) * 24 * calc.HourMs
			sameHourMs := sampleHoldTime(others[request.AtMs/calc.HourMs%24], request)
			anyHourMs := sampleHoldTime(others[anyHour], request)
			request.holdMs = cmp.Or(borrowMs, sameHourMs, anyHourMs, calc.HourMs)
		}
	}
	if d.Definition.GetWatch() != nil {
		d.assumeCounts()
	}
	d.RefineHoldTimes()
}

// RefineHoldTimes corrects the guess of how long each failed request would have held its seats. A retry shows how
// long the work takes. Somebody who runs one program at a time would have finished before their next request.
func (d *Demand) RefineHoldTimes() {
	for _, request := range slices.Backward(d.Requests) {
		failed := request.previousFailed
		switch {
		case request.retryOf != nil:
			request.retryOf.holdMs = request.holdMs
		case failed != nil && !request.isJob && !request.requester.isFrequent(request.requester.overlaps):
			failed.holdMs = min(failed.holdMs, max(request.AtMs-failed.AtMs, 1))
		}
	}
}

// observedBehaviour returns each product's requests that have checked their seats in, and each user's pause in
// milliseconds before retrying after their latest denial. The pause is 0 for a user who gave up.
func (d *Demand) observedBehaviour() (finished map[string]*requestsByHour, retryPauses map[string]int64) {
	finished = map[string]*requestsByHour{}
	retryPauses = map[string]int64{}
	for product := range d.products {
		finished[product] = new(requestsByHour)
	}
	for _, request := range d.Requests {
		if request.predatesStart || request.checkout.BorrowDays > 0 {
			continue
		}
		if request.endedMs > request.grantedMs {
			byHour := finished[request.checkout.Product]
			hour := request.AtMs / calc.HourMs % 24
			byHour[hour] = append(byHour[hour], request)
			byHour[anyHour] = append(byHour[anyHour], request)
		}
		switch {
		case len(request.laterAttempts) > 0:
			retryPauses[request.checkout.User] = max(usualRetryMs, request.lastAttempt().intervalMs)
		case request.retryOf != nil:
			retryPauses[request.checkout.User] = max(usualRetryMs, request.AtMs-request.retryOf.lastAttempt().AtMs)
		case request.code != "":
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
	return sample.endedMs - sample.grantedMs
}
