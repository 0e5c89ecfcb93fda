package process

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// clockTick is the unit of the times in /proc, on all processors that Go supports.
const clockTick = 10 * time.Millisecond

// ownExecutable returns a path to this program, which works even if an upgrade has replaced its file.
func ownExecutable() string {
	const link = "/proc/self/exe"
	if _, err := os.Stat(link); err == nil {
		return link
	}
	path, _ := exec.LookPath(os.Args[0]) // starting the guard reports the error
	return path
}

// setProcessName sets the name that ps shows for this thread's process.
func setProcessName(name string) {
	text := append([]byte(name), 0)
	//nolint:gosec // G103: the call takes a pointer.
	_, _, _ = unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_NAME, uintptr(unsafe.Pointer(&text[0])), 0) // it is only a name
}

// killWithParent returns attributes that make the kernel kill the program if its guard is killed.
func killWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }

// adoptOrphans makes this process a subreaper: it becomes the parent of descendants whose own parent exits.
func adoptOrphans() {
	_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) // only emulators refuse; orphans then leave the job
}

func numericEntries(dir string) (ids []int) {
	entries, _ := os.ReadDir(dir) // a process that has ended has none
	for _, e := range entries {
		if id, err := strconv.Atoi(e.Name()); err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// mayHaveChildBesides asks the kernel about this process's children. Every job needs the answer at its start and its
// end, while its seat is idle, and listProcesses is slow on a host where hundreds of jobs wait.
func mayHaveChildBesides(excluded map[int]processInfo) bool {
	hasChild := func(kind, pid int) bool {
		const anyStateWithoutReaping = unix.WEXITED | unix.WNOHANG | unix.WNOWAIT | unix.WALL
		return !errors.Is(unix.Waitid(kind, pid, new(unix.Siginfo), anyStateWithoutReaping, nil), unix.ECHILD)
	}
	return hasChild(unix.P_ALL, 0) && slices.ContainsFunc(numericEntries("/proc"), func(pid int) bool {
		_, skip := excluded[pid]
		return !skip && hasChild(unix.P_PID, pid)
	})
}

// listProcesses returns all live processes by pid.
func listProcesses() map[int]processInfo {
	all := map[int]processInfo{}
	for _, pid := range numericEntries("/proc") {
		text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat") // it may have ended meanwhile
		// The format is "PID (NAME) STATE PARENT …", and NAME may contain spaces and brackets. See proc(5).
		nameStart := bytes.IndexByte(text, '(')
		nameEnd := bytes.LastIndexByte(text, ')')
		fields := bytes.Fields(text[nameEnd+1:])
		// These are the indexes of the fields after NAME.
		const (
			state   = 0
			parent  = 1
			utime   = 11
			stime   = 12
			cutime  = 13
			cstime  = 14
			threads = 17
		)
		if nameStart < 0 || nameEnd < nameStart || len(fields) <= threads {
			continue
		}
		field := func(i int) int {
			n, _ := strconv.Atoi(string(fields[i]))
			return n
		}
		// A process whose first thread has ended looks like a zombie, although its others run.
		if string(fields[state]) != "Z" || field(threads) > 1 {
			// The process's own time, and that of its reaped children.
			ticks := field(utime) + field(stime) + field(cutime) + field(cstime)
			all[pid] = processInfo{
				parent:  field(parent),
				name:    string(text[nameStart+1 : nameEnd]),
				cpuTime: time.Duration(ticks) * clockTick,
			}
		}
	}
	return all
}

// raiseSignal ends this process by a signal, unless it is a container's first process.
func raiseSignal(sig syscall.Signal) {
	runtime.LockOSThread()
	// Errors are ignored: if the process survives, the caller reports the signal through the exit status.
	_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) // licet's core dump would overwrite the program's
	// Package signal can't restore a signal's default action. A zeroed sigaction does (SIG_DFL).
	var action [8]uint64
	const maskSize = 8
	//nolint:gosec // G103, G115: the call takes a pointer, and a signal is small.
	_, _, _ = unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(sig), uintptr(unsafe.Pointer(&action)), 0, maskSize, 0, 0)
	_ = unix.Tgkill(os.Getpid(), unix.Gettid(), sig)
}
