//go:build !linux

package command

// disableCoreDumps does nothing, because licet has services only for Linux.
func disableCoreDumps() {}
