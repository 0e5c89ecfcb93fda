package client_test

import (
	"context"
	"errors"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// K4: HoldBorrowed uses a valid borrow, and otherwise asks the cluster.
func TestHoldBorrowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		now := time.Now().UTC().Truncate(time.Second)
		keys, err := client.ParsePublicKeys(vendorPEM(t))
		if err != nil {
			t.Fatal(err)
		}
		v := &client.Verifier{Keys: keys, User: "ann", Client: "ws", Mark: client.FileMark(t.TempDir() + "/mark")}
		borrow := signed.Borrow{
			Cluster: "c1", Lease: 41, Pool: "design", Product: "cad", User: "ann", Client: "ws", Count: 1, Issued: now,
			Expiry: now.Add(24 * time.Hour),
		}
		s, err := c.HoldBorrowed(t.Context(), askAnn, v, sign(t, &borrow, seeded(1)))
		if err != nil || s.Lease().ID != 41 {
			t.Fatalf("HoldBorrowed = %v, %v; want lease 41", s, err)
		}
		pass(23 * time.Hour)
		mustHeld(t, s, "an hour before its end")
		if late := mustLose(t, s, 2*time.Hour).Sub(borrow.Expiry); late > time.Second || !errors.Is(s.Err(), client.ErrBorrowEnded) {
			t.Errorf("lost %s after its end: %v", late, s.Err())
		}
		if err := s.Close(); err != nil || o.lease != 0 || len(o.returned) > 0 {
			t.Errorf("the cluster was asked: %v, %d leases, returned %v", err, o.lease, o.returned)
		}

		for name, token := range map[string]string{
			"none": "", "one that has ended": sign(t, &borrow, seeded(1)), "another product's": func() string {
				other := borrow
				other.Product, other.Expiry = "viewer", now.Add(72*time.Hour)
				return sign(t, &other, seeded(1))
			}(),
		} {
			s, err := c.HoldBorrowed(t.Context(), askAnn, v, token)
			if err != nil || s.Lease().Borrow {
				t.Errorf("%s: HoldBorrowed = %v, %v; want a seat that is not borrowed", name, s, err)
				continue
			}
			_ = s.Close()
		}
	})
}

// K4: a seat goes on with the borrow that has replaced its lease, also if a renewal is quicker than the
// token, and then with a longer one.
func TestSeatMovesToABorrow(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it keeps a seat for a long time")
	}
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		s := o.hold(t, c)
		keys, err := client.ParsePublicKeys(vendorPEM(t))
		if err != nil {
			t.Fatal(err)
		}
		v := &client.Verifier{Keys: keys, User: "ann", Client: "ws", Mark: client.FileMark(t.TempDir() + "/mark")}
		now := time.Now().UTC().Truncate(time.Second)
		use := func(product string, days int) error {
			return s.UseBorrow(v, sign(t, &signed.Borrow{
				Cluster: "c1", Lease: 41, Pool: "design", Product: product, User: "ann", Client: "ws", Count: 1,
				Issued: now, Expiry: now.AddDate(0, 0, days),
			}, seeded(1)))
		}
		if use("viewer", 1) == nil {
			t.Error("it took the borrow of another product")
		}
		s.BeforeLoss(func(context.Context) {
			pass(5 * time.Second)
			if err := use("cad", 1); err != nil {
				t.Error(err)
			}
		})
		o.set(func() { o.ends = time.Time{} })
		for range 60 {
			pass(time.Second)
			if s.Left() == 0 {
				t.Fatalf("a gap: %v", s.Err())
			}
		}
		if err := use("cad", 3); err != nil {
			t.Fatal(err)
		}
		pass(71 * time.Hour)
		mustHeld(t, s, "on the third day")
		mustLose(t, s, time.Hour)
		if !errors.Is(s.Err(), client.ErrBorrowEnded) {
			t.Errorf("seat ended with %v, want ErrBorrowEnded", s.Err())
		}
	})
}

// K13: a borrow that moves to this machine leaves the running program's lease alone, so the program checks that in.
func TestSeatChecksInTheLeaseThatABorrowHasLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		s := o.hold(t, c)
		keys, err := client.ParsePublicKeys(vendorPEM(t))
		if err != nil {
			t.Fatal(err)
		}

		v := &client.Verifier{Keys: keys, User: "ann", Client: "ws", Mark: client.FileMark(t.TempDir() + "/mark")}
		now := time.Now().UTC().Truncate(time.Second)
		err = s.UseBorrow(v, sign(t, &signed.Borrow{
			Cluster: "c1", Lease: 41, Pool: "design", Product: "cad", User: "ann", Client: "ws", Count: 1,
			Issued: now, Expiry: now.AddDate(0, 0, 1),
		}, seeded(1)))
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()

		o.set(func() {
			if len(o.returned) != 1 || !o.ends.IsZero() {
				t.Errorf("after %d check-ins, the lease ends at %v; want it checked in once", len(o.returned), o.ends)
			}
		})
		mustHeld(t, s, "on the borrow")
	})
}

// K4: a failing disk and a clock that is turned back neither stop a running program nor give it more time.
func TestBorrowOutlastsClockAndDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keys, err := client.ParsePublicKeys(vendorPEM(t))
		if err != nil {
			t.Fatal(err)
		}
		var offset atomic.Int64
		dir, now := t.TempDir(), time.Now().UTC().Truncate(time.Second)
		v := &client.Verifier{Keys: keys, User: "ann", Client: "ws", Mark: client.FileMark(dir + "/mark")}
		v.Now = func() time.Time { return time.Now().Add(time.Duration(offset.Load())) }
		s, err := v.Hold(t.Context(), askAnn, sign(t, &signed.Borrow{
			Cluster: "c1", Lease: 41, Pool: "design", Product: "cad", User: "ann", Client: "ws", Count: 1,
			Issued: now, Expiry: now.Add(time.Hour),
		}, seeded(1)))
		if err := errors.Join(err, os.RemoveAll(dir)); err != nil {
			t.Fatal(err)
		}
		pass(10 * time.Minute)
		mustHeld(t, s, "without a disk")
		offset.Store(int64(-24 * time.Hour))
		pass(49 * time.Minute)
		mustHeld(t, s, "with a wrong clock")
		mustLose(t, s, 2*time.Minute)
	})
}
