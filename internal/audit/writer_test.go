package audit_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/audittest"
	"github.com/licet/licet/internal/audit/verify"
)

func TestFilesFollowEachOther(t *testing.T) {
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	v := h.AddDenials(99)
	audittest.WriteView(t, o, v)
	last, head, _ := v.Chain()
	r := audittest.WantEntries(t, o.Dir, 1, last)
	if r.LastHashHex != fmt.Sprintf("%x", head) {
		t.Errorf("the files end with chain %s, the state with %x", r.LastHashHex, head)
	}
	list := audittest.FileNames(t, o.Dir)
	if len(list) < 5 || list[0] != "00000000000000000001.jsonl" {
		t.Errorf("files %v", list)
	}
	for _, name := range list {
		info, err := os.Stat(filepath.Join(o.Dir, name))
		if err != nil || info.Size() > o.MaxFileBytes || info.Mode().Perm() != 0o600 {
			t.Errorf("file %s: got %v, %v; want mode 0600 and at most FileBytes", name, info, err)
		}
	}
	for _, after := range []uint64{0, 1, 17, 50, 98, 99, 100} {
		rows, err := auditdir.ReadEntries(o.Dir, after, 10)
		if err != nil {
			t.Fatal(err)
		}
		want := v.WritesAfter(after, 10)
		if !slices.EqualFunc(rows, want, func(a, b *trail.Write) bool { return a.Seq == b.Seq && a.Chain == b.Chain }) {
			t.Errorf("after %d there are %d rows instead of %d", after, len(rows), len(want))
		}
	}
}

// A node that starts again goes on, and writes nothing twice, whatever it replays.
func TestReplayWritesNothingTwice(t *testing.T) {
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	early := h.AddDenials(10)
	audittest.WriteView(t, o, h.AddDenials(10))
	audittest.WriteView(t, o, early)
	w := audittest.OpenWriter(t, o)
	if w.LastSeq() != 21 {
		t.Errorf("it goes on after row %d", w.LastSeq())
	}
	for _, v := range []*fsm.View{fsm.New().View(), early, h.State.View(), h.AddDenials(5), early, h.AddDenials(5)} {
		if _, err := w.Append(v); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	audittest.WantEntries(t, o.Dir, 1, 31)
}

func TestTotalIsBounded(t *testing.T) {
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	o.MaxTotalBytes = 4 * o.MaxFileBytes
	w := audittest.OpenWriter(t, o)
	for range 40 {
		if _, err := w.Append(h.AddDenials(10)); err != nil {
			t.Fatal(err)
		}
		var total int64
		for _, name := range audittest.FileNames(t, o.Dir) {
			info, err := os.Stat(filepath.Join(o.Dir, name))
			if err != nil {
				t.Fatal(err)
			}
			total += info.Size()
		}
		if total > o.MaxTotalBytes {
			t.Fatalf("the files take %d bytes of %d", total, o.MaxTotalBytes)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	r, err := verify.Check(o.Dir, nil)
	if err != nil || r.FirstSeq < 100 {
		t.Fatalf("verification: got %+v, %v; want the entries below 100 deleted", r, err)
	}
	audittest.WantEntries(t, o.Dir, r.FirstSeq, 401)
}

// What the last write before a crash left is cut off, and written again.
func TestTornTail(t *testing.T) {
	h := audittest.NewHistory(t)
	v := h.AddDenials(20)
	whole := audittest.SmallFileOptions(t.TempDir())
	whole.MaxFileBytes = 1 << 20
	audittest.WriteView(t, whole, v)
	text, err := os.ReadFile(filepath.Join(whole.Dir, audittest.FileNames(t, whole.Dir)[0]))
	if err != nil {
		t.Fatal(err)
	}
	for _, tail := range []int{1, 2, 100, 300, 700, len(text) - 10, len(text)} {
		for _, filler := range []string{"", strings.Repeat("\x00", 4096)} {
			o := whole
			o.Dir = t.TempDir()
			path := filepath.Join(o.Dir, "00000000000000000001.jsonl")
			if err := os.WriteFile(path, append(slices.Clone(text[:len(text)-tail]), filler...), 0o600); err != nil {
				t.Fatal(err)
			}
			if r, err := verify.Check(o.Dir, nil); err != nil ||
				filler == "" && tail > 1 && tail < 300 && (r.UnfinishedSeq != 21 || len(r.Faults) > 0) {
				t.Errorf("before, %d bytes cut: %+v %v", tail, r, err)
			}
			w, repairs, err := audit.Open(o)
			if err != nil {
				t.Fatal(err)
			}
			if len(repairs) != 1 && tail+len(filler) != len(text) || len(repairs) == 1 &&
				repairs[0].DamagedCopyPath != "" {
				t.Errorf("%d bytes cut: %+v", tail, repairs)
			}
			if _, err := w.Append(v); err != nil {
				t.Fatal(err)
			}
			if err := w.Close(); err != nil {
				t.Fatal(err)
			}
			audittest.WantEntries(t, o.Dir, 1, 21)
		}
	}
}

// Damage in front of whole rows is not what a crash leaves: a copy is kept before it is repaired.
func TestDamageIsKeptAside(t *testing.T) {
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	o.MaxFileBytes = 1 << 20
	v := h.AddDenials(20)
	audittest.WriteView(t, o, v)
	path := filepath.Join(o.Dir, audittest.FileNames(t, o.Dir)[0])
	audittest.EditLines(t, path, func(lines []string) []string {
		lines[10] = strings.Replace(lines[10], "remove_instance", "create_instance", 1)
		return lines
	})
	w, repairs, err := audit.Open(o)
	if err != nil || len(repairs) != 1 || repairs[0].DamagedCopyPath != path+".damaged" ||
		!strings.Contains(repairs[0].Reason.Error(), "entry 10") {
		t.Fatalf("repairs: got %+v, %v; want one for entry 10, with a copy of the damaged file", repairs, err)
	}
	if w.LastSeq() != 9 {
		t.Errorf("it goes on after row %d", w.LastSeq())
	}
	if _, err := w.Append(v); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if r := audittest.WantEntries(t, o.Dir, 1, 21); len(r.DamagedCopies) != 1 {
		t.Errorf("verification: got %+v, want one copy of a damaged file", r)
	}
}

// Rows that neither state nor files have are told as a gap, not as damage.
func TestGap(t *testing.T) {
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	audittest.WriteView(t, o, h.AddDenials(5))
	h.AddDenials(10)
	h.ForgetOldEntries()
	v := h.State.View()
	gap := audittest.WriteView(t, o, v)
	oldest := v.OldestWrite()
	if gap == nil || gap.From != 7 || gap.To != oldest-1 || gap.String() != fmt.Sprintf("entries 7 to %d", oldest-1) {
		t.Fatalf("gap %+v", gap)
	}
	if gap := audittest.WriteView(t, o, h.AddDenials(5)); gap != nil {
		t.Errorf("a second gap %+v", gap)
	}
	r, err := verify.Check(o.Dir, nil)
	if err != nil || len(r.Faults) > 0 || len(r.Gaps) != 1 || r.Gaps[0].From != 7 || r.Gaps[0].To != oldest-1 {
		t.Fatalf("verification: got %+v, %v; want no damage, and one gap from 7 up to the state's oldest entry",
			r, err)
	}
	// A node that joins by a snapshot has none of the rows before.
	fresh := audittest.SmallFileOptions(t.TempDir())
	if gap := audittest.WriteView(t, fresh, v); gap == nil || gap.From != 1 {
		t.Errorf("gap %+v", gap)
	}
	if list := audittest.FileNames(t, fresh.Dir); list[0] != "00000000000000000001.jsonl" {
		t.Errorf("files %v", list)
	}
}

// Files of another history are not gone on with.
func TestForeignFiles(t *testing.T) {
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	audittest.WriteView(t, o, h.AddDenials(5))
	other := audittest.NewHistory(t)
	other.Apply(time.Minute, audittest.ExpireCommand())
	w := audittest.OpenWriter(t, o)
	defer w.Close()
	if _, err := w.Append(
		other.AddDenials(9),
	); err == nil ||
		!strings.Contains(err.Error(), "entry 7 of the node's state does not follow") {
		t.Errorf("appending another cluster's entries: got %v, want an error that entry 7 does not follow", err)
	}
}

func TestUnwritableDirectory(t *testing.T) {
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	w := audittest.OpenWriter(t, o)
	if _, err := w.Append(h.AddDenials(1)); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(o.Dir); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Append(h.AddDenials(100)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("appending without a directory: got %v, want os.ErrNotExist", err)
	}
}

// Rows are in the files once they are appended: readers don't wait for the disk.
func TestAppendedRowsAreReadable(t *testing.T) {
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	w := audittest.OpenWriter(t, o)
	v := h.AddDenials(3)
	if _, err := w.Append(v); err != nil {
		t.Fatal(err)
	}
	last, _, _ := v.Chain()
	if rows, err := auditdir.ReadEntries(o.Dir, 0, 100); err != nil || uint64(len(rows)) != last {
		t.Errorf("%d rows of %d, %v", len(rows), last, err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
}
