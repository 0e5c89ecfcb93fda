package recount

import (
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

// goldenViews replays the golden log of fsm. It returns the state before revision 4 miscounts a limit,
// the two states after that, and the one after the Recount.
func goldenViews(t *testing.T) (right, wrong, stillWrong, mended *fsm.View) {
	t.Helper()
	files, _ := filepath.Glob("../../../fsm/testdata/golden/entries/*.txt")
	state := fsm.New()
	for i, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		entry, _ := hex.DecodeString(strings.Fields(string(text))[1])
		if _, err := state.Apply(uint64(i+1), 1, entry); err != nil {
			t.Fatal(err)
		}
		right, wrong, stillWrong, mended = wrong, stillWrong, mended, state.View()
		if strings.HasSuffix(file, "-recount.txt") {
			return right, wrong, stillWrong, mended
		}
	}
	t.Fatal("the golden log has no Recount")
	return nil, nil, nil, nil
}

// D6: a node finds wrong counts by itself, tells of them once, and forgets them with the Recount.
func TestWatch(t *testing.T) {
	right, wrong, stillWrong, mended := goldenViews(t)
	synctest.Test(t, func(t *testing.T) {
		var current atomic.Pointer[fsm.View]
		var told atomic.Int64
		c := &Checker{Log: hclog.NewNullLogger(), OnMiscount: func() { told.Add(1) }}
		go c.Watch(t.Context(), current.Load)
		for _, step := range []struct {
			view  *fsm.View
			after time.Duration
			want  string
			told  int64
		}{
			{wrong, minPause - time.Second, "", 0},
			{right, time.Second, "", 0},
			{wrong, minPause - time.Second, "", 0},
			{wrong, time.Second, "tallies", 1},
			{stillWrong, minPause, "tallies", 1},
			{mended, 0, "", 1},
		} {
			current.Store(step.view)
			<-time.After(step.after)
			synctest.Wait()
			if got := strings.Join(c.WrongCounts(step.view), " "); got != step.want || told.Load() != step.told {
				t.Fatalf("at index %d it has found %q, and told of it %d times", step.view.Index(), got, told.Load())
			}
		}
	})
}

// D6: wrong counts hold snapshots back, but not until the log has filled the disk.
func TestSnapshotsWaitForAnHour(t *testing.T) {
	right, wrong, _, mended := goldenViews(t)
	synctest.Test(t, func(t *testing.T) {
		c := &Checker{Log: hclog.NewNullLogger(), OnMiscount: func() {}}
		for i, step := range []struct {
			view    *fsm.View
			after   time.Duration
			allowed bool
		}{
			{right, 0, true},
			{wrong, maxSnapshotDelay, false},
			{wrong, maxSnapshotDelay - time.Second, false},
			{wrong, time.Second, true},
			{wrong, 0, false},
			{mended, 0, true},
		} {
			<-time.After(step.after)
			if err := c.CheckBeforeSnapshot(step.view); (err == nil) != step.allowed {
				t.Fatalf("snapshot %d came to %v", i+1, err)
			}
		}
	})
}

func TestPauseGrowsWithTheCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for took, want := range map[time.Duration]time.Duration{
			time.Millisecond: 10 * time.Second, time.Second: 1000 * time.Second, time.Minute: time.Hour,
		} {
			var c Checker
			c.recordResult(checkResult{}, took)
			if time.Until(c.nextCheckAt) != want {
				t.Errorf("after a check of %s it pauses for %s", took, time.Until(c.nextCheckAt))
			}
		}
	})
}

func TestPauseGrowsWithTheState(t *testing.T) {
	r := fsmtest.ClaroReplica(t)
	small := r.State.View()
	for i := range 4 {
		r.Must(fsmtest.SyncBody(1, fsmtest.ManyListed("primary", strings.Repeat("u", i+1), 1000)))
	}
	large := r.State.View()

	synctest.Test(t, func(t *testing.T) {
		var c Checker
		c.CheckIfDue(t.Context(), small)
		for i, want := range []*fsm.View{small, small, large} {
			<-time.After(minPause)
			c.CheckIfDue(t.Context(), large)
			if c.lastResult.index != want.Index() {
				t.Errorf("after %d pauses it has checked index %d, want %d", i+1, c.lastResult.index, want.Index())
			}
		}
	})
}

// A state that can't be rebuilt ends no node, and gets no snapshot, since nobody could load that.
func TestStateThatCannotBeRebuilt(t *testing.T) {
	c := &Checker{Log: hclog.NewNullLogger()}
	broken := fsm.New().View()
	broken.Meta = nil //nolint:forbidigo // no command breaks a state
	if err := c.CheckBeforeSnapshot(broken); err == nil || !strings.Contains(err.Error(), "nil pointer") {
		t.Errorf("a view without its meta row came to %v", err)
	}
}
