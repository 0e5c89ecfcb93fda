//go:build unix

package command

import (
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// inherited keeps the position of a file that the process was started with, such as /dev/stdout.
// It may be at the end of a log.
func inherited(path string) (*os.File, error) {
	number, err := strconv.Atoi(filepath.Base(path))
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
	}
	again, err := unix.FcntlInt(uintptr(number), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(again), path), nil
}
