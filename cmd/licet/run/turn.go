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

// turns is the part of a seatSet that belongs to one wait for all of its seats.
type turns struct {
	// since is when the job first had to wait.
	since time.Time
	// turnsOver counts the turns that have run out. onTurn is true if giveWay measures one.
	turnsOver int
	onTurn    bool
	// giveWay fires when the job must release its seats. It asks for nothing until pause fires.
	giveWay, pause <-chan time.Time
	// resting is true from giving way until a ticket is served. explained is true once the log has said so.
	resting, explained bool
}

func (k *seatKind) held() bool    { return k.seat.Load() != nil && !k.away }
func (k *seatKind) missing() bool { return !k.held() }
func (k *seatKind) waiting() bool { return k.waits }

// groupOf returns the kinds of k's group, and those of the later groups.
func (x *seatSet) groupOf(k *seatKind) (group, later []*seatKind) {
	same := func(other *seatKind) bool { return other.group == k.group }
	from := slices.IndexFunc(x.kinds, same)
	to := from + 1
	for to < len(x.kinds) && same(x.kinds[to]) {
		to++
	}
	return x.kinds[from:to], x.kinds[to:]
}

// pursue sends the next request for the group of the first missing kind. If there is none to send, the job waits.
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

// mustWait acts on the news that a kind has no seat yet. broken is true if it waits for a repair.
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

// served acts on the news that a kind has its seat.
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

// askAgainLater makes a kind wait outside the queue.
func (x *seatSet) askAgainLater(k *seatKind) {
	x.mustWait(k, false)
	x.release(k)
	x.resting = false
	x.pause = time.After(fullQueuePause)
}

// release checks in the seats of some kinds, and leaves their queues. The earlier ones go first, so that a job
// which is offered a later one finds them free.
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
