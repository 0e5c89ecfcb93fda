package audittest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// SmallFileOptions returns options with which a few entries fill a file.
func SmallFileOptions(dir string) auditdir.Options {
	return auditdir.Options{Dir: dir, Node: "lyon", MaxFileBytes: 4 << 10, MaxTotalBytes: 1 << 20}
}

// OpenWriter opens a directory that must need no repair.
func OpenWriter(t testing.TB, o auditdir.Options) *audit.Writer {
	t.Helper()
	w, repairs, err := audit.Open(o)
	if err != nil || len(repairs) > 0 {
		t.Fatalf("opening: got error %v and repairs %+v, want neither", err, repairs)
	}
	return w
}

// WriteView opens a directory, appends the entries of a view, and closes the directory again. It returns the gap
// between the directory's last entry and the view's first one, or nil if there is none.
func WriteView(t testing.TB, o auditdir.Options, v *fsm.View) *auditfile.Gap {
	t.Helper()
	w := OpenWriter(t, o)
	gap, err := w.Append(v)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return gap
}

// FileNames lists the names in a directory.
func FileNames(t testing.TB, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var list []string
	for _, e := range entries {
		list = append(list, e.Name())
	}
	return list
}

// ExportRange returns the exported form of the entries from after+1 to last.
func ExportRange(t testing.TB, dir string, after, last uint64, withHeader bool) []byte {
	t.Helper()
	var text []byte
	encoder := auditfile.ExportEncoder{Node: "lyon"}
	err := auditdir.Walk(dir, after, func(entry *trail.Write, before *auditfile.Hash) bool {
		if entry.Seq > last {
			return false
		}
		isFirstEntry := text == nil
		if withHeader && isFirstEntry {
			text = encoder.AppendHeader(text, entry.FirstSeq(), *before)
		}
		var err error
		if text, err = encoder.AppendEntry(text, entry, before); err != nil {
			t.Fatal(err)
		}
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// SaveTemp writes a temporary file, and returns its path.
func SaveTemp(t testing.TB, text []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "audit.jsonl")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// SampleTrail returns a directory with the entries 1 to 30, in several files.
func SampleTrail(t testing.TB) string {
	t.Helper()
	o := SmallFileOptions(t.TempDir())
	WriteView(t, o, NewHistory(t).AddDenials(29)) // a new history already has one entry
	return o.Dir
}

// SampleFile returns a valid file with a header, a gap in place of the entries 1 to 4, and the entries 5 to 8.
func SampleFile(t testing.TB) []byte {
	t.Helper()
	chain := auditfile.Hash{7} // the hash chain, which has an arbitrary value after the gap
	text := auditfile.AppendHeader(nil, auditfile.Header{
		Version: auditfile.Version, Node: "lyon", FirstSeq: 1, OldestRetainedSeq: 1,
	})
	text = auditfile.AppendGap(text, auditfile.Gap{From: 1, To: 4, HashAfter: new(chain)})
	for seq := uint64(5); seq < 9; seq++ {
		record := &fsmpb.WriteRecord{
			Seq:         seq,
			Index:       10 + seq,
			WallMs:      1_780_000_000_000,
			Actor:       "operator",
			RequestId:   "a\"\\\x7fé", // characters that test the escaping
			Kind:        7,
			Fingerprint: make([]byte, 32),
			Body:        []byte{0x3a, 0x02, 0x08, 0x07},           // an encoded command of kind 7
			Outcome:     []byte{0x0a, 0x04, 0x0a, 0x02, 'n', 'o'}, // an encoded denial with the code "no"
		}
		chain = trail.NextChain(chain, record)
		record.Chain = chain[:]
		entry, err := trail.WriteFromProto(record)
		if err != nil {
			t.Fatal(err)
		}
		text = new(auditfile.LineEncoder).Append(text, entry)
	}
	return text
}

// PackOptions returns the options of a new directory whose files can be packed (compacted and signed).
func PackOptions(t testing.TB, fileBytes int64) auditdir.Options {
	t.Helper()
	return auditdir.Options{
		Dir:           t.TempDir(),
		Node:          "lyon",
		MaxFileBytes:  fileBytes,
		MaxTotalBytes: 1 << 30,
		SignPack:      SealWith(ClusterKey),
	}
}

// PackedFiles returns the paths of a directory's packed files.
func PackedFiles(t testing.TB, dir string) []string {
	t.Helper()
	list, err := filepath.Glob(filepath.Join(dir, "*.pack"))
	if err != nil {
		t.Fatal(err)
	}
	return list
}

// EditLines passes the lines of a file through change.
func EditLines(t testing.TB, path string, change func([]string) []string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(string(text), "\n")
	edited := change(lines[:len(lines)-1]) // the last element is the empty text after the final newline
	if err := os.WriteFile(path, []byte(strings.Join(edited, "")), 0o600); err != nil {
		t.Fatal(err)
	}
}
