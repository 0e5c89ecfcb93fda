package dev

import "syscall"

// withParent sets no attributes, because no node runs on Windows.
func withParent() *syscall.SysProcAttr { return nil }
