//go:build suites && linux

package years

import (
	"encoding/binary"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	. "github.com/licet/licet/e2e/harness"
)

// shiftedBuild is licet and licet-seat with a wall clock that the test sets. Only Go's time.Now differs from the
// shipped programs, so certificates, tokens and stored seats all age together.
type shiftedBuild struct {
	t           *testing.T
	licet, seat string
	clock       *os.File
}

// buildShifted compiles the programs, which takes minutes the first time because the standard library changes.
func buildShifted(t *testing.T) *shiftedBuild {
	t.Helper()
	dir := t.TempDir()
	root, err := exec.Command("go", "env", "GOROOT").Output()
	mustWork(t, err)
	original := filepath.Join(strings.TrimSpace(string(root)), "src", "time", "time.go")
	source, err := os.ReadFile(original)
	mustWork(t, err)

	const reading = "func Now() Time {\n\tsec, nsec, mono := runtimeNow()\n"
	before, after, found := strings.Cut(string(source), reading)
	if !found {
		t.Fatalf("%s lacks %q; adapt this test to the version of Go", original, reading)
	}
	patched := filepath.Join(dir, "time.go")
	mustWork(t, os.WriteFile(patched, []byte(before+reading+"\tsec += shift.Load()\n"+after), 0o600))
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{
		original: patched,
		filepath.Join(filepath.Dir(original), "shift.go"): "testdata/shifted/shift.go.txt",
	}})
	mustWork(t, err)
	overlayFile := filepath.Join(dir, "overlay.json")
	mustWork(t, os.WriteFile(overlayFile, overlay, 0o600))

	compile := exec.Command("go", "build", "-overlay", overlayFile, "-o", dir,
		Source("cmd/licet"), Source("cmd/licet-seat"))
	if said, err := compile.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, said)
	}

	clock, err := os.Create(filepath.Join(dir, "clock"))
	mustWork(t, err)
	t.Cleanup(func() { _ = clock.Close() })
	t.Setenv("TEST_CLOCK_FILE", clock.Name())
	return &shiftedBuild{t: t, licet: filepath.Join(dir, "licet"), seat: filepath.Join(dir, "licet-seat"), clock: clock}
}

// setAhead puts the clocks of all processes, including the running ones, so far ahead of the real time.
func (b *shiftedBuild) setAhead(d time.Duration) {
	_, err := b.clock.WriteAt(binary.NativeEndian.AppendUint64(nil, uint64(d/time.Second)), 0)
	mustWork(b.t, err)
}

func mustWork(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
