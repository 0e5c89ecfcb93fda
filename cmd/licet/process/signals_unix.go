//go:build unix

package process

import (
	"os"
	"os/signal"
	"slices"
	"syscall"
)

var (
	// fatalSignals terminate a program that doesn't handle them.
	fatalSignals = []os.Signal{
		syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGABRT,
		syscall.SIGALRM, syscall.SIGTERM, syscall.SIGUSR1, syscall.SIGUSR2,
	}
	// forwardedSignals are the signals that licet passes to the program.
	forwardedSignals = append(slices.Clone(fatalSignals), syscall.SIGWINCH)
	// ignoredSignals are the signals that were ignored when this process started.
	ignoredSignals = ignoredAtStart()
)

// ignoredAtStart can only detect SIGHUP and SIGINT. The Go runtime installs handlers for most other signals before
// this code runs, and leaves the job-control signals unchanged. SIGQUIT is assumed to follow SIGINT, because a
// command that a script starts with & ignores both.
func ignoredAtStart() (all []os.Signal) {
	if signal.Ignored(syscall.SIGHUP) {
		all = append(all, syscall.SIGHUP)
	}
	if signal.Ignored(syscall.SIGINT) {
		all = append(all, syscall.SIGINT, syscall.SIGQUIT)
	}
	return all
}

func signalNumber(sig os.Signal) syscall.Signal {
	n, _ := sig.(syscall.Signal)
	return n
}
