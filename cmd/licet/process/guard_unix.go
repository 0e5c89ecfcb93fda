//go:build unix

package process

import (
	"encoding/json"
	"errors"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// guardName lacks the word licet, so that killing licet by name doesn't kill the guard.
const guardName = "seat-guard"

// startMessage is licet's first message to the guard. Path and Args are bytes, because they need not be UTF-8.
type charge struct {
	Terms
	Path []byte
	Args [][]byte
}

// controlMessage is any later message from licet: a new deadline, a signal to forward, or a request to terminate.
type order struct {
	Until  *time.Time
	Signal syscall.Signal
	End    bool
}

// report is a message from the guard to licet. The guard sends one when the program starts, and one when it exits.
type report struct {
	Witness int
	Ended   bool
	Errno   syscall.Errno
	Wait    syscall.WaitStatus
}

func (r report) status() Status {
	switch {
	case r.Errno == syscall.ENOENT:
		return Status{Err: ErrNoInterpreter}
	case r.Errno != 0:
		return Status{Err: r.Errno}
	case r.Wait.Signal() > 0:
		return Status{Signal: r.Wait.Signal()}
	}
	return Status{Code: r.Wait.ExitStatus()}
}

// init turns this process into the guard if it was started under guardName. Doing so here instead of in main skips
// the initialisation of licet's other packages.
func init() {
	if len(os.Args) != 2 || os.Args[0] != guardName {
		return
	}
	fd, err := strconv.ParseUint(os.Args[1], 10, 31)
	if err != nil {
		return
	}
	// The kernel regards one particular thread as the program's parent, and as the tracer that paused it.
	runtime.LockOSThread()
	unix.CloseOnExec(int(fd))
	line := os.NewFile(uintptr(fd), "licet")
	g := &guard{reports: json.NewEncoder(line), group: unix.Getpgrp()}
	g.serve(json.NewDecoder(line))
	os.Exit(0)
}

// guard is a second licet process that supervises the job, even if licet itself is stopped or killed. It is the
// parent of the program and of the job's orphans. The job stays in licet's process group and terminal, but the guard
// leaves them, so signals to that group don't reach it.
type guard struct {
	warden
	pauser
	reports *json.Encoder
	witness *witness
	// group is licet's process group, and program the program's id while it runs.
	group, program int
	// pending are the signals that licet has received, and that are not forwarded yet.
	pending []syscall.Signal
	// early are the signals that the group got while the program was being started.
	early map[syscall.Signal]bool
	// cancelSignal is the last signal that told the job to end. sentToGroup is true if the whole group received it.
	asked  syscall.Signal
	shared bool
}

// childExit is the exit status of a child process.
type exit struct {
	pid  int
	wait syscall.WaitStatus
}

// serve reads licet's start message, starts the program, and supervises it until the job is over.
func (g *guard) serve(line *json.Decoder) {
	early := make(chan os.Signal, 16)
	signal.Notify(early, passedOn...)
	// A second channel keeps these signals caught after the first is stopped.
	signal.Notify(make(chan os.Signal, 1), passedOn...)
	nameSelf(guardName)
	adoptOrphans()
	var c charge
	if line.Decode(&c) != nil {
		return
	}
	g.warden = warden{Terms: c.Terms, crew: g}
	orders := make(chan order)
	go func() {
		defer close(orders)
		for {
			var o order
			if line.Decode(&o) != nil {
				return
			}
			orders <- o
		}
	}()
	g.witness = startWitness()
	defer g.witness.close()
	// If licet was stopped for a while, the seat may be somebody else's by now.
	for g.lapsed(time.Now()) {
		o, open := <-orders
		if !open || o.End {
			g.sendReport(report{Ended: true, Wait: syscall.WaitStatus(syscall.SIGKILL)})
			return
		}
		g.obey(o)
	}
	if g.start(c, early) {
		g.watch(orders)
	}
}

func (g *guard) sendReport(r report) {
	r.Witness = g.witness.pid
	_ = g.reports.Encode(r) // watch notices a licet that is gone
}

// start starts the program, and moves the guard to a new session. If the guard only changed its process group, Ctrl-Z
// would stop the job even where no shell can resume it.
func (g *guard) start(c charge, early chan os.Signal) bool {
	path := string(c.Path)
	args := make([]string, len(c.Args))
	for i, arg := range c.Args {
		args[i] = string(arg)
	}
	ignoreAgain()
	attr := &syscall.ProcAttr{Env: os.Environ(), Files: []uintptr{0, 1, 2}}
	if g.Tied {
		attr.Sys = endsWithParent()
	}
	var err error
	//nolint:gosec // G204: to run what the user names is what licet run does.
	if g.program, err = syscall.ForkExec(path, args, attr); errors.Is(err, syscall.ENOEXEC) {
		g.program, err = syscall.ForkExec(shell, append([]string{shell, path}, args[1:]...), attr)
	}
	if err != nil {
		errno := syscall.EINVAL
		errors.As(err, &errno)
		g.sendReport(report{Ended: true, Errno: errno})
		return false
	}
	_, _ = unix.Setsid() // it fails only for the leader of a group
	signal.Stop(early)
	g.early = map[syscall.Signal]bool{}
	for len(early) > 0 {
		g.early[number(<-early)] = true
	}
	g.sendReport(report{})
	return true
}

// watch handles licet's messages, exits of children and the deadline, until the job is over.
func (g *guard) watch(orders <-chan order) {
	exits := make(chan exit, 64)
	go reap(exits)
	var pass <-chan time.Time
	for step := time.NewTimer(0); ; {
		if pass == nil && len(g.pending) > 0 {
			// A sender that signals one process at a time, as systemd does, needs a moment to reach the witness.
			pass = time.After(soon)
		}
		select {
		case o, open := <-orders:
			if !open && !g.Tied {
				return
			}
			if !open {
				orders = nil
				o.End = true
			}
			g.obey(o)
			step.Reset(0)
		case <-pass:
			pass = nil
			g.pass()
		case e, open := <-exits:
			if !open || g.bury(e, len(exits) > 0) {
				return
			}
		case <-step.C:
			step.Reset(g.step(time.Now()))
		}
	}
}

func (g *guard) obey(o order) {
	switch {
	case o.Until != nil:
		g.Until = *o.Until
	case o.End:
		g.end(time.Now())
	default:
		g.pending = append(g.pending, o.Signal)
	}
}

// reap collects each child as soon as it ends, and closes exits when there is none left.
func reap(exits chan<- exit) {
	defer close(exits)
	for {
		var wait syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &wait, 0, nil); {
		case errors.Is(err, syscall.EINTR):
		case err != nil:
			return
		case !wait.Stopped():
			exits <- exit{pid, wait}
		}
	}
}

// handleExit handles the exit of a child. more is true if further exits are queued. It reports whether the guard
// should exit, and leave the remaining processes running.
func (g *guard) bury(e exit, more bool) bool {
	switch e.pid {
	case g.witness.pid:
		g.witness.pid = 0
	case g.program:
		g.program = 0
		g.sendReport(report{Ended: true, Wait: e.wait})
		if g.Leave && !g.ending() {
			g.resume()
			return true
		}
		// Forward the cancel signal to the remaining processes, unless the program handled Ctrl-C and exited
		// normally.
		typed := g.shared && (g.asked == syscall.SIGINT || g.asked == syscall.SIGQUIT)
		if g.asked != 0 && !g.ending() && (!typed || e.wait.Signal() > 0) {
			g.signalRest(g.asked, g.shared)
		}
	}
	if g.program == 0 && !more && len(g.members()) == 0 {
		g.witness.stop()
	}
	return false
}

// forwardPending forwards the pending signals to the program or, if it has exited, to the remaining processes. It
// skips processes that already received a signal through their process group.
func (g *guard) pass() {
	seen := g.witness.ask()
	for _, x := range g.pending {
		shared := seen[x] && !g.early[x]
		if Cancels(x) {
			g.asked = x
			g.shared = shared
		}
		switch group, err := unix.Getpgid(g.program); {
		case g.program == 0:
			g.signalRest(x, shared)
		case !shared:
			_ = unix.Kill(g.program, x) // it may have ended meanwhile
		case err == nil && group != g.group:
			// Without licet, the program would have led the group that the signal was for.
			_ = unix.Kill(-group, x) // it may have ended meanwhile
		}
	}
	g.pending = nil
	g.early = nil
}

// signalMembers signals the job's processes. If sentToGroup is true, it skips those in licet's process group.
func (g *guard) signalRest(x syscall.Signal, shared bool) {
	for pid := range g.members() {
		if group, err := unix.Getpgid(pid); err == nil && (!shared || group != g.group) {
			_ = unix.Kill(pid, x) // it may have ended meanwhile
		}
	}
}

// members returns the job's processes. It includes the program even if the system can't list processes.
func (g *guard) members() map[int]entry {
	all := below(os.Getpid(), map[int]entry{g.witness.pid: {}})
	if g.program != 0 {
		all[g.program] = entry{}
	}
	return all
}

func (g *guard) signal(x syscall.Signal) {
	g.signalRest(x, false)
	if x == syscall.SIGTERM {
		g.signalRest(syscall.SIGCONT, false) // a process that is stopped can't act on it
	}
}

func (g *guard) pause() bool { return g.hold(g.members()) }
