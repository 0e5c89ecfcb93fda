package report

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// ErrNoPool means that the audit trail does not contain the pool's definition.
var ErrNoPool = errors.New("the audit trail does not contain the pool's definition")

// Scenario is what would have become of the recorded demand with a number of seats.
type Scenario struct {
	// Size is the pool's size or the product's cap throughout, and More how much that is above the one at the end.
	More int64  `json:"more"`
	Size uint64 `json:"size"`
	// Needs counts the requests that began within the period. Unmet counts people's requests that went
	// unserved for lack of seats, and Held those that went unserved because of a rule.
	Needs uint64 `json:"needs"`
	Unmet uint64 `json:"unmet"`
	Held  uint64 `json:"held"`
	// Denials are the checkouts that were refused.
	Denials uint64 `json:"denials"`
	// Vanished is how many fewer those are than with the seats at the end; below 0 there are more.
	Vanished int64 `json:"vanished"`
	// Waited are the needs that waited in the queue until they were met, Wait is how long on average, in seconds.
	Waited uint64  `json:"waited"`
	Wait   float64 `json:"wait_seconds"`
	// PeopleWait is the total time that people waited or kept retrying for lack of seats.
	PeopleWait float64 `json:"people_wait_seconds"`
	// Jobs counts the requests that wait by design. JobWait is their average wait for lack of seats, and
	// JobsLost counts those that were denied or gave up.
	Jobs     uint64  `json:"jobs"`
	JobWait  float64 `json:"job_wait_seconds"`
	JobsLost uint64  `json:"jobs_lost"`

	// reserved and limited are those of Held that met a reservation, or a limit.
	reserved, limited uint64
	// recent covers only the last recentWeeks.
	recent service
	// peak is the most that the needs had at once, as if none shared a seat.
	peak uint64
	// shortDays counts the days on which somebody got no seat at once.
	shortDays int
}

// BlockedByReservation is the part of Held that found only reserved seats.
func (x Scenario) BlockedByReservation() uint64 { return x.reserved }

// BlockedByLimit is the part of Held that exceeded a limit.
func (x Scenario) BlockedByLimit() uint64 { return x.limited }

// RecentService is the service level of the last recentWeeks.
func (x Scenario) RecentService() service { return x.recent }

// PeakSeats is the most seats that the requests held at once, as if none were shared.
func (x Scenario) PeakSeats() uint64 { return x.peak }

// DaysWithShortage counts the days on which somebody got no seat at once.
func (x Scenario) DaysWithShortage() int { return x.shortDays }

// IgnoringReservations returns the scenario without the requests that a reservation blocked.
func (x Scenario) IgnoringReservations() Scenario {
	x.reserved = 0
	x.recent.reserved = 0
	return x
}

// yieldEvery is the number of requests between two calls of Demand.Yield.
const yieldEvery = 1024

// play is a need's part in replays.
type play struct {
	// holds is how long it keeps its seats, or 0 until the end.
	holds int64
	// retryMs is the pause with which the request is assumed to keep retrying, or 0. The trail can't show that,
	// because the request got a seat.
	retryMs int64
	counted bool
	turn
}

// turn is how far a need has come in one replay.
type turn struct {
	// next is the attempt that it is at, of which it has made so many requests.
	next, made int64
	// lacked is why it got no seat at first.
	lacked refusals.Code
	// got is when it got seats, and relieved when it or a further need of its user did. since is when it got a
	// ticket, and stopped when it gave up.
	got, relieved, since, stopped int64
	// id is that of its ticket or lease, and takes is the weight of its last request.
	id, takes uint64
}

// desk decides the requests of a replay.
type desk interface {
	// ask returns why a need gets no seats at once, and whether it has a ticket instead.
	ask(n *need, ask *fsmpb.Checkout) (lacks refusals.Code, queued bool)
	// leave returns a need's seats, or gives up its ticket. Without a need, lingering seats end.
	leave(n *need)
	// serve gives seats to the next ticket that can have them. It returns nil if there is none.
	serve() *need
}

// replayable reports whether a request is decided anew. Other refusals don't depend on who has seats.
func replayable(code refusals.Code) bool {
	return code == "" || code == refusals.PoolFull || code.Is(refusals.Scarce) ||
		code == refusals.LimitReached || code == refusals.SeatInUse || code == refusals.SeatOutOfService
}

// replay sends the recorded requests to a desk in order of time.
type replay struct {
	*Demand
	Scenario
	desk desk
	// ends has what can free seats, and asks the needs that will ask again.
	ends, asks agenda
	now, until int64
	// out is the number of seats that the requests hold now.
	out uint64
	// shortDay is the last day that shortDays has counted.
	shortDay int64
	err      error
}

// WhatIf replays the demand up to a moment, in the pool as it is at the end but with so many more seats.
func (d *Demand) WhatIf(more int64, until time.Time) (Scenario, error) {
	return d.replay(more, until, d.isPlain())
}

func (d *Demand) replay(more int64, until time.Time, plain bool) (Scenario, error) {
	if err := d.settle(); err != nil || d.pool == nil {
		return Scenario{}, cmp.Or(err, ErrNoPool)
	}
	size := int64(d.seats()) + more //nolint:gosec // G115: a quantity is far below 2^63
	if size < 1 {
		return Scenario{}, fmt.Errorf("a change of %+d would leave none of the %d seats", more, d.seats())
	}
	r := &replay{Demand: d, Scenario: Scenario{More: more, Size: uint64(size)}, until: until.UnixMilli()}
	if len(d.needs) == 0 {
		return r.Scenario, nil
	}
	r.now = d.needs[0].at
	if plain {
		r.desk = newPlainDesk(d.resized(r.Size))
	} else {
		r.desk = newStateDesk(r, d.resized(r.Size))
	}
	for i, n := range d.needs {
		r.goTo(n.at)
		if i%yieldEvery == 0 && d.Yield != nil {
			r.err = cmp.Or(r.err, d.Yield())
		}
		n.turn = turn{}
		if n.retryOf != nil && n.retryOf.got != 0 {
			n.got = n.retryOf.got
			continue
		}
		r.try(n)
	}
	r.goTo(r.until)
	r.sum()
	return r.Scenario, r.err
}

// goTo lets time pass. Of two things at one moment, that which frees seats comes first.
func (r *replay) goTo(at int64) {
	for r.err == nil && min(r.ends.first(), r.asks.first()) <= at {
		r.now = max(r.now, min(r.ends.first(), r.asks.first()))
		if r.asks.first() < r.ends.first() {
			r.try(r.asks.take().need)
		} else {
			r.leave(r.ends.take())
		}
	}
	r.now = max(r.now, at)
}

func (r *replay) leave(x entry) {
	switch n := x.need; {
	case n == nil:
	// A linger time has ended.
	case n.stopped != 0, n.got != 0 && (n.holds == 0 || x.at != n.got+n.holds):
		return // the entry is obsolete: the request has ended, or got its seats before it would have given up
	default:
		if n.got != 0 {
			r.out -= n.takes
		}
		n.stopped = r.now
		if n.got != 0 && r.pool.Pool.Linger > 0 {
			r.ends.add(r.now+1000*int64(r.pool.Pool.Linger), nil)
		}
	}
	r.desk.leave(x.need)
	r.serve()
}

func (r *replay) serve() {
	for n := r.desk.serve(); n != nil; n = r.desk.serve() {
		r.hold(n)
	}
}

func (r *replay) hold(n *need) {
	first := cmp.Or(n.first, n)
	r.out += n.takes
	r.peak = max(r.peak, r.out)
	n.got = r.now
	first.relieved = cmp.Or(first.relieved, r.now)
	if n.holds > 0 {
		r.ends.add(r.now+n.holds, n)
	}
}

// due returns the attempt that a need has come to, or nil if it gives up. recorded is false for one that is assumed.
func (n *need) due() (a *attempt, recorded bool) {
	switch last := int64(len(n.again)); {
	case n.next <= last:
		return n.nth(int(n.next)), true
	case n.next == last+1 && n.retryMs > 0:
		retries := max(2, patienceMs/n.retryMs)
		return &attempt{
			ask:     n.last().ask,
			weight:  n.last().weight,
			at:      n.last().at + (retries-1)*n.retryMs,
			step:    n.retryMs,
			repeats: retries - 2,
		}, false
	}
	return nil, false
}

// try makes one attempt to get a request's seats.
func (r *replay) try(n *need) {
	a, _ := n.due()
	code := a.code
	queued := false
	n.takes = a.weight
	if a.ticket || replayable(code) {
		code, queued = r.desk.ask(n, a.ask)
	}
	n.lacked = cmp.Or(n.lacked, code)
	switch {
	case queued:
		n.since = r.now
		if n.began == 0 && n.left != 0 {
			r.ends.add(r.now+max(n.left-n.queued, 1), n)
		}
	case code == "":
		r.hold(n)
	default:
		r.refuse(n, replayable(code))
	}
	r.serve()
}

// refuse plans the next request of a need. If it lacks seats, it needn't ask before any come free.
func (r *replay) refuse(n *need, lacks bool) {
	hope := r.now
	if lacks {
		hope = min(r.ends.first(), r.until+1)
	}
	stopped := r.now
	for justDenied := true; ; justDenied = false {
		a, recorded := n.due()
		if a == nil {
			n.stopped = stopped
			return
		}
		// An attempt stands for 1+repeats checkouts. Find out how many of them are still worth sending.
		left := a.repeats + 1 - n.made
		if justDenied {
			left--
		}
		switch {
		case !justDenied && a.ask != n.nth(int(n.next-1)).ask:
		// A different checkout may succeed at any time.
		case a.at < hope || justDenied && !lacks:
			left = 0
		case a.step > 0:
			left = min(left, (a.at-hope)/a.step+1)
		}
		if recorded && replayable(a.code) && r.about(a) {
			r.Denials += uint64(max(0, a.repeats+1-left-n.made))
		}
		n.made = a.repeats + 1 - left
		stopped = min(a.at, r.until)
		if left > 0 {
			r.asks.add(a.at-(left-1)*a.step, n)
			return
		}
		n.next++
		n.made = 0
	}
}

// sum counts what has become of the needs, the latest first.
func (r *replay) sum() {
	for _, n := range slices.Backward(r.needs) {
		if earlier := n.retryOf; earlier != nil && earlier.relieved == 0 {
			earlier.relieved = n.relieved
			earlier.stopped = n.stopped
		}
		if n.since != 0 && n.got != 0 && (n.counted || n.retryOf != nil) {
			r.Waited++
			r.Wait += float64(n.got-n.since) / 1000
		}
		if !n.counted {
			continue
		}
		r.Needs++
		r.Jobs += one(n.job)
		if n.lacked != "" {
			r.sumLack(n)
		}
		if r.until-n.at < recentWeeks*week*24*hourMs {
			r.recent = r.service()
		}
	}
	r.Wait /= float64(max(r.Waited, 1))
	r.JobWait /= float64(max(r.Jobs, 1))
	r.recent.jobWait /= float64(max(r.recent.jobs, 1))
}

func (r *replay) sumLack(n *need) {
	if date := n.at / day.Milliseconds(); date != r.shortDay && (n.since != 0 || scarce(n.lacked)) {
		r.shortDay = date
		r.shortDays++
	}
	waited := func(met int64) float64 { return float64(cmp.Or(met, n.stopped, r.until)-n.at) / 1000 }
	lacks := scarce(n.lacked)
	lost := one(r.fateOf(n, n.relieved, r.until) == missed)
	switch {
	case n.job && (lacks || n.lacked == refusals.SeatsReserved):
		r.JobWait += waited(n.got)
		r.JobsLost += one(n.got == 0 && n.stopped != 0)
	case n.job:
	case lacks:
		r.Unmet += lost
		r.PeopleWait += waited(n.relieved)
	default:
		r.Held += lost
		switch n.lacked {
		case refusals.SeatsReserved, refusals.BorrowLowWater:
			r.reserved += lost
		case refusals.LimitReached, refusals.LimitTooSmall, refusals.CountAboveLimit:
			r.limited += lost
		default:
		}
	}
}

func one(is bool) uint64 {
	if is {
		return 1
	}
	return 0
}
