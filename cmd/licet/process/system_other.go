//go:build unix && !linux

package process

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

func ownExecutable() string {
	path, _ := os.Executable() // starting the guard reports the error
	return path
}

// The next five functions need Linux, and do nothing here. So an orphaned process is no longer part of the job, and
// processes are paused with SIGSTOP.

func setProcessName(string) {}

func killWithParent() *syscall.SysProcAttr { return nil }

func adoptOrphans() {}

func seizeThreads(int, map[int]bool) bool { return false }

func detachThread(int) bool { return true }

func mayHaveChildBesides(map[int]processInfo) bool { return true }

// listProcesses runs ps, which is the only way to get CPU times on macOS without cgo.
func listProcesses() map[int]processInfo {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	ps := exec.CommandContext(ctx, "/bin/ps",
		"-A", "-o", "pid=", "-o", "ppid=", "-o", "state=", "-o", "time=", "-o", "comm=")
	list, _ := ps.Output() // waiting for ps can fail, because the guard reaps all of its children
	all := map[int]processInfo{}
	for line := range strings.Lines(string(list)) {
		const pidColumn, parentColumn, stateColumn, timeColumn, nameColumn = 0, 1, 2, 3, 4
		const zombie = 'Z'
		fields := strings.Fields(line)
		if len(fields) <= nameColumn || fields[stateColumn][0] == zombie {
			continue
		}
		pid, _ := strconv.Atoi(fields[pidColumn])
		parent, _ := strconv.Atoi(fields[parentColumn])
		// ps prints a time such as 1:02.50, which becomes 1m02.50s.
		cpuTime, _ := time.ParseDuration(strings.Replace(fields[timeColumn], ":", "m", 1) + "s")
		if pid != ps.Process.Pid {
			name := filepath.Base(strings.Join(fields[nameColumn:], " "))
			all[pid] = processInfo{parent: parent, name: name, cpuTime: cpuTime}
		}
	}
	return all
}

// raiseSignal ends this process by a signal. Go keeps its handlers for most signals, so the process replaces itself
// with a shell that kills itself.
func raiseSignal(sig syscall.Signal) {
	args := []string{"sh", "-c", `ulimit -c 0; kill -$0 $$; exit $((128 + $0))`, strconv.Itoa(int(sig))}
	// If this fails, the exit status stands for the signal.
	_ = syscall.Exec(shell, args, nil) //nolint:gosec // G204: the argument is a number.
}
