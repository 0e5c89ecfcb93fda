//go:build !linux && unix

package dev

import "syscall"

// nodeProcessAttributes puts a node into its own process group, so that it doesn't get Ctrl-C from both the terminal
// and `licet dev`.
func nodeProcessAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
