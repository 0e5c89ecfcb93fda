package client_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// The minute for finding the network counts from the last waking, however the sleep fell.
func TestSeatHasAMinuteAfterEachWaking(t *testing.T) {
	for name, naps := range map[string][]time.Duration{
		"a moment awake in the bag": {time.Hour, time.Hour, time.Hour},
		"awake just before the end": {22 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			o := newOffice(30 * time.Second)
			c, slept := o.open(t)
			s := o.hold(t, c)
			o.set(func() { o.weather, o.ends = dead, time.Time{} })
			for _, nap := range naps {
				slept.Add(int64(nap))
				pass(40 * time.Second)
			}
			mustHeld(t, s, name)
			o.set(func() { o.weather = nil })
			pass(10 * time.Second)
			if s.Left() == 0 {
				t.Errorf("%s: no seat, %v", name, s.Err())
			}
		})
	}
}

// A node that is slow to grant a seat doesn't earn the program the minute that follows sleep.
func TestSlowCheckoutIsNoSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		o.weather = func(_ http.ResponseWriter, r *http.Request) bool {
			if strings.HasSuffix(r.URL.Path, "/checkouts") {
				pass(3500 * time.Millisecond)
			}
			return false
		}
		c, _ := o.open(t)
		s := o.hold(t, c)
		o.set(func() { o.weather = dead })
		pass(25 * time.Second)
		if !errors.Is(s.Err(), client.ErrLost) {
			t.Errorf("got %v at the end of the lease, want the seat to be lost", s.Err())
		}
	})
}

// Q2: a job that was suspended waits for its seat.
func TestSeatWaitsAfterSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, slept := o.open(t)
		s := o.hold(t, c)
		s.WaitAfterSleep()
		o.set(func() { o.full, o.ends = true, time.Time{} })
		slept.Add(int64(time.Hour))
		mustHear(t, s, client.SeatLapsed, 2*time.Second)
		e := mustHear(t, s, client.SeatWaiting, time.Second)
		pass(time.Hour)
		if e.Ticket == nil || s.Held() || s.Left() != 0 || s.Err() != nil {
			t.Fatalf("waits with %+v, held %v, %v", e, s.Held(), s.Err())
		}
		o.set(func() { o.offer = true })
		mustHear(t, s, client.SeatRegained, 15*time.Second)
		if !s.Held() || s.Left() == 0 {
			t.Errorf("held %v for %s", s.Held(), s.Left())
		}
	})
}

// V5: a job gets its own rig again, or none.
func TestOwnSeatKeepsItsNumber(t *testing.T) {
	for name, x := range map[string]struct {
		revoked, kept bool
		lowest        uint32
	}{
		"asked by number":   {lowest: 1, kept: true},
		"revoked meanwhile": {revoked: true, lowest: 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			o := newOffice(30 * time.Second)
			lowest := uint32(2)
			o.weather = func(w http.ResponseWriter, r *http.Request) bool {
				var ask apiv1.Checkout
				_ = json.NewDecoder(r.Body).Decode(&ask)
				number := lowest
				switch {
				case x.revoked && strings.HasSuffix(r.URL.Path, "/renew"):
					w.Header().Set("Content-Type", "application/problem+json")
					w.WriteHeader(http.StatusGone)
					_, _ = w.Write([]byte(`{"code":"lease_ended","facts":{"cause":"revoked"}}`))
					return true
				case ask.Product == "":
					return false
				case ask.Seat == "2":
					number = 2
				}
				created(apiv1.CheckoutDone{Lease: &apiv1.Lease{ID: 1, TTL: 30, Handle: "h", SeatNumbers: &[]uint32{number}}})(w, r)
				return true
			}
			c, slept := o.open(t)
			s := o.hold(t, c)
			s.WaitAfterSleep()
			o.set(func() { lowest = x.lowest })
			slept.Add(int64(time.Hour))
			pass(2 * time.Second)
			if s.Held() != x.kept || (*s.Lease().SeatNumbers)[0] != 2 {
				t.Errorf("%s: held %v, seats %v, %v", name, s.Held(), *s.Lease().SeatNumbers, s.Err())
			}
			// The next job starts when this one says that it has stopped, and no earlier.
			before := get(o, func() int { return len(o.returned) })
			if err := errors.Join(s.Close(), s.Close()); err != nil || len(o.returned) != before+1 || x.revoked && before != 0 {
				t.Errorf("%s: %d returns before Close and %d after, %v", name, before, len(o.returned), err)
			}
		})
	}
}

// C5: a seat ends with its contract, whatever the machine's wall clock says.
func TestSeatEndsWithItsContract(t *testing.T) {
	const ttl, ahead = 300 * time.Second, 7 * time.Hour
	for name, x := range map[string]struct {
		lasts, setBack   time.Duration
		cut, isProlonged bool
	}{
		"soon after the checkout": {lasts: 40 * time.Second},
		"after some renewals":     {lasts: 1234 * time.Second},
		"without a network":       {lasts: 1234 * time.Second, cut: true},
		"prolonged at last":       {lasts: 1234 * time.Second, isProlonged: true},
		"the clock is set back":   {lasts: 1234 * time.Second, setBack: 200 * time.Second, isProlonged: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			o := newOffice(ttl)
			off := ahead
			end := time.Now().Add(off + x.lasts)
			o.weather = func(w http.ResponseWriter, r *http.Request) bool {
				o.mu.Lock()
				defer o.mu.Unlock()
				now := time.Now().Add(off)
				ends := now.Add(min(ttl, end.Sub(now)))
				switch {
				case !now.Before(end):
					problem(410, "lease_ended")(w, r)
				case strings.HasSuffix(r.URL.Path, "/checkouts"):
					created(apiv1.CheckoutDone{Lease: &apiv1.Lease{ID: 1, TTL: 300, Handle: "h", Since: now, Ends: ends}})(w, r)
				default:
					created(apiv1.Renewed{Lease: 1, TTL: 300, Ends: ends})(w, r)
				}
				return true
			}
			c, _ := o.open(t)
			s := o.hold(t, c)
			pass(x.lasts - time.Second)
			mustHeld(t, s, name)
			if x.isProlonged {
				o.set(func() { end, off = end.Add(24*time.Hour), off-x.setBack })
				pass(time.Hour)
				mustHeld(t, s, name)
				return
			}
			if x.cut {
				o.set(func() { o.weather = hanging })
			}
			mustLose(t, s, 3100*time.Millisecond)
			if !x.cut && client.CodeOf(s.Err()) != apiv1.CodeLeaseEnded {
				t.Errorf("%s: seat ended with %v, want lease_ended", name, s.Err())
			}
		})
	}
}

// The cluster keeps a lease through an outage, and its holder goes on with it.
func TestLeaseIsResumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		lost := o.hold(t, c)
		o.set(func() { o.weather = dead })
		mustLose(t, lost, 30*time.Second)
		o.set(func() { o.weather = nil })
		s, err := c.Resume(t.Context(), askAnn, lost.Lease())
		if err != nil {
			t.Fatal(err)
		}
		pass(time.Hour)
		mustHeld(t, s, "an hour later")
		if err := s.Close(); err != nil || o.lease != 1 || len(o.returned) != 1 {
			t.Errorf("%d leases, %d returns, %v", o.lease, len(o.returned), err)
		}
		if _, err := c.Resume(t.Context(), askAnn, lost.Lease()); client.CodeOf(err) != apiv1.CodeLeaseEnded {
			t.Errorf("after its return: %v", err)
		}
	})
}
