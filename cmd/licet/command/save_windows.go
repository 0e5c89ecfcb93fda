package command

import (
	"io/fs"
	"os"
)

// inherited is for paths below /proc, which Windows doesn't have.
func inherited(path string) (*os.File, error) {
	return nil, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
}
