// Package process runs a job: a program and all that it starts. The job behaves as it would without
// licet, except that it can be paused and ended as a whole. docs/reference/run.md says what each system allows.
// It is not a stable API.
//
// On Unix, licet starts itself again as the job's guard, which is the program's parent and outlives a
// licet that is killed or stopped. On Windows, a job object holds the processes together.
package process

import (
	"errors"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"
)

// TerminationGrace is how long a job may take to end once it was asked to.
const TerminationGrace = 10 * time.Second

// ErrNoInterpreter means that the program's file exists, but not what it needs to run.
var ErrNoInterpreter = errors.New("the interpreter that its #! line names, or its loader, is missing")

// Program is what Start runs.
type Program struct {
	// Path is the result of Find. Args begin with the program's name.
	Path      string
	Args, Env []string
	In        io.Reader
	Out, Err  io.Writer
	Terms
}

// Terms say when a job is paused or terminated.
type Terms struct {
	// Tied is true if the job must end when licet is killed.
	Tied bool
	// Exclusive is true if the job uses a resource, such as a test rig, that another job may get after Until. Such a
	// job never runs past Until, not even to clean up.
	Exclusive bool
	// Leave ends supervision when the program exits. The processes that it started keep running.
	Leave bool
	Deadlines
}

// Deadlines are wall-clock times, because all processes share that clock, and it advances while the machine sleeps.
// Zero means never.
type Deadlines struct {
	// Until is when the job is paused.
	Until time.Time
	// GoneBy cuts TerminationGrace short for a job that was asked to end before then. If the machine has slept through
	// it, haste gains nothing, and the user may as well save their work.
	GoneBy time.Time
}

// KillTime returns when a job is killed that was asked to end at a certain time.
func (t Terms) KillTime(asked time.Time) time.Time {
	at := asked.Add(TerminationGrace)
	if t.GoneBy.After(asked) && t.GoneBy.Before(at) {
		at = t.GoneBy
	}
	if t.Exclusive && !t.Until.IsZero() && t.Until.Before(at) {
		at = t.Until
	}
	return at
}

// Status is how a program ended.
type Status struct {
	// Err says why it did not start.
	Err error
	// Signal is the one that ended it. If there was none, Code is its exit code.
	Signal syscall.Signal
	Code   int
}

// jobState is the part of a Job that all systems share.
type jobState struct {
	programExited, allExited chan struct{}
	status                   Status
	notes                    io.Writer
}

func newJobState(p Program) jobState {
	return jobState{programExited: make(chan struct{}), allExited: make(chan struct{}), notes: p.Err}
}

// NoteWriter returns the writer for licet's own messages while the job runs.
func (s *jobState) NoteWriter() io.Writer { return s.notes }

// ProgramExited is closed when the program has ended.
func (s *jobState) ProgramExited() <-chan struct{} { return s.programExited }

// AllExited is closed when all of the job has ended.
func (s *jobState) AllExited() <-chan struct{} { return s.allExited }

// Status waits for the program to end.
func (s *jobState) Status() Status {
	<-s.programExited
	return s.status
}

// Activity has the counters that show whether a job is in use. Only the difference between two readings matters.
type Activity struct {
	// CPUTime is the processor time of the job.
	CPUTime time.Duration
	// LastInputStamp changes when the user types or moves the mouse.
	LastInputStamp int64
}

// signalExitBase is what shells add to a signal's number.
const signalExitBase = 128

// exitSignal is the signal that Exit ends this process with.
var exitSignal syscall.Signal

// SetExitSignal returns the exit code that shells report for a signal. If Exit is later called with that code, it
// raises the signal.
func SetExitSignal(sig os.Signal) int {
	exitSignal, _ = sig.(syscall.Signal)
	return signalExitBase + int(exitSignal)
}

// Exit ends this process. For a code from SetExitSignal it raises that signal, because a shell breaks out of a loop
// only if Ctrl-C has killed its command.
func Exit(code int) {
	if exitSignal != 0 && code == signalExitBase+int(exitSignal) {
		raiseSignal(exitSignal)
	}
	os.Exit(code)
}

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
	// askedAt is zero until the job is asked to end.
	askedAt time.Time
}

func (e *enforcer) isPastDeadline(now time.Time) bool {
	return !e.Until.IsZero() && !now.Before(e.Until)
}

func (e *enforcer) isTerminating() bool { return !e.askedAt.IsZero() }

// mustKill reports whether a job that was asked to end has run out of time.
func (e *enforcer) mustKill(now time.Time) bool {
	return e.isTerminating() && !now.Before(e.KillTime(e.askedAt))
}

// terminate asks the job to end.
func (e *enforcer) terminate(now time.Time) {
	if e.isTerminating() {
		return
	}
	e.askedAt = now
	if !e.mustKill(now) {
		e.processSet.signal(syscall.SIGTERM)
	}
}

// kill makes the next call of enforce kill the job.
func (e *enforcer) kill(now time.Time) { e.askedAt = now.Add(-TerminationGrace) }

// enforce kills, pauses or resumes the job as needed, and returns the time until it should be called again.
func (e *enforcer) enforce(now time.Time) time.Duration {
	var retry bool
	switch {
	case e.mustKill(now):
		e.processSet.signal(syscall.SIGKILL)
		// A process that survives SIGKILL for a second belongs to another user, or hangs in the kernel.
		retry = now.Sub(e.askedAt) < TerminationGrace+time.Second
	case e.isPastDeadline(now) && !e.isTerminating():
		retry = e.processSet.pause()
	default:
		retry = e.processSet.resume()
	}
	wait := pollInterval
	if retry {
		wait = retryInterval
	}
	for _, deadline := range []time.Time{e.Until, e.GoneBy} {
		if deadline.After(now) {
			wait = min(wait, deadline.Sub(now))
		}
	}
	return wait
}

// Signals receives the signals that licet catches on behalf of the job.
type Signals struct {
	// C delivers the signals. Until the job starts, it delivers only those that would terminate a program.
	C chan os.Signal
	// pipe catches SIGPIPE, so that writing to a closed pipe doesn't terminate licet and the job.
	pipe chan os.Signal
}

// Listen catches the signals that would terminate licet. Signals that were ignored when licet started stay ignored.
func Listen() Signals {
	s := Signals{C: make(chan os.Signal, 16), pipe: make(chan os.Signal, 1)}
	signal.Notify(s.C, fatalSignals...)
	signal.Notify(s.pipe, syscall.SIGPIPE)
	restoreIgnoredSignals()
	return s
}

// Stop undoes Listen.
func (s Signals) Stop() {
	signal.Stop(s.C)
	signal.Stop(s.pipe)
}

// restoreIgnoredSignals ignores the signals that were ignored when this process started, so that its children do too.
func restoreIgnoredSignals() {
	for _, sig := range ignoredSignals {
		signal.Ignore(sig)
	}
}

// IsCancelSignal reports whether a signal is one with which people tell a job to end.
func IsCancelSignal(sig os.Signal) bool {
	cancelSignals := []os.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM}
	return slices.Contains(cancelSignals, sig) && !slices.Contains(ignoredSignals, sig)
}
