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
