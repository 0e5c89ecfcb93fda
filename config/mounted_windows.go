package config

import "io/fs"

// mounted is always false, because no node runs on Windows.
func mounted(fs.FileInfo) bool { return false }
