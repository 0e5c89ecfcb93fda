package main

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// usage is the processor time, disk writes and memory of processes since their start. It is read from Linux.
type usage struct {
	processor time.Duration
	written   int64
	// resident is the peak memory of the largest process.
	resident int64
}

// usageOf adds up what processes used.
func usageOf(pids []int) (usage, error) {
	var sum usage
	for _, pid := range pids {
		u, err := usageOfOne(pid)
		if err != nil {
			return usage{}, err
		}
		sum.processor += u.processor
		sum.written += u.written
		sum.resident = max(sum.resident, u.resident)
	}
	return sum, nil
}

func usageOfOne(pid int) (u usage, err error) {
	// This is the clock of clock_getcpuclockid(3). The ticks in /proc are too coarse for an idle node.
	// Linux builds its id from the inverted pid, followed by three bits for the type of clock.
	const schedulerClock = 2 // CPUCLOCK_SCHED
	clockID := int32(^pid<<3 | schedulerClock)
	var t unix.Timespec
	if err := unix.ClockGettime(clockID, &t); err != nil {
		return u, fmt.Errorf("processor time of process %d: %w", pid, err)
	}
	u.processor = time.Duration(t.Nano())
	if u.written, err = procNumber(pid, "io", "write_bytes:"); err != nil {
		return u, err
	}
	kibibytes, err := procNumber(pid, "status", "VmHWM:")
	u.resident = kibibytes << 10
	return u, err
}

// procNumber reads the number after a name in one of the kernel's files about a process.
func procNumber(pid int, file, name string) (int64, error) {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(data)) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == name {
			return strconv.ParseInt(fields[1], 10, 64)
		}
	}
	return 0, fmt.Errorf("/proc/%d/%s has no %s", pid, file, name)
}
