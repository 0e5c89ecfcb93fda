//go:build !windows

package health

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
)

func TestDoctorOfABadConfiguration(t *testing.T) {
	file := filepath.Join(t.TempDir(), "licet.yaml")
	if err := os.WriteFile(file, []byte("node:\n  id: LYON\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got := run(t, []string{"LICET_ENDPOINTS=http://127.0.0.1:1"}, "doctor", "--config", file)
	if got.Code != command.ExitInternal || !strings.HasPrefix(got.Out, "fail  config        ") ||
		!strings.Contains(got.Out, "node.id") {
		t.Errorf("got %+v, want exit code 1 and a failed cluster config check that names node.id", got)
	}
}

// The disk is measured where the directory will be, and nothing is left there.
func TestDoctorMeasuresTheDisk(t *testing.T) {
	dir := t.TempDir()
	d := new(doctor)
	d.checkDisk(filepath.Join(dir, "not", "there", "yet"))
	if len(d.Findings) != 2 || d.Findings[0].Check != "space" || d.Findings[1].Check != "disk" ||
		d.Findings[1].Result == health.Failed && !strings.Contains(d.Findings[1].Detail, "takes") {
		t.Errorf("got %+v, want the free space and a measurement", d.Findings)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("the directory has %v (%v), want it empty", left, err)
	}
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	d = new(doctor)
	d.checkDisk(file)
	if d.Count(health.Failed) != 1 || !strings.Contains(d.Findings[len(d.Findings)-1].Detail, "is not a directory") {
		t.Errorf("got %+v, want one failure because the path is a file", d.Findings)
	}
	d = new(doctor)
	d.checkSpace(dir, cluster.Disk{Free: 1 << 20, Size: 1 << 40})
	d.checkSpace(dir, cluster.Disk{Free: 2 << 30, Size: 1 << 40})
	d.checkSpace(dir, cluster.Disk{Free: 1 << 39, Size: 1 << 40})
	if d.Findings[0].Result != health.Failed || d.Findings[1].Result != health.Warning ||
		d.Findings[2].Result != health.Passed {
		t.Errorf("got %+v, want fail, warn and ok as the free space grows", d.Findings)
	}
}

// admin/health can't import the node's packages, so it has its own copy of this text.
func TestRecoverAdviceIsThatOfTheNodes(t *testing.T) {
	if got, want := health.RecoverAdvice, cluster.RecoverAdvice; got != want {
		t.Errorf("the doctor advises %q, want %q", got, want)
	}
}
