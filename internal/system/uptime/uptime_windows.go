package uptime

import (
	"time"

	"golang.org/x/sys/windows"
)

// read returns the time since the machine booted, including sleep and hibernation.
func read() (time.Duration, bool) { return windows.DurationSinceBoot(), true }
