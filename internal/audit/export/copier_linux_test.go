package export

import (
	"errors"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

// durableUpTo is a target that has stored the rows up to one.
type durableUpTo struct {
	Target
	row uint64
}

func (d durableUpTo) Durable() (uint64, error) { return d.row, nil }

func TestFailedSaveKeepsThePosition(t *testing.T) {
	t.Parallel()
	// The limit on the size of files applies to a whole process, so the test runs in one of its own.
	const inChild = "LICET_TEST_FULL_DISK"
	if os.Getenv(inChild) == "" {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), inChild+"=1")
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("the child process failed: %v\n%s", err, out)
		}
		return
	}

	c := &Copier{Dir: t.TempDir(), Name: "syslog", Target: durableUpTo{row: 7}}
	if err := c.savePosition(); err != nil {
		t.Fatal(err)
	}
	limitFileSize(t, 3)
	c.Target = durableUpTo{row: 8}
	if err := c.savePosition(); !errors.Is(err, syscall.EFBIG) {
		t.Fatalf("saving returns %v, want a write error", err)
	}
	if row, err := c.loadPosition(); row != 7 || err != nil {
		t.Errorf("the saved position is %d (%v), want 7", row, err)
	}
	if entries, err := os.ReadDir(c.Dir); len(entries) != 1 || err != nil {
		t.Errorf("the directory has %v (%v), want only the position", entries, err)
	}
}

// limitFileSize makes writes beyond a size fail until the test ends, as they do on a full disk.
func limitFileSize(t *testing.T, size uint64) {
	t.Helper()
	var before syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &before); err != nil {
		t.Fatal(err)
	}
	set := func(limit syscall.Rlimit) {
		if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit); err != nil {
			t.Fatal(err)
		}
	}
	set(syscall.Rlimit{Cur: size, Max: before.Max})
	t.Cleanup(func() { set(before) })
}
