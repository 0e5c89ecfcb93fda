package identity

import (
	"errors"
	"io/fs"
)

// inode always fails, because no node runs on Windows. The command line only has to compile there.
func inode(fs.FileInfo) (uint64, error) { return 0, errors.ErrUnsupported }
