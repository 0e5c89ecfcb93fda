package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/desktop"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/process"
	"github.com/licet/licet/internal/desktop/rig"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/skew"
)

// What to do with the program when its seat is lost.
const (
	lossTerminate = "terminate"
	lossWarn      = "warn"
)

// What to do with the processes that are left when the program has ended.
const (
	leftoversWait  = "wait"
	leftoversEnd   = "end"
	leftoversLeave = "leave"
)

// aboutJob is the part of the help that says what licet does around the program.
const aboutJob = "Signals reach the program as they would without licet. While licet is waiting for a seat, a\n" +
	"signal makes it leave the queue.\n" +
	"On Linux and Windows, licet keeps the seat until every process that the program started has\n" +
	"exited too. For background processes that keep running, such as ssh-agent or Gradle, use\n" +
	"--leftovers end or --leftovers leave.\n\n" +
	"During a network partition, the program keeps running if the pool has a partition grace period\n" +
	"(ride_out). licet prints when that period ends, and warns you beforehand.\n" +
	"If the seat is lost or licet is killed, the program and all its child processes get SIGTERM,\n" +
	"and SIGKILL after 10 seconds. With a short lease time, SIGKILL comes sooner if the seat\n" +
	"could go to somebody else before then. On Windows, licet closes their windows instead of sending\n" +
	"SIGTERM, and they are all terminated immediately if licet is killed.\n" +
	"If no license server renews the seat in time, the program is paused until it has a seat again,\n" +
	"but a job on a shared resource is terminated. A program is also paused if no seat is free after\n" +
	"a long suspension, or when you go back to an idle program whose seat was released. With\n" +
	"--on-loss warn, licet neither terminates nor pauses the program.\n\n" +
	"licet exits with the program's status. If a signal terminated the program, licet exits by the\n" +
	"same signal, which shells report as 128 plus the signal number. See `licet help exit-codes` for\n" +
	"the other statuses, and docs/reference/run.md for the limitations of each operating system."

// job is a program with its flags. Once it has started, it is paused while its lease is overdue, and terminated if the
// seat is lost. The rules are stricter for a shared resource, because two jobs must never use one at the same time.
type job struct {
	session           *command.Session
	path              string
	args              []string
	onLoss, leftovers string
	signals           process.Signals

	// The fields below are set once the job runs.
	seats     *seatSet
	processes *process.Job
	// allowance has the deadline at which the job is paused. Each renewal of the seat moves the deadline forward.
	allowance allowance
	lastUsage usageSample
	// waitReason says why the job has no seat, if that is known. pauseNote is what the user was told about the pause.
	waitReason, pauseNote string
	// maintenanceNotes are the warnings of maintenance that the user has had.
	maintenanceNotes []string
	// usedWhileReleased is true if the last sample showed use of a program whose seat was released as idle.
	usedWhileReleased bool
	// terminatedForLoss is true if the job was told to end because the seat was lost.
	terminatedForLoss bool
	// cancelSignal is a signal that told the job to end while it was paused, and so couldn't handle it. killTimer then
	// runs. If the seat comes back in time, both are cleared. Otherwise licet kills the job, and clears only killTimer.
	cancelSignal os.Signal
	killTimer    <-chan time.Time
}

// newJob checks the job's flags and finds its program, which is the first of args. The caller closes the job.
func newJob(s *command.Session, args []string) (*job, error) {
	j := &job{session: s, args: args, onLoss: lossTerminate, leftovers: leftoversWait}
	if s.IsSet("on-loss") {
		j.onLoss = s.String("on-loss")
	}
	if j.onLoss != lossTerminate && j.onLoss != lossWarn {
		return nil, s.Usagef("--on-loss: %.40q is neither terminate nor warn", j.onLoss)
	}
	if s.IsSet("leftovers") {
		j.leftovers = s.String("leftovers")
	}
	if !slices.Contains([]string{leftoversWait, leftoversEnd, leftoversLeave}, j.leftovers) {
		return nil, s.Usagef("--leftovers: %.40q is not wait, end or leave", j.leftovers)
	}
	var err error
	if j.path, err = process.Find(args); err != nil {
		return nil, startError(args[0], err)
	}
	return j, nil
}

// catchSignals catches the signals that would end licet. The caller reads the returned channel until the job starts.
func (j *job) catchSignals() <-chan os.Signal {
	j.signals = process.Listen()
	// A signal that arrived before Listen has cancelled the session's context instead. Recover the signal from the
	// context's cause, and deliver it through the channel.
	if cause := context.Cause(j.session.Ctx()); cause != nil {
		sig := syscall.SIGTERM
		if strings.HasPrefix(cause.Error(), syscall.SIGINT.String()) {
			sig = syscall.SIGINT
		}
		if process.IsCancelSignal(sig) { // false if licet was started with this signal ignored
			j.signals.C <- sig
		}
	}
	return j.signals.C
}

func (j *job) close() { j.signals.Stop() }

// exitBySignal returns the error that makes licet exit by the signal that ended its wait or its program.
func exitBySignal(sig os.Signal) error { return command.ProgramExit{Code: process.SetExitSignal(sig)} }

// startError is the error for a program that can't be started. It has the exit code that a shell would use.
func startError(name string, err error) error {
	code := command.ExitNotExecutable
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, process.ErrNoInterpreter) {
		code = command.ExitNoProgram
	}
	return command.Failf(code, "", "%.200s can't be run: %v", name, err)
}

// run starts the program, and returns when all of the job has ended.
func (j *job) run(seats *seatSet) error {
	j.seats = seats
	j.allowance = allowance{
		// With --on-loss warn, the job is never paused or terminated.
		enforced:          j.onLoss == lossTerminate,
		hasSharedResource: seats.hasSharedResource(),
	}
	j.allowance.update(wallClock(), seats.left())
	var err error
	j.processes, err = process.Start(process.Program{
		Path:  j.path,
		Args:  j.args,
		Env:   seats.environ(j.session.Environ),
		In:    j.session.In,
		Out:   j.session.Out,
		Err:   j.session.Err,
		Terms: j.terms(),
	}, j.signals)
	if err != nil {
		return startError(j.args[0], err)
	}
	j.session.Err = j.processes.NoteWriter()
	// The seats' own events may have come before the job's start, or come after its end.
	for _, req := range seats.requests {
		j.noteMaintenance(rig.MaintenanceWarning(req.initialLease, skew.Local))
	}
	j.watch()
	return j.exitAfterJob()
}

func (j *job) terms() process.Terms {
	return process.Terms{
		Tied:      j.allowance.enforced, // the job ends if licet is killed
		Exclusive: j.allowance.hasSharedResource,
		Leave:     j.leftovers == leftoversLeave,
		Deadlines: j.allowance.Deadlines,
	}
}

// exitAfterJob returns the error that gives licet its exit status, once all of the job has ended.
func (j *job) exitAfterJob() error {
	status := j.processes.Status()
	switch {
	case j.terminatedForLoss:
		return j.lossError()
	case status.Err != nil:
		return startError(j.args[0], status.Err)
	case j.cancelSignal != nil && j.killTimer == nil: // licet has killed the paused job on behalf of the signal
		return exitBySignal(j.cancelSignal)
	case status.Signal != 0:
		return exitBySignal(status.Signal)
	default:
		return command.ProgramExit{Code: status.Code}
	}
}

// lossError is the error for a job that licet has terminated because its seat was lost.
func (j *job) lossError() error {
	reason, next := j.lossReason(), desktop.LicenseAdvice(j.seats.Err())
	switch poolProblem, code := j.seats.describeEndedPool(), client.CodeOf(j.seats.Err()); {
	case poolProblem != "":
		reason += ", and " + poolProblem
		next = cmp.Or(next, "Ask the operator which pool to use now.")
	case code == apiv1.CodeNoLeader:
		next = "Start the program again when the license servers are back."
	case code == apiv1.CodeUnauthorized:
		next = "Ask your administrator for a new connection file or token, and start the program again."
	}
	return command.Failf(command.ExitSeatLost, cmp.Or(next, "Start the program again."),
		"%s; the program was terminated", reason)
}

// lossReason says why the seat is lost, as the first half of a sentence.
func (j *job) lossReason() string { return trimFullStop(j.seats.Err().Error()) }

// watch forwards signals, and pauses or terminates the job when it has no seat. It returns when all processes have
// exited.
func (j *job) watch() {
	lost := j.seats.lostCtx.Done()
	ended := j.processes.ProgramExited()
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	var leftoverTimer <-chan time.Time
	for {
		select {
		case <-ticker.C:
			j.reportUse()
		case e := <-j.seats.events:
			j.handleEvent(e)
		case sig := <-j.signals.C:
			j.forwardSignal(sig)
		case <-j.killTimer:
			j.killTimer = nil
			j.processes.Kill()
			j.session.Note("licet is killing the program, because it can't be allowed to clean up without its seat")
		case <-lost:
			lost = nil
			j.handleLoss()
		case <-ended:
			ended = nil
			// Most leftover processes exit by themselves in a moment, so wait before telling the user about them.
			leftoverTimer = time.After(time.Second)
			if j.leftovers == leftoversEnd {
				j.processes.Terminate()
			}
		case <-leftoverTimer:
			j.noteLeftovers()
		case <-j.processes.AllExited():
			return
		}
		j.updateDeadline()
	}
}

// updateDeadline tells the job for how long it may run, and reacts if the job has been paused or resumed.
func (j *job) updateDeadline() {
	if j.terminatedForLoss {
		return
	}
	now := wallClock()
	if j.allowance.update(now, j.seats.left()) {
		j.processes.SetDeadlines(j.allowance.Deadlines)
	}
	j.allowance.paused = j.allowance.isPastDeadline(now)
	switch {
	case j.allowance.paused && j.seats.Err() == nil: // handleLoss reports a seat that is lost for good
		j.notePause()
	case !j.allowance.paused && j.killTimer != nil:
		// The seat is back in time, so the program can handle the signal itself.
		j.cancelSignal = nil
		j.killTimer = nil
	}
}

// notePause tells the user that the program is paused, and again whenever the reason changes.
func (j *job) notePause() {
	note := humanize.JoinNonEmpty(": ", "the program is paused until it has a seat", j.waitReason)
	if note == j.pauseNote || j.cancelSignal != nil {
		return
	}
	j.pauseNote = note
	next := "Leave the program open: it continues by itself"
	if j.allowance.hadCleanup {
		next += ". Another Ctrl-C or TERM kills it"
	}
	j.alert("%s. %s.", note, next)
}

// alert prints a note that must also reach a user who has started the program from a desktop icon.
func (j *job) alert(format string, args ...any) {
	j.processes.Alert(filepath.Base(j.args[0]), command.Sanitise(fmt.Sprintf(format, args...)))
	j.session.Note(format, args...)
}

// noteMaintenance gives a warning of maintenance once, even if it concerns several of the job's seats.
func (j *job) noteMaintenance(warning string) {
	if warning != "" && !slices.Contains(j.maintenanceNotes, warning) {
		j.maintenanceNotes = append(j.maintenanceNotes, warning)
		j.alert("%s", warning)
	}
}

// forwardSignal passes a signal to the job. A paused program may run for a while to handle it, but only once in each
// pause, and not if it uses a shared resource, which another job may have by now.
func (j *job) forwardSignal(sig os.Signal) {
	j.processes.Forward(sig)
	switch now := wallClock(); {
	case !process.IsCancelSignal(sig):
		// The signal doesn't ask the job to end, so the job needs no time to clean up.
	case !j.allowance.hasSharedResource && !j.allowance.hadCleanup:
		j.allowance.cleanupUntil = now.Add(process.TerminationGrace)
		j.allowance.hadCleanup = j.allowance.waitingForSeat
		j.pauseNote = "" // if the program stays open, say that it is paused again
		if j.allowance.paused {
			j.session.Note("the program may run for %s to save its work and exit", process.TerminationGrace)
		}
	case j.allowance.isPastDeadline(now) && j.cancelSignal == nil:
		// The job is paused and must stay so. Wait a while for its seat to come back, and otherwise kill it.
		j.cancelSignal = sig
		j.killTimer = time.After(regainTimeout)
	}
}

// handleLoss reacts to a lost seat. It terminates the job before it prints a note, because printing may block.
func (j *job) handleLoss() {
	if !j.allowance.enforced {
		j.session.Note("%s; the program keeps running", j.lossReason())
		return
	}
	j.terminatedForLoss = true
	now := wallClock()
	if j.allowance.seatEnd.Sub(now) > pollInterval {
		// The lease has not run out. The cluster has ended it, so the user may as well save their work.
		j.allowance.GoneBy = time.Time{}
		j.processes.SetDeadlines(j.allowance.Deadlines)
	}
	j.processes.Terminate()

	grace := j.terms().KillTime(now).Sub(now).Round(time.Second / 10)
	if grace <= 0 {
		j.session.Note("%s; licet is killing the program, because another job may have the seat", j.lossReason())
		return
	}
	j.alert("%s; licet is asking the program to exit, and will kill it after %s", j.lossReason(), grace)
}

// noteLeftovers names the processes that are still running after the program has exited.
func (j *job) noteLeftovers() {
	leftovers := j.processes.Names()
	if len(leftovers) == 0 || j.terminatedForLoss || j.leftovers != leftoversWait {
		return
	}
	const maxShown = 5
	pids := slices.Sorted(maps.Keys(leftovers))
	var names []string
	for _, pid := range pids[:min(len(pids), maxShown)] {
		names = append(names, fmt.Sprintf("%s (%d)", command.Sanitise(leftovers[pid]), pid))
	}
	j.session.Note("the program has exited, but licet keeps the seat until the processes that it started exit too: "+
		"%s. Use --leftovers end to terminate them, or --leftovers leave to let them run without a seat",
		strings.Join(names, ", "))
}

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
	return u.LastInputStamp != before.LastInputStamp || cpuTime > u.at.Sub(before.at)/busyDivisor
}

// reportUse marks the seat as active if the program was used, so that the seat is not released as idle (rule L1). If
// the system can't measure activity, the program counts as used.
func (j *job) reportUse() {
	sample := usageSample{at: time.Now()}
	// Allow half a poll of slack, so that a tick which comes slightly early is not skipped.
	if sample.at.Sub(j.lastUsage.at) < usageInterval-pollInterval/2 {
		return
	}
	seat := j.seats.singleSeat()
	measured := false
	if seat != nil && seat.IdleAfter() > 0 {
		sample.Activity, measured = j.processes.Activity()
	}
	canCompare := measured && !j.lastUsage.at.IsZero()
	if j.usedWhileReleased && !j.allowance.waitingForSeat {
		// The checkout began at the last sample, and may take much longer.
		j.allowance.waitingForSeat, j.waitReason = true, "the license servers have not responded yet"
	}
	// A job that waits for a seat, or that licet has paused, doesn't count as idle.
	blocked := j.allowance.waitingForSeat || j.allowance.paused
	isUsed := seat != nil && (!canCompare || blocked || sample.usedSince(j.lastUsage))
	if isUsed {
		seat.Active()
	}
	j.usedWhileReleased = isUsed && j.allowance.releasedAsIdle
	j.lastUsage = sample
}

// handleEvent records whether the job is idle or waits for a seat, and tells the user what happened to the seat (rule
// L2).
func (j *job) handleEvent(e client.SeatEvent) {
	switch e.Kind {
	case client.SeatWarned:
		j.session.Note("the program appears to be idle. Its seat will be released in %s unless you use it",
			e.Left.Round(time.Second))
	case client.SeatKept:
		j.session.Note("the program keeps its seat")
	case client.SeatReleased:
		j.allowance.releasedAsIdle = true
		j.session.Note("%v. The program stays open, and gets a seat again when you next use it", e.Err)
	case client.SeatWaiting:
		j.allowance.waitingForSeat = true
		j.waitReason = "none is free"
		if e.Ticket != nil && e.Ticket.OutOfService != "" {
			j.waitReason = "it is out of service"
		}
		if e.Err != nil {
			j.waitReason = humanize.JoinNonEmpty(". ", trimFullStop(e.Err.Error()), trimFullStop(e.Message))
		}
	case client.SeatCutOff, client.SeatEnding, client.SeatAllWell, client.SeatLicenseEnding:
		j.alert("%s", e.Message)
	case client.SeatMaintenance:
		j.noteMaintenance(e.Message)
	case client.SeatRegained:
		j.allowance.releasedAsIdle = false
		j.allowance.waitingForSeat = false
		j.allowance.cleanupUntil = time.Time{}
		j.allowance.hadCleanup = false
		tell := j.session.Note
		if j.pauseNote != "" {
			tell = j.alert
		}
		j.waitReason, j.pauseNote, j.usedWhileReleased = "", "", false
		tell("the program has a seat again")
	}
}
