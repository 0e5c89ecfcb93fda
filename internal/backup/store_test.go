package backup_test

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/internal/backup"
)

// historyOf returns the history of a node with some gaps. A file's content is also its version.
func historyOf(gaps string, closed map[string]string) backup.History {
	return func(visit func(backup.HistoryFile) error) error {
		file := func(name, text string, isClosed bool) error {
			return visit(backup.HistoryFile{
				Name: name, Size: int64(len(text)), ModTime: time.Unix(int64(text[0])*1000, 0), Closed: isClosed,
				Content: strings.NewReader(text),
			})
		}
		err := errors.Join(file(backup.GapsFile, gaps, false), file("90.pack", "today", false))
		for name, text := range closed {
			err = errors.Join(err, file(name, text, true))
		}
		return err
	}
}

func contentsOf(history backup.History) (map[string]string, error) {
	files := map[string]string{}
	return files, history(func(f backup.HistoryFile) error {
		text, err := io.ReadAll(f.Content)
		files[f.Name] = string(text)
		return err
	})
}

func TestStoreMirrorsTheNode(t *testing.T) {
	store := backup.Store{Dir: t.TempDir(), Cluster: "c", Node: "lyon"}
	update := func(gaps string, closed, want map[string]string) {
		t.Helper()
		open, err := contentsOf(store.Absorb(historyOf(gaps, closed)))
		stored, readErr := contentsOf(store.Visit)
		if err != nil || readErr != nil || !maps.Equal(stored, want) || open["90.pack"] != "today" || len(open) != 2 {
			t.Fatalf("the store has %v and the backup %v (%v, %v); want %v", stored, open, err, readErr, want)
		}
	}
	first := map[string]string{"1.pack": "ann", "20.pack": "bob", "seats-25-7.gz": "bob", "2026-06-01.zip": "peaks"}
	update("[]", first, first)
	unchanged := filepath.Join(store.Dir, "history", "c-lyon.20.pack")
	before, _ := os.Stat(unchanged) // SameFile is false without it

	// A node that was replaced has only a record of its gap, and deletes nothing.
	update(`[{"from":1,"to":89}]`, map[string]string{"1.pack": "gap"}, first)
	// An erasure changes a file, but not its size.
	first["1.pack"] = "***"
	update("[]", first, first)
	if after, _ := os.Stat(unchanged); !os.SameFile(before, after) {
		t.Error("a closed file was written again")
	}
	// The retention period deletes entries, but no statistics.
	update("[]", map[string]string{"30.pack": "cat"}, map[string]string{"30.pack": "cat", "2026-06-01.zip": "peaks"})
}

func TestHistoryThatIsCutOrAlteredIsDamaged(t *testing.T) {
	var archive bytes.Buffer
	if err := backup.WriteHistory(&archive, historyOf("[]", map[string]string{"1.pack": "ann"})); err != nil {
		t.Fatal(err)
	}
	whole := archive.Bytes()
	if files, err := contentsOf(backup.ReadHistory(bytes.NewReader(whole))); err != nil || files["1.pack"] != "ann" {
		t.Fatalf("the whole archive has %v, %v", files, err)
	}
	bad := [][]byte{bytes.Replace(whole, []byte("ann"), []byte("bob"), 1), append(bytes.Clone(whole), 0)}
	for size := 1; size < len(whole); size++ {
		bad = append(bad, whole[:size])
	}
	for _, text := range bad {
		if _, err := contentsOf(backup.ReadHistory(bytes.NewReader(text))); !errors.Is(err, backup.ErrDamaged) {
			t.Fatalf("%d of %d bytes: got %v, want damage", len(text), len(whole), err)
		}
	}
}
