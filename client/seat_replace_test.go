package client_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// goneBecause is the response for a lease or ticket that has ended with a cause.
func goneBecause(code, cause string) step {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusGone)
		_, _ = fmt.Fprintf(w, `{"code":%q,"facts":{"cause":%q}}`, code, cause)
	}
}

var leaseForgotten = goneBecause("lease_ended", "forgotten")

// respond overrides the responses to the renewals of lease 1, and to checkouts unless that step is nil.
func (o *office) respond(renewal, checkout step) {
	o.set(func() {
		o.weather = func(w http.ResponseWriter, r *http.Request) bool {
			switch {
			case strings.HasSuffix(r.URL.Path, "/1/renew"):
				renewal(w, r)
			case strings.HasSuffix(r.URL.Path, "/checkouts") && checkout != nil:
				checkout(w, r)
			default:
				return false
			}
			return true
		}
	})
}

// K14: a Seat checks out again only if nobody has ended its lease, and never outlasts the time that it was granted.
func TestSeatAfterARestore(t *testing.T) {
	const renewal, granted = 10 * time.Second, 27 * time.Second
	for name, x := range map[string]struct {
		renewal, checkout step
		lostBy            time.Duration
		code              apiv1.Code
	}{
		"forgotten":        {renewal: leaseForgotten},
		"a new cluster":    {renewal: problem(404, "lease_not_found")},
		"an outdated disk": {renewal: problem(403, "not_holder")},
		"revoked":          {goneBecause("lease_ended", "revoked"), nil, renewal, apiv1.CodeLeaseEnded},
		"checked in":       {problem(410, "lease_ended"), nil, renewal, apiv1.CodeLeaseEnded},
		"seat taken":       {leaseForgotten, problem(409, "pool_full"), renewal, apiv1.CodePoolFull},
		"pool missing":     {leaseForgotten, problem(404, "pool_not_found"), granted, apiv1.CodePoolNotFound},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := newOffice(30 * time.Second)
				c, _ := o.open(t)
				s := o.hold(t, c)
				o.respond(x.renewal, x.checkout)
				if x.lostBy == 0 {
					pass(time.Hour)
					if !s.Held() || s.Lease().ID != 2 || len(s.Events()) != 0 {
						t.Errorf("lease %d, %d events, %v; want lease 2 without a pause",
							s.Lease().ID, len(s.Events()), s.Err())
					}
					return
				}
				pass(x.lostBy - 3*time.Second)
				mustHeld(t, s, "before its time")
				mustLose(t, s, 3*time.Second+time.Millisecond)
				if client.CodeOf(s.Err()) != x.code {
					t.Errorf("lost with %v; want %s", s.Err(), x.code)
				}
			})
		})
	}
}

// E2: lost responses to the new checkout take no second seat.
func TestForgottenLeaseIsReplacedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(300 * time.Second)
		c, _ := o.open(t)
		s := o.hold(t, c)
		o.respond(leaseForgotten, func(w http.ResponseWriter, r *http.Request) {
			o.decide(r)
			broken(w, r)
		})
		pass(200 * time.Second)
		o.respond(leaseForgotten, nil)
		pass(time.Hour)
		if !s.Held() || s.Lease().ID != 2 {
			t.Errorf("lease %d, %v; want to hold lease 2", s.Lease().ID, s.Err())
		}
	})
}

// K14: a program that can pause waits if its seat has gone to somebody else, or its sign-in can't be checked in time.
func TestSeatWaitsAfterARestore(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it keeps a seat for a long time")
	}
	for pausedBy, checkout := range map[time.Duration]step{
		101 * time.Second: problem(409, "pool_full"),
		271 * time.Second: problem(503, "not_ready"),
	} {
		synctest.Test(t, func(t *testing.T) {
			o := newOffice(300 * time.Second)
			c, _ := o.open(t)
			s := o.hold(t, c)
			s.WaitAfterSleep()
			s.Events()
			o.respond(leaseForgotten, checkout)
			pass(pausedBy)
			if s.Held() || s.Left() != 0 {
				t.Errorf("held %t for %s; want a pause", s.Held(), s.Left())
			}
			pass(time.Hour)
			o.respond(leaseForgotten, nil)
			pass(time.Minute)
			if !s.Held() {
				t.Errorf("want the seat back, got %v", s.Err())
			}
		})
	}
}

// K8: a program that named no pool continues in another one when its license ends.
func TestSeatFollowsItsLicenseToAnotherPool(t *testing.T) {
	for want, checkout := range map[apiv1.Code]step{"": nil, apiv1.CodeLeaseEnded: problem(404, "no_pool")} {
		synctest.Test(t, func(t *testing.T) {
			o := newOffice(30 * time.Second)
			c, _ := o.open(t)
			s, err := c.Hold(t.Context(), apiv1.Checkout{Product: "cad", User: "ann", Client: "ws"})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			o.respond(goneBecause("lease_ended", "license_ended"), checkout)
			pass(11 * time.Second)
			if s.Held() != (want == "") || client.CodeOf(s.Err()) != want {
				t.Errorf("held %t, %v; want the code %q", s.Held(), s.Err(), want)
			}
		})
	}
}

// K6: a paused program waits for its user to sign in again.
func TestSeatWaitsForASignInAfterSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		o.reauthenticate = func(context.Context) error { return nil }
		c, slept := o.open(t)
		s := o.hold(t, c)
		s.WaitAfterSleep()
		o.respond(problem(410, "lease_ended"), problem(401, "unauthorized"))
		slept.Add(int64(12 * time.Hour))
		mustHear(t, s, client.SeatLapsed, 2*time.Second)
		mustHear(t, s, client.SeatWaiting, time.Second)
		pass(time.Hour)
		o.respond(problem(410, "lease_ended"), nil)
		mustHear(t, s, client.SeatRegained, 11*time.Second)
	})
}
