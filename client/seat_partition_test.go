package client_test

import (
	"bytes"
	"errors"
	"fmt"
	"log"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// lyon is the node at the desktop's own site. It is the last in the client's list.
const lyon = "c:1"

// company is three nodes with a pool that rides out four hours. The others are 20 ms away.
type company struct {
	sync.Mutex
	// anchor is the node that committed the last renewal, and ends is the end that it committed.
	anchor string
	ends   time.Time
	// cut is true while lyon has no leader. beyond is then what the desktop gets of the others.
	cut    bool
	beyond step
	// slow makes lyon blame slow nodes for its extensions.
	slow bool
}

var alone = answer(503, "application/problem+json",
	`{"code":"no_leader","detail":"Lyon is alone.","next":"Wait.","facts":{"alone_seconds":12}}`, "Retry-After", "1")

func (x *company) serve(w http.ResponseWriter, r *http.Request) {
	node := w.Header().Get("Licet-Node")
	if node != lyon {
		pass(20 * time.Millisecond)
	}
	x.decide(node, r)(w, r)
}

func (x *company) decide(node string, r *http.Request) step {
	x.Lock()
	defer x.Unlock()
	renews, left := strings.HasSuffix(r.URL.Path, "/renew"), time.Until(x.ends.Add(4*time.Hour))/time.Second
	switch {
	case x.cut && node != lyon && x.beyond != nil:
		return x.beyond
	case r.URL.Path == "/healthz":
		return fine("{}")
	case x.cut && node == lyon && renews && x.anchor == lyon && left > 0:
		return created(apiv1.Renewed{
			Lease: 7, TTL: uint32(min(left, 300)), CutOff: "lyon", RideFor: uint32(left), Slow: x.slow,
		})
	case x.cut && node == lyon:
		return alone
	case r.Header.Get("Licet-Ride-Out") != "true":
		return fine(seatBack)
	}
	x.anchor, x.ends = node, time.Now().Add(300*time.Second)
	if renews {
		return created(apiv1.Renewed{Lease: 7, TTL: 300, Anchor: node})
	}
	return created(apiv1.CheckoutDone{Lease: &apiv1.Lease{ID: 7, TTL: 300, Handle: "h", Anchor: node}})
}

// line cuts or heals the line, and returns the bound.
func (x *company) line(cut bool, beyond step) time.Time {
	synctest.Wait()
	x.Lock()
	defer x.Unlock()
	x.cut, x.beyond = cut, beyond
	return x.ends.Add(4 * time.Hour)
}

// workAtLyon holds a seat for five seconds.
func workAtLyon(t *testing.T) (*company, *client.Seat) {
	t.Helper()
	x := new(company)
	n := newNetwork(t, map[string][]step{"a:1": {x.serve}, "b:1": {x.serve}, lyon: {x.serve}})
	c, start := n.client(t, client.Options{}, hosts...), time.Now()
	c.SetClock(func() time.Duration { return time.Since(start) })
	s, err := c.Hold(t.Context(), askAnn)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	pass(5 * time.Second)
	return x, s
}

// mustBeTold fails unless exactly these events have come since the last call.
func mustBeTold(t *testing.T, s *client.Seat, kinds ...client.SeatEventKind) (events []client.SeatEvent) {
	t.Helper()
	for synctest.Wait(); len(s.Events()) > 0; {
		events = append(events, <-s.Events())
	}
	if !slices.EqualFunc(events, kinds, func(e client.SeatEvent, k client.SeatEventKind) bool { return e.Kind == k }) {
		t.Fatalf("heard %+v, want the kinds %v", events, kinds)
	}
	return events
}

// S1, S2: the seat finds the node of its site, though another gave it, and rides out a cut there.
func TestSeatRidesOutACut(t *testing.T) {
	for name, beyond := range map[string]step{
		"the line is down": hang, "the others are down": broken, "no majority": problem(503, "no_leader"),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				x, s := workAtLyon(t)
				mustBeTold(t, s)
				bound := x.line(true, beyond)
				pass(3 * time.Hour)
				mustHeld(t, s, "after three hours")
				e := mustBeTold(t, s, client.SeatCutOff)[0]
				if !strings.HasSuffix(e.Message, "you can work until "+bound.Add(-30*time.Second).Format("15:04.")) {
					t.Errorf("the bound is %s: %s", bound, e.Message)
				}
				if early := bound.Sub(s.CutUntil()); early < 0 || early > time.Minute {
					t.Errorf("it says that it ends %s before the bound", early)
				}
				x.line(false, nil)
				pass(2 * time.Minute)
				mustBeTold(t, s, client.SeatAllWell)
				if !s.CutUntil().IsZero() {
					t.Errorf("still cut off until %s", s.CutUntil())
				}
			})
		})
	}
}

func TestSeatWarnsBeforeTheBound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x, s := workAtLyon(t)
		mustBeTold(t, s)
		bound := x.line(true, broken)
		pass(time.Until(bound) - 14*time.Minute)
		mustBeTold(t, s, client.SeatCutOff, client.SeatEnding)
		promised := s.CutUntil()
		if lost := mustLose(t, s, time.Hour); lost.Before(promised) || !lost.Before(bound) {
			t.Errorf("lost at %s; it was promised until %s, and the bound is %s", lost, promised, bound)
		}
		mustBeTold(t, s)
		if !errors.Is(s.Err(), client.ErrLost) ||
			!strings.Contains(s.Err().Error(), "outage at site lyon has lasted too long") {
			t.Errorf("seat ended with %v, want ErrLost because the outage at lyon lasted too long", s.Err())
		}
	})
}

func TestNobodyHearsOfWhatDoesNoHarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x, s := workAtLyon(t)
		mustBeTold(t, s)
		// Elections of three seconds, some of which meet a renewal.
		for range 100 {
			x.line(true, problem(503, "no_leader"))
			pass(3 * time.Second)
			x.line(false, nil)
			pass(7 * time.Second)
		}
		mustBeTold(t, s)
		// The desktop still reaches the majority.
		x.line(true, nil)
		pass(5 * time.Hour)
		mustHeld(t, s, "beyond the bound")
		mustBeTold(t, s)
	})
}

// S3: an isolated node remains a home node only while its extension runs, so a longer renewal by the quorum must not
// postpone the next visit to it.
func TestSeatReturnsHomeWithinTheExtension(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x, _ := workAtLyon(t)
		x.line(true, created(apiv1.Renewed{Lease: 7, TTL: 3600, Anchor: "a:1"}))
		pass(100 * time.Second)

		healed := time.Now()
		x.line(false, nil)
		pass(100 * time.Second)

		if renewed := x.line(false, nil).Add(-4*time.Hour - 300*time.Second); renewed.Before(healed) {
			t.Errorf("the last renewal through lyon was at %s, before the partition ended at %s", renewed, healed)
		}
	})
}

// A program that follows no events still tells its user, also in a pool that rides out nothing.
func TestFailingRenewalsAreLogged(t *testing.T) {
	var said bytes.Buffer
	defer log.SetOutput(log.Writer())
	log.SetOutput(&said)
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(300 * time.Second)
		c, _ := o.open(t)
		s := o.hold(t, c)
		o.set(func() { o.weather = dead })
		lost := mustLose(t, s, time.Hour)
		e := mustBeTold(t, s, client.SeatEnding)[0]
		if e.Left < time.Minute || !strings.HasSuffix(said.String(), lost.Format("only until 15:04:05.\n")) {
			t.Errorf("lost at %s, after %+v and %q", lost, e, said.String())
		}
	})
}

// C6: an extension counts only with its proof.
func TestExtensionsAreProven(t *testing.T) {
	const extension = `{"lease":7,"ttl":300,"cut_off":"lyon","ride_for":14400}`
	for _, vendor := range []byte{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			n := newNetwork(t, map[string][]step{
				"a:1": {newChain(1).answers(t, seatOf("editor")), func(w http.ResponseWriter, r *http.Request) {
					if strings.HasSuffix(r.URL.Path, "/return") {
						fine(seatBack)(w, r)
						return
					}
					newChain(vendor).answers(t, extension)(w, r)
				}},
			})
			c, start := n.client(t, client.Options{VendorKeys: vendorPEM(t)}, "a:1"), time.Now()
			c.SetClock(func() time.Duration { return time.Since(start) })
			s, err := c.Hold(t.Context(), deskAsk)
			if err != nil {
				t.Fatal(err)
			}
			s.Events()
			pass(6 * time.Minute)
			if s.Held() != (vendor == 1) || s.CutUntil().IsZero() == s.Held() {
				t.Errorf("with the proof of vendor %d: %v", vendor, s.Err())
			}
			_ = s.Close()
		})
	}
}

func TestCheckoutAtACutOffSiteIsRefusedAtOnce(t *testing.T) {
	five := []string{"a:1", "b:1", "c:1", "d:1", "e:1"}
	for at := range five {
		for name, beyond := range map[string]step{"hang": hang, "refuse": refused} {
			t.Run(fmt.Sprint(at, name), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					script := map[string][]step{}
					for _, host := range five {
						script[host] = []step{beyond}
					}
					script[five[at]] = []step{alone}
					c, begun := newNetwork(t, script).client(t, client.Options{}, five...), time.Now()
					_, err := c.Hold(t.Context(), askAnn)
					// E2: a node that took the request and then hung may have carried it out.
					want := apiv1.CodeNoLeader
					if at > 0 && name == "hang" {
						want = apiv1.CodeOutcomeUnknown
					}
					took := time.Since(begun)
					if took > 1500*time.Millisecond || client.CodeOf(err) != want ||
						!strings.Contains(err.Error(), "Lyon is alone.") {
						t.Errorf("after %s: %v", took, err)
					}
				})
			})
		}
	}
}

func TestCheckoutWaitsForAnElectionBeyondTheCut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		electing := problem(503, "no_leader", "Retry-After", "1")
		n := newNetwork(
			t,
			map[string][]step{"a:1": {alone}, "b:1": {electing, electing, electing, fine(seatOf("editor"))}},
		)
		if _, err := n.client(t, client.Options{}, "a:1", "b:1").Checkout(t.Context(), deskAsk); err != nil {
			t.Error(err)
		}
		// Only a Seat knows what to do with an anchor.
		if header := n.seen()[0].header.Get("Licet-Ride-Out"); header != "" {
			t.Errorf("Licet-Ride-Out: %s", header)
		}
	})
}

// S2: the user isn't told of a network outage if the nodes are only slow.
func TestSlowClusterIsNoNetworkOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x, s := workAtLyon(t)
		x.Lock()
		x.slow = true
		x.Unlock()
		x.line(true, hang)
		pass(4 * time.Hour)
		for _, e := range mustBeTold(t, s, client.SeatCutOff, client.SeatEnding) {
			if !strings.Contains(e.Message, "problem") || strings.Contains(e.Message, "network") {
				t.Errorf("the user is told: %s", e.Message)
			}
		}
	})
}
