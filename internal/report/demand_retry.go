package report

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"
)

// This file decides whether an attempt after a denial is a retry or new work. New work comes as often after a checkout
// as after a denial, so a pause that is much more common after denials is that of a retry.

const (
	// An attempt within promptRetry of a denial is always a retry. One within usualRetry is a retry unless the
	// history shows otherwise.
	promptRetry, usualRetry = 10 * time.Minute, time.Hour
	// spareRequesters is how many requesters a Demand remembers beyond those of its needs.
	spareRequesters = 100_000
)

// pauseLimits divides the pauses between attempts into classes. No retry comes after a longer pause than the last.
var pauseLimits = [...]time.Duration{
	promptRetry, 20 * time.Minute, 40 * time.Minute, usualRetry,
	2 * time.Hour, 3 * time.Hour, 5 * time.Hour, 8 * time.Hour,
}

// pauses counts, for each class, the pauses of that class or a longer one.
type pauses [len(pauseLimits) + 1]int32

func classOf(pause time.Duration) int {
	class, _ := slices.BinarySearch(pauseLimits[:], pause)
	return class
}

func (p *pauses) add(pause time.Duration) {
	for class := range classOf(pause) + 1 {
		p[class]++
	}
}

// requester is the history of one needOf.
type requester struct {
	// open is the need that a prompt retry continues. latest is the last need, or nil if the Demand left it out.
	open, latest *need
	// lastAt is the time of the last attempt.
	lastAt                     int64
	afterDenial, afterCheckout pauses
	// overlaps counts the requests that were made while the previous one had its seats, and bursts those of them
	// that came as promptly as a retry.
	overlaps, bursts int32
}

func (d *Demand) requester(e *Event) *requester {
	r := d.requesters[d.of(e)]
	if r == nil {
		if len(d.requesters) > 2*len(d.needs)+spareRequesters {
			maps.DeleteFunc(d.requesters, func(_ needOf, x *requester) bool { return x.open == nil })
		}
		r = new(requester)
		d.requesters[d.of(e)] = r
	}
	return r
}

// notePause counts the pause before a new need. It returns the previous need if that ended without a seat.
func (r *requester) notePause(e *Event) (failed *need, pause time.Duration) {
	previous := r.latest
	if previous != nil && previous.failed() {
		pause = e.interval(timeOf(max(r.lastAt, previous.left)))
		r.afterDenial.add(pause)
		return previous, pause
	}
	pause = e.interval(timeOf(r.lastAt))
	r.afterCheckout.add(pause)
	if previous != nil && previous.ended == 0 {
		r.overlaps++
		if pause <= promptRetry {
			r.bursts++
		}
	}
	return nil, 0
}

// often reports whether something happened after more than a fifth of the requester's checkouts.
func (r *requester) often(times int32) bool { return 5*times > r.afterCheckout[0] }

// evidence has how many attempts followed denials after a class of pause, and how many of them new work explains.
// Both are in thousandths, so that a sum doesn't depend on its order.
type evidence struct{ seen, explained int64 }

func (r *requester) evidence(class int) evidence {
	inClass := r.afterCheckout[class] - r.afterCheckout[class+1]
	share := 1000 * int64(inClass) / int64(max(r.afterCheckout[class], 1))
	return evidence{
		seen:      1000 * int64(r.afterDenial[class]-r.afterDenial[class+1]),
		explained: share * int64(r.afterDenial[class]),
	}
}

// showsRetries reports whether most of the attempts were retries. It returns assumed if that may be chance.
func (x evidence) showsRetries(assumed bool) bool {
	seen := float64(x.seen) / 1000
	threshold := 2 * float64(x.explained) / 1000
	// A difference within two standard deviations may be chance.
	if math.Abs(seen-threshold) <= 2*math.Sqrt(max(seen, threshold)) {
		return assumed
	}
	return seen > threshold
}

// linkRetries finds the needs that only repeat an earlier one. A requester with little history is like the others.
func (d *Demand) linkRetries() {
	var all [len(pauseLimits)]evidence
	for _, r := range d.requesters {
		for class := range all {
			x := r.evidence(class)
			all[class] = evidence{all[class].seen + x.seen, all[class].explained + x.explained}
		}
	}
	for _, n := range d.needs {
		n.retryOf = nil
		n.retried = false
		n.firstAt = n.at
		class := classOf(n.pause)
		if n.after == nil || class == len(all) || !n.mayRepeat(n.after) {
			continue
		}
		usual := all[class].showsRetries(n.pause <= usualRetry)
		if class == 0 || n.requester.evidence(class).showsRetries(usual) {
			n.repeat(n.after)
		}
	}
}

func (n *need) repeat(earlier *need) {
	n.retryOf = earlier
	n.firstAt = earlier.firstAt
	earlier.retried = true
}

// mayRepeat is false for a need that met another obstacle than the earlier one, which would hide it. A request also
// ends after a day, or an hourly job that never runs would count only once.
func (n *need) mayRepeat(earlier *need) bool {
	inTime := earlier.at <= n.at && n.at-earlier.firstAt < day.Milliseconds()
	return inTime && !n.older && !n.job && (n.code == "" || scarce(n.code) == scarce(earlier.code))
}

// linkHosts takes a request for a retry if its user has just given up on another host, as happens when a scheduler
// restarts a job. It returns how many it found.
func (d *Demand) linkHosts() (linked int) {
	failed := map[needOf][]*need{}
	for _, n := range d.needs {
		user := n.user()
		waiting := failed[user]
		for len(waiting) > 0 && n.at-waiting[0].last().at > usualRetry.Milliseconds() {
			waiting = waiting[1:]
		}
		if len(waiting) > 0 && n.retryOf == nil && n.mayHaveLeft(waiting[0]) {
			n.repeat(waiting[0])
			waiting = waiting[1:]
			linked++
		}
		if n.gaveUp() {
			waiting = append(waiting, n)
		}
		if waiting != nil {
			failed[user] = waiting
		}
	}
	return linked
}

func (n *need) mayHaveLeft(earlier *need) bool {
	return n.requester != earlier.requester && max(earlier.last().at, earlier.left) <= n.at && n.mayRepeat(earlier)
}

// user is the need's key without its host.
func (n *need) user() needOf {
	return needOf{n.ask.Product, n.ask.User, n.ask.Project, n.ask.Seat, n.ask.Job}
}

// retriesChangeHosts reports whether users ask again twice as soon after giving up on a host as after a checkout.
func (d *Demand) retriesChangeHosts() bool {
	type sum struct{ count, ms float64 }
	type history struct {
		next           int64
		failed, served sum
	}
	var users []*history
	byName := map[string]*history{}
	for _, n := range slices.Backward(d.needs) {
		h := byName[n.ask.User]
		if h == nil {
			h = &history{next: latest}
			byName[n.ask.User] = h
			users = append(users, h)
		}
		pause := float64(min(h.next-n.at, usualRetry.Milliseconds()))
		if n.gaveUp() {
			h.failed = sum{h.failed.count + 1, h.failed.ms + pause}
		} else if n.code == "" {
			h.served = sum{h.served.count + 1, h.served.ms + pause}
		}
		h.next = n.at
	}
	var seen, expected float64
	for _, h := range users {
		seen += h.failed.ms
		expected += h.failed.count * h.served.ms / cmp.Or(h.served.count, 1)
	}
	return 2*seen < expected
}
