package dev

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDevKeepsWhatPeopleChange(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "dev")
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	start := func(port int) string {
		t.Helper()
		check((&localCluster{dir: dir, basePort: port, out: io.Discard}).prepareDirectory(t.Context()))
		text, err := os.ReadFile(filepath.Join(dir, "lyon.yaml"))
		check(err)
		return string(text)
	}
	changed := "# mine\n" + strings.Replace(start(7001), "profiling: false", "profiling: true", 1)
	check(os.WriteFile(filepath.Join(dir, "lyon.yaml"), []byte(changed), 0o600))
	if got := start(7001); got != changed {
		t.Errorf("after a restart:\n%s", got)
	}

	want := strings.NewReplacer(dir, dir+"-moved", "127.0.0.1:7", "127.0.0.1:8").Replace(changed)
	check(os.Rename(dir, dir+"-moved"))
	dir += "-moved"
	if got := start(8001); got != want || !strings.Contains(got, "profiling: true") {
		t.Errorf("in another directory, with other ports:\n%s", got)
	}

	check(os.WriteFile(filepath.Join(dir, "lyon.yaml"), []byte("nodes: 3\n"+want), 0o600))
	err := (&localCluster{dir: dir, basePort: 8001, out: io.Discard}).prepareDirectory(t.Context())
	if err == nil || !strings.Contains(err.Error(), "lyon.yaml:1") {
		t.Errorf("with a mistake: %v", err)
	}
}

func TestDevInAnyEmptyDirectory(t *testing.T) {
	for _, dir := range []string{".", "new/sub"} {
		t.Chdir(t.TempDir())
		err := (&localCluster{dir: dir, basePort: 7001, out: io.Discard}).prepareDirectory(t.Context())
		if err != nil || !exists(filepath.Join(dir, "token")) {
			t.Errorf("--dir %s has no token: %v", dir, err)
		}
	}
}
