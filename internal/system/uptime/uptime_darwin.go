package uptime

import (
	"time"

	"golang.org/x/sys/unix"
)

// read returns the time since the machine booted. On macOS this clock runs during sleep, unlike
// the one that Go uses.
func read() (time.Duration, bool) {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC_RAW, &now); err != nil {
		return 0, false
	}
	return time.Duration(now.Nano()), true
}
