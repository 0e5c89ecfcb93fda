package api_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
)

// wire is a listener with unbuffered in-memory connections. Tests can use virtual time with it, and
// a slow reader blocks the server immediately.
type wire chan net.Conn

func (w wire) Accept() (net.Conn, error) {
	if c, ok := <-w; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (w wire) Close() error { close(w); return nil }
func (wire) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)} }

func (f *fixture) wire() wire {
	w, server := make(wire), api.NewServer(f.handler, api.Timeouts{}, nil)
	go func() { _ = server.Serve(w) }()
	f.t.Cleanup(func() { _ = server.Close() })
	return w
}

// reader is the client of one event stream.
type reader struct {
	t      *testing.T
	conn   net.Conn
	answer *http.Response

	mu   sync.Mutex
	text strings.Builder
	// end is the error that ended the stream, or nil while it is open.
	end error
}

// follow opens a stream and returns once it has started. It keeps reading in the background.
func (w wire) follow(t *testing.T, r request) *reader {
	t.Helper()
	x := w.ask(t, r)
	go x.read()
	return x
}

func (x *reader) read() {
	lines := bufio.NewReader(x.answer.Body)
	for {
		line, err := lines.ReadString('\n')
		x.mu.Lock()
		x.text.WriteString(line)
		x.end = err
		x.mu.Unlock()
		if err != nil {
			return
		}
	}
}

// ask is like follow, but doesn't keep reading.
func (w wire) ask(t *testing.T, r request) *reader {
	t.Helper()
	here, there := net.Pipe()
	w <- there
	x := &reader{t: t, conn: here}
	t.Cleanup(func() { _ = here.Close() })
	err := r.http(t.Context()).Write(here)
	if err == nil {
		x.answer, err = http.ReadResponse(bufio.NewReaderSize(here, 16), nil) //nolint:bodyclose // its connection is closed
	}
	if err != nil || x.answer.StatusCode != 200 || x.answer.Header.Get("Content-Type") != "text/event-stream" {
		t.Fatalf("error and response = %v, %+v, want status 200 with text/event-stream", err, x.answer)
	}
	return x
}

func events(query string) request { return request{method: "GET", path: "/v1/events" + query} }

// got waits until the stream is idle and returns the text received.
func (x *reader) got() (text string, end error) {
	synctest.Wait()
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.text.String(), x.end
}

// events returns the events received.
func (x *reader) events() (list []apiv1.AuditRow) {
	x.t.Helper()
	text, _ := x.got()
	for _, block := range strings.Split(text, "\n\n") {
		id, rest, _ := strings.Cut(block, "\nevent: ")
		name, data, ok := strings.Cut(rest, "\ndata: ")
		if !ok {
			continue
		}
		var row apiv1.AuditRow
		if err := json.Unmarshal([]byte(data), &row); err != nil || id != fmt.Sprint("id: ", row.Seq) ||
			name != row.Event {
			x.t.Fatalf("error %v in event %s, want JSON that matches the event's id and name", err, block)
		}
		list = append(list, row)
	}
	return list
}

// names returns the ids and names of the events received after the given id.
func (x *reader) names(after uint64) string {
	x.t.Helper()
	var list []string
	for _, row := range x.events() {
		if row.Seq > after {
			list = append(list, fmt.Sprint(row.Seq, " ", row.Event))
		}
	}
	return strings.Join(list, ", ")
}

// soon waits long enough for committed rows to be sent.
func soon() { pass(200 * time.Millisecond) }

// pass lets virtual time go by.
func pass(d time.Duration) { <-time.After(d) }

func inBubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(t) })
}

// A stream sends the audit rows from the client's position onwards, as they are committed.
func TestEventsAreTheTrail(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := newAuditFixture(t)
		w := f.wire()
		all, now := w.follow(t, events("?after=0")), w.follow(t, events(""))
		resumed := w.follow(t, events("?after=0").with("Last-Event-ID", "3"))
		soon()
		if text, _ := now.got(); text != "retry: 1000\nid: 5\n\n" {
			t.Errorf("before anything happens: %q", text)
		}
		f.create("acme", "three", 1).want(201)
		soon()
		got, want := all.names(0), "1 initialise, 2 contract_replaced, 3 create_instance, 4 limit_reached, 5 remove_instance, 6 create_instance"
		if got != want {
			t.Errorf("%s instead of %s", got, want)
		}
		a, b := resumed.names(0), now.names(0)
		if a != "4 limit_reached, 5 remove_instance, 6 create_instance" || b != "6 create_instance" {
			t.Errorf("resumed: %s; from now on: %s", a, b)
		}
		for i, row := range f.audit("?after=0").Rows {
			e := all.events()[i]
			if row.Outcome == "ok" && i > 0 && len(e.Result) == 0 {
				t.Errorf("event %d has no result", e.Seq)
			}
			e.Event, e.Result = "", nil
			if fmt.Sprintf("%+v", e) != fmt.Sprintf("%+v", row) {
				t.Errorf("event %+v\nrow %+v", e, row)
			}
		}
	})
}

// An idle stream sends heartbeats with its position, and outlives the server's timeouts. It ends
// when its own time is up.
func TestEventsStayAlive(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := newAuditFixture(t)
		x := f.wire().follow(t, events("?kind=checkout"))
		f.create("acme", "three", 1).want(201)
		pass(5 * time.Minute)
		if text, end := x.got(); end != nil || strings.Count(text, ": alive\nid: 6\n\n") < 19 {
			t.Errorf("stream has error %v and text %q, want it open, with at least 19 heartbeats", end, text)
		}
		f.take("none", "cad", "ann", "").want(404)
		soon()
		if got := x.names(0); got != "7 checkout_denied" {
			t.Errorf("events = %v, want 7 checkout_denied", got)
		}
		pass(time.Hour)
		if _, end := x.got(); !errors.Is(end, io.EOF) {
			t.Errorf("it ended with %v", end)
		}
	})
}

// Heartbeats also work over HTTP/2, where a write deadline ends an idle stream.
func TestEventsStayAliveOverHTTP2(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := newAuditFixture(t)
		protocols := new(http.Protocols)
		protocols.SetUnencryptedHTTP2(true)
		w, server := make(wire), api.NewServer(f.handler, api.Timeouts{}, nil)
		server.Protocols = protocols
		go func() { _ = server.Serve(w) }()
		dial := func(context.Context, string, string) (net.Conn, error) {
			here, there := net.Pipe()
			w <- there
			return here, nil
		}
		transport := &http.Transport{Protocols: protocols, DialContext: dial}
		r := events("?kind=create_instance").http(t.Context())
		r.RequestURI = ""
		answer, err := transport.RoundTrip(r)
		if err != nil || answer.ProtoMajor != 2 {
			t.Fatalf("error and response = %v, %+v, want an HTTP/2 response", err, answer)
		}
		x := &reader{t: t, answer: answer}
		go x.read()
		pass(5 * time.Minute)
		f.create("acme", "three", 1).want(201)
		soon()
		if _, end := x.got(); end != nil || x.names(0) != "6 create_instance" {
			t.Errorf("stream's error and events = %v, %s, want it open, with \"6 create_instance\"", end, x.names(0))
		}
		_ = answer.Body.Close()
		transport.CloseIdleConnections()
		_ = server.Close()
	})
}

// A client gets an error if it asks for rows that are gone or don't exist yet. This also holds for
// a gap in mid-stream.
func TestEventsThatAreGone(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := newAuditFixture(t)
		old := f.node.view().WritesAfter(0, 100)
		for range 20 {
			f.node.setNow(f.node.now.AddDate(0, 0, 1))
			f.node.expire(t)
		}
		p := f.do(events("?after=1")).refused(apiv1.CodeAuditRowNotFound)
		if !strings.Contains(p.Detail, "event 2") || !strings.Contains(p.Next, "without an id") {
			t.Errorf("problem = %+v, want it to name event 2 and advise following without an id", p)
		}
		p = f.do(events("").with("Last-Event-ID", "500")).refused(apiv1.CodeAuditRowNotFound)
		if p.Facts["last"] != apiv1.Number(25) {
			t.Errorf("problem = %+v, want the fact last=25", p)
		}
		f.node.files = slices.Delete(slices.Clone(old), 3, 4)
		x := f.wire().follow(t, events("?after=0"))
		soon()
		if _, end := x.got(); !errors.Is(end, io.EOF) ||
			x.names(0) != "1 initialise, 2 contract_replaced, 3 create_instance" {
			t.Errorf("stream's error and events = %v, %s, want EOF after events 1 to 3", end, x.names(0))
		}
		for _, bad := range []request{
			events("?after=-1"), events("?pool=a+b"), events("?ticket=0"), events("").with("Last-Event-ID", "x"),
		} {
			f.do(bad.bad()).refused(apiv1.CodeBadRequest)
		}
	})
}

// A slow client is disconnected. Until then it blocks nobody, and the node reads very few rows for
// it.
func TestSlowReaderOfEvents(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := newFixture(t)
		f.wire().ask(t, events("?after=0"))
		for range 10 {
			f.node.propose(t, slices.Repeat([]*fsmpb.Body{
				{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: &fsmpb.RemoveInstance{Serial: 7}}},
			}, 1000)...)
		}
		pass(9 * time.Second)
		if n := api.Waiting(f.handler); n != 1 {
			t.Errorf("after 9 s there are %d streams", n)
		}
		pass(2 * time.Second)
		if n := api.Waiting(f.handler); n != 0 {
			t.Errorf("after 11 s there are %d streams", n)
		}
		if n := strings.Count(strings.Join(f.node.calls, " "), "trail"); n > 3 {
			t.Errorf("the trail was read %d times for it", n)
		}
	})
}

// A stream ends cleanly when the node stops or loses the cluster, and when the client loses the
// right to read.
func TestEventsEnd(t *testing.T) {
	for name, end := range map[string]func(f *fixture, reader apiv1.Token){
		"drain": func(f *fixture, _ apiv1.Token) { f.handler.(*api.Handler).Drain() },
		"lost": func(f *fixture, _ apiv1.Token) {
			f.node.mu.Lock()
			defer f.node.mu.Unlock()
			f.node.fail = codedError{code: "no_leader", text: "no leader"}
		},
		"revoked": func(f *fixture, reader apiv1.Token) {
			f.do(request{method: "DELETE", path: fmt.Sprint("/v1/tokens/", reader.ID)}).want(200)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				f := newFixture(t)
				reader := f.token(`"name":"reader","role":"auditor"`)
				x := f.wire().follow(t, bearer(events(""), reader.Token))
				pass(time.Minute)
				if _, ended := x.got(); ended != nil {
					t.Fatalf("it ended before: %v", ended)
				}
				end(f, reader)
				soon()
				if name != "drain" {
					pass(16 * time.Second)
				}
				text, ended := x.got()
				if !errors.Is(ended, io.EOF) || !strings.HasPrefix(text, "retry: 1000\n") ||
					api.Waiting(f.handler) != 0 {
					t.Errorf("%v, %d streams: %q", ended, api.Waiting(f.handler), text)
				}
			})
		})
	}
}

// Streams count towards the limit on waiting requests.
func TestEventsAreLimited(t *testing.T) {
	f := newFixture(t)
	leave := api.FillWaiters(f.handler, api.DefaultMaxWaitsPerCaller, func(int) (string, string) {
		return "operator", "198.51.100.7:1"
	})
	f.do(events("")).refused(apiv1.CodeOverloaded)
	leave()
	f.do(events("").with("Licet-Timeout-Ms", "50")).want(200)
}

// A filter by pool, user or ticket passes exactly the matching events, even if a row has only a
// lease id.
func TestEventsOfSeats(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, _ := newSampleFixture(t)
		last, _, _ := f.node.view().Chain()
		w := f.wire()
		design, ann, ticket := w.follow(t, events("?pool=design")), w.follow(t, events("?user=ANN@acme.example")),
			w.follow(t, events("?ticket=2"))
			// 1
		bob := f.take("tokens", "cad", "bob", "").want(201)
		// 2
		f.take("design", "cad", "zoe", "").want(409)
		// 3
		f.returned(bob)
		// 4: ann's lease in design
		f.do(request{method: "DELETE", path: "/v1/leases/1"}).want(200)
		// 5: ann's lease in tokens
		f.do(request{method: "DELETE", path: "/v1/leases/4"}).want(200)
		// 6
		f.do(request{method: "POST", path: "/v1/pools/tokens/deactivate"}).want(200)
		// 7
		f.do(request{method: "DELETE", path: "/v1/instances/1"}).want(200)
		// 8
		f.do(request{
			method: "POST", path: "/v1/bulk",
			body: `{"items":[{"renew":{"lease":99,"handle":"x"}},{"checkout":{"pool":"design","product":"cad","user":"bob@acme.example","client":"b"}}]}`,
		}).want(200)
		f.node.setNow(f.node.now.Add(time.Hour))
		f.node.expire(t) // 9: all offers and tickets
		soon()
		says := func(x *reader, want ...string) {
			t.Helper()
			for i := range want {
				var n uint64
				var name string
				_, _ = fmt.Sscan(want[i], &n, &name)
				want[i] = fmt.Sprint(last+n, " ", name)
			}
			if got := x.names(0); got != strings.Join(want, ", ") {
				t.Errorf("%s instead of %s", got, strings.Join(want, ", "))
			}
		}
		says(design, "2 checkout_denied", "4 seat_revoked", "8 bulk", "9 expired")
		says(ann, "4 seat_revoked", "5 seat_revoked", "9 expired") // S4: the lease in tokens is anchored
		says(ticket, "4 seat_revoked", "9 expired")                // the revoked seat is offered to it
		// A client that connects later gets the same, because the rows name the pool.
		says(w.follow(t, events(fmt.Sprint("?pool=design&after=", last))), "2 checkout_denied", "4 seat_revoked",
			"8 bulk", "9 expired")
	})
}
