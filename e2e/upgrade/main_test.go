//go:build suites

// Package upgrade upgrades nodes of the releases to this build: `make upgrade`. The tests whose names begin with
// TestOlder need the programs of all releases, and the others only that of the latest.
package upgrade

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

var releaseList = flag.String("releases", "",
	"the `DIRECTORIES` with the releases' programs, named by their commits, the oldest first, as in a PATH")

func TestMain(m *testing.M) { os.Exit(Main(m)) }

func releaseDirs(t *testing.T) []string {
	t.Helper()
	if *releaseList == "" {
		t.Fatal("there is no release to upgrade from: run `make upgrade`, or give -releases")
	}
	return filepath.SplitList(*releaseList)
}

func latestRelease(t *testing.T) *Edition {
	t.Helper()
	dirs := releaseDirs(t)
	return releaseIn(t, dirs[len(dirs)-1])
}

// release returns the program of the release whose commit begins with a prefix.
func release(t *testing.T, prefix string) *Edition {
	t.Helper()
	for _, dir := range releaseDirs(t) {
		if strings.HasPrefix(filepath.Base(dir), prefix) {
			return releaseIn(t, dir)
		}
	}
	t.Fatalf("-releases lacks %s", prefix)
	return nil
}

// releaseIn asks a release's program for its version and the keys of its configuration.
func releaseIn(t *testing.T, dir string) *Edition {
	t.Helper()
	b := editionAt(t, filepath.Join(dir, "licet"))
	b.Keys = map[string]bool{}
	section := ""
	for line := range strings.Lines(MustRunBy(t, b.Path, "config", "example")) {
		key, _, ok := strings.Cut(strings.TrimSpace(line), ":")
		switch {
		case !ok || strings.HasPrefix(key, "#"):
		case strings.HasPrefix(line, " "):
			b.Keys[section+"."+key] = true
		default:
			section = key
		}
	}
	for _, key := range []string{"node.id", "tls.ca", "raft.snapshot_threshold"} {
		if !b.Keys[key] {
			t.Fatalf("the example configuration of %s has no %s", b.Path, key)
		}
	}
	return b
}

func thisBuild(t *testing.T) *Edition { return editionAt(t, Program) }

func editionAt(t *testing.T, path string) *Edition {
	t.Helper()
	var about struct{ Version string }
	_, says, _ := RunBy(t, path, nil, "version", "-o", "json") // only the built program knows its commit
	if err := json.Unmarshal([]byte(says), &about); err != nil || about.Version == "" {
		t.Fatalf("%s does not tell its version: %v", path, err)
	}
	return &Edition{Path: path, Version: about.Version}
}
