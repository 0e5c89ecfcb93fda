//go:build unix

package resume

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// fileID distinguishes a file from its copies. A copy may reuse the inode number, but can't set its change time.
func fileID(path string) string {
	var info unix.Stat_t
	if unix.Stat(path, &info) != nil {
		return ""
	}
	return fmt.Sprint(info.Dev, info.Ino, info.Ctim.Nano())
}

// FileNumber returns what distinguishes a file from its copies even after a restart, which may renumber the devices.
// Renaming the file keeps number, but alters changed, its change time. Both are empty if the file is missing.
func FileNumber(path string) (number, changed string) {
	var info unix.Stat_t
	if unix.Stat(path, &info) != nil {
		return "", ""
	}
	return fmt.Sprint(info.Ino), fmt.Sprint(" ", info.Ctim.Nano())
}
