//go:build !linux && !darwin && !windows

package uptime

import "time"

// read returns false, because this package knows no boot clock of this system.
func read() (time.Duration, bool) { return 0, false }
