package connection

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
)

// Variable names a connection file or a directory of them, or has a connection string.
const Variable = "LICET_CONNECTION"

// DefaultName is the file for all programs whose vendor has none of its own.
const DefaultName = "default.licet"

// Find reads the connection file for the programs of a vendor, whose name may be empty. addressed
// says that the caller has addresses from elsewhere. Find then reads only a file that Variable
// names, because the token of a file that merely lies there must not go to another cluster.
func Find(getenv func(string) string, vendor string, addressed bool) (File, error) {
	names := []string{DefaultName}
	if vendor != "" {
		if err := signed.CheckName("vendor", vendor); err != nil {
			return File{}, err
		}
		names = []string{vendor + ".licet", DefaultName}
	}
	dirs := directories(runtime.GOOS, getenv)
	named := strings.TrimSpace(getenv(Variable))
	switch {
	case named != "":
		if info, err := os.Stat(named); err != nil || !info.IsDir() {
			f, err := Read(named)
			if err != nil {
				err = fmt.Errorf("%s: %w", Variable, err)
			}
			return f, err
		}
		dirs = []string{named}
	case addressed:
		return File{}, nil
	}
	f, tried, err := first(dirs, names)
	switch {
	case tried == nil:
		return f, err
	case named != "":
		return f, fmt.Errorf("%s: the directory %s has no %s", Variable, named, strings.Join(names, " and no "))
	}
	return f, fmt.Errorf("%w at %s", ErrNone, strings.Join(tried, " or "))
}

// machines is the place of the machine's directory among the directories.
const machines = 1

var errPlanted = errors.New("ignored because it is not owned by an administrator")

// first reads the first file that counts. If there is none, it returns where it has looked.
func first(dirs, names []string) (_ File, tried []string, _ error) {
	for _, name := range names {
		for i, dir := range dirs {
			if dir == "" {
				continue
			}
			path := filepath.Join(dir, name)
			// Any error counts as absence: on a node, /etc/licet is closed to most users.
			if _, err := os.Stat(path); err == nil {
				f, err := read(path, map[bool]reader{false: text.ReadFile, true: readShared}[i == machines])
				if !errors.Is(err, errPlanted) {
					return f, nil, err
				}
				// Passing it over keeps a user from locking the others out.
				path += " (" + errPlanted.Error() + ")"
			}
			tried = append(tried, path)
		}
	}
	return File{}, tried, nil
}

// UserDirectory is where licet keeps a user's files. It is empty if the environment doesn't say.
func UserDirectory(getenv func(string) string) string { return directories(runtime.GOOS, getenv)[0] }

// directories returns the user's directory and the machine's.
func directories(system string, getenv func(string) string) []string {
	below := func(variable string, path ...string) string {
		if getenv(variable) == "" {
			return ""
		}
		return filepath.Join(getenv(variable), filepath.Join(path...), "licet")
	}
	switch system {
	case "windows":
		return []string{below("APPDATA"), cmp.Or(below("ProgramData"), `C:\ProgramData\licet`)}
	case "darwin":
		return []string{below("HOME", "Library", "Application Support"), "/Library/Application Support/licet"}
	}
	return []string{cmp.Or(below("XDG_CONFIG_HOME"), below("HOME", ".config")), "/etc/licet"}
}
