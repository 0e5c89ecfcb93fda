package process

import (
	"os"
	"os/signal"
	"slices"
	"syscall"
)

// Signals receives the signals that licet catches on behalf of the job.
type Signals struct {
	// C delivers the signals. Until the job starts, it delivers only those that would terminate a program.
	C chan os.Signal
	// pipe catches SIGPIPE, so that writing to a closed pipe doesn't terminate licet and the job.
	pipe chan os.Signal
}

// Listen catches the signals that would terminate licet. Signals that were ignored when licet started stay ignored.
func Listen() Signals {
	s := Signals{C: make(chan os.Signal, 16), pipe: make(chan os.Signal, 1)}
	signal.Notify(s.C, fatalSignals...)
	signal.Notify(s.pipe, syscall.SIGPIPE)
	restoreIgnoredSignals()
	return s
}

// Stop undoes Listen.
func (s Signals) Stop() {
	signal.Stop(s.C)
	signal.Stop(s.pipe)
}

// restoreIgnoredSignals ignores the signals that were ignored when this process started, so that its children do too.
func restoreIgnoredSignals() {
	for _, sig := range ignoredSignals {
		signal.Ignore(sig)
	}
}

// IsCancelSignal reports whether a signal is one with which people tell a job to end.
func IsCancelSignal(sig os.Signal) bool {
	cancelSignals := []os.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM}
	return slices.Contains(cancelSignals, sig) && !slices.Contains(ignoredSignals, sig)
}
