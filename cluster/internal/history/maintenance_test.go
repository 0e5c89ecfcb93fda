package history

import (
	"context"
	"crypto/ed25519"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// The node stores its figures without being asked for a report.
func TestUpkeepStoresFigures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, w, _ := idleKeeper(t)
		defer k.files.Close()
		k.signingKey = func(*fsm.View) ed25519.PrivateKey { return nil }
		var v *fsm.View
		for range 3 {
			v = w.entry(time.Hour, 1)
			if err := k.Submit(v); err != nil {
				t.Fatal(err)
			}
			k.writePending()
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*maintenanceInterval)
		defer cancel()
		k.Maintain(
			ctx,
			Node{
				Log:      hclog.NewNullLogger(),
				View:     func() *fsm.View { return v },
				Stopping: func() bool { return false },
			},
		)
		if _, err := os.Stat(filepath.Join(k.dir, "figures", w.now.UTC().Format(time.DateOnly)+".zip")); err != nil {
			t.Error(err)
		}
	})
}

// In a rush, outcomes would pile up in memory until the next second's round.
func TestUpkeepHurriesInARush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, w, _ := idleKeeper(t)
		defer k.files.Close()
		k.signingKey = func(*fsm.View) ed25519.PrivateKey { return nil }
		v := w.entry(time.Second, 1)
		if err := k.Submit(v, slices.Repeat([]*fsmpb.Outcome{{}}, busyOutcomes)...); err != nil {
			t.Fatal(err)
		}
		k.writePending()
		ctx, cancel := context.WithTimeout(t.Context(), 5*maintenanceInterval+busyInterval)
		defer cancel()
		begun, rounds := time.Now(), map[time.Duration]int{}
		view := func() *fsm.View {
			rounds[time.Since(begun)/maintenanceInterval]++
			return v
		}
		k.Maintain(ctx, Node{Log: hclog.NewNullLogger(), View: view, Stopping: func() bool { return false }})
		if rounds[1] != int(maintenanceInterval/busyInterval) || rounds[3] != 1 || rounds[4] != 1 {
			t.Errorf("rounds in each second: %v", rounds)
		}
	})
}
