package server

import (
	"syscall"
	"time"
)

// timerSlack is how late Linux may wake a sleeping thread. Go's own timers are no more exact than a millisecond.
const timerSlack = time.Millisecond

// relaxTimers saves over a tenth of a node's processor time on a virtual machine. Whenever a node has any work, Go's
// monitor thread wakes as often as the slack allows, which by default is 14,000 times a second.
func relaxTimers() {
	// This fails in a build with cgo, and the node works without it.
	_, _, _ = syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(timerSlack), 0)
}
