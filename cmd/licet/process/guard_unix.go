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
	// Stay on one thread. The kernel regards the thread that starts the program as its parent, and lets only the thread
	// that has paused a process with ptrace resume it.
	runtime.LockOSThread()
	unix.CloseOnExec(int(fd))
	socket := os.NewFile(uintptr(fd), "licet")
	g := &guard{reports: json.NewEncoder(socket), licetGroupID: unix.Getpgrp()}
	g.serve(json.NewDecoder(socket))
	os.Exit(0)
}

// guard supervises the job, even if licet itself is stopped or killed. It forwards licet's signals, and pauses or ends
// the job at the deadline that licet keeps sending. It is the parent of the program and of the job's orphans. The job
// stays in licet's process group and terminal, but the guard leaves them, so signals to that group don't reach it.
type guard struct {
	enforcer
	pauser
	reports      *json.Encoder
	witness      *witness
	licetGroupID int
	// programPID is 0 once the program has exited.
	programPID int
	// pendingSignals are the signals that licet has received, and that are not forwarded yet.
	pendingSignals []syscall.Signal
	// signalsDuringStart are the signals that the group got while the program was being started. The program may have
	// missed them, so they are forwarded as if only licet had received them.
	signalsDuringStart map[syscall.Signal]bool
	// cancelSignal is the last signal that told the job to end. cancelSentToGroup is true if the whole group received
	// it.
	cancelSignal      syscall.Signal
	cancelSentToGroup bool
}

type childExit struct {
	pid    int
	status syscall.WaitStatus
}

// serve reads licet's start message, starts the program, and supervises it until the job is over.
func (g *guard) serve(socket *json.Decoder) {
	duringStart := make(chan os.Signal, 16)
	signal.Notify(duringStart, forwardedSignals...)
	// g.start unregisters duringStart. Register a second channel, which nobody reads, so that the signals still can't
	// kill the guard after that.
	signal.Notify(make(chan os.Signal, 1), forwardedSignals...)
	setProcessName(guardName)
	adoptOrphans()
	var launch startMessage
	if socket.Decode(&launch) != nil {
		return
	}
	g.enforcer = enforcer{Terms: launch.Terms, processSet: g}
	control := make(chan controlMessage)
	go readControlMessages(socket, control)
	g.witness = startWitness()
	defer g.witness.close()
	if !g.awaitFutureDeadline(control) {
		// The program never ran. Report it as killed.
		g.sendReport(guardReport{Ended: true, Wait: syscall.WaitStatus(syscall.SIGKILL)})
		return
	}
	if g.start(launch, duringStart) {
		g.watch(control)
	}
}

// awaitFutureDeadline waits for a new deadline if the current one has passed. That happens if licet was stopped for a
// while, and the seat may be somebody else's by now. It returns false if licet exits or ends the job instead.
func (g *guard) awaitFutureDeadline(control <-chan controlMessage) bool {
	for g.isPastDeadline(time.Now()) {
		message, open := <-control
		if !open || message.End || message.Kill {
			return false
		}
		g.handleMessage(message)
	}
	return true
}

func (g *guard) sendReport(r guardReport) {
	r.Witness = g.witness.pid
	_ = g.reports.Encode(r) // if licet has exited, watch sees the socket close
}

// start starts the program, and moves the guard to a new session. If the guard only changed its process group, Ctrl-Z
// would stop the job even where no shell can resume it.
func (g *guard) start(launch startMessage, duringStart chan os.Signal) (started bool) {
	var err error
	g.programPID, err = g.forkProgram(launch)
	if err != nil {
		errno := syscall.EINVAL // the default, if err has no error number
		errors.As(err, &errno)
		g.sendReport(guardReport{Ended: true, Errno: errno})
		return false
	}
	_, _ = unix.Setsid() // it fails only for the leader of a group
	signal.Stop(duringStart)
	g.signalsDuringStart = map[syscall.Signal]bool{}
	for len(duringStart) > 0 {
		g.signalsDuringStart[signalNumber(<-duringStart)] = true
	}
	g.sendReport(guardReport{Ended: false})
	return true
}

// forkProgram runs the program as a child, with the guard's environment and standard streams.
func (g *guard) forkProgram(launch startMessage) (pid int, err error) {
	path := string(launch.Path)
	args := make([]string, len(launch.Args))
	for i, arg := range launch.Args {
		args[i] = string(arg)
	}
	restoreIgnoredSignals() // the program inherits the signals that were ignored at the start, as under nohup
	attr := &syscall.ProcAttr{Env: os.Environ(), Files: []uintptr{0, 1, 2}}
	if g.Tied { // the job must not outlive licet
		attr.Sys = killWithParent()
	}
	//nolint:gosec // G204: the user has chosen the program.
	pid, err = syscall.ForkExec(path, args, attr)
	if errors.Is(err, syscall.ENOEXEC) {
		// Run a script without a #! line through the shell.
		//nolint:gosec // G204: the user has chosen the script.
		pid, err = syscall.ForkExec(shell, append([]string{shell, path}, args[1:]...), attr)
	}
	return pid, err
}

// watch handles licet's messages, exits of children and the deadline, until the job is over.
func (g *guard) watch(control <-chan controlMessage) {
	exits := make(chan childExit, 64)
	go reapChildren(exits)
	var forwardTimer <-chan time.Time
	enforceTimer := time.NewTimer(0)
	for {
		if forwardTimer == nil && len(g.pendingSignals) > 0 {
			// A sender that signals one process at a time, as systemd does, needs a moment to reach the witness.
			forwardTimer = time.After(retryInterval)
		}
		select {
		case message, open := <-control:
			// A closed channel means that licet has exited. A job that is tied to licet must then end too.
			if !open && !g.Tied {
				return
			}
			if !open {
				control = nil // stop selecting the closed channel
				message.End = true
			}
			g.handleMessage(message)
			enforceTimer.Reset(0)
		case <-forwardTimer:
			forwardTimer = nil
			g.forwardPending()
		case exit, open := <-exits:
			if !open || g.handleExit(exit, len(exits) > 0) {
				return
			}
		case <-enforceTimer.C:
			enforceTimer.Reset(g.enforce(time.Now()))
		}
	}
}

func (g *guard) handleMessage(message controlMessage) {
	switch {
	case message.Deadlines != nil:
		g.Deadlines = *message.Deadlines
	case message.Kill:
		g.kill(time.Now())
	case message.End:
		g.terminate(time.Now())
	default:
		g.pendingSignals = append(g.pendingSignals, message.Signal)
	}
}

// reapChildren collects each child as soon as it ends, and closes exits when there is none left.
func reapChildren(exits chan<- childExit) {
	defer close(exits)
	for {
		var wait syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &wait, 0, nil)
		switch {
		case errors.Is(err, syscall.EINTR):
		case err != nil:
			return
		case !wait.Stopped():
			exits <- childExit{pid, wait}
		}
	}
}

// handleExit handles the exit of a child. It reports whether the guard should exit, and leave the remaining processes
// running.
func (g *guard) handleExit(e childExit, moreExitsQueued bool) bool {
	switch e.pid {
	case g.witness.pid:
		g.witness.pid = 0
	case g.programPID:
		g.programPID = 0
		g.sendReport(guardReport{Ended: true, Wait: e.status})
		if g.Leave && !g.isTerminating() {
			// The job's terms let the remaining processes run on without a guard, so none may stay paused.
			g.resume()
			return true
		}
		g.cancelRemainingProcesses(e.status)
	}
	if g.programPID == 0 && !moreExitsQueued && len(g.members()) == 0 {
		// The witness is the last child. Its exit ends reapChildren, and thus watch.
		g.witness.kill()
	}
	return false
}

// startMessage is licet's first message to the guard. Path and Args are bytes, because they need not be UTF-8.
type startMessage struct {
	Terms
	Path []byte
	Args [][]byte
}

// controlMessage is any later message from licet: a new deadline, a signal to forward, or a request to end the job.
type controlMessage struct {
	Deadlines *Deadlines
	Signal    syscall.Signal
	End, Kill bool
}

// guardReport is a message from the guard to licet. The guard sends one when the program starts, and one when it exits.
type guardReport struct {
	// Witness is the witness's pid.
	Witness int
	// Ended is false in the report that the program has started.
	Ended bool
	// Errno says why the program could not be started. If it is 0, Wait says how the program ended.
	Errno syscall.Errno
	Wait  syscall.WaitStatus
}

func (r guardReport) status() Status {
	switch {
	case r.Errno == syscall.ENOENT:
		// licet has already found the program, so the missing file is its interpreter.
		return Status{Err: ErrNoInterpreter}
	case r.Errno != 0:
		return Status{Err: r.Errno}
	case r.Wait.Signal() > 0:
		return Status{Signal: r.Wait.Signal()}
	}
	return Status{Code: r.Wait.ExitStatus()}
}

// readControlMessages passes licet's messages to control, and closes control when licet has exited.
func readControlMessages(socket *json.Decoder, control chan<- controlMessage) {
	defer close(control)
	for {
		var message controlMessage
		if socket.Decode(&message) != nil {
			return
		}
		control <- message
	}
}

// forwardPending forwards the pending signals to the program or, if it has exited, to the remaining processes. It
// skips processes that already received a signal, such as Ctrl-C, through their process group.
func (g *guard) forwardPending() {
	groupSignals := g.witness.receivedSignals()
	for _, sig := range g.pendingSignals {
		sentToGroup := groupSignals[sig] && !g.signalsDuringStart[sig]
		if IsCancelSignal(sig) {
			g.cancelSignal = sig
			g.cancelSentToGroup = sentToGroup
		}
		switch programGroup, err := unix.Getpgid(g.programPID); {
		case g.programPID == 0:
			g.signalMembers(sig, sentToGroup)
		case !sentToGroup:
			_ = unix.Kill(g.programPID, sig) // it may have ended meanwhile
		case err == nil && programGroup != g.licetGroupID:
			// The program has moved to a process group of its own, and so missed the signal. Without licet, the signal
			// would have gone to that group.
			_ = unix.Kill(-programGroup, sig) // it may have ended meanwhile
		}
	}
	g.pendingSignals = nil
	g.signalsDuringStart = nil
}

// cancelRemainingProcesses runs when the program has exited. If a signal had told the job to end, it forwards that
// signal to the remaining processes. It spares them if the program handled Ctrl-C and exited normally.
func (g *guard) cancelRemainingProcesses(programExit syscall.WaitStatus) {
	fromKeyboard := g.cancelSentToGroup && (g.cancelSignal == syscall.SIGINT || g.cancelSignal == syscall.SIGQUIT)
	handledByProgram := fromKeyboard && programExit.Signal() <= 0
	if g.cancelSignal != 0 && !g.isTerminating() && !handledByProgram {
		g.signalMembers(g.cancelSignal, g.cancelSentToGroup)
	}
}

// signalMembers signals the job's processes. With skipLicetGroup, it leaves out those in licet's process group.
func (g *guard) signalMembers(sig syscall.Signal, skipLicetGroup bool) {
	for pid := range g.members() {
		group, err := unix.Getpgid(pid)
		if err == nil && (!skipLicetGroup || group != g.licetGroupID) {
			_ = unix.Kill(pid, sig) // it may have ended meanwhile
		}
	}
}

// members returns the job's processes. It includes the program even if the system can't list processes.
func (g *guard) members() map[int]processInfo {
	all := descendants(os.Getpid(), map[int]processInfo{g.witness.pid: {}})
	if g.programPID != 0 {
		all[g.programPID] = processInfo{}
	}
	return all
}

// signal implements processSet. It signals all of the job's processes.
func (g *guard) signal(sig syscall.Signal) {
	g.signalMembers(sig, false)
	if sig == syscall.SIGTERM {
		g.signalMembers(syscall.SIGCONT, false) // a process that is stopped can't act on it
	}
}

func (g *guard) pause() bool { return g.pauseAll(g.members()) }
