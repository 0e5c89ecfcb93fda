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

// listProcesses runs ps, which is the only way to get CPU times on macOS without cgo.
func listProcesses() map[int]processInfo {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	ps := exec.CommandContext(ctx, "/bin/ps",
		"-A", "-o", "pid=", "-o", "ppid=", "-o", "state=", "-o", "time=", "-o", "comm=")
	list, _ := ps.Output() // the guard collects all its children, so it may take this one's status away
	all := map[int]processInfo{}
	for line := range strings.Lines(string(list)) {
		f := strings.Fields(line)
		if len(f) < 5 || f[2][0] == 'Z' {
			continue
		}
		pid, _ := strconv.Atoi(f[0])
		parent, _ := strconv.Atoi(f[1])
		cpuTime, _ := time.ParseDuration(strings.Replace(f[3], ":", "m", 1) + "s") // MINUTES:SECONDS.HUNDREDTHS
		if pid != ps.Process.Pid {
			all[pid] = processInfo{parent: parent, name: filepath.Base(strings.Join(f[4:], " ")), cpuTime: cpuTime}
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
