package pilot

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
)

// pilotLog lowers autopilot's announcements to debug level, because the node logs the results
// itself.
type pilotLog struct{ hclog.Logger }

// Named implements hclog.Logger.
func (l pilotLog) Named(name string) hclog.Logger { return pilotLog{l.Logger.Named(name)} }

// Info implements hclog.Logger.
func (l pilotLog) Info(message string, args ...any) { l.Debug(message, args...) }

// Error implements hclog.Logger. It logs two harmless errors at debug level: the loss of
// leadership, and a member that was promoted or removed since autopilot last looked.
func (l pilotLog) Error(message string, args ...any) {
	level := hclog.Error
	if slices.ContainsFunc(args, isHarmlessError) {
		level = hclog.Debug
	}
	l.Log(level, message, args...)
}

func isHarmlessError(value any) bool {
	err, ok := value.(error)
	if !ok {
		return false
	}
	// Autopilot doesn't wrap errNotNonvoter, so match its text.
	return errors.Is(err, context.Canceled) || strings.Contains(err.Error(), errNotNonvoter.Error())
}
