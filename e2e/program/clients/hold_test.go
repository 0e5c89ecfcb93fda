package clients

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// TestHold (K2, K3): what a program with package client sees of its seat when it is interrupted, all nodes are gone for
// a while, or somebody revokes the seat.
func TestHold(t *testing.T) {
	t.Parallel()
	c := SeatsCluster(t)
	ask := apiv1.Checkout{Pool: "busy", Product: "cad", User: "ann", Client: "ws"}
	leases := func() []apiv1.Lease {
		t.Helper()
		a, err := c.Client.Leases(context.Background(), client.LeasePage{Pool: ask.Pool})
		if err != nil {
			t.Fatal(err)
		}
		return a.Value.Leases
	}
	free := func(what string) {
		t.Helper()
		// The pool's leases last an hour: only who returns them frees them in time.
		Eventually(t, what+": the seats are free", func() error {
			if l := leases(); len(l) != 0 {
				return fmt.Errorf("%+v", l)
			}
			return nil
		})
	}

	// A checkout takes some milliseconds: some of these end before it, some within, some after.
	taken := 0
	for i := range 80 {
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(i)*time.Millisecond/4)
		seat, err := c.Client.Hold(ctx, ask)
		if err == nil {
			taken++
			seat.Close()
		}
		cancel()
	}
	t.Logf("%d of 80 had a seat before they were interrupted", taken)
	free("interrupted")

	ask.TTL = 60
	seat, err := c.Client.Hold(t.Context(), ask)
	if err != nil {
		t.Fatal(err)
	}
	c.Kill(c.Nodes...)
	for _, n := range c.Nodes {
		n.Start()
	}
	c.WaitReady(c.Nodes...)
	Eventually(t, "the seat is renewed after all nodes were gone", func() error {
		if l := leases(); len(l) != 1 || l[0].ID != seat.Lease().ID || l[0].Renewals == 0 {
			return fmt.Errorf("%+v", l)
		}
		return seat.Err()
	})

	if _, err := c.Client.Revoke(t.Context(), seat.Lease().ID, "for the audit"); err != nil {
		t.Fatal(err)
	}
	select {
	case <-seat.Lost():
	case <-time.After(Patience):
		t.Fatal("nobody noticed that the seat was revoked")
	}
	if !errors.Is(seat.Err(), client.ErrLost) || client.CodeOf(seat.Err()) != apiv1.CodeLeaseEnded {
		t.Errorf("lost because of %v", seat.Err())
	}
	free("revoked")
}

// TestRunSleeps (K2): a machine sleeps for longer than its seat lasts. When it wakes up, licet run takes a seat again,
// and the program goes on.
func TestRunSleeps(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	h := o.run("ann", "exec sleep 600")
	pid := h.pid()
	wait := func(what string, want int) {
		t.Helper()
		Eventually(t, what, func() error {
			if n := len(o.leases()); n != want {
				return fmt.Errorf("%d leases, %s", n, h.stderr())
			}
			return nil
		})
	}
	send := func(s syscall.Signal) {
		t.Helper()
		if err := h.Signal(s); err != nil {
			t.Fatal(err)
		}
	}
	send(syscall.SIGSTOP)
	wait("the seat ends while she sleeps", 0)
	send(syscall.SIGCONT)
	wait("the seat is taken again", 1)
	if err := syscall.Kill(pid, 0); err != nil || Zombie(pid) || !h.Alive() {
		t.Errorf("the program has ended: %v, %s", err, h.stderr())
	}
}

// TestSeatOutlastsARestore (K14): a job keeps its lease. If that is lost, the job gets its own rigs back, although the
// backup has them taken and another is free.
func TestSeatOutlastsARestore(t *testing.T) {
	c := openShop(t, "{days: 30}")
	c.nameLicensesRigs()
	restoreWithoutPool := c.BackUp()
	c.Fails(0, "pool", "delete", "rigs")
	c.Fails(0, "pool", "create", "rigs", "--resources", "3")
	hold := func(user string, count uint64) *client.Seat {
		seat, err := c.Client.Hold(t.Context(), apiv1.Checkout{Product: "rigs", User: user, Client: "ws", Count: count})
		if err != nil {
			t.Fatal(err)
		}
		return seat
	}
	first, nightly := hold("first", 1), hold("nightly", 2)
	first.Close()
	restore := c.BackUp()
	nightly.Close()
	first = hold("first", 1)
	job := hold("ann", 2)
	defer job.Close()
	first.Close()
	lease := job.Lease().ID
	restore()
	if err := job.Confirm(t.Context()); err != nil || job.Lease().ID != lease {
		t.Fatalf("the job has lease %d (%v); want it to keep lease %d", job.Lease().ID, err, lease)
	}
	// The last backup is from before the first loss, and brings the job's first lease back.
	for _, restore := range []func(){restore, restore, c.BackUp()} {
		before := job.Lease().ID
		restoreWithoutPool()
		restore()
		if err := job.Confirm(t.Context()); err != nil {
			t.Fatalf("want the seat to be held after the restore: %v", err)
		}
		Eventually(t, "the job has a new lease", func() error {
			if job.Lease().ID == before {
				return errors.Join(errors.New("it has the old one"), job.Err())
			}
			return nil
		})
		if got := fmt.Sprint(*job.Lease().SeatNumbers); got != "[2 3]" || !job.Held() {
			t.Fatalf("the job has the rigs %s (%v); want it to hold [2 3]", got, job.Err())
		}
	}
}
