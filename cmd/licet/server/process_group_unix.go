//go:build unix

package server

import (
	"os/exec"
	"syscall"
)

// killGroupOnCancel makes the end of a command's context kill the command's children too.
func killGroupOnCancel(run *exec.Cmd) {
	run.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	run.Cancel = func() error { return syscall.Kill(-run.Process.Pid, syscall.SIGKILL) }
}
