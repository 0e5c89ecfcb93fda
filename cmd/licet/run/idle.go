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
	busyShare = 100
)

// usageSample is a reading of the job's activity counters, from which licet detects an idle program.
type usage struct {
	process.Signs
	at time.Time
}

// usedSince reports whether the program was used between an earlier sample and this one. The CPU time can also
// decrease, when a process exits.
func (x usage) usedSince(before usage) bool {
	cpuTime := (x.Worked - before.Worked).Abs()
	elapsed := x.at.Sub(before.at)
	return x.Input != before.Input || cpuTime > elapsed/busyShare
}

// reportUse marks the seat as active if the program was used, so that the seat is not released as idle (rule L1). If
// the system can't measure activity, the program counts as used.
func (r *running) reportUse() {
	now := usage{at: time.Now()}
	known := false
	if now.at.Sub(r.use.at) < usageInterval-pollInterval/2 {
		return
	}
	if r.seat.IdleAfter() > 0 {
		now.Signs, known = r.all.Signs()
	}
	if !known || r.time.waits || r.time.paused || r.use.at.IsZero() || now.usedSince(r.use) {
		r.seat.Active()
	}
	r.use = now
}

// handleEvent tells the user what happened to the seat (rule L2).
func (r *running) handleEvent(e client.SeatEvent) {
	switch e.Kind {
	case client.SeatWarned:
		r.s.Note("the program appears to be idle. Its seat will be released in %s unless you use it",
			e.Left.Round(time.Second))
	case client.SeatKept:
		r.s.Note("the program keeps its seat")
	case client.SeatReleased:
		r.time.idle = true
		r.s.Note("%v. The program stays open, and gets a seat again when you next use it", e.Err)
	case client.SeatWaiting:
		r.time.waits = true
		r.seat.noteWait(e)
	case client.SeatCutOff, client.SeatEnding, client.SeatAllWell, client.SeatLicenseEnding:
		r.s.Note("%s", e.Message)
	case client.SeatRegained:
		r.time.idle = false
		r.time.waits = false
		r.time.graceUntil = time.Time{}
		r.seat.noteWait(e)
	}
}
