//go:build !linux && !windows

package health

import "os"

// syncData forces a file to disk.
func syncData(f *os.File) error { return f.Sync() }
