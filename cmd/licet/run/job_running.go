package run

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/process"
	"github.com/licet/licet/internal/desktop"
)

// This file supervises the job of `licet run`: the program and all processes that it starts. The job is paused while
// its lease is overdue, and terminated if the seat is lost. The rules are stricter if the seat is a shared resource,
// such as a test rig, because two jobs must never use one at the same time.

// runningJob is a job that has started.
type runningJob struct {
	*job
	seats     heldSeats
	processes *process.Job
	// allowance has the deadline at which the job is paused. Each renewal of the seat moves the deadline forward.
	allowance allowance
	lastUsage usageSample
	// terminatedForLoss is true if the job was told to end because the seat was lost.
	terminatedForLoss bool
	// cancelSignal is a signal that told the job to end while it was paused, and so couldn't handle it. killTimer then
	// runs. If the seat comes back in time, both are cleared. Otherwise licet kills the job, and clears only killTimer.
	cancelSignal os.Signal
	killTimer    <-chan time.Time
}

// run starts the program, and returns when all of the job has ended.
func (j *job) run(seat heldSeats) error {
	r := &runningJob{job: j, seats: seat}
	r.allowance = allowance{
		// With --on-loss warn, the job is never paused or terminated.
		enforced:          j.onLoss == lossTerminate,
		hasSharedResource: seat.hasSharedResource(),
	}
	r.allowance.update(wallClock(), seat.Left())
	var err error
	r.processes, err = process.Start(process.Program{
		Path: j.path,
		Args: j.args,
		Env:  seat.environ(j.session.Environ),
		In:   j.session.In,
		Out:  j.session.Out,
		Err:  j.session.Err,
		Terms: process.Terms{
			Tied:      r.allowance.enforced, // the job ends if licet is killed
			Exclusive: r.allowance.hasSharedResource,
			Leave:     j.leftovers == leftoversLeave,
			Until:     r.allowance.deadline,
		},
	}, j.signals)
	if err != nil {
		return startError(j.args[0], err)
	}
	j.session.Err = r.processes.NoteWriter()
	r.watch()
	return r.exitAfterJob()
}

// exitAfterJob returns the error that gives licet its exit status, once all of the job has ended.
func (r *runningJob) exitAfterJob() error {
	status := r.processes.Status()
	switch {
	case r.terminatedForLoss:
		if poolProblem := r.seats.describeEndedPool(); poolProblem != "" {
			next := cmp.Or(desktop.LicenseAdvice(r.seats.Err()), "Ask the operator which pool to use now.")
			return command.Failf(command.ExitSeatLost, next, "%s, and %s; the program was terminated",
				r.lossReason(), poolProblem)
		}
		return command.Failf(command.ExitSeatLost, r.adviceAfterLoss(), "%s; the program was terminated",
			r.lossReason())
	case status.Err != nil:
		return startError(r.args[0], status.Err)
	case r.wasKilledWhilePaused():
		return exitBySignal(r.cancelSignal)
	case status.Signal != 0:
		return exitBySignal(status.Signal)
	default:
		return command.ProgramExit{Code: status.Code}
	}
}

// wasKilledWhilePaused reports whether killTimer has fired, so that licet has killed the job on behalf of cancelSignal.
func (r *runningJob) wasKilledWhilePaused() bool { return r.cancelSignal != nil && r.killTimer == nil }

// lossReason says why the seat is lost, as the first half of a sentence.
func (r *runningJob) lossReason() string { return strings.TrimSuffix(r.seats.Err().Error(), ".") }

func (r *runningJob) adviceAfterLoss() string {
	if client.CodeOf(r.seats.Err()) == apiv1.CodeNoLeader {
		return "Start the program again when the license servers are back."
	}
	if client.CodeOf(r.seats.Err()) == apiv1.CodeUnauthorized {
		return "Ask your administrator for a new connection file or token, and start the program again."
	}
	return cmp.Or(desktop.LicenseAdvice(r.seats.Err()), "Start the program again.")
}

// watch forwards signals, and pauses or terminates the job when it has no seat. It returns when all processes have
// exited.
func (r *runningJob) watch() {
	lost := r.seats.Lost()
	events := r.seats.Events()
	ended := r.processes.ProgramExited()
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	var leftoverTimer <-chan time.Time
	for {
		select {
		case <-ticker.C:
			r.reportUse()
		case e, open := <-events:
			r.handleEvent(e)
			if !open {
				events = nil
			}
		case sig := <-r.signals.C:
			r.forwardSignal(sig)
		case <-r.killTimer:
			r.killTimer = nil
			r.processes.Terminate()
			r.session.Note("licet is killing the program, because it can't be allowed to clean up without its seat")
		case <-lost:
			lost = nil
			r.handleLoss()
		case <-ended:
			ended = nil
			// Most leftover processes exit by themselves in a moment, so wait before telling the user about them.
			leftoverTimer = time.After(time.Second)
			if r.leftovers == leftoversEnd {
				r.processes.Terminate()
			}
		case <-leftoverTimer:
			r.noteLeftovers()
		case <-r.processes.AllExited():
			return
		}
		r.updateDeadline()
	}
}

// updateDeadline tells the job for how long it may run, and reacts if the job has been paused or resumed.
func (r *runningJob) updateDeadline() {
	if r.terminatedForLoss {
		return
	}
	now := wallClock()
	deadlineChanged := r.allowance.update(now, r.seats.Left())
	if deadlineChanged {
		r.processes.SetDeadline(r.allowance.deadline)
	}
	wasPaused := r.allowance.paused
	r.allowance.paused = r.allowance.isPastDeadline(now)
	justPaused := r.allowance.paused && !wasPaused
	switch {
	case justPaused && r.seats.Err() == nil: // handleLoss reports a seat that is lost for good
		r.session.Note("the program is paused until it has a seat")
	case !r.allowance.paused && r.killTimer != nil:
		// The seat is back in time, so the program can handle the signal itself.
		r.cancelSignal = nil
		r.killTimer = nil
	}
}

// forwardSignal passes a signal to the job. A paused program may run for a while to handle it, unless it uses a
// shared resource, which another job may have by now.
func (r *runningJob) forwardSignal(sig os.Signal) {
	r.processes.Forward(sig)
	switch now := wallClock(); {
	case !process.IsCancelSignal(sig):
		// The signal doesn't ask the job to end, so the job needs no time to clean up.
	case !r.allowance.hasSharedResource:
		r.allowance.cleanupUntil = now.Add(process.TerminationGrace)
	case r.allowance.isPastDeadline(now) && r.cancelSignal == nil:
		// The job is paused and must stay so. Wait a while for its seat to come back, and otherwise kill it.
		r.cancelSignal = sig
		r.killTimer = time.After(regainTimeout)
	}
}

// handleLoss reacts to a lost seat. It terminates the job before it prints a note, because printing may block.
func (r *runningJob) handleLoss() {
	if !r.allowance.enforced {
		r.session.Note("%s; the program keeps running", r.lossReason())
		return
	}
	r.terminatedForLoss = true
	r.processes.Terminate()
	grace := process.TerminationGrace
	if r.allowance.hasSharedResource && !r.allowance.deadline.IsZero() {
		// Another job may get the shared resource at the deadline, so the clean-up can't last beyond it.
		grace = min(grace, time.Until(r.allowance.deadline).Round(time.Second/10))
	}
	if grace <= 0 {
		r.session.Note("%s; licet is killing the program, because another job may have the seat", r.lossReason())
		return
	}
	r.session.Note("%s; licet is asking the program to exit, and will kill it after %s", r.lossReason(), grace)
}

// noteLeftovers names the processes that are still running after the program has exited.
func (r *runningJob) noteLeftovers() {
	leftovers := r.processes.Names()
	if len(leftovers) == 0 || r.terminatedForLoss || r.leftovers != leftoversWait {
		return
	}
	const maxShown = 5
	pids := slices.Sorted(maps.Keys(leftovers))
	var names []string
	for _, pid := range pids[:min(len(pids), maxShown)] {
		names = append(names, fmt.Sprintf("%s (%d)", command.Sanitise(leftovers[pid]), pid))
	}
	r.session.Note(
		"the program has exited, but licet keeps the seat until the processes that it started exit too: %s. Use "+
			"--leftovers end to terminate them, or --leftovers leave to let them run without a seat",
		strings.Join(names, ", "),
	)
}
