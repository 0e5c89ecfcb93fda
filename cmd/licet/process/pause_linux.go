package process

import (
	"errors"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"
)

// seizeThreads pauses the threads of a process with ptrace, and adds them to seized. It returns false if the process
// is being debugged or has other privileges, or if the system forbids ptrace.
func seizeThreads(pid int, seized map[int]bool) bool {
	threads := numericEntries("/proc/" + strconv.Itoa(pid) + "/task")
	for _, thread := range threads {
		if seized[thread] {
			continue
		}
		err := unix.PtraceSeize(thread)
		switch {
		case err == nil:
			seized[thread] = true
			_ = unix.PtraceInterrupt(thread) // it may have ended meanwhile
		case !errors.Is(err, unix.ESRCH):
			return false
		}
	}
	return len(threads) > 0
}

// detachThread resumes a seized thread. It returns false if the thread has not stopped yet, such as during a slow
// system call.
func detachThread(thread int) bool {
	var info unix.Siginfo
	//nolint:gosec // G103, G115: the call takes a pointer, and an id is not negative.
	_, _, errno := unix.Syscall6(
		unix.SYS_PTRACE, unix.PTRACE_GETSIGINFO, uintptr(thread), 0, uintptr(unsafe.Pointer(&info)), 0, 0)
	if errno != 0 {
		// The thread is either still running or gone. Signal 0 tests whether it exists.
		return errors.Is(unix.Kill(thread, 0), unix.ESRCH)
	}
	// If the thread stopped while receiving a signal, detaching delivers that signal. Our own interrupt has none.
	if ptraceEvent := info.Code >> 8; ptraceEvent == unix.PTRACE_EVENT_STOP {
		info.Signo = 0
	}
	//nolint:gosec // G115: neither is negative.
	_, _, errno = unix.Syscall6(unix.SYS_PTRACE, unix.PTRACE_DETACH, uintptr(thread), 0, uintptr(info.Signo), 0, 0)
	return errno == 0
}
