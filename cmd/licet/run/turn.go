package run

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// This file decides what a job with several products asks for and keeps while it waits.
//
//   - Products that can compete for the same seats form a group (see putInOrder). A job takes its groups in order,
//     and never waits for one while it holds a later one.
//   - It queues for all products of a group at once, so that its tickets are next to each other. Otherwise, each job
//     in a deep queue would get its first product, and need the whole queue to pass before it got its second.
//   - While it waits, it keeps its seats for one to three times as long as it has waited so far. Then it releases
//     them, keeps its tickets, and asks for the rest again when a ticket is served. So the time at least doubles with
//     each round, until the job outlasts the queues.
//   - Two jobs whose tickets of one group are interleaved can each hold what the other needs, however long they have
//     waited. So a part of a group is kept for a shorter time, the turn, which grows each time that it runs out.
const (
	firstTurn, longestTurn = 4 * time.Second, 24 * time.Hour
	turnGrowth             = 4
	// requeueJitter spreads out the jobs that queue for a group again, so that their tickets don't interleave.
	requeueJitter = 2 * time.Second
	// fullQueuePause is the time between two requests to a pool whose queue has no room.
	fullQueuePause = 10 * time.Second
)

// waitState is the part of a seatSet that is reset after each wait for all of its seats.
type turns struct {
	// since is when the job first had to wait.
	since time.Time
	// expiredTurns counts the turns that have run out. onTurn is true if yieldTimer measures a turn.
	turnsOver int
	onTurn    bool
	// yieldTimer fires when the job must release its seats. The job sends no request while pauseTimer is running.
	giveWay, pause <-chan time.Time
	// yielded is true from releasing the seats until a ticket is served. yieldNoted is true once the user was told.
	resting, explained bool
}

func (k *seatKind) held() bool    { return k.seat.Load() != nil && !k.away }
func (k *seatKind) missing() bool { return !k.held() }
func (k *seatKind) waiting() bool { return k.waits }

// splitAtGroup returns the requests in the same group as req, and those in later groups.
func (x *seatSet) groupOf(k *seatKind) (group, later []*seatKind) {
	same := func(other *seatKind) bool { return other.group == k.group }
	from := slices.IndexFunc(x.kinds, same)
	to := from + 1
	for to < len(x.kinds) && same(x.kinds[to]) {
		to++
	}
	return x.kinds[from:to], x.kinds[to:]
}

// requestNext sends the next request in the group of the first request without a seat. If there is none to send, the
// job waits.
func (x *seatSet) pursue(ctx context.Context, first *seatKind) {
	x.awaited = first
	group, _ := x.groupOf(first)
	next := slices.IndexFunc(group, func(k *seatKind) bool { return k.missing() && !k.waits })
	if next >= 0 && !x.resting && x.pause == nil {
		x.awaited = group[next]
		if x.awaited.stop == nil {
			x.begin(ctx, x.awaited)
		}
		return
	}
	if i := slices.IndexFunc(x.kinds, (*seatKind).waiting); i >= 0 {
		x.awaited = x.kinds[i]
	}
	if x.giveWay == nil && slices.ContainsFunc(x.kinds, (*seatKind).held) {
		x.limitHolding(group)
	}
}

// limitHolding sets how long the job keeps its seats while it waits for a group.
func (x *seatSet) limitHolding(group []*seatKind) {
	limit := time.Since(x.since)
	if slices.ContainsFunc(group, func(k *seatKind) bool { return k.broken }) {
		limit = 0
	}
	turn := firstTurn
	for range x.turnsOver {
		turn = min(turnGrowth*turn, longestTurn)
	}
	x.onTurn = turn < limit && slices.ContainsFunc(group, (*seatKind).held)
	if x.onTurn {
		limit = turn
	}
	x.giveWay = time.After(limit + upTo(2*limit))
}

func upTo(most time.Duration) time.Duration {
	return rand.N(most + 1) //nolint:gosec // G404: it only keeps jobs out of step
}

// yield releases the job's seats when their time is up, and keeps its tickets.
func (x *seatSet) yield() {
	if !x.explained {
		x.explained = true
		x.s.Note("the job lets others use its other seats while it waits for %s, and checks them out again later",
			x.awaited.ask.Product)
	}
	if x.onTurn {
		x.turnsOver++
	}
	for _, k := range x.kinds {
		k.kept = k.waits
		if !k.waits {
			x.release(k)
		}
	}
	x.giveWay = nil
	x.resting = slices.ContainsFunc(x.kinds, (*seatKind).waiting)
}

// markWaiting records that a request has to wait, and releases the seats that the job must not hold meanwhile.
func (x *seatSet) mustWait(k *seatKind, broken bool) {
	if x.lost.Err() != nil {
		return
	}
	if broken && !k.broken {
		x.giveWay = nil
	}
	k.broken = broken
	if k.waits {
		return
	}
	k.waits = true
	if x.since.IsZero() {
		x.since = time.Now()
	}
	group, later := x.groupOf(k)
	x.release(later...)
	if slices.ContainsFunc(group, func(other *seatKind) bool { return other.kept }) {
		// The group's tickets are no longer next to each other.
		x.release(group...)
		x.resting = false
		x.pause = time.After(upTo(requeueJitter))
	}
}

// markGranted records that a request has its seat.
func (x *seatSet) served(k *seatKind) {
	k.had = true
	k.away, k.waits, k.broken = false, false, false
	x.resting = false
	x.giveWay, x.pause = nil, nil
	if x.awaited != nil {
		x.awaited = k
	}
}

// mayAskAgain reports whether a request found no room in a queue only because of this job's own doing: it has released
// that seat, or has other tickets. Such a denial doesn't fail the job.
func (x *seatSet) mayAskAgain(k *seatKind, err error) bool {
	queued := slices.ContainsFunc(x.kinds, func(other *seatKind) bool { return other != k && other.waits })
	switch client.CodeOf(err) {
	case apiv1.CodeQueueFull, apiv1.CodeUserQueueFull:
		return k.ask.Queue && (k.had || queued)
	case apiv1.CodeClientLimitReached:
		return queued
	}
	return false
}

// retryLater makes a request wait outside the queue.
func (x *seatSet) askAgainLater(k *seatKind) {
	x.mustWait(k, false)
	x.release(k)
	x.resting = false
	x.pause = time.After(fullQueuePause)
}

// release checks in the seats of some requests, and leaves their queues. Earlier requests go first, so that another
// job which is offered a later seat finds the earlier ones free.
func (x *seatSet) release(kinds ...*seatKind) {
	for _, k := range kinds {
		k.seat.Store(nil)
		if k.stop != nil {
			k.stop()
		}
		k.stop = nil
		k.away = false
		k.waits = false
		k.broken = false
		k.kept = false
	}
	if !slices.ContainsFunc(x.kinds, (*seatKind).held) {
		x.giveWay = nil
	}
}
