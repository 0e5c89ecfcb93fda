//go:build !windows

package desktop

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
)

// namesOf returns the login and the account name for a system user name. They differ only on Windows.
func namesOf(name string) (login, account string) { return name, name }

// machineID returns the system's id of this machine, or "".
func machineID() string {
	if runtime.GOOS == "darwin" {
		// The sysctl kern.uuid won't do: it is the same on all Macs with one kernel.
		out, _ := exec.CommandContext(context.Background(), "/usr/sbin/ioreg", "-rd1", "-c", "IOPlatformExpertDevice").Output()
		return string(regexp.MustCompile(`"IOPlatformUUID" = "[^"]+"`).Find(out))
	}
	id, _ := os.ReadFile("/etc/machine-id")
	return strings.TrimSpace(string(id))
}

// firmwareID returns "" on these systems: on Linux only root can read the hardware's UUID, and on a Mac machineID
// already returns that UUID.
func firmwareID() string { return "" }
