package client_test

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// K2, K3: a seat renews itself in good time until it is closed.
func TestSeatRenewsItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		s := o.hold(t, c)
		for range 600 {
			pass(time.Second)
			if left := get(o, func() time.Duration { return time.Until(o.ends) }); left < 18*time.Second {
				t.Fatalf("%s left of 30 s", left)
			}
		}
		mustHeld(t, s, "after ten minutes")
		if n := get(o, func() int { return distinct(o.renewals) }); n < 58 || n > 72 {
			t.Errorf("%d renewals in 600 s, want one each 10 s at most a little sooner", n)
		}
		if err := errors.Join(s.Close(), s.Close()); err != nil || !errors.Is(s.Err(), client.ErrReturned) || s.Context().Err() == nil {
			t.Errorf("closed: %v, %v", err, s.Err())
		}
		renewals := len(o.renewals)
		pass(time.Hour)
		if get(o, func() int { return len(o.renewals) }) != renewals || len(o.returned) != 1 {
			t.Errorf("after its return it was renewed, or returned again: %v", o.returned)
		}
	})
}

// However and whenever the network fails, the holder learns of the loss a tenth of the TTL before
// the cluster can lend the seat again.
func TestSeatIsLostInTime(t *testing.T) {
	for name, weather := range map[string]func(http.ResponseWriter, *http.Request) bool{"hangs up": dead, "hangs": hanging} {
		for gone := time.Duration(0); gone < 12*time.Second; gone += 777 * time.Millisecond {
			synctest.Test(t, func(t *testing.T) {
				o := newOffice(10 * time.Second)
				c, _ := o.open(t)
				s := o.hold(t, c)
				pass(gone)
				o.set(func() { o.weather = weather })
				left := o.ends.Sub(mustLose(t, s, 10*time.Second))
				if left < time.Second || left > 1100*time.Millisecond {
					t.Errorf("the network %s after %s: the seat is lost %s before its end, want 1 s", name, gone, left)
				}
				if !errors.Is(s.Err(), client.ErrLost) ||
					!strings.Contains(s.Err().Error(), "was not renewed in time: ") || client.CodeOf(s.Err()) == "" {
					t.Errorf("seat ended with %v, want ErrLost with a code, for a late renewal", s.Err())
				}
				before := time.Now()
				if err := s.Close(); err != nil || time.Since(before) > time.Second {
					t.Errorf("closing what is lost: %v after %s", err, time.Since(before))
				}
			})
		}
	}
}

// The TTL counts from when the renewal was sent, so a late answer does not extend the seat.
func TestSeatCountsFromSending(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		s := o.hold(t, c)
		o.set(func() {
			o.weather = func(w http.ResponseWriter, r *http.Request) bool {
				answer := o.decide(r)
				pass(4 * time.Second)
				answer(w, r)
				return true
			}
		})
		for get(o, func() int { return len(o.renewals) }) < 3 {
			pass(100 * time.Millisecond)
		}
		pass(5 * time.Second)
		o.set(func() { o.weather = hanging })
		if left := o.ends.Sub(mustLose(t, s, 30*time.Second)); left < 3*time.Second {
			t.Errorf("lost %s before its end, want 3 s", left)
		}
	})
}

// A machine that slept for longer than the TTL takes its seat again, although its timers saw no
// time pass.
func TestSeatIsTakenAgainAfterSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, slept := o.open(t)
		s := o.hold(t, c)
		pass(3 * time.Second)
		synctest.Wait()
		slept.Add(int64(15 * time.Second))
		pass(1100 * time.Millisecond)
		mustHeld(t, s, "after a nap")
		if n := get(o, func() int { return len(o.renewals) }); n != 1 {
			t.Errorf("%d renewals right after a nap, want 1", n)
		}
		first := s.Lease().ID
		over := func(weather func(http.ResponseWriter, *http.Request) bool) {
			o.set(func() { o.ends, o.weather = time.Time{}, weather })
			slept.Add(int64(time.Hour))
		}
		over(nil)
		pass(2 * time.Second)
		mustHeld(t, s, "after lunch")
		if s.Lease().ID == first {
			t.Error("the lease that ended is held")
		}
		// The network comes back a while after the machine wakes up.
		over(dead)
		pass(20 * time.Second)
		mustHeld(t, s, "before the network is back")
		o.set(func() { o.weather = nil })
		pass(20 * time.Second)
		mustHeld(t, s, "after the network is back")

		over(func(w http.ResponseWriter, r *http.Request) bool {
			taken := strings.HasSuffix(r.URL.Path, "/checkouts")
			if taken {
				problem(409, "pool_full")(w, r)
			}
			return taken
		})
		mustLose(t, s, 2*time.Second)
		if client.CodeOf(s.Err()) != apiv1.CodePoolFull {
			t.Errorf("lost because of %v", s.Err())
		}
	})
}

// A machine that wakes up without a network gives the seat up after a minute.
func TestSeatIsLostWithoutNetworkAfterSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, slept := o.open(t)
		s := o.hold(t, c)
		o.set(func() { o.weather = dead })
		slept.Add(int64(time.Hour))
		mustLose(t, s, 90*time.Second)
	})
}

// A cancelled checkout leaves no lease or ticket behind, however far the request got.
func TestInterruptedCheckoutLeavesNothing(t *testing.T) {
	for name, queued := range map[string]bool{"a seat": false, "a place in the queue": true} {
		synctest.Test(t, func(t *testing.T) {
			o := newOffice(30 * time.Second)
			c, _ := o.open(t)
			ctx, cancel := context.WithCancel(t.Context())
			o.full = queued
			o.weather = func(w http.ResponseWriter, r *http.Request) bool {
				if !strings.HasSuffix(r.URL.Path, "/checkouts") || ctx.Err() != nil {
					return false
				}
				o.decide(r)
				cancel()
				<-r.Context().Done()
				return true
			}
			if _, err := c.Hold(ctx, askAnn); !errors.Is(err, context.Canceled) {
				t.Errorf("%s: Hold returned %v, want context.Canceled", name, err)
			}
			if given := get(o, func() int { return len(o.returned) + o.left }); given != 1 {
				t.Errorf("%s was given back %d times", name, given)
			}
		})
	}
}

// A node answers just before the caller's deadline, so the context is still alive when the call
// fails. The checkout must still be undone.
func TestLateCheckoutLeavesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		over, _ := ctx.Deadline()
		o.weather = func(w http.ResponseWriter, r *http.Request) bool {
			if !strings.HasSuffix(r.URL.Path, "/checkouts") || !time.Now().Before(over) {
				return false
			}
			o.decide(r)
			problem(503, "outcome_unknown")(w, r)
			return true
		}
		if _, err := c.Hold(ctx, askAnn); client.CodeOf(err) != apiv1.CodeOutcomeUnknown {
			t.Error(err)
		}
		if given := get(o, func() int { return len(o.returned) }); given != 1 {
			t.Errorf("the seat was given back %d times", given)
		}
	})
}

// A cancelled claim leaves no lease behind either.
func TestInterruptedClaimLeavesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		ctx, cancel := context.WithCancel(t.Context())
		o.full = true
		o.weather = func(w http.ResponseWriter, r *http.Request) bool {
			if !strings.HasSuffix(r.URL.Path, "/claim") || ctx.Err() != nil {
				return false
			}
			o.decide(r)
			cancel()
			<-r.Context().Done()
			return true
		}
		go func() {
			pass(time.Second)
			o.set(func() { o.offer, o.ahead = true, 0 })
		}()
		if _, err := c.Hold(ctx, askAnn); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		if claimed, returned := len(o.claims), len(o.returned); claimed != 1 || returned != 1 {
			t.Errorf("%d seats were claimed, and %d returned", claimed, returned)
		}
	})
}

// E2: a renewal with an unknown outcome is repeated with the same request id. Its TTL counts from
// the first attempt.
func TestSeatRepeatsUnknownRenewals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(120 * time.Second)
		c, _ := o.open(t)
		s := o.hold(t, c)
		var keys []string
		o.set(func() {
			o.weather = func(w http.ResponseWriter, r *http.Request) bool {
				o.decide(r)
				o.set(func() { keys = append(keys, r.Header.Get("Idempotency-Key")) })
				broken(w, r)
				return true
			}
		})
		pass(90 * time.Second)
		o.set(func() { o.weather = nil })
		pass(5 * time.Second)
		mustHeld(t, s, "after fifty seconds without an answer")
		o.set(func() {
			if len(keys) < 10 || distinct(keys) != 1 || distinct(o.renewals) != 2 {
				t.Errorf("%d attempts with %d request ids, then %d renewals were carried out", len(keys),
					distinct(keys), distinct(o.renewals))
			}
		})
		// The retry returned the outcome of an old renewal, so a new renewal followed at once.
		if left := time.Until(o.ends); left < 110*time.Second {
			t.Errorf("%s left", left)
		}
	})
}

// K2: if the lease has ended, the next renewal loses the seat with the cluster's own error.
func TestSeatThatEndedIsLost(t *testing.T) {
	for _, code := range []string{"lease_ended", "lease_not_found", "not_holder"} {
		synctest.Test(t, func(t *testing.T) {
			o := newOffice(30 * time.Second)
			c, _ := o.open(t)
			s := o.hold(t, c)
			o.set(func() {
				o.weather = func(w http.ResponseWriter, r *http.Request) bool {
					problem(410, code)(w, r)
					return true
				}
			})
			mustLose(t, s, 10*time.Second)
			if !errors.Is(s.Err(), client.ErrLost) || client.CodeOf(s.Err()) != apiv1.Code(code) ||
				!errors.Is(context.Cause(s.Context()), client.ErrLost) {
				t.Errorf("seat ended with %v, want ErrLost with code %s, also in its context", s.Err(), code)
			}
			if err := s.Close(); err != nil || len(o.returned) > 0 {
				t.Errorf("closing: %v, returned %v", err, o.returned)
			}
		})
	}
}

// A refusal that is not about the lease may be temporary, so the seat retries the renewal with a
// new request id.
func TestSeatOutlivesARefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(60 * time.Second)
		c, _ := o.open(t)
		s := o.hold(t, c)
		var keys []string
		o.set(func() {
			o.weather = func(w http.ResponseWriter, r *http.Request) bool {
				o.set(func() { keys = append(keys, r.Header.Get("Idempotency-Key")) })
				problem(401, "unauthorized")(w, r)
				return true
			}
		})
		pass(40 * time.Second)
		mustHeld(t, s, "while its token is refused")
		o.set(func() { o.weather = nil })
		pass(60 * time.Second)
		mustHeld(t, s, "after its token is good again")
		if len(keys) < 5 || distinct(keys) != len(keys) || len(keys) > 40 {
			t.Errorf("%d attempts with %d request ids", len(keys), distinct(keys))
		}
		o.set(func() {
			o.weather = func(w http.ResponseWriter, r *http.Request) bool {
				problem(401, "unauthorized")(w, r)
				return true
			}
		})
		mustLose(t, s, time.Minute)
		if client.CodeOf(s.Err()) != apiv1.CodeUnauthorized {
			t.Errorf("seat ended with %v, want unauthorized", s.Err())
		}
	})
}

// The holder does not notice when a node is down or hangs.
func TestSeatOutlivesNodes(t *testing.T) {
	for name, bad := range map[string]func(http.ResponseWriter, *http.Request) bool{"down": dead, "hanging": hanging} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := newOffice(10 * time.Second)
				c, _ := o.open(t)
				s := o.hold(t, c)
				for i := range 12 {
					o.set(func() { o.weather = only(bad, hosts[i%3], hosts[(i+1)%3]) })
					pass(20 * time.Second)
					mustHeld(t, s, "with two nodes of three "+name)
				}
				if err := s.Close(); err != nil || len(o.returned) != 1 {
					t.Errorf("Close returned %v after check-ins %v, want no error and one check-in", err, o.returned)
				}
			})
		})
	}
}

// T1: a seat or project connection ends with its context, even if nobody closes it.
func TestSeatEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		ctx, cancel := context.WithCancelCause(t.Context())
		ask := askAnn
		ask.Project = "bridge"
		s, err := c.Hold(client.WithRequestID(ctx, "mine"), ask)
		if err != nil {
			t.Fatal(err)
		}
		pass(21 * time.Second) // renewals come every 7.5 to 10 s, so there are two
		why := errors.New("the document was closed")
		cancel(why)
		if n := get(o, func() int { return len(o.returned) }); n != 1 {
			t.Fatalf("%d returns", n)
		}
		err = s.Close()
		if err != nil || !errors.Is(s.Err(), why) || len(o.returned) != 1 || o.outcomes["mine"] == nil || distinct(o.renewals) != 2 {
			t.Errorf("%v, %v, returned %v, renewed %v", err, s.Err(), o.returned, o.renewals)
		}
	})
}

// Without a network, Close times out and reports an unknown outcome.
func TestSeatIsClosedWithoutANetwork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(300 * time.Second)
		c, _ := o.open(t)
		s := o.hold(t, c)
		o.set(func() { o.weather = hanging })
		// A renewal is now in flight. Close must not wait for it.
		pass(101 * time.Second)
		began := time.Now()
		var all sync.WaitGroup
		for range 3 {
			all.Go(func() {
				if err := s.Close(); client.CodeOf(err) != apiv1.CodeOutcomeUnknown || time.Since(began) > client.DefaultTimeout {
					t.Errorf("%v after %s", err, time.Since(began))
				}
			})
		}
		all.Wait()
	})
}

func TestHoldRefuses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		borrow := askAnn
		borrow.BorrowDays = 3
		if _, err := c.Hold(t.Context(), borrow); client.CodeOf(err) != apiv1.CodeBadRequest {
			t.Errorf("a borrow: %v", err)
		}
		if _, err := c.Hold(client.WithDryRun(t.Context()), askAnn); client.CodeOf(err) != apiv1.CodeBadRequest {
			t.Errorf("a dry run: %v", err)
		}
		o.weather = func(w http.ResponseWriter, r *http.Request) bool {
			fine(`{}`)(w, r)
			return true
		}
		if _, err := c.Hold(t.Context(), askAnn); client.CodeOf(err) != client.CodeBadAnswer {
			t.Errorf("an answer without a lease: %v", err)
		}
		o.weather = func(w http.ResponseWriter, r *http.Request) bool {
			problem(409, "pool_full")(w, r)
			return true
		}
		if _, err := c.Hold(t.Context(), askAnn); client.CodeOf(err) != apiv1.CodePoolFull {
			t.Errorf("a denial: %v", err)
		}
	})
}

func TestClocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin, set := time.Now(), time.Duration(0)
		steady := func() time.Duration { return time.Since(begin) }
		now := client.Guarded(steady, func() time.Time { return time.Now().Add(set) })
		for _, tt := range []struct {
			name           string
			sleep, set, by time.Duration
		}{
			{"both go on", time.Minute, 0, time.Minute},
			{"the machine slept", time.Minute, time.Hour, time.Hour + time.Minute},
			{"the wall clock was set back", time.Minute, -2 * time.Hour, time.Minute},
			{"and goes on from there", time.Minute, 0, time.Minute},
		} {
			before := now()
			set += tt.set
			pass(tt.sleep)
			if got := now() - before; got != tt.by {
				t.Errorf("%s: %s passed, want %s", tt.name, got, tt.by)
			}
		}
	})
	// The machine's real clock advances by itself.
	own := client.NewClock()
	for first := own(); own() == first; {
		runtime.Gosched()
	}
}

// K2: a renewal may wait while the seat has time to spare, and the wait is not taken for a dead node.
func TestSeatLetsRenewalsWait(t *testing.T) {
	for name, x := range map[string]struct {
		ttl, nap time.Duration
		// fails is how many attempts fail. want says which attempts may wait.
		fails int
		want  string
	}{
		"on time":          {ttl: 300 * time.Second, want: "true true true"},
		"with a short TTL": {ttl: 17 * time.Second, want: "no no no"},
		"after a failure":  {ttl: 300 * time.Second, fails: 1, want: "true no true"},
		"late":             {ttl: 300 * time.Second, nap: 260 * time.Second, want: "no true true"},
	} {
		synctest.Test(t, func(t *testing.T) {
			o := newOffice(x.ttl)
			c, slept := o.open(t)
			s := o.hold(t, c)
			var said []string
			o.set(func() {
				o.weather = func(w http.ResponseWriter, r *http.Request) bool {
					if !strings.HasSuffix(r.URL.Path, "/renew") {
						if r.URL.Path == "/healthz" {
							t.Errorf("%s: the client checked whether the node is alive", name)
						}
						return false
					}
					mayWait := r.Header.Get("Licet-May-Wait")
					if n := get(o, func() int { said = append(said, cmp.Or(mayWait, "no")); return len(said) }); n <= x.fails {
						problem(503, "overloaded")(w, r)
						return true
					}
					if mayWait != "" {
						pass(time.Second)
					}
					return false
				}
			})
			synctest.Wait()
			slept.Add(int64(x.nap))
			pass(2 * x.ttl)
			mustHeld(t, s, name)
			if got := get(o, func() string { return strings.Join(said[:3], " ") }); got != x.want {
				t.Errorf("%s: may wait: %s, want %s", name, got, x.want)
			}
			for get(o, func() bool { return len(said) != len(o.renewals)+x.fails }) {
				pass(100 * time.Millisecond)
			}
		})
	}
}

// U1, C8: a seat has the values that the last renewal after its move has brought.
func TestSeatTakesTheValuesOfItsNewContract(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t, map[string][]step{"a:1": {
			fine(`{"lease":{"id":7,"ttl":300,"handle":"h","values":{"edition":"pro"}}}`),
			fine(`{"lease":7,"ttl":300,"values":{"edition":"lite"}}`), fine(`{"lease":7,"ttl":300,"values":{}}`), fine(`{"lease":7}`),
		}})
		c, start := n.client(t, client.Options{}, "a:1"), time.Now()
		c.SetClock(func() time.Duration { return time.Since(start) })
		s, err := c.Hold(t.Context(), apiv1.Checkout{Pool: "lab", Product: "editor", User: "ann", Client: "ws"})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		for _, want := range []string{"pro", "lite", ""} {
			if got := s.Values(); got["edition"] != want || (got == nil) != (want == "") {
				t.Errorf("%v instead of the edition %q", got, want)
			}
			if want != "" {
				pass(101 * time.Second)
			}
		}
	})
}
