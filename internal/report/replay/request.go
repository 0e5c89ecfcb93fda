// Package replay works out what would have happened in a pool with a different number of seats.
//
// A Demand groups a pool's events into Requests, and recognises which checkouts were only retries. A DenialCounter
// counts what really became of the requests. Demand.WhatIf replays them against a resized pool and returns a
// Scenario, which a Target accepts or rejects.
package replay

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
)

// One wish for a seat must count only once, so repetitions are linked in three ways:
//
//	Ann is denied, and then                  this is recorded as
//	promptly tries again                     another attempt of the same Request
//	gives up, but comes back later           a retry: a new Request, whose retryOf is the denied one
//	asks again while she waits in the queue  a new Request, whose primary is the waiting one

// Request is one user's wish for seats. Times are Unix milliseconds, and 0 for what has not happened.
type Request struct {
	attempt       // the first one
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
	predatesStart, movedToOtherPool, borrowed bool
	// isJob is true for a batch job, whose waiting keeps nobody from working.
	isJob bool
	replayState
}

// attempt is one checkout, with the identical denied ones that the audit trail has compacted into the same entry.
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

// requesterKey distinguishes the requests that a user can have open at the same time.
type requesterKey struct{ product, user, project, seat, where, job string }

func (r *Request) attemptAt(i int) *attempt {
	if i == 0 {
		return &r.attempt
	}
	return &r.laterAttempts[i-1]
}

func (r *Request) lastAttempt() *attempt { return r.attemptAt(len(r.laterAttempts)) }

func (r *Request) countCheckouts() (count int64) {
	for i := range len(r.laterAttempts) + 1 {
		count += 1 + r.attemptAt(i).repeats
	}
	return count
}

// leasePeriod returns when the request had its seats. from is 0 if it got none.
func (r *Request) leasePeriod() (from, to int64) {
	return r.grantedMs, cmp.Or(r.releasedMs, core.EndOfTimeMs)
}

func (r *Request) endedWithoutSeat() bool {
	return r.denialCode != "" && r.grantedMs == 0 && r.servedMs == 0 && !r.movedToOtherPool && !r.isStillQueued()
}

func (r *Request) isStillQueued() bool { return r.queuedMs != 0 && r.dequeuedMs == 0 }

// gaveUp reports whether the request lacked seats, and was never repeated.
func (r *Request) gaveUp() bool {
	return r.endedWithoutSeat() && !r.wasRetried && events.IsShortage(r.denialCode)
}

// isContinuedBy reports whether the user was still waiting for this request when they made an event's checkout.
// They were if the request is still queued, or if they paused for at most maxPause before they tried again.
func (r *Request) isContinuedBy(event *events.Event, maxPause time.Duration) bool {
	if r.servedMs != 0 || r.movedToOtherPool {
		return false
	}
	lastSeenMs := max(r.lastAttempt().AtMs, r.dequeuedMs)
	return r.isStillQueued() || event.PauseSince(core.TimeFromMs(lastSeenMs)) <= maxPause
}

// ShouldCount reports whether a request counts in the results. Retries, and requests outside the report's period,
// don't. Callers store the answer in request.CountsInResults.
func (d *Demand) ShouldCount(request *Request) bool {
	personAlreadyWaits := request.primary != nil && !request.isJob
	isNewWish := !request.predatesStart && request.retryOf == nil && !personAlreadyWaits
	return isNewWish && d.includesAttempt(&request.attempt)
}

// outcome says whether a person's request got a seat in time.
type outcome int

const (
	served    outcome = iota // it got a seat in time
	unserved                 // it got a seat too late, or never
	undecided                // the report ends too early to tell
)

// outcomeOf judges a request that got its seat at servedMs, or none if that is 0, in a report that ends at endMs.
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
	return request.CountsInResults && !request.isJob && events.IsShortage(request.denialCode) &&
		d.outcomeOf(request, request.servedMs, until.UnixMilli()) == unserved
}

// schedule is a min-heap of requests by time. container/heap would allocate too much for millions of them.
type schedule []scheduled

type scheduled struct {
	at      int64
	request *Request
}

func (s *schedule) nextTime() int64 {
	if len(*s) == 0 {
		return math.MaxInt64
	}
	return (*s)[0].at
}

func (s *schedule) push(at int64, request *Request) {
	*s = append(*s, scheduled{})
	heap := *s
	i := len(*s) - 1
	// Move later parents down until the new entry's place is found.
	for i > 0 {
		parent := (i - 1) / 2
		if heap[parent].at <= at {
			break
		}
		heap[i] = heap[parent]
		i = parent
	}
	heap[i] = scheduled{at, request}
}

func (s *schedule) pop() scheduled {
	heap := *s
	last := len(*s) - 1
	i := 0
	first := heap[0]
	// The root is now a hole at i. Move the earlier child up into the hole, until the last entry fits there.
	for child := 1; child < last; child = 2*i + 1 {
		if child+1 < last && heap[child+1].at < heap[child].at {
			child++
		}
		if heap[child].at >= heap[last].at {
			break
		}
		heap[i] = heap[child]
		i = child
	}
	heap[i] = heap[last]
	*s = heap[:last]
	return first
}

// A replay assumes that a denied user who retries does so each minute or at their own slower pace, for half an hour
// but at least once.
const (
	minRetryPauseMs = 60_000
	patienceMs      = core.HourMs / 2
)

// requestsByHour groups requests by the hour of the day in which they were made. The index anyHour has them all.
type requestsByHour [anyHour + 1][]*Request

const anyHour = 24

// FillInAssumptions fills in what a replay needs and the audit trail doesn't record: how long a denied user would have
// kept their seat, and whether a user who got a seat would have retried after a denial.
func (d *Demand) FillInAssumptions() {
	finished, retryPauses := d.observedBehaviour()
	isMonitored := d.Definition.GetWatch() != nil
	for _, request := range d.Requests {
		for k := range len(request.laterAttempts) + 1 {
			attempt := request.attemptAt(k)
			attempt.Quantity = max(attempt.checkout.Count, 1) * max(d.unitsPerSeat(attempt.checkout.Product), 1)
		}
		request.CountsInResults = d.ShouldCount(request)
		if request.grantedMs == 0 {
			byHour := core.Entry(&finished, request.checkout.Product)
			// Take the time to borrow, or else a sample, if possible from the same hour of the day.
			request.holdMs = cmp.Or(int64(request.checkout.BorrowDays)*24*core.HourMs,
				sampleHoldTime(byHour[request.hourOfDay()], request),
				sampleHoldTime(byHour[anyHour], request),
				core.HourMs)
			continue
		}
		request.holdMs = cmp.Or(request.releasedMs, core.EndOfTimeMs) - request.grantedMs
		// A server's log has whole seconds, and a script's checkouts within one second must not all overlap.
		if request.holdMs <= 0 && !isMonitored {
			request.holdMs = 1
		}
		if request.checkout.BorrowDays == 0 {
			request.assumedRetryPauseMs = assumedRetryPause(retryPauses, request)
		}
	}
	if isMonitored {
		d.assumeDeniedSizes()
	}
	d.RefineHoldTimes()
	d.NumberUserDays()
}

// assumedRetryPause guesses after how many milliseconds the user would retry a denied request. 0 means that they would
// give up. Users behave as they did after their latest denial. Those who were never denied retry half of the time.
func assumedRetryPause(retryPauses map[string]int64, request *Request) int64 {
	if pauseMs, known := retryPauses[request.checkout.User]; known {
		return pauseMs
	}
	// The time is a coin toss that gives the same result in every report. A server's log has whole seconds.
	if (request.AtMs+request.AtMs/1000)%2 == 0 {
		return 0
	}
	return minRetryPauseMs
}

func (r *Request) day() int64 { return r.AtMs / core.Day.Milliseconds() }

func (r *Request) hourOfDay() int64 { return r.AtMs / core.HourMs % 24 }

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
	retryPauses = map[string]int64{}
	for _, request := range d.Requests {
		if request.predatesStart || request.checkout.BorrowDays > 0 {
			continue
		}
		if request.releasedMs > request.grantedMs {
			byHour := core.Entry(&finished, request.checkout.Product)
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
	// The request's time serves as a random number that is the same in every report.
	sample := finished[max(0, i-candidates)+int(request.AtMs%int64(candidates))]
	return sample.releasedMs - sample.grantedMs
}

// replayUnitsProduct is the product that grants the units in a replay.
const replayUnitsProduct = "replay.units"

// unitsPerSeat returns the units that a seat of a product takes in a replay, or 0 if it takes none. It uses the
// last cost in the audit entries, because the question is what to buy at today's terms.
func (d *Demand) unitsPerSeat(product string) uint64 {
	if d.Definition.GetStock().GetUnits() == "" {
		return 0
	}
	if terms := d.termsByProduct[product]; terms != nil && terms.unitsPerSeat != 0 {
		return terms.unitsPerSeat
	}
	return base.QuantitiesFromProto(d.Definition.Stock.Costs).Get(product)
}

// DefaultChanges returns the numbers of additional seats that the what-if report tries by default.
func DefaultChanges() []int64 { return []int64{1, 2, 5, 10} }

// WithWholeSeats extends the default changes for a pool of units, where a few more units would serve nobody. It adds
// the units for the same numbers of seats of the most expensive product.
func (d *Demand) WithWholeSeats(changes []int64) []int64 {
	// If any default is missing, the user has chosen the changes, so leave them alone.
	if slices.ContainsFunc(DefaultChanges(), func(n int64) bool { return !slices.Contains(changes, n) }) {
		return changes
	}
	var cost uint64
	for product := range d.termsByProduct {
		if d.includesProduct(product) {
			cost = max(cost, d.unitsPerSeat(product))
		}
	}
	changes = slices.Clone(changes)
	for _, n := range DefaultChanges() {
		// Larger sizes would be refused.
		if units := n * int64(cost); units <= signed.MaxQuantity/2 {
			changes = append(changes, units)
		}
	}
	return changes
}

// includesProduct reports whether the report is about a product, or about the units that the product takes.
func (d *Demand) includesProduct(product string) bool {
	return d.Product == "" || d.Product == product || d.Definition.GetStock().GetUnits() == d.Product
}
