package audit_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/audittest"
	"github.com/licet/licet/internal/audit/verify"
)

// Whatever a file holds, a node that starts with it repairs it so that nothing is wrong with what is left.
func FuzzFile(f *testing.F) {
	text := audittest.SampleFile(f)
	f.Add(text)
	f.Add(text[:len(text)-9])
	f.Add(bytes.Replace(text, []byte(`"seq":6`), []byte(`"seq":5`), 1))
	f.Add(append(bytes.Clone(text), make([]byte, 100)...))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, text []byte) {
		o := auditdir.Options{Dir: t.TempDir(), Node: "lyon", MaxFileBytes: 1 << 20, MaxTotalBytes: 8 << 20}
		if err := os.WriteFile(filepath.Join(o.Dir, auditdir.FileName(1)), text, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := verify.Check(o.Dir, nil); err != nil {
			return // a newer build's, or too long
		}
		w, _, err := audit.Open(o)
		if err != nil {
			return
		}
		w.SkipSync()
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		r, err := verify.Check(o.Dir, nil)
		if err != nil || len(r.Faults) > 0 || r.UnfinishedSeq != 0 {
			t.Fatalf("after the repair: %+v, %v", r, err)
		}
		w, repairs, err := audit.Open(o)
		if err != nil || len(repairs) > 0 {
			t.Fatalf("the second start repairs again: %+v, %v", repairs, err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
	})
}
