//go:build !linux

package server

// relaxTimers does nothing on systems other than Linux.
func relaxTimers() {}
