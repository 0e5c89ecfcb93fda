package client_test

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/client"
)

// fleet is a set of machines, a:1 to e:1, on which a test starts and stops the nodes of clusters.
type fleet struct {
	*network
	t   *testing.T
	dir string

	mu    sync.Mutex
	nodes map[string]fleetNode
}

type fleetNode struct {
	cluster, members string
	serve            step
}

func newFleet(t *testing.T) *fleet {
	t.Helper()
	f := &fleet{t: t, dir: t.TempDir(), nodes: map[string]fleetNode{}}
	script := map[string][]step{}
	for _, host := range strings.Fields("a:1 b:1 c:1 d:1 e:1") {
		script[host] = []step{f.serve}
	}
	f.network = newNetwork(t, script)
	return f
}

// urls turns "a b" into the addresses of these machines.
func urls(machines string) (list []string) {
	for name := range strings.FieldsSeq(machines) {
		if len(name) == 1 {
			name = "http://" + name + ":1"
		}
		list = append(list, name)
	}
	return list
}

// run starts nodes of a cluster on machines. They list members, and respond with serve.
func (f *fleet) run(machines, cluster, members string, serve step) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for name := range strings.FieldsSeq(machines) {
		f.nodes[name+":1"] = fleetNode{cluster, strings.Join(urls(members), ", "), serve}
	}
}

func (f *fleet) stop(machines string) { f.run(machines, "", "", nil) }

func (f *fleet) serve(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	n := f.nodes[r.Host]
	f.mu.Unlock()
	known, version := r.Header.Get("Licet-Cluster"), n.cluster+"/"+n.members
	switch {
	case n.serve == nil:
		broken(w, r)
	case r.URL.Path == "/healthz":
		fine(`{"status":"ok"}`)(w, r)
	case strings.Contains(known, "/") && !strings.HasPrefix(known, n.cluster+"/"):
		answer(401, "application/problem+json", `{"code":"unauthorized","facts":{"meant_for":"x"}}`)(w, r)
	default:
		if known != "" && known != version && n.members != "" {
			w.Header().Set("Licet-Cluster", version)
			w.Header().Set("Licet-Endpoints", n.members)
		}
		n.serve(w, r)
	}
}

// program is a new program whose connection file has these machines.
func (f *fleet) program(machines string) *client.Client {
	return f.client(f.t, client.Options{Endpoints: urls(machines), Discover: true, MembersDir: f.dir})
}

// served makes a call, and checks who responds and which addresses the client has afterwards.
func (f *fleet) served(c *client.Client, by, nodes string) {
	f.t.Helper()
	a, err := c.Settings(f.t.Context())
	if err != nil {
		f.t.Fatal(err)
	}
	if a.Endpoint != urls(by)[0] || !slices.Equal(c.Nodes(), urls(nodes)) {
		f.t.Fatalf("%s has responded instead of %s, and the nodes are %v instead of %s", a.Endpoint, by, c.Nodes(), nodes)
	}
}

// moved returns a program that has seen its cluster move from a to b and c.
func (f *fleet) moved() *client.Client {
	f.t.Helper()
	c := f.program("a")
	f.run("a b c", "ours", "a b c", fine("{}"))
	f.served(c, "a", "a b c")
	f.stop("a")
	f.run("b c", "ours", "b c", fine("{}"))
	f.served(c, "b", "b c")
	return c
}

// E5.
func TestDiscovery(t *testing.T) {
	ok, revoked := fine("{}"), problem(401, "unauthorized")
	for name, story := range map[string]func(*testing.T, *fleet){
		"a new program knows the members": func(t *testing.T, f *fleet) {
			f.moved()
			c := f.program("a")
			f.served(c, "b", "b c")
			if !slices.Equal(c.Endpoints(), urls("a")) {
				t.Errorf("the given addresses have become %v", c.Endpoints())
			}
		},
		"another connection file starts afresh": func(_ *testing.T, f *fleet) {
			f.moved()
			f.run("d", "theirs", "d", ok)
			f.served(f.program("d"), "d", "d")
		},
		"several endpoints learn, and one does not": func(t *testing.T, f *fleet) {
			f.run("a", "ours", "a b c", ok)
			f.served(f.client(t, client.Options{}, "a:1", "c:1"), "a", "a c b")
			f.served(f.client(t, client.Options{}, "a:1"), "a", "a")
			f.served(must(f.program("a").At("http://a:1")), "a", "a")
		},
		"a client of a proxy stays with it": func(t *testing.T, f *fleet) {
			f.run("e", "ours", "a b", ok)
			f.served(f.program("e"), "e", "e")
			if files := must(os.ReadDir(f.dir)); len(files) > 0 {
				t.Errorf("it has saved %v", files)
			}
		},
		"a proxy stays ahead of the members": func(_ *testing.T, f *fleet) {
			f.run("e", "ours", "a", ok)
			f.served(f.program("e a"), "e", "e a")
			f.run("e", "ours", "b", ok)
			f.served(f.program("e a"), "e", "e b")
		},
		"a removed node gets no request during an election": func(t *testing.T, f *fleet) {
			c := f.moved()
			f.run("a", "ours", "a", ok)
			f.run("b c", "ours", "", problem(503, "no_leader"))
			if _, err := c.Settings(t.Context()); client.CodeOf(err) != "no_leader" {
				t.Errorf("the call has ended with %v", err)
			}
		},
		"a member that the node has not reached is kept": func(_ *testing.T, f *fleet) {
			c := f.moved()
			f.run("b", "ours", "unknown b d", ok)
			f.served(c, "b", "b c d")
		},
		"another cluster at a member's address is passed over": func(_ *testing.T, f *fleet) {
			f.run("a", "ours", "a b", ok)
			f.served(f.program("a"), "a", "a b")
			f.run("a", "theirs", "a", ok)
			f.run("b", "ours", "b", ok)
			f.served(f.program("a"), "b", "b")
		},
		"another cluster does not end a call during an outage": func(t *testing.T, f *fleet) {
			f.moved()
			f.stop("b")
			f.run("a", "theirs", "", revoked)
			f.run("c", "theirs", "c", ok)
			_, err := f.program("a").Settings(t.Context())
			for _, want := range []string{"a:1: no longer a member", "c:1: belongs to another cluster"} {
				if client.CodeOf(err) != client.CodeUnreachable || !strings.Contains(err.Error(), want) {
					t.Errorf("%v does not say %q", err, want)
				}
			}
			time.AfterFunc(5*time.Second, func() { f.run("b", "ours", "b", ok) })
			f.served(f.program("a"), "b", "b")
		},
		"a cluster that is rebuilt at the given address is found": func(_ *testing.T, f *fleet) {
			c := f.moved()
			f.stop("b c")
			f.run("a", "rebuilt", "a d", ok)
			f.served(c, "a", "a d")
			f.run("a", "again", "a", ok)
			f.served(f.program("a"), "a", "a")
		},
		"an address stays in use if the advertised one is out of reach": func(_ *testing.T, f *fleet) {
			c := f.program("a b")
			f.run("a", "ours", "a b", ok)
			f.served(c, "a", "a b")
			f.run("a b", "ours", "a d", ok)
			f.served(c, "a", "a d")
			f.stop("a")
			f.served(c, "b", "a b d")
		},
		"responses that name no members": func(_ *testing.T, f *fleet) {
			c := f.moved()
			f.run("b c", "ours", "", ok)
			f.served(c, "b", "b c")
		},
		"a directory that can't be written": func(t *testing.T, f *fleet) {
			f.dir = filepath.Join(os.DevNull, "members")
			f.moved()
			if nodes := f.program("a").Nodes(); !slices.Equal(nodes, urls("a")) {
				t.Errorf("a new program knows %v", nodes)
			}
		},
		"a damaged file": func(t *testing.T, f *fleet) {
			f.moved()
			file := filepath.Join(f.dir, must(os.ReadDir(f.dir))[0].Name())
			f.run("a", "ours", "a", ok)
			for _, text := range []string{
				"", `{"cluster":"ours","former":["http://a:1"]}`, `{"cluster":"\n","endpoints":["http://a:1"]}`,
				`{"cluster":"ours","endpoints":["http://a:1","http://[","::"]}`,
			} {
				if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
				f.served(f.program("a"), "a", "a")
			}
		},
		"a node is never asked to leave in place of another": func(t *testing.T, f *fleet) {
			c := f.moved()
			before := len(f.hosts())
			_, err := c.Leave(t.Context())
			if asked := f.hosts()[before:]; err == nil || !slices.Equal(asked, []string{"a:1"}) {
				t.Errorf("%v were asked: %v", asked, err)
			}
		},
		"a seat outlasts its node": func(t *testing.T, f *fleet) {
			o := newOffice(time.Minute)
			f.run("a", "ours", "a", o.serve)
			c, begun := f.program("a"), time.Now()
			c.SetClock(func() time.Duration { return time.Since(begun) })
			seat := must(c.Hold(t.Context(), askAnn))
			f.run("a b", "ours", "a b", o.serve)
			pass(time.Minute)
			f.stop("a")
			pass(5 * time.Minute)
			if err := cmp.Or(seat.Err(), seat.Close()); err != nil {
				t.Error(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { story(t, newFleet(t)) })
		})
	}
}

// A near node that can't serve the request must not keep the client from waiting for a far one.
func TestFarNodeServesWhatTheNearOneDeclines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		far := func(w http.ResponseWriter, r *http.Request) {
			<-time.After(1800 * time.Millisecond) // three round trips, also for a health check
			fine(`{}`)(w, r)
		}
		n := newNetwork(t, map[string][]step{"near:1": {problem(504, "index_timeout")}, "far:1": {far}})
		_, err := n.client(t, client.Options{}, "near:1", "far:1").Pool(t.Context(), "desk")
		if asked := n.hosts(); err != nil || len(asked) != 2 {
			t.Errorf("asked %v, and got the error %v", asked, err)
		}
	})
}

// A write that is slow because the leader is far sends nothing to other sites.
func TestSlowWriteStaysAtItsSite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		far := func(http.ResponseWriter, *http.Request) { t.Error("the far node got a request") }
		n := newNetwork(t, map[string][]step{"near:1": {after(time.Second, fine(`{}`))}, "far:1": {far}})
		if _, err := n.client(t, client.Options{}, "near:1", "far:1").ActivatePool(t.Context(), "desk"); err != nil {
			t.Error(err)
		}
	})
}

// A request that is slow only because of its handshakes needs no health checks.
func TestDistantDesktopOpensOneConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const roundTrip = 160 * time.Millisecond
		var requests atomic.Int32
		line := roundTripper(func(r *http.Request) (*http.Response, error) {
			requests.Add(1)
			trace, response := httptrace.ContextClientTrace(r.Context()), httptest.NewRecorder()
			pass(roundTrip)
			trace.TLSHandshakeStart()
			pass(roundTrip)
			trace.GotConn(httptrace.GotConnInfo{})
			pass(roundTrip + 50*time.Millisecond)
			fine(`{}`)(response, r)
			return response.Result(), nil
		})
		endpoints := []string{"https://a:1", "https://b:1", "https://c:1"}
		c := must(client.New(client.Options{Endpoints: endpoints, HTTPClient: &http.Client{Transport: line}}))

		_, err := c.ActivatePool(t.Context(), "desk")
		pass(time.Minute)
		if err != nil || requests.Load() != 1 {
			t.Errorf("the client has sent %d requests, and got the error %v", requests.Load(), err)
		}
	})
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }
