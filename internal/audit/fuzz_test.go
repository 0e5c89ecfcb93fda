package audit

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
)

// SampleFile is a file with a header, a gap and rows that follow from each other.
func SampleFile(t testing.TB) []byte {
	t.Helper()
	before := Hash{7}
	text := AppendHeader(nil, Header{Version: Version, Node: "lyon", First: 1, Oldest: 1})
	text = AppendGap(text, Gap{From: 1, To: 4, After: new(before)})
	for seq := uint64(5); seq < 9; seq++ {
		p := &fsmpb.WriteRecord{
			Seq: seq, Index: 10 + seq, WallMs: 1_780_000_000_000, Actor: "operator", RequestId: "a\"\\\x7fé", Kind: 7,
			Fingerprint: make([]byte, 32), Body: []byte{0x3a, 0x02, 0x08, 0x07}, Outcome: []byte{0x0a, 0x04, 0x0a, 0x02, 'n', 'o'},
		}
		before = trail.NextChain(before, p)
		p.Chain = before[:]
		w, err := trail.WriteFromProto(p)
		if err != nil {
			t.Fatal(err)
		}
		text = new(LineEncoder).Append(text, w)
	}
	return text
}

// Lines that can be read are, written again, the same bytes: nothing in them is read otherwise than it stands there.
func FuzzLine(f *testing.F) {
	for _, text := range bytes.SplitAfter(SampleFile(f), []byte("\n")) {
		f.Add(bytes.TrimSuffix(text, []byte("\n")))
	}
	for _, text := range bytes.SplitAfter(SampleFile(f), []byte("\n")) {
		if x, err := DecodeLine(bytes.TrimSuffix(text, []byte("\n"))); err == nil && x.Entry != nil {
			copied, err := new(ExportEncoder).Row(nil, x.Entry, nil)
			if err != nil {
				f.Fatal(err)
			}
			f.Add(bytes.TrimSuffix(copied, []byte("\n")))
		}
	}
	f.Add([]byte(`{"seq":18446744073709551615,"row":""}`))
	f.Add([]byte(`{"gap":{"from":2,"to":1}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		x, err := DecodeLine(text)
		if err != nil {
			return
		}
		var again []byte
		switch {
		case x.Header != nil:
			again = AppendHeader(nil, *x.Header)
		case x.Gap != nil:
			again = AppendGap(nil, *x.Gap)
		default:
			again = new(LineEncoder).Append(nil, x.Entry)
			if bytes.Contains(text, []byte(`"chain":"`)) && !bytes.Equal(again, WithNewline(text)) {
				if again, err = new(ExportEncoder).Row(nil, x.Entry, nil); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := subject.Of(x.Entry); x.Entry.KindName() == "" || err != nil {
				return
			}
		}
		if !bytes.Equal(again, WithNewline(text)) {
			t.Errorf("%q is read as %q", text, again)
		}
	})
}

// Whatever a file holds, a node that starts with it repairs it so that nothing is wrong with what is left.
func FuzzFile(f *testing.F) {
	text := SampleFile(f)
	f.Add(text)
	f.Add(text[:len(text)-9])
	f.Add(bytes.Replace(text, []byte(`"seq":6`), []byte(`"seq":5`), 1))
	f.Add(append(bytes.Clone(text), make([]byte, 100)...))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, text []byte) {
		o := Options{Dir: t.TempDir(), Node: "lyon", FileBytes: 1 << 20, TotalBytes: 8 << 20}
		if err := os.WriteFile(filepath.Join(o.Dir, FileName(1)), text, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Check(o.Dir, nil); err != nil {
			return // a newer build's, or too long
		}
		w, _, err := Open(o)
		if err != nil {
			return
		}
		w.SkipSync()
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		r, err := Check(o.Dir, nil)
		if err != nil || len(r.Damage) > 0 || r.Unfinished != 0 {
			t.Fatalf("after the repair: %+v, %v", r, err)
		}
		w, repairs, err := Open(o)
		if err != nil || len(repairs) > 0 {
			t.Fatalf("the second start repairs again: %+v, %v", repairs, err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
	})
}
