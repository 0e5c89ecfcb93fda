package run

import (
	"time"

	"github.com/licet/licet/cmd/licet/process"
)

const (
	// pollInterval is how often licet checks how much time the seat has left.
	pollInterval = 500 * time.Millisecond
	// regainTimeout is how long a paused job that was told to end waits for its seat, so that it can clean up.
	regainTimeout = 3 * time.Second
	// overtimeDivisor sets how long a job may run past the end of its seat, in order to exit. With a lease time (TTL)
	// of 100 s, the client gives up the seat after 90 s, and the cluster may grant it again after 100 s (rule K2). The
	// job gets 90 s / 18 = 5 s, which is half of that margin.
	overtimeDivisor = 18
	// endTolerance is how far two readings of a seat's end may differ and still count as the same.
	endTolerance = 100 * time.Millisecond
)

// wallClock returns a time that keeps advancing while the machine sleeps, unlike the monotonic clock.
func wallClock() time.Time { return time.Now().Round(0) }

// allowance computes the deadline at which a job is paused. A job with a shared resource may run only while no other
// job can have that resource. A job with an ordinary license is paused only once it has to wait for a seat, so that
// people can work while their laptop reconnects after sleep.
type allowance struct {
	// enforced is false if the job may keep running without a seat (--on-loss warn).
	enforced          bool
	hasSharedResource bool
	releasedAsIdle    bool
	waitingForSeat    bool
	// cleanupUntil is the end of the time in which a job with an ordinary license may handle a signal without a seat.
	// hadCleanup is true if a signal has started that time during the current wait.
	cleanupUntil time.Time
	hadCleanup   bool
	// seatEnd is when the seat ends, as last seen.
	seatEnd time.Time
	process.Deadlines
	// paused is whether the job's time was over at the last check.
	paused bool
}

// longAgo is a deadline that has always passed.
var longAgo = time.Unix(1, 0)

func (a *allowance) isPastDeadline(now time.Time) bool {
	return !a.Until.IsZero() && !now.Before(a.Until)
}

// update recomputes the deadlines from the time that the seat has left, and reports whether they have changed. The
// caller reads now before left, so that the deadline errs on the early side.
func (a *allowance) update(now time.Time, left time.Duration) bool {
	before := a.Deadlines
	if end := now.Add(left); a.enforced && left > 0 && end.Sub(a.seatEnd).Abs() > endTolerance {
		a.seatEnd = end
		a.GoneBy = end.Add(left / overtimeDivisor)
	}

	switch {
	case !a.enforced:
		// The job never gets a deadline.
	case a.hasSharedResource && left > 0:
		// The job has its shared resource. Each renewal of the lease moves the deadline.
		a.Until = a.GoneBy
	case left == 0 && a.waitingForSeat && now.Before(a.cleanupUntil):
		// The job has no seat, but it may still handle a signal.
		a.Until = a.cleanupUntil
	case left == 0 && a.waitingForSeat:
		// No seat is free, or the cluster is unavailable: pause the job.
		a.Until = longAgo
	case !a.hasSharedResource || a.releasedAsIdle:
		// An ordinary license or an idle program needs no deadline.
		a.Until = time.Time{}
	case a.Until.IsZero():
		// The job needs a shared resource, and doesn't have it.
		a.Until = longAgo
	}
	return a.Deadlines != before
}
