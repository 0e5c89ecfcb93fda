// Package process runs a job: a program and all that it starts. The job behaves as it would without
// licet, except that it can be paused and ended as a whole. docs/reference/run.md says what each system allows.
//
// On Unix, licet starts itself again as the job's guard, which is the program's parent and outlives a
// licet that is killed or stopped. On Windows, a job object holds the processes together.
package process

import (
	"errors"
	"io"
	"os"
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
	// Until is when the job is paused, unless SetDeadline changes it. Zero means never. It is a wall-clock time,
	// because all processes share that clock, and it advances while the machine sleeps.
	Until time.Time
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
