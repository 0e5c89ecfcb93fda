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

// Grace is how long a job may take to end once it was asked to.
const Grace = 10 * time.Second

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
	// Tied jobs end if licet is killed.
	Tied bool
	// Exclusive jobs never run past Until, not even to clean up.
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

// progress is the part of a Job that all systems share.
type progress struct {
	ended, gone chan struct{}
	status      Status
	notes       io.Writer
}

func newProgress(p Program) progress {
	return progress{ended: make(chan struct{}), gone: make(chan struct{}), notes: p.Err}
}

// Notes returns the writer for licet's own messages while the job runs.
func (x *progress) Notes() io.Writer { return x.notes }

// Ended is closed when the program has ended.
func (x *progress) Ended() <-chan struct{} { return x.ended }

// Gone is closed when all of the job has ended.
func (x *progress) Gone() <-chan struct{} { return x.gone }

// Status waits for the program to end.
func (x *progress) Status() Status {
	<-x.ended
	return x.status
}

// Activity has the counters that show whether a job is in use. Only the difference between two readings matters.
type Signs struct {
	// Worked is the processor time of the job.
	Worked time.Duration
	// Input changes when the user types or moves the mouse.
	Input int64
}

// signalled is what shells add to a signal's number.
const signalled = 128

// fatal is the signal that Exit ends this process with.
var fatal syscall.Signal

// SetExitSignal returns the exit code that shells report for a signal. If Exit is later called with that code, it
// raises the signal.
func EndBy(x os.Signal) int {
	fatal, _ = x.(syscall.Signal)
	return signalled + int(fatal)
}

// Exit ends this process. For a code from SetExitSignal it raises that signal, because a shell breaks out of a loop
// only if Ctrl-C has killed its command.
func Exit(code int) {
	if fatal != 0 && code == signalled+int(fatal) {
		dieOf(fatal)
	}
	os.Exit(code)
}
