//go:build !linux && unix

package e2e

import "syscall"

func WithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
