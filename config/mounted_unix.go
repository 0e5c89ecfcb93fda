//go:build unix

package config

import (
	"io/fs"
	"os"
	"slices"
	"syscall"
)

// isKubernetesSecret reports whether a file looks like a secret that Kubernetes has mounted: owned by root, and
// read-only for one of this process's groups. For root any group will do, because root may be checking
// the configuration for another user.
func isKubernetesSecret(info fs.FileInfo) bool {
	owner, ok := info.Sys().(*syscall.Stat_t)
	groups, _ := os.Getgroups() // after an error, only the effective group is checked
	if !ok || owner.Uid != 0 || info.Mode().Perm() != 0o440 {
		return false
	}
	return os.Geteuid() == 0 || slices.Contains(append(groups, os.Getegid()), int(owner.Gid))
}
