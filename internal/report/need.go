package report

import (
	"cmp"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
)

// full reports whether all seats were in use at some moment of the hour. A monitored pool is also full if a request
// didn't fit, because its requests may take several tokens each.
func (h *Hour) full() bool {
	return h.fullMs > 0 || seats.Full(h.Peak, h.Size) || h.sight != granted && h.Scarce+h.Queued > 0
}

// need is one wish for seats. Somebody who is refused and asks again promptly has the same need. Times are in
// milliseconds since 1970, and 0 for what has not happened.
type need struct {
	attempt
	// again are the attempts after the first.
	again []attempt
	// began and ended are the times of its lease. queued and left are the times of its ticket.
	began, ended, queued, left int64
	// first is an earlier need of the user that still waited. Each ticket wants a seat of its own, but a person
	// waits only once, so just the first one counts. met is when any of them got a seat.
	first *need
	met   int64
	site  string
	// requester is nil for an older need. after is its previous need, if that failed, and pause is the time since.
	requester *requester
	after     *need
	pause     time.Duration
	// retryOf is the failed need that this one repeats, and retried is true for that one. Together they count as one
	// request, which gets its seats only once.
	retryOf *need
	retried bool
	// firstAt is the time of the first attempt of all those needs.
	firstAt int64
	// inUse is how many seats were checked out at its first attempt, as if none were shared.
	inUse uint64
	// numbers identify the shared resources that the request got.
	numbers []uint32
	// older needs began before the replay, which has only the rest of them. moved ones are another pool's now.
	older, moved bool
	// job is true if it waits by design, and keeps nobody from working.
	job bool
	play
}

// attempt is a request, with the repeats that the trail has folded into it.
type attempt struct {
	ask *fsmpb.Checkout
	// at is the time of the last one. The repeats came before, step apart.
	at, step, repeats int64
	// weight is what it takes of the pool.
	weight uint64
	// code says why it got no seat at once.
	code   refusals.Code
	ticket bool
}

// needOf is the key that distinguishes the requests that a user can have open at the same time.
type needOf struct{ product, user, project, seat, job string }

func (n *need) nth(i int) *attempt {
	if i == 0 {
		return &n.attempt
	}
	return &n.again[i-1]
}

func (n *need) last() *attempt { return n.nth(len(n.again)) }

func (n *need) attempts() (count int64) {
	for i := range len(n.again) + 1 {
		count += 1 + n.nth(i).repeats
	}
	return count
}

// lease returns when the need had its seats. from is 0 if it got none.
func (n *need) lease() (from, to int64) { return n.began, cmp.Or(n.ended, latest) }

// failed reports whether the need got no seat, and doesn't wait in a queue.
func (n *need) failed() bool {
	return n.code != "" && n.began == 0 && n.met == 0 && !n.moved && (n.queued == 0 || n.left != 0)
}

// gaveUp reports whether the need lacked seats, and was never repeated.
func (n *need) gaveUp() bool { return n.failed() && !n.retried && scarce(n.code) }

// goesOn reports whether the user still waits for this need when they ask again.
func (n *need) goesOn(e *Event, within time.Duration) bool {
	return n.met == 0 && (n.queued != 0 && n.left == 0 || e.interval(timeOf(max(n.last().at, n.left))) <= within)
}

// farmMachines is from how many machines a user must queue on one day to be taken for a farm.
const farmMachines = 5

// markJobs finds the needs that wait by design: they ask for the queue, and name a job or come from a farm.
func (d *Demand) markJobs() {
	for _, n := range d.needs {
		if ask := n.last().ask; ask.Queue {
			n.job = ask.Job != "" || d.queuers[ask.User].isFarm()
		}
	}
}

// counts reports whether a need is one of the report's.
func (d *Demand) counts(n *need) bool {
	return !n.older && n.retryOf == nil && (n.first == nil || n.job) && d.about(&n.attempt)
}

// fate is the outcome of a person's request.
type fate int

const (
	served fate = iota
	missed
	undecided
)

// fateOf classifies a request that got a seat at met, or none until the report's end. The request is
// unserved unless it got the seat within the allowed time from its first attempt.
func (d *Demand) fateOf(n *need, met, end int64) fate {
	switch due := n.at + d.Within.Milliseconds(); {
	case met != 0 && met <= due:
		return served
	case end > due:
		return missed
	}
	return undecided
}

// settings has the pool's setting behind each denial that a rule causes.
var settings = map[refusals.Code]string{
	refusals.LimitReached: "limits", refusals.LimitTooSmall: "limits", refusals.UserQueueFull: "queue_limit_each",
	refusals.SeatsReserved: "reservations",
	refusals.UserBarred:    "restriction", refusals.BorrowBarred: "borrow_restriction",
	refusals.BorrowLowWater: "low_water", refusals.CountAboveLimit: "size",
}

// scarce reports whether a request lacked seats, and was not held back by a rule.
func scarce(code refusals.Code) bool {
	return code == refusals.PoolFull || code.Is(refusals.Scarce) && settings[code] == ""
}
