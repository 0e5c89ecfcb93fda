package client_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// takesIdleSeats makes the office warn after a minute without use, as a pool does.
func (o *office) takesIdleSeats() {
	o.weather = func(w http.ResponseWriter, r *http.Request) bool {
		var renewal apiv1.Renewal
		if !strings.HasSuffix(r.URL.Path, "/renew") || json.NewDecoder(r.Body).Decode(&renewal) != nil {
			return false
		}
		o.set(func() {
			warned := renewal.Idle >= 60
			if !warned {
				o.ends = time.Now().Add(o.ttl)
			}
			created(apiv1.Renewed{Lease: o.lease, TTL: uint32(time.Until(o.ends) / time.Second), IdleAfter: 60, Warned: warned})(w, r)
		})
		return true
	}
}

func mustHear(t *testing.T, s *client.Seat, kind client.SeatEventKind, within time.Duration) client.SeatEvent {
	t.Helper()
	select {
	case e := <-s.Events():
		if e.Kind != kind {
			t.Fatalf("heard %+v, want kind %d", e, kind)
		}
		return e
	case <-time.After(within):
		t.Fatalf("no event of kind %d within %s", kind, within)
		return client.SeatEvent{}
	}
}

// L2, S2: the warning is withdrawn even if the user returns while their site is isolated.
func TestIdleWarningEndsDuringPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		o.takesIdleSeats()
		c, _ := o.open(t)
		s := o.hold(t, c)
		s.Active()
		mustHear(t, s, client.SeatWarned, 71*time.Second)
		o.set(func() {
			extension := created(apiv1.Renewed{Lease: o.lease, TTL: 30, CutOff: "lyon", RideFor: 3600})
			o.weather = func(w http.ResponseWriter, r *http.Request) bool {
				extension(w, r)
				return true
			}
		})
		s.Active()
		mustHear(t, s, client.SeatKept, time.Millisecond)
	})
}

// L2: the holder is warned, stops in time, and has a seat again when the person returns.
func TestIdleSeatGoesAndComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		o.takesIdleSeats()
		c, _ := o.open(t)
		s := o.hold(t, c)
		s.Active()
		mustHear(t, s, client.SeatWarned, 71*time.Second)
		s.Active()
		mustHear(t, s, client.SeatKept, time.Millisecond)

		left := mustHear(t, s, client.SeatWarned, 71*time.Second).Left
		ends, first := get(o, func() time.Time { return o.ends }), s.Lease().ID
		e := mustHear(t, s, client.SeatReleased, left+time.Millisecond)
		if s.Held() || s.Left() != 0 || s.Err() != nil || !errors.Is(e.Err, client.ErrIdle) || !time.Now().Before(ends) {
			t.Errorf("released %s before the end: held %v, %v, %v", time.Until(ends), s.Held(), s.Err(), e.Err)
		}
		pass(time.Hour)
		if n := get(o, func() int { return len(o.returned) }); n != 1 || s.Held() {
			t.Errorf("%d returns, held %v", n, s.Held())
		}

		o.set(func() { o.full = true })
		s.Active()
		if e := mustHear(t, s, client.SeatWaiting, time.Second); e.Ticket == nil || s.Held() {
			t.Errorf("waits with %+v, held %v", e, s.Held())
		}
		o.set(func() { o.offer = true })
		mustHear(t, s, client.SeatRegained, 15*time.Second)
		if !s.Held() || s.Lease().ID == first {
			t.Errorf("held %v, lease %d", s.Held(), s.Lease().ID)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		if _, open := <-s.Events(); open {
			t.Error("the events go on after the end")
		}
	})
}

// L1: a pool without an idle timeout learns nothing about how a program is used.
func TestIdlenessIsOnlyToldToPoolsThatAsk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		o.weather = func(_ http.ResponseWriter, r *http.Request) bool {
			if body, _ := io.ReadAll(r.Body); bytes.Contains(body, []byte("idle")) {
				t.Errorf("sent %s", body)
			}
			return false
		}
		c, _ := o.open(t)
		s := o.hold(t, c)
		s.IdleFor(time.Hour)
		pass(time.Minute)
		mustHeld(t, s, "in a pool that takes no seats back")
	})
}
