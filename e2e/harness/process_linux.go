package harness

import "syscall"

// WithParent has the kernel kill a process when the test that started it is
// gone, however that ended: a panic or a timeout runs no cleanup.
func WithParent() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
