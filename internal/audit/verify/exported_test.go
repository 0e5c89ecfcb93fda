package verify_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/audittest"
	"github.com/licet/licet/internal/audit/verify"
)

// A copy proves itself as the files do that it was made of.
func TestCopyIsWhole(t *testing.T) {
	dir := audittest.SampleTrail(t)
	for _, header := range []bool{true, false} {
		r, err := verify.Check(audittest.SaveTemp(t, audittest.ExportRange(t, dir, 7, 24, header)), nil)
		if err != nil || len(r.Faults) > 0 || r.FirstSeq != 8 || r.LastSeq != 24 || r.StoredEntries != 17 {
			t.Errorf("header %v: %+v %v", header, r, err)
		}
	}
	// Its parts, and the directory, are of one history.
	parts := []string{
		dir,
		audittest.SaveTemp(t, audittest.ExportRange(t, dir, 0, 10, true)),
		audittest.SaveTemp(t, audittest.ExportRange(t, dir, 10, 20, false)),
		audittest.SaveTemp(t, audittest.ExportRange(t, dir, 17, 30, true)),
	}
	if s, err := verify.All(parts, nil); err != nil || s.Damaged() || s.Incomplete() || s.FirstSeq != 1 ||
		s.LastSeq != 30 {
		t.Errorf("verifying all parts: got %+v, %v; want entries 1 to 30 intact", s, err)
	}
	if s, err := verify.All(parts[1:3], nil); err != nil || s.Damaged() || s.Incomplete() || s.FirstSeq != 1 ||
		s.LastSeq != 20 {
		t.Errorf("verifying two parts: got %+v, %v; want entries 1 to 20 intact", s, err)
	}
	s, err := verify.All([]string{parts[1], audittest.SaveTemp(t, audittest.ExportRange(t, dir, 14, 30, true))}, nil)
	if err != nil || s.Damaged() || len(s.Gaps) != 1 || s.Gaps[0].From != 11 || s.Gaps[0].To != 14 {
		t.Errorf("rows between two parts: %+v %v", s, err)
	}
}

func TestDamageOfCopies(t *testing.T) {
	dir := audittest.SampleTrail(t)
	other := audittest.NewHistory(t)
	other.NowMs += 5
	elsewhere := audittest.SmallFileOptions(t.TempDir())
	audittest.WriteView(t, elsewhere, other.AddDenials(29))
	swapped := strings.SplitAfter(string(audittest.ExportRange(t, elsewhere.Dir, 12, 13, false)), "\n")[0]
	for _, tt := range []struct {
		name   string
		change func([]string) []string
		want   string
	}{
		{"the code", func(l []string) []string {
			l[3] = strings.Replace(l[3], "instance_not_found", "ok", 1)
			return l
		}, "entry 13 is altered"},
		{"a number behind it", func(l []string) []string {
			l[3] = strings.Replace(l[3], `"facts":{"serial":12}`, `"facts":{"serial":13}`, 1)
			return l
		}, "entry 13 is altered"},
		{"what was asked", func(l []string) []string {
			l[3] = strings.Replace(l[3], `"subject":{"serial":"12"}`, `"subject":{"serial":"13"}`, 1)
			return l
		}, "entry 13 is altered"},
		{"the chain", func(l []string) []string {
			l[3] = strings.Replace(l[3], `"chain":"`, `"chain":"00`, 1)
			return l
		}, "entry 13 is altered"},
		{"a field is gone", func(l []string) []string {
			at := strings.Index(l[3], `"subject"`)
			l[3] = l[3][:at] + l[3][strings.Index(l[3], `"chain"`):]
			return l
		}, "entry 13 is altered"},
		{
			"another history's row", func(l []string) []string { l[3] = swapped; return l },
			"entry 13 is altered: it does not follow",
		},
		{"the first row", func(l []string) []string {
			l[1] = strings.SplitAfter(string(audittest.ExportRange(t, elsewhere.Dir, 10, 11, false)), "\n")[0]
			return l
		}, "entry 11 is altered: it does not follow"},
		{"a row is missing", func(l []string) []string { return slices.Delete(l, 3, 4) }, "entry 13 is missing"},
		{"reordered", func(l []string) []string { l[3], l[4] = l[4], l[3]; return l }, "entry 13 is out of order"},
		{"twice", func(l []string) []string { return slices.Insert(l, 4, l[3]) }, "entry 13 appears twice"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			path := audittest.SaveTemp(t, audittest.ExportRange(t, dir, 10, 30, true))
			before, _ := os.ReadFile(path)
			audittest.EditLines(t, path, tt.change)
			if after, _ := os.ReadFile(path); bytes.Equal(before, after) {
				t.Fatal("nothing was changed")
			}
			r, err := verify.Check(path, nil)
			if err != nil || len(r.Faults) == 0 || !strings.Contains(r.Faults[0].Text, tt.want) {
				t.Errorf("verification: got %+v, %v; want the fault %q", r, err, tt.want)
			}
		})
	}
	// Parts that do not belong together.
	s, err := verify.All(
		[]string{
			audittest.SaveTemp(t, audittest.ExportRange(t, dir, 0, 10, true)),
			audittest.SaveTemp(t, audittest.ExportRange(t, elsewhere.Dir, 10, 20, true)),
		},
		nil,
	)
	if err != nil || len(s.Conflicts) != 1 || !strings.Contains(s.Conflicts[0].Text, "does not follow from entry 10") {
		t.Errorf("parts of two trails: got %+v, %v; want one conflict after entry 10", s, err)
	}
	// A copy that ends in the middle of a row.
	text := audittest.ExportRange(t, dir, 10, 30, true)
	if r, err := verify.Check(audittest.SaveTemp(t, text[:len(text)-9]),
		nil); err != nil || len(r.Faults) > 0 || r.UnfinishedSeq != 30 ||
		r.LastSeq != 29 {
		t.Errorf("truncated copy: got %+v, %v; want entry 29 intact and entry 30 unfinished", r, err)
	}
}

// Rows that were not there when the copy was made are a gap, which another copy fills.
func TestGapOfACopy(t *testing.T) {
	dir := audittest.SampleTrail(t)
	var text []byte
	c := auditfile.ExportEncoder{Node: "lyon", NextSeq: 5}
	err := auditdir.Walk(dir, 9, func(w *trail.Write, before *auditfile.Hash) (more bool) {
		var err error
		if text, err = c.AppendEntry(text, w, before); err != nil {
			t.Fatal(err)
		}
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range [][]byte{
		text,
		bytes.Replace(text, text[bytes.Index(text, []byte(`,"after"`)):bytes.Index(text, []byte("}}\n"))], nil, 1),
	} {
		path := audittest.SaveTemp(t, text)
		s, err := verify.All([]string{path}, nil)
		if err != nil || s.Damaged() || len(s.Gaps) != 1 || s.Gaps[0].From != 5 || s.Gaps[0].To != 9 ||
			s.LastSeq != 30 {
			t.Errorf("the copy alone: got %+v, %v; want no damage, a gap from 5 to 9, and last entry 30", s, err)
		}
		if s, err = verify.All([]string{path, dir}, nil); err != nil || s.Damaged() || s.Incomplete() {
			t.Errorf("the copy with its directory: got %+v, %v; want no damage or gap", s, err)
		}
	}
}

// Checkpoints certify a copy, too; one that is newer than the copy says nothing against it.
func TestCheckpointsOfACopy(t *testing.T) {
	o := audittest.SmallFileOptions(t.TempDir())
	h := audittest.NewHistory(t)
	v := h.AddDenials(20)
	early := audittest.SignCheckpoint(t, v, "lyon", audittest.ClusterKey)
	audittest.WriteView(t, o, h.AddDenials(9))
	late := audittest.SignCheckpoint(t, h.AddDenials(3), "lyon", audittest.ClusterKey)
	path := audittest.SaveTemp(t, audittest.ExportRange(t, o.Dir, 0, 30, true))
	s, err := verify.All([]string{path}, audittest.ClusterAnchors(early, late))
	if err != nil || s.Damaged() || s.Reports[0].Certification == nil || s.Reports[0].Certification.LastSeq != 21 {
		t.Errorf("verification: got %+v, %v; want the copy certified up to entry 21", s.Reports[0], err)
	}
	other := audittest.NewHistory(t)
	other.NowMs += 5
	elsewhere := audittest.SmallFileOptions(t.TempDir())
	audittest.WriteView(t, elsewhere, other.AddDenials(29))
	if s, err = verify.All([]string{audittest.SaveTemp(t, audittest.ExportRange(t, elsewhere.Dir, 0, 30, true))},
		audittest.ClusterAnchors(early)); err != nil ||
		!s.Damaged() {
		t.Errorf("copy of another trail: got %+v, %v; want damage", s.Reports[0], err)
	}
}

// Whatever stands in a row, it is one line, and holds no handle where it can be read.
func TestCopyIsOneLineARow(t *testing.T) {
	h := audittest.NewHistory(t)
	holder := []byte("0123456789abcdef")
	hostile := "a\r\n<13>1 - - - - - - {\"seq\":1}\x00\u2028\x1b[2J\"\\"
	h.Apply(0,
		&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: 7, Holder: holder}}},
		&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: 7, Reason: hostile}}})
	o := audittest.SmallFileOptions(t.TempDir())
	audittest.WriteView(t, o, h.State.View())
	text := audittest.ExportRange(t, o.Dir, 1, 3, false)
	lines := bytes.Split(bytes.TrimSuffix(text, []byte("\n")), []byte("\n"))
	if len(lines) != 2 {
		t.Fatalf("%d lines: %q", len(lines), text)
	}
	for _, l := range lines {
		var row map[string]json.RawMessage
		if err := json.Unmarshal(l, &row); err != nil {
			t.Fatal(err)
		}
		if bytes.IndexFunc(l, func(r rune) bool { return r < ' ' }) >= 0 || bytes.Contains(l, []byte("\u2028")) {
			t.Errorf("control characters: %q", l)
		}
		if s := string(row["subject"]); !strings.Contains(s, `"lease":"7"`) || strings.Contains(s, "holder") {
			t.Errorf("subject: %s", s)
		}
		if bytes.Contains(l, fmt.Appendf(nil, "%x", holder)) || bytes.Contains(l, holder) {
			t.Errorf("a handle: %s", l)
		}
	}
	if r, err := verify.Check(audittest.SaveTemp(t, text), nil); err != nil || len(r.Faults) > 0 ||
		r.StoredEntries != 2 {
		t.Errorf("verification: got %+v, %v; want two intact entries", r, err)
	}
}
