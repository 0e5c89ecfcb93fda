package run

import (
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/process"
)

const (
	// usageInterval is how often licet looks whether somebody uses the program.
	usageInterval = 2 * time.Second
	// busyShare says that a program works if it takes more than a hundredth of one processor. Timers
	// and blinking cursors take less.
	busyShare = 100
)

// usage is one look at a program's use.
type usage struct {
	process.Signs
	at time.Time
}

// usedSince reports whether the program was used between an earlier look and this one. Processor time
// also falls, when a process ends.
func (x usage) usedSince(before usage) bool {
	return x.Input != before.Input || (x.Worked-before.Worked).Abs() > x.at.Sub(before.at)/busyShare
}

// reportUse tells the seat when the program is used (rule L1). If the system can't tell, it counts as used.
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
