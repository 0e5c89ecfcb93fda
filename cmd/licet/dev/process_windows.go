package dev

import "syscall"

// nodeProcessAttributes sets no attributes, because no node runs on Windows.
func nodeProcessAttributes() *syscall.SysProcAttr { return nil }
