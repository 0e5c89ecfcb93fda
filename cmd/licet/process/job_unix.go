//go:build unix

package process

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Find returns the path of the program args[0]. It searches the same directories as env(1).
func Find(args []string) (string, error) {
	if _, set := os.LookupEnv("PATH"); !set && !strings.Contains(args[0], "/") {
		for _, dir := range []string{"/bin/", "/usr/bin/"} {
			if path, err := exec.LookPath(dir + args[0]); err == nil {
				return path, nil
			}
		}
	}
	path, err := exec.LookPath(args[0])
	if errors.Is(err, exec.ErrDot) {
		return path, nil // the user has put that directory into PATH
	}
	return path, err
}

// Job controls a running job by sending JSON to its guard over a socket. Only one goroutine may use a Job.
type Job struct {
	jobState
	guard   *exec.Cmd
	control *json.Encoder
	// The witness is the guard's child, but not part of the job.
	witnessPID atomic.Int64
}

// Start starts a job. It fails only if the guard can't be started. If the guard then can't start the program, the
// job's Status says so.
func Start(p Program, signals Signals) (*Job, error) {
	// The guard inherits its end of the socket under the same descriptor number. exec.Cmd.ExtraFiles would move it to
	// number 3, and overwrite a descriptor that is meant for the program, such as make's jobserver pipe.
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		return nil, os.NewSyscallError("socketpair", err)
	}
	ownEnd, guardEnd := ends[0], ends[1]
	unix.CloseOnExec(ownEnd)
	socket := os.NewFile(uintptr(ownEnd), "guard")
	j := &Job{jobState: newJobState(p), control: json.NewEncoder(socket)}
	j.guard = exec.CommandContext(context.Background(), ownExecutable()) //nolint:gosec // G204: it is this program.
	j.guard.Args = []string{guardName, strconv.Itoa(guardEnd)}
	j.guard.Env = p.Env
	j.guard.Stdin = p.In
	j.guard.Stdout = p.Out
	j.guard.Stderr = p.Err
	// If a shell started licet with exec, licet has inherited the shell's children. They are not part of the job.
	unrelated := descendants(os.Getpid(), nil)
	adoptOrphans() // if the guard is killed, the job's processes become licet's children
	err = j.guard.Start()
	_ = unix.Close(guardEnd) // the guard has its own copy
	if err != nil {
		_ = socket.Close() // nothing was written
		// Don't wrap the error, or the caller would take "not found" to mean the user's program.
		return nil, fmt.Errorf("its supervisor process (seat-guard) failed to start: %s", err.Error())
	}
	// Forward ignored signals too. The program inherits them as ignored, but may install a handler.
	signal.Notify(signals.C, forwardedSignals...)
	launch := startMessage{Terms: p.Terms, Path: []byte(p.Path)}
	for _, arg := range p.Args {
		launch.Args = append(launch.Args, []byte(arg))
	}
	j.sendToGuard(launch)
	go j.readReports(socket, p.Tied, unrelated)
	return j, nil
}

// sendToGuard passes a message to the guard. The guard starts in licet's process group and then leaves it. If the group
// is stopped at that moment, as by Ctrl-Z, the guard misses the signal that continues the group, so wake it first.
func (j *Job) sendToGuard(message any) {
	// The errors can be ignored, because readReports notices a guard that is gone.
	_ = j.guard.Process.Signal(syscall.SIGCONT)
	_ = j.control.Encode(message)
}

// readReports reads the guard's reports until the guard exits. If the guard was killed, the job's processes have become
// licet's children. readReports then waits for them, and kills them if tied is set, which means that the job must not
// outlive licet.
func (j *Job) readReports(socket *os.File, tied bool, unrelated map[int]processInfo) {
	defer close(j.allExited)
	endReported := false
	reports := json.NewDecoder(socket)
	for {
		var r guardReport
		if reports.Decode(&r) != nil {
			break
		}
		j.witnessPID.Store(int64(r.Witness))
		if r.Ended {
			endReported = true
			j.status = r.status()
			close(j.programExited)
		}
	}
	_ = j.guard.Wait() // the exit status is in ProcessState
	_ = socket.Close()
	if j.guard.ProcessState.Success() && endReported {
		return
	}
	awaitOrphanedJob(tied, unrelated)
	if !endReported {
		// The program's exit status is lost, so use the guard's.
		wait, _ := j.guard.ProcessState.Sys().(syscall.WaitStatus)
		j.status = guardReport{Wait: wait}.status()
		close(j.programExited)
	}
}

// awaitOrphanedJob waits until licet has no descendants besides the unrelated ones. If kill is set, it kills them.
func awaitOrphanedJob(kill bool, unrelated map[int]processInfo) {
	for {
		orphans := descendants(os.Getpid(), unrelated)
		if len(orphans) == 0 {
			return
		}
		if kill {
			for pid := range orphans {
				_ = unix.Kill(pid, unix.SIGKILL) // it may have ended meanwhile
			}
		}
		<-time.After(pollInterval)
	}
}

// Forward sends the job a signal that licet received, unless the job received it too.
func (j *Job) Forward(sig os.Signal) { j.sendToGuard(controlMessage{Signal: signalNumber(sig)}) }

// SetDeadlines replaces the deadlines in the job's terms.
func (j *Job) SetDeadlines(d Deadlines) { j.sendToGuard(controlMessage{Deadlines: &d}) }

// Terminate asks all of the job to end, and kills it at its KillTime.
func (j *Job) Terminate() { j.sendToGuard(controlMessage{End: true}) }

// Kill kills all of the job at once.
func (j *Job) Kill() { j.sendToGuard(controlMessage{Kill: true}) }

func (j *Job) members() map[int]processInfo {
	return descendants(j.guard.Process.Pid, map[int]processInfo{int(j.witnessPID.Load()): {}})
}

// Names returns the names of the job's processes, by their ids.
func (j *Job) Names() map[int]string {
	names := map[int]string{}
	for pid, info := range j.members() {
		names[pid] = info.name
	}
	return names
}

// Activity returns the job's processor time, and when its terminal was last read. known is false if no process of the
// job was found.
func (j *Job) Activity() (activity Activity, known bool) {
	// A terminal is a character device, and reading from it updates its access time.
	var stat unix.Stat_t
	in, isFile := j.guard.Stdin.(*os.File)
	if isFile && unix.Fstat(int(in.Fd()), &stat) == nil && stat.Mode&unix.S_IFMT == unix.S_IFCHR {
		activity.LastInputStamp = stat.Atim.Nano()
	}
	for _, member := range j.members() {
		activity.CPUTime += member.cpuTime
		known = true
	}
	return activity, known
}

// processInfo is one entry of the system's process table.
type processInfo struct {
	parent  int
	name    string
	cpuTime time.Duration
}

// descendants returns the descendants of a process by pid. It skips the excluded processes and their descendants.
func descendants(root int, excluded map[int]processInfo) map[int]processInfo {
	if root == os.Getpid() && !mayHaveChildBesides(excluded) {
		return map[int]processInfo{}
	}

	all := listProcesses()
	children := map[int][]int{}
	for pid, info := range all {
		if _, skip := excluded[pid]; !skip && pid != root {
			children[info.parent] = append(children[info.parent], pid)
		}
	}
	found := map[int]processInfo{}
	queue := children[root]
	for len(queue) > 0 {
		pid := queue[0]
		found[pid] = all[pid]
		queue = append(queue[1:], children[pid]...)
	}
	return found
}
