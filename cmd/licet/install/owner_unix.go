//go:build unix

package install

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// chownLike gives path, and everything below it, to the owner of model. It does nothing unless root runs it.
func chownLike(model, path string) error {
	info, err := os.Stat(model)
	if err != nil {
		return err
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	if !ok || os.Geteuid() != 0 || owner.Uid == 0 {
		return nil
	}
	return filepath.WalkDir(path, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(path, int(owner.Uid), int(owner.Gid)) //nolint:gosec // G122: links are not followed
	})
}
