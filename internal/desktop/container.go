package desktop

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
)

// machineIDComesFromImage reports whether /etc/machine-id comes from a container's image, and so changes with every
// build.
var machineIDComesFromImage = sync.OnceValue(func() bool { return hasImageID(os.DirFS("/"), os.Getenv) })

// hasImageID reports whether the process runs in a container whose /etc/machine-id is not mounted from the host.
func hasImageID(root fs.FS, getenv func(string) string) bool {
	const mountPoint = 4                                 // the index of this field in a line of mountinfo
	table, _ := fs.ReadFile(root, "proc/self/mountinfo") // only Linux has it
	var etcMounts []string
	for line := range strings.Lines(string(table)) {
		fields := strings.Fields(line)
		if len(fields) > mountPoint && strings.HasPrefix(fields[mountPoint]+"/", "/etc/") {
			etcMounts = append(etcMounts, fields[mountPoint])
		}
	}
	if len(etcMounts) == 0 {
		// Container engines mount files into /etc. A real machine that was installed from an image may have marker
		// files such as .dockerenv, but no such mounts.
		return false
	}
	if slices.Contains(etcMounts, "/etc/machine-id") {
		// The id belongs to the host, as in Flatpak or Toolbx, and must not be copied into the user's directory.
		return false
	}
	exists := func(name string) bool {
		_, err := fs.Stat(root, name)
		return err == nil
	}
	return exists(".dockerenv") || exists("run/.containerenv") || slices.Contains(etcMounts, "/etc/hostname") ||
		getenv("container") != "" || getenv("KUBERNETES_SERVICE_HOST") != ""
}
