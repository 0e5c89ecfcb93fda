package fsm_test

import (
	"slices"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func TestEveryTableHasOneRestoreRule(t *testing.T) {
	want := []string{"meta", "counters"}
	fsm.New().Declare(func(x store.Named) {
		if _, isTable := x.Collection.(store.Stored); isTable {
			want = append(want, x.Name)
		}
	})

	listed, _ := fsm.TablesWithRestoreRules()
	for _, name := range want {
		if !slices.Contains(listed, name) {
			t.Errorf("nothing says what a restore does with %s: add it to tableRules", name)
		}
	}
	Equal(t, "the tables in tableRules", slices.Sorted(slices.Values(listed)), slices.Sorted(slices.Values(want)))
}

// A table whose rule has no steps returns to the rows of the backup.
func TestTablesWithoutRestoreStepsAreAsInTheBackup(t *testing.T) {
	_, asInBackup := fsm.TablesWithRestoreRules()
	rowsOf := func(s *fsm.State) (hashes []store.Lanes) {
		s.Declare(func(x store.Named) {
			if slices.Contains(asInBackup, x.Name) {
				for row := range x.Collection.(store.Stored).Scan {
					hashes = append(hashes, row.RowHash())
				}
			}
		})
		return hashes
	}

	r := busy(t)
	r.Must(WebhookBody("chat", "https://hooks.example.com/first"))
	backup, want := SnapshotBytes(t, r.State.View()), rowsOf(r.State)
	r.Must(WebhookBody("chat", "https://hooks.example.com/second"))
	r.Must(SendTestBody("ann@example.org", ""))
	if slices.Equal(rowsOf(r.State), want) {
		t.Fatal("nothing has changed since the backup")
	}
	Equal(t, "the restored rows", rowsOf(r.Restored(backup)), want)
}
