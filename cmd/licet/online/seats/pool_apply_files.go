package seats

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/internal/display/pooldef"
)

// This file finds and reads the pool files of `licet pool apply`.

// expandPoolFiles replaces directories by their files.
func expandPoolFiles(s *command.Session, names []string) (files []string, err error) {
	if len(names) == 0 {
		return nil, s.Usagef("-f FILE is missing")
	}
	for _, name := range names {
		if info, err := os.Stat(name); err != nil || !info.IsDir() {
			files = append(files, name)
			continue
		}
		entries, err := os.ReadDir(name)
		if err != nil {
			return nil, s.Usagef("%v", command.ShortenPathError(err))
		}
		entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool {
			return e.IsDir() || !hasPoolExtension(e.Name()) || strings.HasPrefix(e.Name(), ".")
		})
		if len(entries) == 0 {
			return nil, s.Usagef("the directory %s has no .yaml, .yml or .json file", name)
		}
		for _, e := range entries {
			files = append(files, filepath.Join(name, e.Name()))
		}
	}
	return files, nil
}

// readSteps parses each file into a step. It reports the errors of all files at once.
func readSteps(s *command.Session, c *client.Client, files []string) (steps []*applyStep, err error) {
	defaults, err := pooldef.Defaults(s.Ctx(), c)
	if err != nil {
		return nil, err
	}
	var errs []error
	fileByPool := map[string]string{}
	for _, file := range files {
		d, err := poolfile.Read(s, file, defaults)
		switch {
		case err != nil:
			errs = append(errs, err)
		case fileByPool[d.Name] != "":
			errs = append(errs,
				fmt.Errorf("%s: pool %s is already defined in %s", file, d.Name, fileByPool[d.Name]))
		default:
			fileByPool[d.Name] = file
			steps = append(steps, &applyStep{file: file, desired: *d})
		}
	}
	if errs != nil {
		return nil, command.Usagef("Nothing was changed. `licet pool example` prints a pool file with every field.",
			"%v", errors.Join(errs...))
	}
	return steps, nil
}
