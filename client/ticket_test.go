package client_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// queued is a Hold call that is waiting, with the tickets that it has reported.
type queued struct {
	told   []string
	seat   chan *client.Seat
	err    error
	cancel context.CancelFunc
}

func (o *office) queue(t *testing.T, c *client.Client) *queued {
	t.Helper()
	o.set(func() { o.full = true })
	ctx, cancel := context.WithCancel(t.Context())
	q := &queued{seat: make(chan *client.Seat, 1), cancel: cancel}
	ask := askAnn
	ask.Queue = true
	go func() {
		s, err := c.Hold(ctx, ask, func(x apiv1.Ticket) {
			o.set(func() {
				q.told = append(q.told, fmt.Sprintf("%d %s %d %d%s", x.ID, x.State, x.Position, x.EstimatedWait, x.Handle))
			})
		})
		q.err = err
		q.seat <- s
	}()
	t.Cleanup(func() {
		cancel()
		// Let Hold finish, even if the test has not waited for it.
		synctest.Wait()
	})
	return q
}

// had waits until Hold returns the seat.
func (q *queued) had(t *testing.T) *client.Seat {
	t.Helper()
	select {
	case s := <-q.seat:
		if q.err != nil {
			t.Fatalf("Hold returned %v, want a seat", q.err)
		}
		t.Cleanup(func() { _ = s.Close() })
		return s
	case <-time.After(10 * time.Minute):
		t.Fatal("no seat")
		return nil
	}
}

// Q1 to Q3: a waiting Hold reports its position, sends no more keep-alives than needed, and claims
// the offer.
func TestHoldWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		q := o.queue(t, c)
		began := time.Now()
		pass(65 * time.Second)
		o.set(func() { o.ahead = 1 })
		pass(time.Second)
		o.set(func() { o.ahead = 0 })
		pass(time.Second)
		o.set(func() { o.offer = true })
		offered := time.Now()
		s := q.had(t)
		if d := time.Since(offered); d > time.Second {
			t.Errorf("the offer was claimed after %s", d)
		}
		told := slices.Compact(slices.Clone(q.told))
		want := []string{"1 waiting 3 80", "1 waiting 2 40", "1 waiting 1 0", "1 offered 0 0"}
		if !slices.Equal(told, want) {
			t.Errorf("told %q, want %q", told, want)
		}
		last := began
		for _, at := range append(o.kept, time.Now()) {
			if gap := at.Sub(last); gap > 15*time.Second {
				t.Errorf("not kept for %s, of 30 s", gap)
			}
			last = at
		}
		if n := len(o.kept); n < 5 || n > 8 {
			t.Errorf("kept %d times in 67 s, want one each 10 s", n)
		}
		pass(time.Minute)
		mustHeld(t, s, "a minute later")
	})
}

// E2: a claim with an unknown outcome is repeated with the same request id. The seat's TTL counts
// from the first attempt.
func TestHoldRepeatsUnknownClaims(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(120 * time.Second)
		c, _ := o.open(t)
		q := o.queue(t, c)
		pass(time.Second)
		o.set(func() {
			o.offer = true
			o.weather = func(w http.ResponseWriter, r *http.Request) bool {
				claims := strings.HasSuffix(r.URL.Path, "/claim")
				if claims {
					o.decide(r)
					broken(w, r)
				}
				return claims
			}
		})
		pass(40 * time.Second)
		o.set(func() { o.weather = nil })
		s := q.had(t)
		if len(o.claims) != 1 || o.lease != 1 || s.Lease().Handle != "secret" {
			t.Errorf("claims %v, lease %d", o.claims, o.lease)
		}
		o.set(func() { o.weather = hanging })
		if left := o.ends.Sub(mustLose(t, s, 3*time.Minute)); left < 12*time.Second {
			t.Errorf("lost %s before its end, want 12 s", left)
		}
	})
}

// Q4: Hold waits out an outage. It queues again if its ticket expired meanwhile or the cluster lost
// it.
func TestHoldWaitsOutOutages(t *testing.T) {
	for name, weather := range map[string]func(http.ResponseWriter, *http.Request) bool{"hanging up": dead, "hanging": hanging} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := newOffice(30 * time.Second)
				c, _ := o.open(t)
				q := o.queue(t, c)
				pass(5 * time.Second)
				o.set(func() { o.weather = weather })
				pass(10 * time.Minute)
				o.set(func() { o.weather, o.ahead = nil, -1 })
				pass(time.Minute)
				if n := get(o, func() uint64 { return o.ticket }); n != 2 {
					t.Fatalf("ticket %d, want the second", n)
				}
				o.set(func() { o.offer = true })
				q.had(t)
				if !slices.Contains(q.told, "2 waiting 3 80") || o.left != 0 && o.left != 1 {
					t.Errorf("told %q, left %d times", q.told, o.left)
				}
			})
		})
	}
}

// K6: waiting needs only the ticket, so a sign-in that ends doesn't cost the ticket its place. A token that is rejected
// for the ticket too ends the wait.
func TestHoldWaitsWithoutSignIn(t *testing.T) {
	rejecting := func(paths ...string) func(http.ResponseWriter, *http.Request) bool {
		return func(w http.ResponseWriter, r *http.Request) bool {
			matches := func(path string) bool { return strings.HasPrefix(r.URL.Path, path) }
			rejected := slices.ContainsFunc(paths, matches)
			if rejected {
				w.Header().Set("Content-Type", "application/problem+json")
				w.WriteHeader(http.StatusUnauthorized)
				fmt.Fprint(w, `{"code":"unauthorized","status":401,"detail":"The token has expired."}`)
			}
			return rejected
		}
	}
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		o.ticketTTL = 10
		o.weather = rejecting("/v1/pools/")
		c, _ := o.open(t)
		last := time.Now()
		q := o.queue(t, c)
		pass(time.Minute)
		o.set(func() { o.weather, o.offer = nil, true })
		q.had(t)
		if o.ticket != 1 {
			t.Errorf("ticket %d, want the first", o.ticket)
		}
		for _, at := range append(o.kept, time.Now()) {
			if gap := at.Sub(last); gap > 5*time.Second {
				t.Errorf("not kept for %s, of 10 s", gap)
			}
			last = at
		}

		o.set(func() { o.weather, o.offer = rejecting("/v1/pools/", "/v1/tickets/"), false })
		q = o.queue(t, c)
		<-q.seat
		if client.CodeOf(q.err) != apiv1.CodeUnauthorized {
			t.Errorf("Hold returned %v, want the rejection", q.err)
		}
	})
}

// Hung nodes don't cost a ticket its place, even with a ticket TTL of only 10 s.
func TestTicketOutlivesNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		o.ticketTTL = 10
		c, _ := o.open(t)
		q := o.queue(t, c)
		for i := range 12 {
			o.set(func() { o.weather = only(hanging, hosts[i%3], hosts[(i+1)%3]) })
			pass(50 * time.Second)
		}
		o.set(func() { o.offer = true })
		q.had(t)
		for i := range len(o.kept) - 1 {
			if gap := o.kept[i+1].Sub(o.kept[i]); gap > 7*time.Second {
				t.Errorf("not kept for %s, of 10 s", gap)
			}
		}
	})
}

// P6: if an offer is withdrawn, Hold goes on waiting and claims the next offer with a new request
// id.
func TestHoldOutlivesAWithdrawnOffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		q := o.queue(t, c)
		pass(time.Second)
		o.set(func() {
			o.offer = true
			o.weather = func(w http.ResponseWriter, r *http.Request) bool {
				if strings.HasSuffix(r.URL.Path, "/claim") {
					o.set(func() { o.offer, o.weather = false, nil })
				}
				return false
			}
		})
		pass(30 * time.Second)
		o.set(func() { o.offer = true })
		q.had(t)
		if o.ticket != 1 || len(o.claims) != 1 {
			t.Errorf("ticket %d, claims %v", o.ticket, o.claims)
		}
	})
}

// A cancelled Hold leaves the queue quickly and returns the cause.
func TestHoldLeavesTheQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		q := o.queue(t, c)
		pass(15 * time.Second)
		q.cancel()
		<-q.seat
		if !errors.Is(q.err, context.Canceled) || o.left != 1 {
			t.Errorf("%v, left %d times", q.err, o.left)
		}
		q = o.queue(t, c)
		pass(15 * time.Second)
		o.set(func() { o.weather = hanging })
		q.cancel()
		began := time.Now()
		<-q.seat
		if !errors.Is(q.err, context.Canceled) || time.Since(began) > 3*time.Second {
			t.Errorf("%v after %s", q.err, time.Since(began))
		}
	})
}

// Q12: a program whose ticket somebody has cancelled doesn't queue again.
func TestHoldStaysOutOfTheQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		q := o.queue(t, c)
		pass(15 * time.Second)
		o.set(func() { o.ahead, o.cancelled = -1, true })
		if seat := <-q.seat; seat != nil || client.CodeOf(q.err) != apiv1.CodeTicketGone {
			t.Errorf("Hold returned %v, want ticket_gone", q.err)
		}
	})
}

// Q5: Await refuses a ticket whose handle is on another client.
func TestAwaitNeedsTheHandle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		_, err := c.Await(t.Context(), apiv1.Ticket{ID: 7, User: "ann", Client: "elsewhere"})
		if e := asError(t, err); e.Code != apiv1.CodeNotTicketHolder || e.Detail != "Ticket 7 of ann was queued from host elsewhere." {
			t.Errorf("Await returned %v, want not_ticket_holder with the ticket's host", err)
		}
	})
}

// Q3: a job far back needs only its ticket. It polls when it is told to, keeps the ticket alive, and gets its offer.
func TestHoldPausesBetweenDeferredPolls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		o.ticketTTL = 45
		polls := 0
		o.weather = func(w http.ResponseWriter, r *http.Request) bool {
			if strings.HasPrefix(r.URL.Path, "/v1/pools/") {
				t.Error("the pool was read")
			}
			if r.Header.Get("Licet-May-Defer") != "true" {
				return false
			}
			var x *apiv1.Ticket
			o.set(func() { x, polls = o.shown(""), polls+1 })
			x.PollAfterMs = 20_000
			created(x)(w, r)
			return true
		}
		c, _ := o.open(t)
		q := o.queue(t, c)
		pass(200 * time.Second)
		o.set(func() {
			if polls < 10 || polls > 12 || len(o.kept) < 13 || len(o.kept) > 14 {
				t.Errorf("%d polls and %d keep-alives in 200 s, want one each 20 s and 15 s", polls, len(o.kept))
			}
			o.offer = true
		})
		q.had(t)
	})
}

// Q3: a raised ticket TTL doesn't put off the keep-alive that the ticket's present end needs.
func TestHoldOutlivesARaisedTicketTTL(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		o.queue(t, c)
		pass(time.Second)
		o.set(func() { o.ticketTTL = 3600 })
		pass(25 * time.Second)
		o.set(func() {
			if len(o.kept) != 1 {
				t.Errorf("%d keep-alives, want 1", len(o.kept))
			}
		})
	})
}
