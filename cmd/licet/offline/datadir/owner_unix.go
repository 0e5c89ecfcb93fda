//go:build unix

package datadir

import (
	"os"
	"syscall"
)

// becomeOwner switches from root to the user who owns a data directory, because the node's service could not read
// files that root writes there.
func becomeOwner(dir string) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	if !ok || os.Geteuid() != 0 || owner.Uid == 0 {
		return nil
	}
	// Use the service's umask. Raft would otherwise create snapshots that other users can read.
	syscall.Umask(0o077)
	if err := syscall.Setgroups(nil); err != nil {
		return err
	}
	if err := syscall.Setgid(int(owner.Gid)); err != nil {
		return err
	}
	return syscall.Setuid(int(owner.Uid))
}
