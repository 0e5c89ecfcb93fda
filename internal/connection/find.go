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

// Variable is the environment variable that names a connection file or a directory of them, or holds a
// connection string.
const Variable = "LICET_CONNECTION"

// DefaultName is the connection file that a program uses if there is no file named after its vendor.
const DefaultName = "default.licet"

// Find reads the connection file for a vendor's programs. vendor may be empty. hasEndpoints says that the caller
// already has endpoints from elsewhere. Find then skips the standard directories, because the token in a file
// there could belong to another cluster.
func Find(getenv func(string) string, vendor string, hasEndpoints bool) (File, error) {
	names := []string{DefaultName}
	if vendor != "" {
		if err := signed.CheckName("vendor", vendor); err != nil {
			return File{}, err
		}
		names = []string{vendor + ".licet", DefaultName}
	}
	dirs := directories(runtime.GOOS, getenv)
	location := strings.TrimSpace(getenv(Variable))
	if location != "" {
		return readFromVariable(location, names)
	}
	if hasEndpoints {
		return File{}, nil
	}
	f, tried, err := readFirst(dirs, names)
	if errors.Is(err, ErrNone) {
		return f, fmt.Errorf("%w at %s", ErrNone, strings.Join(tried, " or "))
	}
	return f, err
}

// readFromVariable reads the connection that location, the value of Variable, stands for. If location is a directory,
// it looks there for a file with one of the names.
func readFromVariable(location string, names []string) (File, error) {
	if info, err := os.Stat(location); err == nil && info.IsDir() {
		f, _, err := readFirst([]string{location}, names)
		if errors.Is(err, ErrNone) {
			return f, fmt.Errorf("%s: the directory %s has no %s", Variable, location, strings.Join(names, " and no "))
		}
		return f, err
	}
	f, err := Read(location)
	if err != nil {
		return f, fmt.Errorf("%s: %w", Variable, err)
	}
	return f, nil
}

// The indexes of the user's directory and the machine-wide one in the result of directories.
const (
	userDirIndex    = 0
	machineDirIndex = 1
)

// errUntrustedOwner comes from readShared. On Windows, any user can create a file in the machine-wide directory, so
// readShared trusts only the files of administrators.
var errUntrustedOwner = errors.New("ignored because it is not owned by an administrator")

// readFirst reads the first trusted file with one of the names in one of dirs. If there is none, it returns ErrNone and
// the paths that it has tried. dirs is either a single directory, or the result of directories.
func readFirst(dirs, names []string) (_ File, tried []string, _ error) {
	for _, name := range names {
		for i, dir := range dirs {
			if dir == "" {
				continue
			}
			path := filepath.Join(dir, name)
			// Any error counts as absence: on a node, /etc/licet is closed to most users.
			if _, err := os.Stat(path); err != nil {
				tried = append(tried, path)
				continue
			}
			readFile := text.ReadFile
			if i == machineDirIndex {
				readFile = readShared
			}
			f, err := readWith(path, readFile)
			if errors.Is(err, errUntrustedOwner) {
				// Skip the file instead of failing, so that one user can't lock the others out.
				tried = append(tried, path+" ("+errUntrustedOwner.Error()+")")
				continue
			}
			return f, nil, err
		}
	}
	return File{}, tried, ErrNone
}

// UserDirectory is where licet keeps a user's files. It is empty if the environment doesn't say.
func UserDirectory(getenv func(string) string) string {
	return directories(runtime.GOOS, getenv)[userDirIndex]
}

// directories returns the user's directory and the machine's.
func directories(system string, getenv func(string) string) []string {
	licetDirIn := func(variable string, path ...string) string {
		if getenv(variable) == "" {
			return ""
		}
		return filepath.Join(getenv(variable), filepath.Join(path...), "licet")
	}
	switch system {
	case "windows":
		return []string{licetDirIn("APPDATA"), cmp.Or(licetDirIn("ProgramData"), `C:\ProgramData\licet`)}
	case "darwin":
		return []string{licetDirIn("HOME", "Library", "Application Support"), "/Library/Application Support/licet"}
	}
	return []string{cmp.Or(licetDirIn("XDG_CONFIG_HOME"), licetDirIn("HOME", ".config")), "/etc/licet"}
}
