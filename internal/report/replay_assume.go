package report

import (
	"cmp"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// A user who keeps retrying does so each minute or at their own pace, for half an hour but at least once.
const (
	usualRetryMs = 60_000
	patienceMs   = hourMs / 2
)

// anyHour is the index in requestsByHour that has the requests of all hours.
const anyHour = 24

// requestsByHour groups requests by the hour of the day in which they were made.
type requestsByHour [anyHour + 1][]*Request

// fillInAssumptions fills in what a replay needs and the audit trail doesn't record. A user who never got a seat
// would have kept it as long as others who started at that time of day. A user who was not denied would have retried
// if they do so on other occasions. Of the users who were never denied, half would have retried.
func (d *Demand) fillInAssumptions() {
	finished, retryPauses := d.observedBehaviour()
	for _, request := range d.requests {
		for k := range len(request.laterAttempts) + 1 {
			request.attemptAt(k).weight = d.weightOf(request.attemptAt(k).checkout)
		}
		retryMs, known := retryPauses[request.checkout.User]
		if !known {
			// The time's last bit is a coin toss that gives the same result in every report.
			retryMs = usualRetryMs * (request.atMs % 2)
		}
		request.counted = d.shouldCount(request)
		if request.grantedMs != 0 && request.checkout.BorrowDays == 0 {
			request.retryMs = retryMs
		}
		// This is 0 if the lease has not ended, and at least 1 otherwise.
		request.holdMs = max(request.endedMs-request.grantedMs, min(request.endedMs, 1))
		if request.grantedMs == 0 {
			others := finished[request.checkout.Product]
			borrowMs := int64(request.checkout.BorrowDays) * 24 * hourMs
			sameHourMs := sampleHoldTime(others[request.atMs/hourMs%24], request)
			anyHourMs := sampleHoldTime(others[anyHour], request)
			request.holdMs = cmp.Or(borrowMs, sameHourMs, anyHourMs, hourMs)
		}
	}
	if d.definition.GetWatch() != nil {
		d.assumeCounts()
	}
	d.refineHoldTimes()
}

// refineHoldTimes corrects the guess of how long each failed request would have held its seats. A retry shows how
// long the work takes. Somebody who runs one program at a time would have finished before their next request.
func (d *Demand) refineHoldTimes() {
	for _, request := range slices.Backward(d.requests) {
		failed := request.previousFailed
		switch {
		case request.retryOf != nil:
			request.retryOf.holdMs = request.holdMs
		case failed != nil && !request.isJob && !request.requester.isFrequent(request.requester.overlaps):
			failed.holdMs = min(failed.holdMs, max(request.atMs-failed.atMs, 1))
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
	for _, request := range d.requests {
		if request.predatesStart || request.checkout.BorrowDays > 0 {
			continue
		}
		if request.endedMs > request.grantedMs {
			byHour := finished[request.checkout.Product]
			hour := request.atMs / hourMs % 24
			byHour[hour] = append(byHour[hour], request)
			byHour[anyHour] = append(byHour[anyHour], request)
		}
		switch {
		case len(request.laterAttempts) > 0:
			retryPauses[request.checkout.User] = max(usualRetryMs, request.lastAttempt().intervalMs)
		case request.retryOf != nil:
			retryPauses[request.checkout.User] = max(usualRetryMs, request.atMs-request.retryOf.lastAttempt().atMs)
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
	i, _ := slices.BinarySearchFunc(finished, request, func(a, b *Request) int { return cmp.Compare(a.atMs, b.atMs) })
	sample := finished[max(0, i-candidates)+int(request.atMs%int64(candidates))]
	return sample.endedMs - sample.grantedMs
}

// resizedProduct returns the product whose seats a replay changes, or nil if it changes the whole pool.
func (d *Demand) resizedProduct() *fsmpb.PoolProduct {
	for _, product := range d.definition.Pool.Products {
		if product.Name == d.Product && (product.Cap != 0 || d.definition.Stock.GetUnits() == "") {
			return product
		}
	}
	return nil
}

// currentSeats returns today's number of seats: the lowest of the pool's size, the product's cap and what the
// contracts supply.
func (d *Demand) currentSeats() uint64 {
	productCap := cmp.Or(d.resizedProduct().GetCap(), math.MaxUint64)
	contractLimit := cmp.Or(d.contractLimit, math.MaxUint64)
	return min(d.definition.Pool.Size, productCap, contractLimit)
}

// resizedPool returns the pool's definition with another number of seats, minus those that a monitored server
// reserves. For one product, the size and the caps change as they do when seats are moved.
func (d *Demand) resizedPool(size uint64) *fsmpb.Pool {
	current := d.definition.Pool
	size -= min(size-1, d.definition.Watch.GetReserved())
	if d.resizedProduct() != nil {
		return seats.Resized(current, d.Product, d.currentSeats(), size, false)
	}
	pool := proto.CloneOf(current)
	for _, product := range pool.Products {
		if product.Cap >= min(current.Size, size) {
			product.Cap = 0
		}
	}
	pool.Size = size
	return pool
}

// findContractLimit returns the most seats that the pool got from its contracts, if they were used up before the pool
// was full, and otherwise 0. That happens when a contract ends, or when other pools leave too little for a shared
// pool.
func (d *Demand) findContractLimit() uint64 {
	if d.exhaustedMs == 0 {
		return 0
	}
	if d.definition.GetPool().GetShared() {
		return d.peakSince(0)
	}
	return d.peakSince(d.exhaustedMs)
}

// peakSince returns the most seats in use at once, counting only the leases that had not ended by a time.
func (d *Demand) peakSince(since int64) (peak uint64) {
	period := func(request *Request) (from, to int64) {
		if cmp.Or(request.endedMs, endOfTimeMs) <= since {
			return 0, 0
		}
		return request.leasePeriod()
	}
	for _, daily := range d.dailyPeaks(period) {
		peak = max(peak, daily)
	}
	return peak
}

// dailyPeaks returns the most seats that the requests hold at once, keyed by the midnight of each day on which usage
// changes. period returns when a request holds its seats, or 0 if it never does. That must not be before its first
// attempt.
func (d *Demand) dailyPeaks(period func(*Request) (from, to int64)) map[int64]uint64 {
	// Times are doubled in the schedule, and starts get 1 added, so that the ends of the same moment come first.
	var changes schedule
	var used uint64
	peaks := map[int64]uint64{}
	advance := func(to int64) {
		for changes.nextTime() < 2*to {
			change := changes.pop()
			at := change.at / 2
			isStart := change.at%2 == 1
			if isStart {
				used += change.request.lastAttempt().weight
			}
			date := at - at%day.Milliseconds()
			peaks[date] = max(peaks[date], used)
			if !isStart {
				used -= change.request.lastAttempt().weight
			}
		}
	}
	for _, request := range d.requests {
		if from, to := period(request); from > 0 && d.includesProduct(request.checkout.Product) {
			advance(request.atMs)
			changes.push(2*from+1, request)
			changes.push(2*max(to, from+1), request)
		}
	}
	advance(endOfTimeMs)
	return peaks
}
