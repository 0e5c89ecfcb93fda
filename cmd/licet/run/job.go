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
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/process"
	"github.com/licet/licet/internal/desktop"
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
	s                 *command.Session
	path              string
	args              []string
	onLoss, leftovers string
	signals           process.Signals
}

// newJob checks the job's flags and finds its program, which is the first of args. The caller closes the job.
func newJob(s *command.Session, args []string) (*job, error) {
	j := &job{s: s, args: args, onLoss: lossTerminate, leftovers: leftoversWait}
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
		return nil, notStarted(args[0], err)
	}
	return j, nil
}

// listen catches the signals that would end licet. Until the job runs, they are the caller's to read.
func (j *job) listen() <-chan os.Signal {
	j.signals = process.Listen()
	// An earlier signal has only cancelled the session's context, so put it into the channel.
	if cause := context.Cause(j.s.Ctx()); cause != nil {
		x := syscall.SIGTERM
		if strings.HasPrefix(cause.Error(), syscall.SIGINT.String()) {
			x = syscall.SIGINT
		}
		if process.Cancels(x) {
			j.signals.C <- x
		}
	}
	return j.signals.C
}

func (j *job) close() { j.signals.Stop() }

// exitBySignal returns the error that makes licet exit by the signal that ended its wait or its program.
func endedBy(x os.Signal) error { return command.Ended{Code: process.EndBy(x)} }

// startError is the error for a program that can't be started. It has the exit code that a shell would use.
func notStarted(name string, err error) error {
	code := command.ExitNotExecutable
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, process.ErrNoInterpreter) {
		code = command.ExitNoProgram
	}
	return command.Failf(code, "", "%.200s can't be run: %v", name, err)
}

// running is a job that has started.
type running struct {
	*job
	seat held
	all  *process.Job
	time allowance
	use  usage
	// lost is true if the job was told to end because the seat was lost.
	lost bool
	// cancelSignal is a signal that told the job to end while it was paused. The job is killed when killTimer fires,
	// unless its seat is back by then.
	cancelled os.Signal
	giveUp    <-chan time.Time
}

// run starts the program, and returns when all of the job has ended.
func (j *job) run(seat held) error {
	r := &running{job: j, seat: seat}
	r.time = allowance{tied: j.onLoss == lossTerminate, own: seat.own()}
	r.time.update(wallClock(), seat.Left())
	var err error
	r.all, err = process.Start(process.Program{
		Path: j.path,
		Args: j.args,
		Env:  seat.environ(j.s.Environ),
		In:   j.s.In,
		Out:  j.s.Out,
		Err:  j.s.Err,
		Terms: process.Terms{
			Tied:      r.time.tied,
			Exclusive: r.time.own,
			Leave:     j.leftovers == leftoversLeave,
			Until:     r.time.until,
		},
	}, j.signals)
	if err != nil {
		return notStarted(j.args[0], err)
	}
	j.s.Err = r.all.Notes()
	r.watch()
	switch status := r.all.Status(); {
	case r.lost:
		if gone := seat.poolGone(); gone != "" {
			next := cmp.Or(desktop.LicenseAdvice(r.seat.Err()), "Ask the operator which pool to use now.")
			return command.Failf(command.ExitSeatLost, next, "%s, and %s; the program was terminated", r.loss(), gone)
		}
		return command.Failf(command.ExitSeatLost, r.afterLoss(), "%s; the program was terminated", r.loss())
	case status.Err != nil:
		return notStarted(j.args[0], status.Err)
	case r.cancelled != nil && r.giveUp == nil:
		return endedBy(r.cancelled)
	case status.Signal != 0:
		return endedBy(status.Signal)
	default:
		return command.Ended{Code: status.Code}
	}
}

// loss says why the seat is lost, as the first half of a sentence.
func (r *running) loss() string { return strings.TrimSuffix(r.seat.Err().Error(), ".") }

func (r *running) afterLoss() string {
	if client.CodeOf(r.seat.Err()) == apiv1.CodeNoLeader {
		return "Start the program again when the license servers are back."
	}
	if client.CodeOf(r.seat.Err()) == apiv1.CodeUnauthorized {
		return "Ask your administrator for a new connection file or token, and start the program again."
	}
	return cmp.Or(desktop.LicenseAdvice(r.seat.Err()), "Start the program again.")
}

// watch passes signals on, and keeps the job within its seat's time.
func (r *running) watch() {
	lost := r.seat.Lost()
	events := r.seat.Events()
	ended := r.all.Ended()
	looks := time.NewTicker(pollInterval)
	defer looks.Stop()
	var lingers <-chan time.Time
	for {
		select {
		case <-looks.C:
			r.reportUse()
		case e, open := <-events:
			r.handleEvent(e)
			if !open {
				events = nil
			}
		case x := <-r.signals.C:
			r.pass(x)
		case <-r.giveUp:
			r.giveUp = nil
			r.all.End()
			r.s.Note("licet is killing the program, because it can't be allowed to clean up without its seat")
		case <-lost:
			lost = nil
			r.lose()
		case <-ended:
			// Most leftover processes exit by themselves in a moment.
			ended = nil
			lingers = time.After(time.Second)
			if r.leftovers == leftoversEnd {
				r.all.End()
			}
		case <-lingers:
			r.noteLeftovers()
		case <-r.all.Gone():
			return
		}
		r.allow()
	}
}

// allow tells the job for how long it may run.
func (r *running) allow() {
	if r.lost {
		return
	}
	now := wallClock()
	if r.time.update(now, r.seat.Left()) {
		r.all.Allow(r.time.until)
	}
	was := r.time.paused
	r.time.paused = r.time.over(now)
	switch {
	case r.time.paused && !was && r.seat.Err() == nil:
		r.s.Note("the program is paused until it has a seat")
	case !r.time.paused && r.giveUp != nil:
		r.cancelled = nil
		r.giveUp = nil
	}
}

// forwardSignal passes a signal to the job. A paused program may run for a while to handle it, unless it uses a
// shared resource, which another job may have by now.
func (r *running) pass(x os.Signal) {
	r.all.Pass(x)
	switch now := wallClock(); {
	case !process.Cancels(x):
	case !r.time.own:
		r.time.graceUntil = now.Add(process.Grace)
	case r.time.over(now) && r.cancelled == nil:
		r.cancelled = x
		r.giveUp = time.After(regainTimeout)
	}
}

// handleLoss reacts to a lost seat. It terminates the job before it prints a note, because printing may block.
func (r *running) lose() {
	if !r.time.tied {
		r.s.Note("%s; the program keeps running", r.loss())
		return
	}
	r.lost = true
	r.all.End()
	grace := process.Grace
	if r.time.own && !r.time.until.IsZero() {
		grace = min(grace, time.Until(r.time.until).Round(time.Second/10))
	}
	if grace <= 0 {
		r.s.Note("%s; licet is killing the program, because another job may have the seat", r.loss())
		return
	}
	r.s.Note("%s; licet is asking the program to exit, and will kill it after %s", r.loss(), grace)
}

// noteLeftovers names the processes that are still running after the program has exited.
func (r *running) noteLeftovers() {
	left := r.all.Names()
	if len(left) == 0 || r.lost || r.leftovers != leftoversWait {
		return
	}
	const maxShown = 5
	pids := slices.Sorted(maps.Keys(left))
	var names []string
	for _, pid := range pids[:min(len(pids), maxShown)] {
		names = append(names, fmt.Sprintf("%s (%d)", command.Clean(left[pid]), pid))
	}
	r.s.Note("the program has exited, but licet keeps the seat until the processes that it started exit too: %s. Use "+
		"--leftovers end to terminate them, or --leftovers leave to let them run without a seat",
		strings.Join(names, ", "))
}
