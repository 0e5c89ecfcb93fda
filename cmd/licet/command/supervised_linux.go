package command

import "golang.org/x/sys/unix"

// disableCoreDumps keeps this process's keys and tokens out of core files. RLIMIT_CORE isn't enough, because the
// kernel ignores it when it pipes a dump to a program such as systemd-coredump.
func disableCoreDumps() {
	_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) // only emulators refuse
}
