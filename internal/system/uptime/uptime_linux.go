package uptime

import (
	"time"

	"golang.org/x/sys/unix"
)

// read returns the time since the machine booted, including time spent asleep.
func read() (time.Duration, bool) {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &now); err != nil {
		return 0, false
	}
	return time.Duration(now.Nano()), true
}
