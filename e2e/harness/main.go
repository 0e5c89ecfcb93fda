// Package harness runs licet for the end-to-end tests: clusters of real processes, the users and loads that use them,
// and stand-ins for the servers around them. It holds what the tests of several directories need.
// It is not a stable API.
//
// A package of tests imports it with a dot, and calls Main from its TestMain. Most tests begin with StartCluster.
// A function that takes a test, or belongs to something that was made with one, ends that test when it fails.
package harness

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/licet/licet/internal/testsupport/race"
)

// BuildTags are the tags of the Makefile. With other tags, a build couldn't use the packages that make has compiled.
const BuildTags = "hashicorpmetrics,urfave_cli_no_docs"

// Program is the binary under test.
var Program string

// prebuilt saves each run of the tests from linking the program again.
var prebuilt = flag.String("program", "", "test this `PROGRAM` instead of building one")

// keep is where the directories of clusters go that shall outlive their tests.
var keep = flag.String("keep", "", "keep the clusters' directories (configuration, data, logs) in this directory")

// Root is the absolute path of the repository.
var Root = findRoot()

func findRoot() string {
	dir, err := os.Getwd()
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, missing := os.Stat(filepath.Join(dir, "go.mod")); missing == nil {
			return dir
		}
	}
	panic("these tests must start in the directory of their package")
}

// Source returns the absolute path of a file of the repository, such as docs/deploy.md.
func Source(name string) string { return filepath.Join(Root, name) }

// Main runs the tests of a package for its TestMain, and returns the exit status.
// It provides Program first, and fails if a process outlives its test.
func Main(m *testing.M) int {
	flag.Parse()
	dir, err := os.MkdirTemp("", "licet-e2e-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	Program = filepath.Join(dir, "licet")
	if err := provide(Program); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	code := m.Run()
	if left := running.killAll(); len(left) > 0 {
		fmt.Fprintf(os.Stderr, "processes outlived their tests and were killed: %s\n", strings.Join(left, ", "))
		return 1
	}
	return code
}

// provide puts the program under test into a directory that tests can add to PATH.
func provide(out string) error {
	if *prebuilt == "" {
		return build(out)
	}
	content, err := os.ReadFile(*prebuilt)
	if err != nil {
		return err
	}
	return os.WriteFile(out, content, 0o700)
}

func build(out string) error {
	// As the Makefile builds it, whatever tags these tests were built with: without it Raft's metrics stand still.
	args := []string{"build", "-tags", BuildTags, "-o", out}
	if race.Enabled {
		args = append(args, "-race")
	}
	text, err := exec.Command("go", append(args, "github.com/licet/licet/cmd/licet")...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("go build: %w\n%s", err, text)
	}
	return nil
}

var buildSeat = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("go", "build", "-o", Program+"-seat", "github.com/licet/licet/cmd/licet-seat").CombinedOutput()
})

// SeatProgram returns licet-seat, which is built when the first test needs it.
func SeatProgram(t *testing.T) string {
	t.Helper()
	if said, err := buildSeat(); err != nil {
		t.Fatalf("go build: %v\n%s", err, said)
	}
	return Program + "-seat"
}

// Timed makes tests assert times, which they only print otherwise, as in `make hostile`.
var Timed = flag.Bool("timed", false, "also check how long things take; for a machine that does nothing else")
