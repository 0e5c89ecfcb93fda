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
type requestsByHour [anyHour + 1][]*need

// assume fills in what the trail doesn't record. A user who never got a seat is assumed to keep it as long
// as others who began at that time of day. A user whose request was never denied is assumed to retry if
// they do so on other occasions. Of the remaining users, half are assumed to retry.
func (d *Demand) assume() {
	held, habits := d.experience()
	for _, n := range d.needs {
		for k := range len(n.again) + 1 {
			n.nth(k).weight = d.weigh(n.nth(k).ask)
		}
		habit, known := habits[n.ask.User]
		if !known {
			// The time's last bit is a coin toss that gives the same result in every report.
			habit = usualRetryMs * (n.at % 2)
		}
		n.counted = d.counts(n)
		if n.began != 0 && n.ask.BorrowDays == 0 {
			n.retryMs = habit
		}
		// This is 0 if the lease has not ended, and at least 1 otherwise.
		n.holds = max(n.ended-n.began, min(n.ended, 1))
		if n.began == 0 {
			others := held[n.ask.Product]
			borrowMs := int64(n.ask.BorrowDays) * 24 * hourMs
			sameHourMs := pick(others[n.at/hourMs%24], n)
			anyHourMs := pick(others[anyHour], n)
			n.holds = cmp.Or(borrowMs, sameHourMs, anyHourMs, hourMs)
		}
	}
	if d.pool.GetWatch() != nil {
		d.assumeCounts()
	}
	d.learnFromNext()
}

// learnFromNext corrects the guess for each failed need. A retry shows how long the work takes. Somebody who runs one
// program at a time would have finished before their next request.
func (d *Demand) learnFromNext() {
	for _, n := range slices.Backward(d.needs) {
		switch {
		case n.retryOf != nil:
			n.retryOf.holds = n.holds
		case n.after != nil && !n.job && !n.requester.often(n.requester.overlaps):
			n.after.holds = min(n.after.holds, max(n.at-n.after.at, 1))
		}
	}
}

// experience returns the needs that have returned their seats, by the hour in which they asked and then for
// all hours, and after how many milliseconds each user asked again when they were last denied, or 0.
func (d *Demand) experience() (held map[string]*requestsByHour, habits map[string]int64) {
	held = map[string]*requestsByHour{}
	habits = map[string]int64{}
	for product := range d.lines {
		held[product] = new(requestsByHour)
	}
	for _, n := range d.needs {
		if n.older || n.ask.BorrowDays > 0 {
			continue
		}
		if x, hour := held[n.ask.Product], n.at/hourMs%24; n.ended > n.began {
			x[hour] = append(x[hour], n)
			x[anyHour] = append(x[anyHour], n)
		}
		switch {
		case len(n.again) > 0:
			habits[n.ask.User] = max(usualRetryMs, n.last().step)
		case n.retryOf != nil:
			habits[n.ask.User] = max(usualRetryMs, n.at-n.retryOf.last().at)
		case n.code != "":
			habits[n.ask.User] = 0
		}
	}
	return held, habits
}

// pick returns how long one of the needs shortly before n kept its seats. So later events don't change the answer.
func pick(list []*need, n *need) int64 {
	const maxCandidates = 101
	among := min(len(list), maxCandidates)
	if among == 0 {
		return 0
	}
	i, _ := slices.BinarySearchFunc(list, n, func(a, b *need) int { return cmp.Compare(a.at, b.at) })
	x := list[max(0, i-among)+int(n.at%int64(among))]
	return x.ended - x.began
}

// lent returns the product in question as the pool has it, or nil if a replay changes the whole pool.
func (d *Demand) lent() *fsmpb.PoolProduct {
	for _, x := range d.pool.Pool.Products {
		if x.Name == d.Product && (x.Cap != 0 || d.pool.Stock.GetUnits() == "") {
			return x
		}
	}
	return nil
}

// seats is the number that a replay changes.
func (d *Demand) seats() uint64 {
	return min(d.pool.Pool.Size, cmp.Or(d.lent().GetCap(), math.MaxUint64), cmp.Or(d.got, math.MaxUint64))
}

// resized returns the pool with a number of seats, less those that it can't give. A product gets them as by a move.
func (d *Demand) resized(size uint64) *fsmpb.Pool {
	was := d.pool.Pool
	size -= min(size-1, d.pool.Watch.GetReserved())
	if d.lent() != nil {
		return seats.Resized(was, d.Product, d.seats(), size, false)
	}
	p := proto.CloneOf(was)
	for _, x := range p.Products {
		if x.Cap >= min(was.Size, size) {
			x.Cap = 0
		}
	}
	p.Size = size
	return p
}

// fromContracts returns the most that a pool has got of contracts that ran out before its size did, or else 0. A
// purchase may have ended, or other pools have left a shared one no more.
func (d *Demand) fromContracts() uint64 {
	if d.bare == 0 {
		return 0
	}
	if d.pool.GetPool().GetShared() {
		return d.peakSince(0)
	}
	return d.peakSince(d.bare)
}

// peakSince returns the most that the leases which had not ended by a time took at once.
func (d *Demand) peakSince(since int64) (peak uint64) {
	period := func(n *need) (from, to int64) {
		if cmp.Or(n.ended, latest) <= since {
			return 0, 0
		}
		return n.lease()
	}
	for _, daily := range d.dailyPeaks(period) {
		peak = max(peak, daily)
	}
	return peak
}

// dailyPeaks returns the most that the needs take at once, by the start of each day on which that changes. during says
// when a need has its seats, which is not before its first attempt, or returns 0.
func (d *Demand) dailyPeaks(during func(*need) (from, to int64)) map[int64]uint64 {
	// Times are doubled in the schedule, and starts get 1 added, so that the ends of the same moment come first.
	var changes agenda
	var used uint64
	peaks := map[int64]uint64{}
	advance := func(to int64) {
		for changes.first() < 2*to {
			x := changes.take()
			at := x.at / 2
			isStart := x.at%2 == 1
			if isStart {
				used += x.need.last().weight
			}
			date := at - at%day.Milliseconds()
			peaks[date] = max(peaks[date], used)
			if !isStart {
				used -= x.need.last().weight
			}
		}
	}
	for _, n := range d.needs {
		if from, to := during(n); from > 0 && d.isFor(n.ask.Product) {
			advance(n.at)
			changes.add(2*from+1, n)
			changes.add(2*max(to, from+1), n)
		}
	}
	advance(latest)
	return peaks
}
