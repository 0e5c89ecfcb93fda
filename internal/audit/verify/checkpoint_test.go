package verify_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/licet/licet/internal/audit/audittest"
	"github.com/licet/licet/internal/audit/verify"
)

// What the chain alone can't show, as whoever has the files can make it anew, checkpoints do.
func TestCheckpoints(t *testing.T) {
	const checkpoints = "checkpoints"
	anew := func(t *testing.T, dir string) {
		other := audittest.NewHistory(t)
		other.NowMs += 5
		elsewhere := audittest.SmallFileOptions(t.TempDir())
		audittest.WriteView(t, elsewhere, other.AddDenials(30))
		for _, name := range audittest.FileNames(t, elsewhere.Dir) {
			text, err := os.ReadFile(filepath.Join(elsewhere.Dir, name))
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	cut := func(t *testing.T, dir string) {
		files := audittest.FileNames(t, dir)
		audittest.EditLines(t, filepath.Join(dir, files[len(files)-2]),
			func(l []string) []string { return l[:len(l)-1] })
	}
	change := func(from, to string) func(*testing.T, string) {
		return func(t *testing.T, dir string) {
			audittest.EditLines(t, filepath.Join(dir, checkpoints), func(l []string) []string {
				changed := strings.Replace(l[len(l)-1], from, to, 1)
				if changed == l[len(l)-1] {
					t.Fatalf("%q is not in %s", from, changed)
				}
				l[len(l)-1] = changed
				return l
			})
		}
	}
	without := func(t *testing.T, dir string) {
		if err := os.Remove(filepath.Join(dir, checkpoints)); err != nil {
			t.Fatal(err)
		}
	}
	both := func(a, b func(*testing.T, string)) func(*testing.T, string) {
		return func(t *testing.T, dir string) { a(t, dir); b(t, dir) }
	}
	for _, tt := range []struct {
		name string
		do   func(*testing.T, string)
		// kept: the last checkpoint was kept elsewhere, too.
		kept bool
		// want is the fault; empty if there is none, and then the rows are certified up to row.
		want string
		row  uint64
		// blind: also whoever has no key sees that something is wrong.
		blind bool
	}{
		{"as it was written", func(*testing.T, string) {}, true, "", 31, false},
		{
			"the chain made anew", anew, false,
			"the entries up to entry 11 don't match the checkpoint of 2026-06-01T12:00:10Z", 0, true,
		},
		{"the chain made anew, and no checkpoints", both(anew, without), false, "", 0, false},
		{
			"the same, and one kept elsewhere", both(anew, without), true,
			"the entries up to entry 31 don't match", 0, false,
		},
		{
			"the end cut off", cut, false,
			"entry 31 is missing at the end: the checkpoint of 2026-06-01T12:00:30Z covers entries up to 31", 0, true,
		},
		{
			"the end cut off, and one kept elsewhere", both(cut, without), true,
			"entry 31 is missing at the end", 0, false,
		},
		{
			"an altered checkpoint", change(".ey", ".eY"), false,
			"a checkpoint is invalid: signature does not match", 0, true,
		},
		{"a stranger's", func(t *testing.T, dir string) {
			audittest.AddCheckpoint(t, dir,
				audittest.SignCheckpoint(t, audittest.NewHistory(t).AddDenials(3), "lyon", audittest.StrangerKey))
		}, false, "a checkpoint is invalid: signed by an unknown key", 0, false},
		{
			"no document", func(t *testing.T, dir string) { audittest.AddCheckpoint(t, dir, "hello") },
			false, "a checkpoint is invalid: malformed", 0, true,
		},
		{"the last one unfinished", change("\n", ""), false, "", 11, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			o, h := audittest.SmallFileOptions(t.TempDir()), audittest.NewHistory(t)
			keepAfter := func(n int) string {
				v := h.AddDenials(n)
				audittest.WriteView(t, o, v)
				document := audittest.SignCheckpoint(t, v, "lyon", audittest.ClusterKey)
				audittest.AddCheckpoint(t, o.Dir, document)
				return document
			}
			keepAfter(10)
			last := keepAfter(20)
			tt.do(t, o.Dir)
			a := audittest.ClusterAnchors()
			if tt.kept {
				a = audittest.ClusterAnchors(last)
			}
			s, err := verify.All([]string{o.Dir}, a)
			if err != nil {
				t.Fatal(err)
			}
			r := s.Reports[0]
			var row uint64
			if r.Certification != nil {
				row = r.Certification.LastSeq
			}
			if found := fmt.Sprint(
				r.Faults,
			); tt.want == "" && (len(r.Faults) > 0 || row != tt.row) ||
				!strings.Contains(found, tt.want) {
				t.Errorf("signed up to %d, %s", row, found)
			}
			without, err := verify.All([]string{o.Dir}, nil)
			if err != nil || without.Reports[0].Certification != nil || without.Damaged() != tt.blind {
				t.Errorf("without a key: %+v, %v", without.Reports[0], err)
			}
		})
	}
}

// A node that lags has less than another has certified.
func TestCheckpointOfAnotherNode(t *testing.T) {
	lyon, paris, h := audittest.SmallFileOptions(
		t.TempDir(),
	), audittest.SmallFileOptions(
		t.TempDir(),
	), audittest.NewHistory(
		t,
	)
	paris.Node = "paris"
	early := h.AddDenials(10)
	late := h.AddDenials(10)
	audittest.WriteView(t, lyon, late)
	audittest.WriteView(t, paris, early)
	kept := audittest.SignCheckpoint(t, late, "lyon", audittest.ClusterKey)
	audittest.AddCheckpoint(t, lyon.Dir, kept)
	s, err := verify.All([]string{lyon.Dir, paris.Dir}, audittest.ClusterAnchors(kept))
	if err != nil || s.Damaged() || s.Reports[0].Certification == nil || s.Reports[1].Certification != nil {
		t.Errorf("verification: got %+v, %v; want no damage, and only lyon certified", s, err)
	}
}

// What a crash cut off gives way, and the file is bounded.
func TestCheckpointFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "checkpoints")
	if err := os.WriteFile(path, []byte("one\ntw"), 0o600); err != nil {
		t.Fatal(err)
	}
	audittest.AddCheckpoint(t, dir, "two")
	if text, err := os.ReadFile(path); err != nil || string(text) != "one\ntwo\n" {
		t.Errorf("checkpoint file: got %q, %v; want the lines one and two", text, err)
	}
	document := strings.Repeat("x", 300<<10)
	for range 12 {
		audittest.AddCheckpoint(t, dir, document)
	}
	var total int64
	for _, name := range audittest.FileNames(t, dir) {
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		total += info.Size()
	}
	if list := audittest.FileNames(t, dir); len(list) != 2 || total > 3<<20 {
		t.Errorf("%q take %d bytes", list, total)
	}
}
