//go:build !linux && unix

package harness

import "syscall"

// WithParent gives a process its own group. Only Linux can also end it with the test.
func WithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
