package resume

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

var (
	nodes = []string{"https://lyon:7001"}
	ask   = apiv1.Checkout{Product: "cad", User: "Ann", Client: "ws"}
)

func leaseOf(handle string) apiv1.Lease {
	return apiv1.Lease{ID: 7, Handle: handle, Pool: "desk", Product: "cad", User: "ann", Client: "ws", Count: 1}
}

func newStore(t *testing.T) (Store, *time.Duration) {
	now := new(time.Duration)
	return Store{Dir: t.TempDir(), BootID: "monday", Now: func() time.Duration { return *now }}, now
}

func wantResumable(t *testing.T, s Store, want bool, when string) {
	t.Helper()
	if got := s.HasResumableLease(ask, nodes); got != want {
		t.Errorf("%s: resumable is %t, want %t", when, got, want)
	}
}

func start(t *testing.T, s Store) *Mark {
	t.Helper()
	search, _ := s.Search(ask, nodes)
	defer search.Close()
	m := search.Next()
	if m == nil || !search.ClaimMark(m, 0) {
		t.Fatal("no program can start, want a resumable lease")
	}
	t.Cleanup(m.Unlock)
	return m
}

// S7
func TestHandleHasOneOwner(t *testing.T) {
	s, _ := newStore(t)
	m := s.CreateMark(leaseOf("h"), nodes, 0)
	wantResumable(t, s, false, "while the program runs")
	m.Unlock()
	if s.HasResumableLease(ask, []string{"https://elsewhere"}) {
		t.Error("the handle would go to another cluster, want it kept back")
	}
	start(t, s)
	wantResumable(t, s, false, "while the next program runs")
	if _, err := s.Search(apiv1.Checkout{Replaces: &apiv1.Replaced{Handle: "h"}}, nodes); !errors.Is(err, ErrInUse) {
		t.Errorf("replacing a resumed lease: %v, want ErrInUse", err)
	}
}

func TestCopiesCannotResume(t *testing.T) {
	s, _ := newStore(t)
	s.CreateMark(leaseOf("h"), nodes, 0).RecordProgramStopped()
	copied, _ := newStore(t)
	if err := os.CopyFS(copied.Dir, os.DirFS(s.Dir)); err != nil {
		t.Fatal(err)
	}
	wantResumable(t, s, true, "the original")
	wantResumable(t, copied, false, "a copy")
	rebooted := s
	rebooted.BootID = "tuesday"
	if err := os.Rename(s.bootDir(), rebooted.bootDir()); err != nil {
		t.Fatal(err)
	}
	wantResumable(t, rebooted, false, "another boot")
}

func TestRequestsThatEndALeaseSuspendIt(t *testing.T) {
	s, _ := newStore(t)
	s.CreateMark(leaseOf("h"), nodes, 0).RecordProgramStopped()
	first, second := s.SuspendForCheckIn("h"), s.SuspendForCheckIn("h")
	first.Finish(false)
	wantResumable(t, s, false, "while a check-in is under way")
	second.Finish(false)
	owner := start(t, s)
	s.SuspendForCheckIn("h").Finish(true)
	owner.RecordProgramStopped()
	wantResumable(t, s, false, "after a check-in in doubt")
}

func TestBorrowEndsTheSessionsOfASharedSeat(t *testing.T) {
	for seat, stays := range map[string]bool{"": true, "person": false} {
		s, _ := newStore(t)
		sibling := leaseOf("sibling")
		sibling.Seat = seat
		s.CreateMark(sibling, nodes, 0).RecordProgramStopped()
		borrow := apiv1.Checkout{Product: "cad", BorrowDays: 1, Replaces: &apiv1.Replaced{Handle: "h"}}
		s.SuspendForCheckout(borrow).Finish(true)
		wantResumable(t, s, stays, fmt.Sprintf("with seat %q", seat))
	}
}

func TestRunningSessionOutlastsBorrow(t *testing.T) {
	s, _ := newStore(t)
	job := leaseOf("job")
	job.ID, job.Seat = 7, "person"
	mark := s.CreateMark(job, nodes, 0)
	borrow := apiv1.Checkout{Product: "cad", BorrowDays: 1, Replaces: &apiv1.Replaced{Handle: "h"}}
	s.SuspendForCheckout(borrow).Finish(true)
	if !s.IsRunning("cad", 7) || s.IsRunning("cad", 8) || s.IsRunning("cam", 7) {
		t.Error("want only lease 7 of cad to run")
	}
	mark.RecordProgramStopped()
	if s.IsRunning("cad", 7) {
		t.Error("want the job to have stopped")
	}
	wantResumable(t, s, false, "after a borrow that may have ended the lease")
}

func TestProgramMustHaveStopped(t *testing.T) {
	s, now := newStore(t)
	s.CreateMark(leaseOf("h"), nodes, 11*time.Second).Unlock()
	*now = time.Hour
	wantResumable(t, s, false, "when the kill is noticed")
	*now += 11 * time.Second
	start(t, s).Remove()

	rig := leaseOf("rig")
	rig.SeatNumbers = &[]uint32{1}
	s.CreateMark(rig, nodes, 0).RecordProgramStopped()
	start(t, s).Unlock()
	wantResumable(t, s, false, "a rig whose job was killed")
}

func TestStoreIsBounded(t *testing.T) {
	s, _ := newStore(t)
	running := s.CreateMark(leaseOf("running"), nodes, 0)
	defer running.Unlock()
	for i := range 300 {
		s.CreateMark(leaseOf(fmt.Sprint(i)), nodes, 0).RecordProgramStopped()
	}
	if n := len(s.listMarks()); n != 256 || !running.reloadAndValidate() {
		t.Errorf("%d marks, want 256, including the running program's", n)
	}
}

func TestOnlyStaleBootsAreRemoved(t *testing.T) {
	s := Store{Dir: t.TempDir(), BootID: "today"}
	days := map[string]int{digest("old"): 91, digest("recent"): 89, "photos": 91}
	for name, age := range days {
		dir := filepath.Join(s.Dir, "resume", name)
		then := time.Now().AddDate(0, 0, -age)
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.Chtimes(dir, then, then)); err != nil {
			t.Fatal(err)
		}
	}
	s.CreateMark(apiv1.Lease{Handle: "h"}, nil, 0).Remove()
	for name := range days {
		_, err := os.Stat(filepath.Join(s.Dir, "resume", name))
		if want := name != digest("old"); (err == nil) != want {
			t.Errorf("directory %s exists: %t, want %t", name, err == nil, want)
		}
	}
}

// S7: until the cluster has heard of a resumption, the lease's earlier handle can still end it.
func TestEarlierHandleReachesTheMark(t *testing.T) {
	const first = "SO_or8sSgG9Lrgvz1yBpFbrMm_6ufYna"
	s, _ := newStore(t)
	m := s.CreateMark(leaseOf("resumed_5_"+first), nodes, 0)
	if _, err := s.Search(apiv1.Checkout{Replaces: &apiv1.Replaced{Handle: first}}, nodes); !errors.Is(err, ErrInUse) {
		t.Errorf("replacing a resumed lease: %v, want ErrInUse", err)
	}
	m.RecordProgramStopped()
	s.SuspendForCheckIn("another").Finish(true)
	wantResumable(t, s, true, "after the check-in of another lease")
	s.SuspendForCheckIn(first).Finish(true)
	wantResumable(t, s, false, "after a check-in in doubt")
}
