//go:build !linux && unix

package dev

import "syscall"

// nodeProcessAttributes keeps the terminal's interrupt from reaching a node twice.
func nodeProcessAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
