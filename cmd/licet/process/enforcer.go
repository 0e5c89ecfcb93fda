package process

import (
	"syscall"
	"time"
)

const (
	// retryInterval is the wait before a retry, which catches processes that started while others were paused or
	// killed.
	retryInterval = 50 * time.Millisecond
	// pollInterval is the longest wait. Timers stop while the machine sleeps, so the clock must be polled.
	pollInterval = 500 * time.Millisecond
)

// processSet controls all processes of a job. Unix and Windows each implement it.
type processSet interface {
	signal(syscall.Signal)
	// pause and resume report whether they should be called again soon.
	pause() bool
	resume() bool
}

// enforcer pauses a job whose time is up, and kills one that doesn't end when it is asked to.
type enforcer struct {
	Terms
	processSet processSet
	// killAt is zero until the job is asked to end.
	killAt time.Time
}

func (e *enforcer) isPastDeadline(now time.Time) bool {
	return !e.Until.IsZero() && !now.Before(e.Until)
}

func (e *enforcer) isTerminating() bool { return !e.killAt.IsZero() }

// mustKill reports whether a job that was asked to end has run out of time. A job with exclusive use of a resource must
// not run past its deadline, when another job may get the resource.
func (e *enforcer) mustKill(now time.Time) bool {
	if !e.isTerminating() {
		return false
	}
	graceIsOver := !now.Before(e.killAt)
	resourceIsGone := e.Exclusive && e.isPastDeadline(now)
	return graceIsOver || resourceIsGone
}

// terminate asks the job to end.
func (e *enforcer) terminate(now time.Time) {
	if e.isTerminating() {
		return
	}
	e.killAt = now.Add(TerminationGrace)
	if !e.mustKill(now) {
		e.processSet.signal(syscall.SIGTERM)
	}
}

// enforce kills, pauses or resumes the job as needed, and returns the time until it should be called again.
func (e *enforcer) enforce(now time.Time) time.Duration {
	var retry bool
	switch {
	case e.mustKill(now):
		e.processSet.signal(syscall.SIGKILL)
		// A process that survives SIGKILL for a second belongs to another user, or hangs in the kernel.
		retry = now.Sub(e.killAt) < time.Second
	case e.isPastDeadline(now) && !e.isTerminating():
		retry = e.processSet.pause()
	default:
		retry = e.processSet.resume()
	}
	wait := pollInterval
	if retry {
		wait = retryInterval
	}
	if e.Until.After(now) {
		wait = min(wait, e.Until.Sub(now))
	}
	return wait
}
