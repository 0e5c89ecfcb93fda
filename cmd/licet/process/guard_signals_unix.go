//go:build unix

package process

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// The guard process forwards the signals that licet receives to the job, which is the user's program with all the
// processes that it starts.
//
// A signal to licet's whole process group, such as Ctrl-C, has already reached the program, and must not arrive twice.
// To recognise such a signal, the guard keeps a helper process in that group, the witness. If the witness got a signal
// too, the signal was sent to the group.

// forwardPending forwards the pending signals to the program or, if it has exited, to the remaining processes. It
// skips processes that already received a signal through their process group.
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
	killedBySignal := programExit.Signal() > 0
	handledByProgram := fromKeyboard && !killedBySignal
	if g.cancelSignal != 0 && !g.isTerminating() && !handledByProgram {
		g.signalMembers(g.cancelSignal, g.cancelSentToGroup)
	}
}

// signalMembers signals the job's processes. With skipLicetGroup, it leaves out those in licet's process group.
func (g *guard) signalMembers(sig syscall.Signal, skipLicetGroup bool) {
	for pid := range g.members() {
		group, err := unix.Getpgid(pid)
		skipped := skipLicetGroup && group == g.licetGroupID
		if err == nil && !skipped {
			_ = unix.Kill(pid, sig) // it may have ended meanwhile
		}
	}
}

// members returns the job's processes. It includes the program even if the system can't list processes.
func (g *guard) members() map[int]processInfo {
	excluded := map[int]processInfo{g.witness.pid: {}}
	all := descendants(os.Getpid(), excluded)
	if g.programPID != 0 {
		all[g.programPID] = processInfo{}
	}
	return all
}

// signal implements processSet. It signals all of the job's processes.
func (g *guard) signal(sig syscall.Signal) {
	const skipNone = false
	g.signalMembers(sig, skipNone)
	if sig == syscall.SIGTERM {
		g.signalMembers(syscall.SIGCONT, skipNone) // a process that is stopped can't act on it
	}
}

func (g *guard) pause() bool { return g.pauseAll(g.members()) }
