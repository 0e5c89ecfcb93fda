package api_test

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
)

func pollOf(x apiv1.Ticket, seconds int) request {
	path := fmt.Sprintf("/v1/tickets/%d?wait=%d", x.ID, seconds)
	return request{method: "GET", path: path}.with("Licet-May-Defer", "true")
}

// newLongQueue fills a pool with a lease of bob and one of cid, and returns the last of ann's 40 tickets.
func newLongQueue(t *testing.T, settings string) (f *fixture, last apiv1.Ticket) {
	t.Helper()
	f = newSeatsFixture(t)
	f.pool(`{"name":"farm","contract":"acme","size":2,"queue_limit":99,"ttl_default":70,` + settings + `}`)
	f.take("farm", "cad", "bob", "").want(201)
	f.take("farm", "cad", "cid", "").want(201)
	for range 40 {
		last = ticket(f.take("farm", "cad", "ann", `,"queue":true`).want(202))
	}
	return f, last
}

// Q3: the last open requests go to the tickets that could be next, wherever they are in the queue.
func TestPollsFarBackAreDeferred(t *testing.T) {
	const cad = `"products":{"cad":{}}`
	for _, x := range []struct {
		settings, product, more string
		position                uint64
		deferred                bool
	}{
		{cad, "cad", "", 41, true},
		{cad + `,"limits":[{"name":"l","each":"person","seats":1}]`, "cad", "", 41, false},
		{cad + `,"limits":[{"name":"l","each":"machine","seats":1}]`, "cad", "", 41, false},
		{cad + `,"limits":[{"name":"l","users":["ann@acme.example"],"seats":1}]`, "cad", "", 41, false},
		{cad + `,"max_head_start":600`, "cad", `,"head_start":600`, 1, false},
		{`"products":{"cad":{"reservations":[{"name":"r","seats":1,"users":["bob@acme.example"]}]}}`, "cad", "", 41, false},
		{`"products":{"cad":{},"team":{}}`, "team", `,"project":"p"`, 1, false},
	} {
		inBubble(t, func(t *testing.T) {
			f, ann := newLongQueue(t, x.settings)
			bob := ticket(f.take("farm", x.product, "bob", `,"queue":true`+x.more).want(202))
			if bob.ProductPosition != x.position || bob.TicketTTL != 120 || bob.TTLDefault != 70 {
				t.Errorf("%+v: ticket = %+v, want that position, and the pool's times", x, bob)
			}

			t.Cleanup(api.FillWaiters(f.handler, api.DefaultMaxWaitsPerCaller-35, func(int) (string, string) {
				return "operator", "198.51.100.7:1"
			}))
			for polled, want := range map[apiv1.Ticket]bool{ann: true, bob: x.deferred} {
				began := time.Now()
				got := into[apiv1.Ticket](f.do(pollOf(polled, 1)).want(200))
				if (got.PollAfterMs > 0) != want || (time.Since(began) == 0) != want {
					t.Errorf("%+v: got %+v after %s, want deferred = %t", x, got, time.Since(began), want)
				}
			}
		})
	}
}

// Q3: an offer wakes its request at once, long before the request would check its position.
func TestOfferWakesATicketFarBack(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, _ := newLongQueue(t, `"products":{"cad":{"reservations":[{"name":"r","seats":1,"users":["bob@acme.example"]}]}}`)
		bob := ticket(f.take("farm", "cad", "bob", `,"queue":true`).want(202))
		answer := make(chan string, 1)
		go func() {
			w := httptest.NewRecorder()
			f.handler.ServeHTTP(w, pollOf(bob, 30).http(t.Context()))
			answer <- w.Body.String()
		}()
		soon()

		began := time.Now()
		f.do(request{method: "DELETE", path: "/v1/leases/1"}).want(200)
		if got := <-answer; !strings.Contains(got, "offered") || time.Since(began) > time.Second/2 {
			t.Errorf("got %s after %s, want an offer at once", got, time.Since(began))
		}
	})
}

// A stream never reads the entries that its filter isn't about, and gets the others without waiting for a heartbeat.
func TestEntriesWakeOnlyTheirStreams(t *testing.T) {
	for _, filter := range []string{
		"pool=one", "user=Zoe@acme.example", "kind=checkout", "outcome=refused", "outcome=pool_full",
	} {
		inBubble(t, func(t *testing.T) {
			f, _, two, _ := newQueueFixture(t)
			w := f.wire()
			x := w.follow(t, events("?"+filter))
			w.follow(t, events(fmt.Sprint("?ticket=", two.ID)))
			w.follow(t, events("?actor=nobody"))
			soon()
			for i := range 3 {
				f.token(fmt.Sprintf(`"name":"t%d","role":"auditor"`, i))
				pass(6 * time.Second)
			}

			body := `{"pool":"one","product":"cad","user":"zoe@acme.example","client":"ws"}`
			f.do(request{method: "POST", path: "/v1/checkouts", body: body}).want(409)
			soon()
			if sent, read := len(x.events()), f.node.rowsRead.Load(); sent != 1 || read != 1 {
				t.Errorf("%s: %d entries were sent and %d read, want 1 of each", filter, sent, read)
			}
		})
	}
}
