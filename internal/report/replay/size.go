package replay

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
)

// resizedProduct returns the product whose seats a replay changes, or nil if it changes the whole pool. In a pool of
// units, all products share them, so only a product with a cap can be resized by itself.
func (d *Demand) resizedProduct() *fsmpb.PoolProduct {
	for _, product := range d.Definition.Pool.Products {
		if product.Name == d.Product && (product.Cap != 0 || d.Definition.Stock.GetUnits() == "") {
			return product
		}
	}
	return nil
}

// CurrentSeats returns today's number of seats: the lowest of the pool's size, the product's cap and what the
// contracts supply.
func (d *Demand) CurrentSeats() uint64 {
	// A cap or a limit of 0 means that there is none.
	productCap := cmp.Or(d.resizedProduct().GetCap(), math.MaxUint64)
	granted := min(cmp.Or(d.GrantedSeats, math.MaxUint64), cmp.Or(d.contractLimit, math.MaxUint64))
	return min(d.Definition.Pool.Size, productCap, granted)
}

// resizedPool returns the pool's definition with another number of seats, less those that a monitored server reserves.
func (d *Demand) resizedPool(size uint64) *fsmpb.Pool {
	current := d.Definition.Pool
	size -= min(d.Definition.Watch.GetReserved(), size-1) // leave at least one seat
	if d.resizedProduct() != nil {
		const inUnits = false
		return seats.Resized(current, d.Product, d.CurrentSeats(), size, inUnits)
	}
	pool := proto.CloneOf(current)
	for _, product := range pool.Products {
		// A cap that covers the whole pool, at its old or its new size, is no real limit, so remove it.
		if product.Cap >= min(current.Size, size) {
			product.Cap = 0
		}
	}
	pool.Size = size
	return pool
}

// findContractLimit returns how many seats the pool's contracts really supplied, or 0 if they never ran out. They can
// run out before the pool is full, if one of them has ended, or other pools share their seats.
func (d *Demand) findContractLimit() uint64 {
	if d.contractsExhaustedMs == 0 {
		return 0
	}
	if d.Definition.GetPool().GetShared() {
		// What the other pools leave varies over time, so take the peak of the whole period.
		return d.peakSince(0)
	}
	return d.peakSince(d.contractsExhaustedMs)
}

// ReservedSeats is how many seats the pool's own rules reserve.
func (d *Demand) ReservedSeats() (seats uint64) {
	for _, product := range d.Definition.Pool.Products {
		if d.includesProduct(product.Name) {
			seats += product.LowWater // the seats that can't be borrowed
			for _, reservation := range product.Reservations {
				seats += reservation.Seats
			}
		}
	}
	return seats
}

// MinimumSeats is how many seats a pool must keep in any case: enough for its reservations, for its
// indispensableSeats, and for the largest request that it served.
func (d *Demand) MinimumSeats() (seats uint64) {
	seats = d.ReservedSeats()
	needed := uint64(len(d.indispensableSeats()))
	for _, request := range d.Requests {
		if request.grantedMs != 0 && request.CountsInResults {
			seats = max(seats, request.lastAttempt().Quantity, needed)
		}
	}
	return min(max(seats, 1)+d.Definition.Watch.GetReserved(), d.CurrentSeats())
}

// indispensableSeats returns the numbers of the resources that were requested by name, and for each selection those
// of its largest lease.
func (d *Demand) indispensableSeats() map[uint32]bool {
	numbers, largest := map[uint32]bool{}, map[string][]uint32{}
	for _, request := range d.Requests {
		ask, got := request.checkout, request.seatNumbers
		if ask.Seat != "" && len(got) > 0 {
			numbers[got[0]] = true
		} else if ask.Where != "" && len(got) > len(largest[ask.Where]) {
			largest[ask.Where] = got
		}
	}
	for _, n := range slices.Concat(slices.Collect(maps.Values(largest))...) {
		numbers[n] = true
	}
	return numbers
}

// KeepLatestRequests drops old requests, and keeps the whole days that contain the latest limit requests.
func (d *Demand) KeepLatestRequests(limit int) {
	if len(d.Requests) <= limit {
		return
	}
	oldestKept := d.Requests[len(d.Requests)-limit]
	d.From = core.Later(d.From, core.TimeFromMs(oldestKept.AtMs).Truncate(core.Day))
	// Keep one more day, so that the replay has seats in use when the period begins.
	start := d.From.Add(-core.Day).UnixMilli()
	d.Requests = slices.DeleteFunc(d.Requests, func(request *Request) bool {
		endedEarlier := request.releasedMs != 0 && request.releasedMs < start
		return request.AtMs < start && (request.grantedMs == 0 || endedEarlier)
	})
	d.finalised = false
}

// dailyPeaks returns the most seats that the requests hold at once, keyed by the midnight of each day on which usage
// changes. period returns when a request holds its seats, or zeros if it never does. A period must not begin before
// the request's first attempt (AtMs).
func (d *Demand) dailyPeaks(period func(*Request) (from, to int64)) map[int64]uint64 {
	// Sweep through time. changes has the starts and ends of periods that are still to come, at twice their time. A
	// start adds 1 and so sorts after the ends of its millisecond, or a seat that changes hands would count twice.
	var changes schedule
	var used uint64
	peaks := map[int64]uint64{}
	applyChangesBefore := func(untilMs int64) {
		for changes.nextTime() < 2*untilMs {
			change := changes.pop()
			atMs := change.at / 2
			midnight := atMs - atMs%core.Day.Milliseconds()
			seatCount := change.request.lastAttempt().Quantity
			if change.at%2 == 1 {
				used += seatCount
			}
			peaks[midnight] = max(peaks[midnight], used) // the seats still count for the day of their release
			if change.at%2 == 0 {
				used -= seatCount
			}
		}
	}
	for _, request := range d.Requests {
		from, to := period(request)
		if from == 0 || !d.includesProduct(request.checkout.Product) {
			continue
		}
		// The requests are in order of time, so no later one can add a change before this one's first attempt.
		applyChangesBefore(request.AtMs)
		changes.push(2*from+1, request)
		changes.push(2*max(to, from+1), request) // a period lasts at least 1 ms
	}
	applyChangesBefore(core.EndOfTimeMs)
	return peaks
}

// peakSince returns the most seats in use at once, counting only the leases that had not ended by a time.
func (d *Demand) peakSince(since int64) (peak uint64) {
	period := func(request *Request) (from, to int64) {
		if request.releasedMs != 0 && request.releasedMs <= since {
			return 0, 0
		}
		return request.leasePeriod()
	}
	for _, daily := range d.dailyPeaks(period) {
		peak = max(peak, daily)
	}
	return peak
}

// HiddenDemand returns by how much each day's peak would have been higher if nobody had lacked a seat. Its keys are
// midnights in Unix milliseconds.
func (d *Demand) HiddenDemand() map[int64]uint64 {
	peaks := d.dailyPeaks((*Request).periodWithoutShortage)
	for date, used := range d.dailyPeaks((*Request).leasePeriod) {
		peaks[date] = core.SubOrZero(peaks[date], used)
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
	return r.AtMs, min(r.AtMs+r.holdMs, core.EndOfTimeMs)
}
