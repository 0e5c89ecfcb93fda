package health

import (
	"os"
	"syscall"
)

// syncData forces a file's contents to disk, with only the metadata that is needed to read them back.
func syncData(f *os.File) error { return syscall.Fdatasync(int(f.Fd())) }
