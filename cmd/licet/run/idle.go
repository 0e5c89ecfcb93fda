package run

import (
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/process"
)

const (
	// usageInterval is how often licet checks whether the program is in use.
	usageInterval = 2 * time.Second
	// busyDivisor sets the threshold of activity at 1/100 of one processor. Timers and blinking cursors use less.
	busyDivisor = 100
)

// usageSample is a reading of the job's activity counters, from which licet detects an idle program.
type usageSample struct {
	process.Activity
	at time.Time
}

// usedSince reports whether the program was used between an earlier sample and this one. The CPU time can also
// decrease, when a process exits.
func (u usageSample) usedSince(before usageSample) bool {
	cpuTime := (u.CPUTime - before.CPUTime).Abs()
	elapsed := u.at.Sub(before.at)
	return u.LastInputStamp != before.LastInputStamp || cpuTime > elapsed/busyDivisor
}

// reportUse marks the seat as active if the program was used, so that the seat is not released as idle (rule L1). If
// the system can't measure activity, the program counts as used.
func (r *runningJob) reportUse() {
	sample := usageSample{at: time.Now()}
	// Allow half a poll of slack, so that a tick which comes slightly early is not skipped.
	if sample.at.Sub(r.lastUsage.at) < usageInterval-pollInterval/2 {
		return
	}
	measured := false
	if r.seats.IdleAfter() > 0 {
		sample.Activity, measured = r.processes.Activity()
	}
	canCompare := measured && !r.lastUsage.at.IsZero()
	// A job that waits for a seat, or that licet has paused, doesn't count as idle.
	blocked := r.allowance.waitingForSeat || r.allowance.paused
	if !canCompare || blocked || sample.usedSince(r.lastUsage) {
		r.seats.Active()
	}
	r.lastUsage = sample
}

// handleEvent records whether the job is idle or waits for a seat, and tells the user what happened to the seat (rule
// L2).
func (r *runningJob) handleEvent(e client.SeatEvent) {
	switch e.Kind {
	case client.SeatWarned:
		r.session.Note("the program appears to be idle. Its seat will be released in %s unless you use it",
			e.Left.Round(time.Second))
	case client.SeatKept:
		r.session.Note("the program keeps its seat")
	case client.SeatReleased:
		r.allowance.releasedAsIdle = true
		r.session.Note("%v. The program stays open, and gets a seat again when you next use it", e.Err)
	case client.SeatWaiting:
		r.allowance.waitingForSeat = true
		r.seats.noteWait(e)
	case client.SeatCutOff, client.SeatEnding, client.SeatAllWell, client.SeatLicenseEnding:
		r.session.Note("%s", e.Message)
	case client.SeatRegained:
		r.allowance.releasedAsIdle = false
		r.allowance.waitingForSeat = false
		r.allowance.cleanupUntil = time.Time{}
		r.seats.noteWait(e)
	}
}
