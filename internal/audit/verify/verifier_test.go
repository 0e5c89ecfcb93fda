package verify_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/internal/audit/audittest"
	"github.com/licet/licet/internal/audit/verify"
)

// swapRow gives row n of a file what another history has under that number.
func swapRow(t testing.TB, other string) func([]string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(other, "00000000000000000001.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	return func(lines []string) []string {
		lines[5] = strings.SplitAfter(string(text), "\n")[5]
		return lines
	}
}

// Whatever is done to the files, the row is named.
func TestDamageIsNamed(t *testing.T) {
	other := audittest.SmallFileOptions(t.TempDir())
	other.MaxFileBytes = 1 << 20
	elsewhere := audittest.NewHistory(t)
	elsewhere.NowMs += 5
	audittest.WriteView(t, other, elsewhere.AddDenials(30))
	for _, tt := range []struct {
		name string
		// file is which one is changed; line 0 is the header, so that line n of file 0 is row n.
		file   int
		change func([]string) []string
		want   []string
	}{
		{"readable part altered", 0, func(l []string) []string {
			l[3] = strings.Replace(l[3], `"outcome":"`, `"outcome":"no_`, 1)
			return l
		}, []string{"entry 3 is altered: the readable fields"}},
		{
			"row of another history", 0, swapRow(t, other.Dir), []string{
				"entry 5 is altered: it does not follow from entry 4",
				"entry 6 is altered: it does not follow from entry 5",
			},
		},
		{
			"not even JSON", 0, func(l []string) []string { l[3] = `{"seq":3,"time":` + "\n"; return l },
			[]string{"entry 3 is altered: "},
		},
		{
			"row of noise", 0, func(l []string) []string { l[3] = "noise\n"; return l },
			[]string{"the line can't be read", "entry 3 is missing"},
		},
		{"row missing", 0, func(l []string) []string { return slices.Delete(l, 3, 4) }, []string{"entry 3 is missing"}},
		{
			"rows missing", 0, func(l []string) []string { return slices.Delete(l, 3, 5) },
			[]string{"entries 3 to 4 are missing"},
		},
		{"rows reordered", 0, func(l []string) []string {
			l[3], l[4] = l[4], l[3]
			return l
		}, []string{"entry 3 is out of order: it appears after entry 4"}},
		{
			"row twice", 0, func(l []string) []string { return slices.Insert(l, 4, l[3]) },
			[]string{"entry 3 appears twice"},
		},
		{
			"row truncated", 0, func(l []string) []string { l[3] = l[3][:40] + "\n"; return l },
			[]string{"entry 3 is altered: "},
		},
		{"file truncated", 0, func(l []string) []string { return l[:4] }, []string{" are missing"}},
		{"file emptied", 1, func([]string) []string { return nil }, []string{"the file is empty", "are missing"}},
		{"header altered", 1, func(l []string) []string {
			l[0] = strings.Replace(l[0], "lyon", "l", 1) + l[0]
			return l
		}, []string{"header"}},
		{"header's chain altered", 1, func(l []string) []string {
			at := strings.Index(l[0], `"before":"`) + 10
			l[0] = l[0][:at] + strings.Repeat("ab", 32) + l[0][at+64:]
			return l
		}, []string{"does not continue where the previous file ends"}},
		{"header gone", 1, func(l []string) []string { return l[1:] }, []string{"the file has no header"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			o := audittest.SmallFileOptions(t.TempDir())
			audittest.WriteView(t, o, audittest.NewHistory(t).AddDenials(30))
			path := filepath.Join(o.Dir, audittest.FileNames(t, o.Dir)[tt.file])
			audittest.EditLines(t, path, tt.change)
			r, err := verify.Check(o.Dir, nil)
			if err != nil || len(r.Faults) != len(tt.want) {
				t.Fatalf("verification: got %+v, %v; want the faults %q", r, err, tt.want)
			}
			for i, want := range tt.want {
				if !strings.Contains(r.Faults[i].String(), want) {
					t.Errorf("%q does not say %q", r.Faults[i], want)
				}
			}
		})
	}
}

func TestFilesTakenAway(t *testing.T) {
	for file, want := range map[int]string{0: "entries 1 to ", 1: "are missing"} {
		o := audittest.SmallFileOptions(t.TempDir())
		audittest.WriteView(t, o, audittest.NewHistory(t).AddDenials(30))
		if err := os.Remove(filepath.Join(o.Dir, audittest.FileNames(t, o.Dir)[file])); err != nil {
			t.Fatal(err)
		}
		r, err := verify.Check(o.Dir, nil)
		if err != nil || len(r.Faults) != 1 || !strings.Contains(r.Faults[0].Text, want) {
			t.Errorf("without file %d: %+v %v", file, r, err)
		}
	}
}

// The node's own gap is none where another node has the rows.
func TestGapsAreFilled(t *testing.T) {
	h := audittest.NewHistory(t)
	early := h.AddDenials(20)
	full, late := audittest.SmallFileOptions(t.TempDir()), audittest.SmallFileOptions(t.TempDir())
	audittest.WriteView(t, full, early)
	h.ForgetOldEntries()
	v := h.State.View()
	audittest.WriteView(t, late, v)
	alone, err := verify.All([]string{late.Dir}, nil)
	if err != nil || alone.Damaged() || !alone.Incomplete() || len(alone.Gaps) != 1 || alone.Gaps[0].From != 1 ||
		alone.Gaps[0].To != v.OldestWrite()-1 {
		t.Fatalf("the late node alone: got %+v, %v; want no damage, and one gap from 1 up to its oldest entry",
			alone, err)
	}
	both, err := verify.All([]string{late.Dir, full.Dir}, nil)
	if err != nil || both.Damaged() || len(both.Gaps) != 1 || both.Gaps[0].From != 22 {
		t.Fatalf("both nodes: got %+v, %v; want no damage, and one gap from 22", both, err)
	}
	// And when the other one has them all, nothing is left.
	h = audittest.NewHistory(t)
	full, late = audittest.SmallFileOptions(t.TempDir()), audittest.SmallFileOptions(t.TempDir())
	w := audittest.OpenWriter(t, full)
	for range 5 {
		if _, err := w.Append(h.AddDenials(7)); err != nil {
			t.Fatal(err)
		}
	}
	h.Apply(0)
	for h.State.View().WriteCount() > 1 {
		h.Apply(7200e9, audittest.ExpireCommand())
		if _, err := w.Append(h.State.View()); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	audittest.WriteView(t, late, h.State.View())
	both, err = verify.All([]string{full.Dir, late.Dir}, nil)
	if err != nil || both.Damaged() || both.Incomplete() || both.FirstSeq != 1 {
		t.Fatalf("both nodes: got %+v, %v; want an intact trail from entry 1", both, err)
	}
}

// Two directories that are each sound and yet not of one history.
func TestConflict(t *testing.T) {
	one, other := audittest.SmallFileOptions(t.TempDir()), audittest.SmallFileOptions(t.TempDir())
	h := audittest.NewHistory(t)
	audittest.WriteView(t, one, h.AddDenials(10))
	audittest.WriteView(t, other, h.State.View())
	audittest.WriteView(t, one, h.AddDenials(10))
	h = audittest.NewHistory(t)
	h.AddDenials(10)
	h.Apply(5, audittest.ExpireCommand())
	audittest.WriteView(t, other, h.AddDenials(12))
	s, err := verify.All([]string{one.Dir, other.Dir}, nil)
	if err != nil || !s.Damaged() || len(s.Conflicts) != 1 || s.Conflicts[0].Seq != 12 {
		t.Errorf("different trails: got %+v, %v; want one conflict at entry 12", s, err)
	}
}

// One directory ends within a gap of the other, so their last common number has no two hashes to compare.
func TestGapHidesNoConflict(t *testing.T) {
	one, other := audittest.SmallFileOptions(t.TempDir()), audittest.SmallFileOptions(t.TempDir())
	audittest.WriteView(t, one, audittest.NewHistory(t).AddDenials(17))
	h := audittest.NewHistory(t)
	h.AddDenials(10)
	h.Apply(5, audittest.ExpireCommand())
	audittest.WriteView(t, other, h.AddDenials(3))
	h.AddDenials(10)
	h.ForgetOldEntries()
	audittest.WriteView(t, other, h.State.View())
	s, err := verify.All([]string{one.Dir, other.Dir}, nil)
	if err != nil || !s.Damaged() || len(s.Conflicts) != 1 || s.Conflicts[0].Seq != 12 {
		t.Errorf("got %+v, %v; want one conflict at entry 12", s, err)
	}
}
