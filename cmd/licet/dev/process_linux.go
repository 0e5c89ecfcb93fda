package dev

import "syscall"

// nodeProcessAttributes puts a node into its own process group, and makes it stop when `licet dev` exits or is
// killed.
func nodeProcessAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
}
