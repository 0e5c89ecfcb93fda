package command

import (
	"io/fs"
	"os"
)

// openInherited always fails. It opens descriptors in /proc, which Windows doesn't have.
func openInherited(path string) (*os.File, error) {
	return nil, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
}
