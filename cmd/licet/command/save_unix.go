//go:build unix

package command

import (
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// openInherited duplicates the descriptor that a path in /proc/PID/fd names, such as the target of /dev/stdout.
// Opening the path again would lose the file offset, and could overwrite a log that the shell appends to.
func openInherited(path string) (*os.File, error) {
	number, err := strconv.Atoi(filepath.Base(path))
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
	}
	duplicate, err := unix.FcntlInt(uintptr(number), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(duplicate), path), nil
}
