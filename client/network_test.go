package client_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/client"
)

// network is a set of scripted nodes with in-memory connections, so that tests can run on the fake
// clock of testing/synctest.
type network struct {
	mu    sync.Mutex
	nodes map[string]*node
	calls []seenCall
	dials int
	begin time.Time
}

// seenCall is a request that a node received.
type seenCall struct {
	host, method, uri, key, body string
	after                        time.Duration
	header                       http.Header
}

// node answers each request with its next step, and then keeps repeating the last step.
type node struct {
	steps  []step
	played step
	server *http.Server
	queue  chan net.Conn
	closed chan struct{}
}

type step func(http.ResponseWriter, *http.Request)

// refused is the step of a node that refuses connections.
var refused step

func newNetwork(t *testing.T, script map[string][]step) *network {
	t.Helper()
	n := &network{nodes: map[string]*node{}, begin: time.Now()}
	for host, steps := range script {
		x := &node{steps: steps, queue: make(chan net.Conn), closed: make(chan struct{})}
		var serving sync.WaitGroup
		x.server = &http.Server{
			Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { n.serve(host, w, r) }),
			ConnState: func(_ net.Conn, state http.ConnState) {
				switch state {
				case http.StateNew:
					serving.Add(1)
				case http.StateClosed, http.StateHijacked:
					serving.Done()
				default:
				}
			},
		}
		n.nodes[host] = x
		go func() { _ = x.server.Serve(x) }()
		// A bubble's clock stops when its test ends, so a step that still sleeps would never wake.
		t.Cleanup(func() {
			_ = x.server.Close()
			serving.Wait()
		})
	}
	return n
}

func (x *node) Accept() (net.Conn, error) {
	select {
	case c := <-x.queue:
		return c, nil
	case <-x.closed:
		return nil, net.ErrClosed
	}
}

func (x *node) Close() error   { close(x.closed); return nil }
func (x *node) Addr() net.Addr { return &net.TCPAddr{} }

func (n *network) dial(_ context.Context, _, address string) (net.Conn, error) {
	n.mu.Lock()
	n.dials++
	x := n.nodes[address]
	gone := x == nil || x.steps[0] == nil
	if x != nil && gone && len(x.steps) > 1 {
		x.steps = x.steps[1:]
	}
	n.mu.Unlock()
	if gone {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	}
	here, there := net.Pipe()
	select {
	case x.queue <- there:
		return here, nil
	case <-x.closed:
		return nil, net.ErrClosed
	}
}

func (n *network) serve(host string, w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(strings.NewReader(string(body)))
	n.mu.Lock()
	if r.URL.Path == "/healthz" {
		// A health check does not use up a step. It gets the last step played, or else the first.
		play := n.nodes[host].played
		if play == nil {
			play = n.nodes[host].steps[0]
		}
		n.mu.Unlock()
		w.Header().Set("Licet-Node", host)
		play(w, r)
		return
	}
	n.calls = append(n.calls, seenCall{
		host, r.Method, r.URL.RequestURI(), r.Header.Get("Idempotency-Key"), string(body), time.Since(n.begin),
		r.Header,
	})
	x := n.nodes[host]
	play := x.steps[0]
	x.played = play
	if len(x.steps) > 1 {
		x.steps = x.steps[1:]
	}
	n.mu.Unlock()
	w.Header().Set("Licet-Node", host)
	play(w, r)
}

// client returns a client for the named hosts of the network.
func (n *network) client(t *testing.T, o client.Options, hosts ...string) *client.Client {
	t.Helper()
	for _, host := range hosts {
		o.Endpoints = append(o.Endpoints, "http://"+host)
	}
	transport := &http.Transport{DialContext: n.dial}
	o.HTTPClient = &http.Client{Transport: transport}
	if o.ResumeDir == "" {
		o.ResumeDir = t.TempDir()
	}
	c, err := client.New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// seen returns the requests received so far.
func (n *network) seen() []seenCall {
	synctest.Wait()
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.calls)
}

// hosts returns the hosts that were asked, in order.
func (n *network) hosts() []string {
	var hosts []string
	for _, c := range n.seen() {
		hosts = append(hosts, c.host)
	}
	return hosts
}

func answer(status int, kind, body string, header ...string) step {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", kind)
		if key := r.Header.Get("Idempotency-Key"); key != "" {
			w.Header().Set("Idempotency-Key", key)
		}
		for i := 0; i+1 < len(header); i += 2 {
			w.Header().Set(header[i], header[i+1])
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

func fine(body string, header ...string) step {
	return answer(200, "application/json", body, header...)
}

func problem(status int, code string, header ...string) step {
	return answer(status, "application/problem+json",
		`{"type":"urn:licet:problem:`+code+`","title":"T","status":1,"detail":"Because of `+code+`.","code":"`+code+
			`","request_id":"X","next":"Do.","facts":{"free":3,"area":"primary"}}`, header...)
}

// broken receives the request and hangs up without an answer.
func broken(w http.ResponseWriter, _ *http.Request) {
	conn, _, err := http.NewResponseController(w).Hijack()
	if err == nil {
		_ = conn.Close()
	}
}

// half hangs up in the middle of the answer.
func half(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", "100")
	_, _ = io.WriteString(w, `{"serial"`)
	_ = http.NewResponseController(w).Flush()
	panic(http.ErrAbortHandler)
}

func hang(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func asError(t *testing.T, err error) *client.Error {
	t.Helper()
	var e *client.Error
	if !errors.As(err, &e) {
		t.Fatalf("error %v (%T), want *client.Error", err, err)
	}
	return e
}

// after delays a step by d. Health checks are not delayed.
func after(d time.Duration, then step) step {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/healthz" {
			select {
			case <-time.After(d):
			case <-r.Context().Done():
			}
		}
		then(w, r)
	}
}
