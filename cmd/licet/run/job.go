package run

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/process"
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
	"and SIGKILL after 10 seconds. With a shared resource, SIGKILL comes sooner if the resource\n" +
	"could go to another job before then. On Windows, licet closes their windows instead of sending\n" +
	"SIGTERM, and they are all terminated immediately if licet is killed.\n" +
	"A program that was suspended for longer than its lease time is paused until it has a seat\n" +
	"again. The same happens when you go back to an idle program whose seat was released. With\n" +
	"--on-loss warn, licet neither terminates nor pauses the program.\n\n" +
	"licet exits with the program's status. If a signal terminated the program, licet exits by the\n" +
	"same signal, which shells report as 128 plus the signal number. See `licet help exit-codes` for\n" +
	"the other statuses, and docs/reference/run.md for the limitations of each operating system."

func jobFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{
			Name:  "on-loss",
			Usage: "`ACTION` when the seat is lost: \"terminate\" the program, or only \"warn\" (default terminate)",
		},
		&cli.StringFlag{
			Name: "leftovers",
			Usage: "`ACTION` for processes that outlive the program: \"wait\" for them, \"end\" them, " +
				"or \"leave\" them running without a seat (default wait)",
		},
	}
}

// job is a program that runs with a seat, and all that it starts.
type job struct {
	session           *command.Session
	path              string
	args              []string
	onLoss, leftovers string
	signals           process.Signals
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
