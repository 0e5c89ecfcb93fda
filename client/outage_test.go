package client_test

import (
	"context"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

func leaderless(w http.ResponseWriter, r *http.Request) bool {
	problem(503, "no_leader")(w, r)
	return true
}

// holdThrough starts a Hold that may queue, and ends the office's outage after some time.
func (o *office) holdThrough(t *testing.T, lasts time.Duration) *client.Seat {
	t.Helper()
	c, _ := o.open(t)
	var told atomic.Bool
	ctx := client.WithOutageHandler(t.Context(), func(error) bool {
		told.Store(true)
		return true
	})
	time.AfterFunc(lasts, func() { o.set(func() { o.weather = nil }) })
	ask := askAnn
	ask.Queue = true
	s, err := c.Hold(ctx, ask)
	if err != nil || !told.Load() {
		t.Fatalf("error %v; the handler was called: %t", err, told.Load())
	}
	t.Cleanup(func() { _ = s.Close() })
	mustHeld(t, s, "after the outage")
	return s
}

func TestHoldStartsInAPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		o.weather = leaderless
		o.holdThrough(t, 5*time.Minute)
	})
}

// E2: a checkout that was applied just before the partition is repeated, and not made a second time. If its lease
// has expired meanwhile, the program gets a new one.
func TestHoldRepeatsAnUnknownCheckout(t *testing.T) {
	for lasts, want := range map[time.Duration]uint64{40 * time.Second: 1, 110 * time.Second: 1, 5 * time.Minute: 2} {
		synctest.Test(t, func(t *testing.T) {
			o := newOffice(2 * time.Minute)
			var applied atomic.Bool
			o.weather = func(w http.ResponseWriter, r *http.Request) bool {
				if !strings.HasSuffix(r.URL.Path, "/checkouts") || applied.Swap(true) {
					return leaderless(w, r)
				}
				o.decide(r)
				broken(w, r)
				return true
			}
			s := o.holdThrough(t, lasts)
			if id := s.Lease().ID; id != want || s.Left() < time.Minute {
				t.Errorf("after %s: lease %d with %s left, want lease %d", lasts, id, s.Left(), want)
			}
		})
	}
}

func TestRequestsThatDontWaitForAnOutage(t *testing.T) {
	for _, x := range []struct {
		weather     func(http.ResponseWriter, *http.Request) bool
		queue, wait bool
	}{{leaderless, false, true}, {leaderless, true, false}, {dead, true, true}} {
		synctest.Test(t, func(t *testing.T) {
			o := newOffice(30 * time.Second)
			o.weather = x.weather
			c, _ := o.open(t)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			ask := askAnn
			ask.Queue = x.queue
			_, err := c.Hold(client.WithOutageHandler(ctx, func(error) bool { return x.wait }), ask)
			code := client.CodeOf(err)
			if ctx.Err() != nil || code != apiv1.CodeNoLeader && code != apiv1.CodeOutcomeUnknown {
				t.Errorf("%+v: got error %v, want no_leader or outcome_unknown before the context ends", x, err)
			}
		})
	}
}

func TestQueuedRequestHearsOfAPartition(t *testing.T) {
	for _, ticketTTL := range []uint32{30, 3600} {
		synctest.Test(t, func(t *testing.T) {
			o := newOffice(time.Minute)
			o.full, o.ticketTTL = true, ticketTTL
			c, _ := o.open(t)
			isolated := func(w http.ResponseWriter, r *http.Request) bool {
				alone(w, r)
				return true
			}
			time.AfterFunc(time.Second, func() { o.set(func() { o.weather = isolated }) })
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			defer cancel()
			begun, heard, ask := time.Now(), time.Hour, askAnn
			ask.Queue = true
			_, err := c.Hold(client.WithOutageHandler(ctx, func(error) bool {
				heard = time.Since(begun)
				return false
			}), ask)
			if heard > 16*time.Second {
				t.Errorf("ticket TTL %d: %v; want the handler to be called after one poll", ticketTTL, err)
			}
		})
	}
}

// A job waits for a node that is too busy for its first handshake, but not for an address that accepts no connection.
func TestHoldWaitsForABusyNode(t *testing.T) {
	for _, accepts := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			dial := func(context.Context, string, string) (net.Conn, error) {
				if !accepts {
					return nil, context.DeadlineExceeded
				}
				conn, silent := net.Pipe()
				t.Cleanup(func() { _ = silent.Close() })
				return conn, nil
			}
			c, err := client.New(client.Options{
				Endpoints:  []string{"https://a.test:7400"},
				HTTPClient: &http.Client{Transport: &http.Transport{DialContext: dial}},
			})
			if err != nil {
				t.Fatal(err)
			}

			wouldWait := false
			ask := askAnn
			ask.Queue = true
			_, err = c.Hold(client.WithOutageHandler(t.Context(), func(error) bool {
				wouldWait = true
				return false
			}), ask)
			if wouldWait != accepts {
				t.Errorf("would wait = %t after %v, want %t", wouldWait, err, accepts)
			}
		})
	}
}
