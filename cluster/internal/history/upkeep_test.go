package history

import (
	"context"
	"crypto/ed25519"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/audit"
)

// The node stores its figures without being asked for a report.
func TestUpkeepStoresFigures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, w, _ := idleKeeper(t)
		defer k.files.Close()
		k.key = func(*fsm.View) ed25519.PrivateKey { return nil }
		var v *fsm.View
		for range 3 {
			v = w.entry(time.Hour, 1)
			if err := k.Keep(v); err != nil {
				t.Fatal(err)
			}
			k.write()
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*historyTick)
		defer cancel()
		k.Maintain(ctx, Node{Log: hclog.NewNullLogger(), View: func() *fsm.View { return v }, Stopping: func() bool { return false }})
		if _, err := os.Stat(filepath.Join(k.dir, "figures", w.now.UTC().Format(time.DateOnly)+".zip")); err != nil {
			t.Error(err)
		}
	})
}

// The upkeep leaves a short rush alone and catches up afterwards. It does not wait out a long one.
func TestUpkeepWaitsForARush(t *testing.T) {
	for name, x := range map[string]struct {
		rows, rounds, first int
		broken              bool
	}{
		"calm":             {rows: rushRows - 1, rounds: 3, first: 1},
		"short":            {rows: rushRows, rounds: 3, first: 4},
		"long":             {rows: rushRows, rounds: rushRounds + 2, first: rushRounds + 1},
		"a save is needed": {rows: rushRows, rounds: 3, first: 1, broken: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k, w, _ := idleKeeper(t)
				defer k.files.Close()
				files := k.files.(*audit.Writer)
				files.FileBytes, files.TotalBytes = 1<<30, 1<<31
				k.key = func(*fsm.View) ed25519.PrivateKey { return nil }
				if x.broken {
					k.history.broken.Store(1)
				}
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				v, round := w.state.View(), 0
				// Each round of the upkeep takes one view, and finds the rows of that round in it.
				k.Maintain(ctx, Node{Log: hclog.NewNullLogger(), Stopping: func() bool { return false }, View: func() *fsm.View {
					if indexed := k.history.index.Askers(nil, func(audit.Asker, int64) {}); indexed > 0 || round > rushRounds+2 {
						if round-1 != x.first || indexed != k.Last() {
							t.Errorf("round %d indexed %d of %d rows; wanted all in round %d", round-1, indexed, k.Last(), x.first)
						}
						cancel()
					} else if round++; round > 1 && round-1 <= x.rounds {
						v = w.entry(time.Second, x.rows)
						if err := k.Keep(v); err != nil {
							t.Fatal(err)
						}
						k.write()
					}
					return v
				}})
			})
		})
	}
}
