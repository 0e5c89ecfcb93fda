//go:build !windows

package connection

import "github.com/licet/licet/internal/input/text"

// readShared reads a file for everybody. Only administrators can put one there.
var readShared = text.ReadFile
