package dev

import "syscall"

// nodeProcessAttributes has a node stop when the program that started it is gone, however that ended.
func nodeProcessAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
}
