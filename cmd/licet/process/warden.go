package process

import (
	"syscall"
	"time"
)

const (
	// shortInterval is the wait before a retry, which catches processes that started while others were paused or
	// killed.
	soon = 50 * time.Millisecond
	// longInterval is the longest wait. Timers stop while the machine sleeps, so the clock must be polled.
	later = 500 * time.Millisecond
)

// processSet controls all processes of a job. Unix and Windows each implement it.
type crew interface {
	signal(syscall.Signal)
	// pause and resume report whether they should be called again soon.
	pause() bool
	resume() bool
}

// warden pauses a job whose time is up, and kills one that doesn't end when it is asked to.
type warden struct {
	Terms
	crew crew
	// killAt is zero until the job is asked to end.
	killAt time.Time
}

func (w *warden) lapsed(now time.Time) bool { return !w.Until.IsZero() && !now.Before(w.Until) }

func (w *warden) ending() bool { return !w.killAt.IsZero() }

func (w *warden) mustKill(now time.Time) bool {
	return w.ending() && (!now.Before(w.killAt) || w.Exclusive && w.lapsed(now))
}

// end asks the job to end.
func (w *warden) end(now time.Time) {
	if w.ending() {
		return
	}
	w.killAt = now.Add(Grace)
	if !w.mustKill(now) {
		w.crew.signal(syscall.SIGTERM)
	}
}

// enforce kills, pauses or resumes the job as needed, and returns the time until it should be called again.
func (w *warden) step(now time.Time) time.Duration {
	var again bool
	switch {
	case w.mustKill(now):
		w.crew.signal(syscall.SIGKILL)
		// A process that survives SIGKILL for a second belongs to another user, or hangs in the kernel.
		again = now.Sub(w.killAt) < time.Second
	case w.lapsed(now) && !w.ending():
		again = w.crew.pause()
	default:
		again = w.crew.resume()
	}
	wait := later
	if again {
		wait = soon
	}
	if w.Until.After(now) {
		wait = min(wait, w.Until.Sub(now))
	}
	return wait
}
