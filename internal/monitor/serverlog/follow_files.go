package serverlog

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/system/lazy"
)

// This file lists the log files that Follow reads, including those that log rotation has renamed.

type logFile struct {
	name    string
	modTime time.Time
	// suffix is what rotation has appended to the name, such as ".1" in debug.log.1. It is empty for a current file.
	suffix string
}

// rotationSuffix matches what logrotate and its like append to a name. A file with any other suffix may be another
// server's log, so it counts only if the cursor knows its content.
var rotationSuffix = lazy.Regexp(`^[._-](\d{1,3}|20\d\d-?\d\d-?\d\d[\d_T-]*|old)(\.gz)?$`)

func (f logFile) isRotated() bool { return f.suffix != "" }

// matchingFiles returns the files of the patterns, and their rotated predecessors. The oldest comes first.
func matchingFiles(patterns []string) (files []logFile, err error) {
	for _, pattern := range patterns {
		matching, err := filepath.Glob(pattern)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", pattern, err)
		}
		withSuffix, _ := filepath.Glob(pattern + "?*") // the pattern is valid
		var found bool
		files, found = appendLogFiles(files, matching, matching)
		files, _ = appendLogFiles(files, withSuffix, matching)
		if !found {
			return nil, fmt.Errorf("no file matches %s", pattern)
		}
	}
	slices.SortStableFunc(files, func(a, b logFile) int {
		// At equal times, the longer name is the rotated file, and so the older one.
		return cmp.Or(a.modTime.Compare(b.modTime), cmp.Compare(len(b.name), len(a.name)))
	})
	return files, nil
}

// appendLogFiles appends the regular files among names, and reports whether there are any. It skips those that are
// already listed as current files. currentNames are the names to which rotation may have added a suffix.
func appendLogFiles(files []logFile, names, currentNames []string) (_ []logFile, found bool) {
	for _, name := range names {
		info, err := os.Stat(name)
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		found = true
		listedAsCurrent := func(f logFile) bool { return f.name == name && !f.isRotated() }
		if !slices.ContainsFunc(files, listedAsCurrent) {
			files = append(files, logFile{name: name, modTime: info.ModTime(), suffix: suffixOf(name, currentNames)})
		}
	}
	return files, found
}

// suffixOf returns what a name has after the longest of the matching names that it begins with.
func suffixOf(name string, matching []string) string {
	suffix := name
	for _, start := range matching {
		if rest, ok := strings.CutPrefix(name, start); ok && len(rest) < len(suffix) {
			suffix = rest
		}
	}
	return suffix
}
