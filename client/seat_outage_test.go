package client_test

import (
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// everywhere makes all nodes give the same response to every request.
func (o *office) everywhere(response step) {
	o.set(func() {
		o.weather = func(w http.ResponseWriter, r *http.Request) bool {
			response(w, r)
			return true
		}
	})
}

// pausedSeat returns a seat whose program an outage has paused for some minutes.
func pausedSeat(t *testing.T, outage step) (*office, *client.Seat) {
	t.Helper()
	o := newOffice(30 * time.Second)
	c, _ := o.open(t)
	s := o.hold(t, c)
	s.PauseInOutage()
	s.Events()
	o.everywhere(outage)
	mustHear(t, s, client.SeatLapsed, 27*time.Second+time.Millisecond)
	if e := mustHear(t, s, client.SeatWaiting, time.Millisecond); e.Err == nil {
		t.Error("the program is paused without a reason")
	}
	pass(3 * time.Minute)
	if s.Held() || s.Left() != 0 || s.Err() != nil {
		t.Fatalf("held %t for %s, %v; want a pause", s.Held(), s.Left(), s.Err())
	}
	return o, s
}

// K2: whatever keeps the cluster from deciding, the program pauses in time, and continues with the lease that was kept.
func TestSeatPausesInAnOutage(t *testing.T) {
	for name, outage := range map[string]step{
		"hangs up":         broken,
		"hangs":            hang,
		"no leader":        problem(503, "no_leader"),
		"overloaded":       problem(429, "overloaded"),
		"a new code":       problem(507, "on_fire"),
		"a proxy's 502":    answer(502, "text/html", "<p>"),
		"a proxy's denial": answer(403, "text/html", "<p>"),
		"a login page":     answer(200, "text/html", "<p>"),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o, s := pausedSeat(t, outage)
				o.set(func() { o.weather, o.ends = nil, time.Now().Add(o.ttl) })
				mustHear(t, s, client.SeatRegained, 20*time.Second)
				pass(time.Minute)
				if !s.Held() || s.Lease().ID != 1 {
					t.Errorf("held %t with lease %d, want lease 1", s.Held(), s.Lease().ID)
				}
			})
		})
	}
}

func TestPausedSeatQueuesIfItsSeatWasTaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, s := pausedSeat(t, broken)
		o.set(func() { o.weather, o.full = nil, true })
		if e := mustHear(t, s, client.SeatWaiting, 20*time.Second); e.Ticket == nil {
			t.Fatalf("waits because of %v, want a ticket", e.Err)
		}
		o.everywhere(answer(403, "text/html", "<p>"))
		mustHear(t, s, client.SeatWaiting, time.Minute)
		o.set(func() { o.weather, o.offer = nil, true })
		mustHear(t, s, client.SeatRegained, 20*time.Second)
	})
}

func TestPausedSeatEndsWithADecision(t *testing.T) {
	for code, decision := range map[apiv1.Code][2]step{
		apiv1.CodeLeaseEnded:    {goneBecause("lease_ended", "revoked"), nil},
		apiv1.CodePoolNotFound:  {goneBecause("lease_ended", "expired"), problem(404, "pool_not_found")},
		apiv1.CodeContractEnded: {leaseForgotten, problem(409, "contract_ended")},
	} {
		synctest.Test(t, func(t *testing.T) {
			o, s := pausedSeat(t, broken)
			o.respond(decision[0], decision[1])
			mustLose(t, s, time.Minute)
			if !errors.Is(s.Err(), client.ErrLost) || client.CodeOf(s.Err()) != code {
				t.Errorf("lost with %v, want %s", s.Err(), code)
			}
		})
	}
}

// A rebuilt cluster knows neither the token nor the pool until its backup is restored.
func TestPausedSeatOutlastsARebuild(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, s := pausedSeat(t, problem(503, "no_leader"))
		o.everywhere(problem(401, "unauthorized"))
		if e := mustHear(t, s, client.SeatWaiting, 20*time.Second); e.Message != "Do." {
			t.Errorf("the user gets the advice %q", e.Message)
		}
		pass(time.Hour)
		o.respond(leaseForgotten, problem(404, "pool_not_found"))
		mustHear(t, s, client.SeatWaiting, 20*time.Second)
		pass(time.Hour)
		o.set(func() { o.weather = nil })
		mustHear(t, s, client.SeatRegained, 20*time.Second)
	})
}

func TestRejectedProgramIsNotPaused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		s := o.hold(t, c)
		s.PauseInOutage()
		o.everywhere(problem(401, "unauthorized"))
		mustLose(t, s, 28*time.Second)
	})
}

func TestSeatPausesWithoutANetworkAfterSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, slept := o.open(t)
		s := o.hold(t, c)
		s.PauseInOutage()
		o.everywhere(answer(403, "text/html", "<p>"))
		slept.Add(int64(time.Hour))
		pass(55 * time.Second)
		if !s.Held() {
			t.Fatalf("want a minute to find the network, got %v", s.Err())
		}
		mustHear(t, s, client.SeatLapsed, 10*time.Second)
		mustHear(t, s, client.SeatWaiting, time.Second)
		o.set(func() { o.weather = nil })
		mustHear(t, s, client.SeatRegained, 20*time.Second)
	})
}

func TestPausedSeatClosesQuickly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, s := pausedSeat(t, hang)
		start := time.Now()
		if err := s.Close(); err == nil || time.Since(start) > 5*time.Second {
			t.Errorf("got %v after %s, want an error within 5 s", err, time.Since(start))
		}
	})
}
