//go:build !windows

package report

import (
	"path/filepath"

	"github.com/google/renameio/v2"
)

// replaceFile writes a file in one step. The unfinished file may have names too, so it lies in the same directory,
// where a node finds and removes it after a crash.
func replaceFile(path string, data []byte) error {
	return renameio.WriteFile(path, data, 0o600, renameio.WithTempDir(filepath.Dir(path)))
}
