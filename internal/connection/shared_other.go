//go:build !windows

package connection

import "github.com/licet/licet/internal/input/text"

// readShared reads a connection file in the machine-wide directory. Unlike on Windows, only administrators can
// write there, so the owner needs no check.
var readShared = text.ReadFile
