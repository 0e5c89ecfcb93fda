package replay

import (
	"cmp"

	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// This file computes the peak usage of a pool from its recorded requests (its Demand). Times are in Unix milliseconds.

// dailyPeaks returns the most seats that the requests hold at once, keyed by the midnight of each day on which usage
// changes. period returns when a request holds its seats, or zeros if it never does. A period must not begin before
// the request's first attempt (AtMs).
func (d *Demand) dailyPeaks(period func(*Request) (from, to int64)) map[int64]uint64 {
	// Sweep through time. changes is a priority queue of the starts and ends of periods that are still to come.
	var changes schedule
	var used uint64
	peaks := map[int64]uint64{}
	applyChangesBefore := func(untilMs int64) {
		for changes.nextTime() < periodEndKey(untilMs) {
			change := changes.pop()
			atMs, isStart := splitPeriodKey(change.at)
			midnight := atMs - atMs%calc.Day.Milliseconds()
			seatCount := change.request.lastAttempt().Quantity
			if isStart {
				used += seatCount
				peaks[midnight] = max(peaks[midnight], used)
			} else {
				// The seats still count for the day on which they are released.
				peaks[midnight] = max(peaks[midnight], used)
				used -= seatCount
			}
		}
	}
	for _, request := range d.Requests {
		from, to := period(request)
		holdsSeats := from > 0
		if !holdsSeats || !d.includesProduct(request.checkout.Product) {
			continue
		}
		// The requests are in order of time, so no later one can add a change before this one's first attempt.
		applyChangesBefore(request.AtMs)
		changes.push(periodStartKey(from), request)
		changes.push(periodEndKey(max(to, from+1)), request) // a period lasts at least 1 ms
	}
	applyChangesBefore(calc.EndOfTimeMs)
	return peaks
}

// periodEndKey and periodStartKey return the sort keys for the schedule of dailyPeaks. Within one millisecond, ends
// sort before starts, so that a seat that changes hands doesn't count twice.
func periodEndKey(ms int64) int64   { return 2 * ms }
func periodStartKey(ms int64) int64 { return 2*ms + 1 }

// splitPeriodKey is the inverse of periodEndKey and periodStartKey.
func splitPeriodKey(key int64) (ms int64, isStart bool) { return key / 2, key%2 == 1 }

// peakSince returns the most seats in use at once, counting only the leases that had not ended by a time.
func (d *Demand) peakSince(since int64) (peak uint64) {
	period := func(request *Request) (from, to int64) {
		hadEnded := request.releasedMs != 0 && request.releasedMs <= since
		if hadEnded {
			return 0, 0
		}
		return request.leasePeriod()
	}
	for _, daily := range d.dailyPeaks(period) {
		peak = max(peak, daily)
	}
	return peak
}

// HiddenDemand returns by how much each day's peak would have been higher if nobody had lacked a seat.
func (d *Demand) HiddenDemand() map[int64]uint64 {
	peaks := d.dailyPeaks((*Request).periodWithoutShortage)
	for date, used := range d.dailyPeaks((*Request).leasePeriod) {
		peaks[date] = calc.SubOrZero(peaks[date], used)
	}
	return peaks
}

// periodWithoutShortage returns when a request would have held its seats if enough had been free. It returns zeros for
// a retry, which would not have been needed, and for a request that more seats would not have helped.
func (r *Request) periodWithoutShortage() (from, to int64) {
	blockedByRule := r.grantedMs == 0 && !events.IsShortage(r.denialCode)
	if r.retryOf != nil || blockedByRule {
		return 0, 0
	}
	holdMs := cmp.Or(r.holdMs, calc.EndOfTimeMs) // 0 means that the request never releases its seats
	return r.AtMs, min(r.AtMs+holdMs, calc.EndOfTimeMs)
}
