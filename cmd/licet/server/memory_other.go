//go:build !linux || race

package server

// askForHugePages does nothing on systems other than Linux, and with the race detector.
func askForHugePages() {}
