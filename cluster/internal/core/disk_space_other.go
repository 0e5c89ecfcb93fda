//go:build !linux && !darwin

package core

import "errors"

func statfs(string) (Disk, error) {
	return Disk{}, errors.New("free disk space can't be measured on this operating system")
}
