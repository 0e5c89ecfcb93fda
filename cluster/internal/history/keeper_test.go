package history

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/verify"
)

// writer applies entries with the leader's own commands, to produce audit rows.
type writer struct {
	t     *testing.T
	state *fsm.State
	index uint64
	now   time.Time
}

func (w *writer) entry(after time.Duration, n int) *fsm.View {
	w.t.Helper()
	w.now = w.now.Add(after)
	c, err := fsm.NewCommand("", "", &fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}})
	if err != nil {
		w.t.Fatal(err)
	}
	e := &fsmpb.Entry{Term: 1, WallMs: w.now.UnixMilli()}
	for range n {
		e.Commands = append(e.Commands, c)
	}
	data, err := fsm.EncodeEntry(e)
	if err != nil {
		w.t.Fatal(err)
	}
	w.index++
	if _, err := w.state.Apply(w.index, 1, data); err != nil {
		w.t.Fatal(err)
	}
	return w.state.View()
}

// idleKeeper returns a keeper without its goroutine, so that the test can drive it.
func idleKeeper(t *testing.T) (k *Keeper, w *writer, failed *error) {
	t.Helper()
	failed = new(error)
	k, err := openKeeper(auditdir.Options{
		Dir: t.TempDir(), Node: "lyon", MaxFileBytes: 4 << 10,
		MaxTotalBytes: 1 << 20,
	},
		hclog.NewNullLogger(), func(err error) { *failed = err })
	if err != nil {
		t.Fatal(err)
	}
	return k, &writer{t: t, state: fsm.New(), now: time.UnixMilli(1_780_000_000_000)}, failed
}

// The apply loop blocks if the new view has dropped rows that only the unwritten pending view still
// has.
func TestApplyWaitsForRowsThatWouldBeForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, w, _ := idleKeeper(t)
		first := w.entry(0, 20)
		if err := k.Submit(first); err != nil {
			t.Fatal(err)
		}
		// A newer view that has dropped nothing replaces the pending one at once.
		if err := k.Submit(w.entry(time.Second, 1)); err != nil {
			t.Fatal(err)
		}
		second := w.entry(2*time.Hour, 2)
		if second.OldestWrite() < 10 {
			t.Fatalf("the state still has row %d", second.OldestWrite())
		}
		applied := false
		go func() {
			if err := k.Submit(second); err != nil {
				t.Error(err)
			}
			applied = true
		}()
		synctest.Wait()
		if applied {
			t.Error("the entry was applied although rows would be lost")
		}
		k.writePending()
		synctest.Wait()
		if !applied {
			t.Error("the entry still waits although nothing is in its way")
		}
		k.writePending()
		if err := k.files.Close(); err != nil {
			t.Fatal(err)
		}
		r, err := verify.Check(k.dir, nil)
		if err != nil || len(r.Gaps) > 0 || len(r.Faults) > 0 || r.FirstSeq != 1 || r.LastSeq != 23 {
			t.Errorf("Check returned %+v, %v; want intact entries 1 to 23", r, err)
		}
	})
}

// A disk error stops the node and wakes all waiters.
func TestTrailErrorsEndTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, w, failed := idleKeeper(t)
		if err := k.Submit(w.entry(0, 5)); err != nil {
			t.Fatal(err)
		}
		k.writePending()
		if err := os.RemoveAll(k.dir); err != nil {
			t.Fatal(err)
		}
		v := w.entry(time.Second, 200)
		if err := k.Submit(v); err != nil {
			t.Fatal(err)
		}
		var mu sync.Mutex
		waiting := map[string]error{}
		wait := func(name string, do func() error) {
			err := do()
			mu.Lock()
			defer mu.Unlock()
			waiting[name] = err
		}
		go wait("awaitSync", func() error { return k.AwaitSync(v) })
		go wait("await", func() error { return k.awaitWritten(context.Background(), 205) })
		late := w.entry(2*time.Hour, 1)
		go wait("keep", func() error { return k.Submit(late) })
		synctest.Wait()
		if len(waiting) > 0 {
			t.Fatalf("not waited: %v", waiting)
		}
		k.writePending()
		synctest.Wait()
		for _, name := range []string{"awaitSync", "await"} {
			if !errors.Is(waiting[name], os.ErrNotExist) {
				t.Errorf("%s returned %v, want os.ErrNotExist", name, waiting[name])
			}
		}
		if !errors.Is(*failed, os.ErrNotExist) ||
			fmt.Sprint(*failed)[:len("can't write the audit trail")] != "can't write the audit trail" {
			t.Errorf("the node was told %v", *failed)
		}
		if err := k.Submit(w.entry(time.Second, 1)); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the next entry: %v", err)
		}
	})
}

// A snapshot waits until its audit rows are on disk, because the log can't recreate them
// afterwards.
func TestSnapshotWaitsForTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, w, _ := idleKeeper(t)
		v := w.entry(0, 5)
		if err := k.Submit(v); err != nil {
			t.Fatal(err)
		}
		synced := false
		go func() {
			if err := k.AwaitSync(v); err != nil {
				t.Error(err)
			}
			synced = true
		}()
		synctest.Wait()
		k.writePending()
		synctest.Wait()
		if synced || !k.isSyncWanted() {
			t.Error("it was taken with rows that are only written")
		}
		k.syncFiles()
		synctest.Wait()
		if !synced || k.isSyncWanted() {
			t.Error("it still waits")
		}
		if err := k.files.Close(); err != nil {
			t.Fatal(err)
		}
	})
}

// Readers wait for pending rows until their context ends.
func TestReadersWaitForRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, w, _ := idleKeeper(t)
		if err := k.Submit(w.entry(0, 5)); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := k.awaitWritten(ctx, 5); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("rows that nobody writes: %v", err)
		}
		k.writePending()
		if err := k.awaitWritten(t.Context(), 5); err != nil {
			t.Error(err)
		}
		if err := k.files.Close(); err != nil {
			t.Fatal(err)
		}
	})
}

// watchedFiles counts syncs, and can be made to fail.
type watchedFiles struct {
	trailFiles
	synced     int
	sync, shut error
}

func (f *watchedFiles) Sync() error {
	f.synced++
	return errors.Join(f.sync, f.trailFiles.Sync())
}

func (f *watchedFiles) Close() error { return errors.Join(f.shut, f.trailFiles.Close()) }

// Rows count as synced only after a real sync, and a failed sync stops the node.
func TestRowsAreForcedToDisk(t *testing.T) {
	k, w, failed := idleKeeper(t)
	files := &watchedFiles{trailFiles: k.files}
	k.files = files
	v := w.entry(0, 5)
	if err := k.Submit(v); err != nil {
		t.Fatal(err)
	}
	k.writePending()
	k.syncFiles()
	if files.synced != 1 || k.syncedUpTo != 5 {
		t.Errorf("synced %d times, up to row %d", files.synced, k.syncedUpTo)
	}
	files.sync = errors.New("the disk is gone")
	if err := k.Submit(w.entry(time.Second, 5)); err != nil {
		t.Fatal(err)
	}
	k.writePending()
	k.syncFiles()
	if !errors.Is(*failed, files.sync) || k.syncedUpTo != 5 {
		t.Errorf("the node was told %v; rows up to %d count as synced", *failed, k.syncedUpTo)
	}
	if err := k.files.Close(); err != nil {
		t.Fatal(err)
	}
}

// A stopping node writes all pending rows, and reports an error if it can't.
func TestStopWritesWhatIsLeft(t *testing.T) {
	for _, broken := range []error{nil, errors.New("the disk is gone")} {
		k, w, failed := idleKeeper(t)
		k.files = &watchedFiles{trailFiles: k.files, shut: broken}
		if err := k.Submit(w.entry(0, 5)); err != nil {
			t.Fatal(err)
		}
		// Drop the wake-up signal, so that the keeper sees the stop first.
		<-k.wake
		go k.run()
		if err := k.Close(); !errors.Is(err, broken) || !errors.Is(*failed, broken) {
			t.Errorf("stopped with %v, the node was told %v", err, *failed)
		}
		if r, err := verify.Check(k.dir, nil); err != nil || r.LastSeq != 5 || len(r.Faults) > 0 {
			t.Errorf("Check returned %+v, %v; want 5 intact entries", r, err)
		}
	}
}
