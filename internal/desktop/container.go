package desktop

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
)

// idIsOfImage reports whether the system's id comes from a container's image, and so changes with every build.
var idIsOfImage = sync.OnceValue(func() bool { return hasImageID(os.DirFS("/"), os.Getenv) })

func hasImageID(root fs.FS, getenv func(string) string) bool {
	table, _ := fs.ReadFile(root, "proc/self/mountinfo") // only Linux has it
	var mounts []string
	for line := range strings.Lines(string(table)) {
		if fields := strings.Fields(line); len(fields) > 4 && strings.HasPrefix(fields[4]+"/", "/etc/") {
			mounts = append(mounts, fields[4])
		}
	}
	// Container engines mount files into /etc. A machine that was installed from an image has only their marks.
	// A mounted id is the host's, as in Flatpak or Toolbx, and must not get into the user's directory.
	if len(mounts) == 0 || slices.Contains(mounts, "/etc/machine-id") {
		return false
	}
	exists := func(name string) bool {
		_, err := fs.Stat(root, name)
		return err == nil
	}
	return exists(".dockerenv") || exists("run/.containerenv") || slices.Contains(mounts, "/etc/hostname") ||
		getenv("container") != "" || getenv("KUBERNETES_SERVICE_HOST") != ""
}
