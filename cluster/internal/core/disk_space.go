package core

import (
	"errors"
	"io/fs"
	"path/filepath"
)

// Disk is the size and free space of a file system, in bytes. Free is the space available to an
// unprivileged process.
type Disk struct{ Free, Size uint64 }

// DiskOf returns the space on the file system that holds dir. The directory need not exist yet.
func DiskOf(dir string) (Disk, error) {
	for {
		disk, err := statfs(dir)
		parent := filepath.Dir(dir)
		if !errors.Is(err, fs.ErrNotExist) || parent == dir {
			return disk, err
		}
		dir = parent
	}
}
