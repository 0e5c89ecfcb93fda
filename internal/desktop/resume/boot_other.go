//go:build !darwin && !windows

package resume

import "os"

func bootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // only Linux has it
	return string(id)
}
