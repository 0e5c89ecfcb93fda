package proxy

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
)

func TestParse(t *testing.T) {
	for setting, want := range map[string]string{
		"proxy:3128":                  "http://proxy:3128",
		"http://proxy:3128/":          "http://proxy:3128/",
		"socks5://[::1]:1080":         "socks5://[::1]:1080",
		"ann:secret%2F@proxy:3128":    "http://ann:secret%2F@proxy:3128",
		"http://ann:secret/@proxy":    "",
		"http://ann:12/secret@proxy":  "",
		"http://ann:12#secret@proxy":  "",
		"http://proxy/secret.pac":     "",
		"ftp://ann:secret@proxy:3128": "",
		"http://:3128":                "",
		" ":                           "",
	} {
		got, err := Parse(setting)
		if (err != nil) != (want == "") || err == nil && got.String() != want {
			t.Errorf("Parse(%q) = %v, %v; want %q", setting, got, err, want)
		}
		if err != nil && strings.Contains(err.Error(), "secret") {
			t.Errorf("the error quotes the password: %v", err)
		}
	}
}

func TestBypasses(t *testing.T) {
	const list = "10.*, *.Acme.example,<local>"
	for host, want := range map[string]bool{
		"10.1.2.3": true, "110.1.2.3": false, "Lyon.acme.example": true, "acme.example": false, "lyon": true,
		"::2": false, "127.0.0.1": true,
	} {
		if got := bypasses(list, host); got != want {
			t.Errorf("bypasses(%q) = %t, want %t", host, got, want)
		}
	}
}

// desktop has a node, and a proxy that denies everything.
type desktop struct {
	*Transport
	node *httptest.Server
	// firewall, if it is set, takes the place of a direct connection to the node.
	firewall atomic.Pointer[func(context.Context) error]
}

func newDesktop(t *testing.T, startNode func(http.Handler) *httptest.Server) *desktop {
	t.Helper()
	d := &desktop{node: startNode(http.NotFoundHandler())}
	t.Cleanup(d.node.Close)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
	}))
	t.Cleanup(proxy.Close)
	base := d.node.Client().Transport.(*http.Transport)
	base.DisableKeepAlives = true
	base.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if block := d.firewall.Load(); block != nil && address == d.node.Listener.Addr().String() {
			return nil, (*block)(ctx)
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	d.Transport, _ = NewTransport(base, "")
	d.system = func(*url.URL) []*url.URL { return parseList(proxy.URL) }
	return d
}

func (d *desktop) get(ctx context.Context) error {
	r, _ := http.NewRequestWithContext(ctx, http.MethodGet, d.node.URL, nil)
	response, err := d.RoundTrip(r)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func refuse(context.Context) error { return errors.New("refused") }

func drop(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestSystemProxyIsOnlyForNodesOutOfReach(t *testing.T) {
	for _, firewall := range []func(context.Context) error{refuse, drop} {
		d := newDesktop(t, httptest.NewTLSServer)
		d.firewall.Store(&firewall)
		e, ok := errors.AsType[*Error](d.get(t.Context()))
		if !ok || e.Final() || !strings.Contains(e.Error(), "(from the Windows settings) denies access") {
			t.Fatalf("behind a firewall: %v; want a denial by the proxy that is worth retrying", e)
		}
		d.firewall.Store(nil)
		if err := d.get(t.Context()); err != nil || d.Used(d.node.URL).String() != "" {
			t.Errorf("back in the office: %v, through %q; want a direct connection", err, d.Used(d.node.URL))
		}
	}
}

func TestEachProxyOfASetupScriptIsTried(t *testing.T) {
	d := newDesktop(t, httptest.NewTLSServer)
	d.firewall.Store(new(refuse))
	down := d.node.Listener.Addr().String()
	second, third := d.system(nil)[0].Host, newDesktop(t, httptest.NewServer).system(nil)[0].Host
	d.system = func(*url.URL) []*url.URL { return parseList(down + ";" + second + "; :1 " + third) }
	for _, want := range []string{second, third, second} {
		if err := d.get(t.Context()); err == nil || !strings.Contains(err.Error(), want+" (from") {
			t.Errorf("got %v, want a denial by %s", err, want)
		}
	}
}

func TestSlowDetectionDelaysNoDirectConnection(t *testing.T) {
	d := newDesktop(t, httptest.NewTLSServer)
	d.system = func(*url.URL) []*url.URL {
		<-t.Context().Done()
		return nil
	}
	if err := d.get(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestSlowDetectionServesTheNextRequest(t *testing.T) {
	d := newDesktop(t, httptest.NewTLSServer)
	d.firewall.Store(new(refuse))
	first, timeOut := context.WithCancel(t.Context())
	var lookups atomic.Int32
	proxy, detected := d.system(nil), make(chan struct{})
	d.system = func(*url.URL) []*url.URL {
		lookups.Add(1)
		timeOut()
		<-detected
		return proxy
	}
	_ = d.get(first)
	close(detected)
	if err := d.get(t.Context()); !errors.As(err, new(*Error)) || lookups.Load() != 1 {
		t.Errorf("got %v after %d lookups; want the proxy's denial after one", err, lookups.Load())
	}
}

func TestRequestThatEndsDuringTheChoiceIsKnownToBeUnsent(t *testing.T) {
	d := newDesktop(t, httptest.NewTLSServer)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	asked := false
	err := d.get(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GetConn: func(string) { asked = true }}))
	if err == nil || !asked {
		t.Errorf("got %v, and GetConn was called: %t; want an error after that call", err, asked)
	}
}

func TestWithoutTLS(t *testing.T) {
	d := newDesktop(t, httptest.NewServer)
	d.firewall.Store(new(refuse))
	if err := d.get(t.Context()); err == nil || errors.As(err, new(*Error)) {
		t.Errorf("got %v; want no request to the system's proxy, which would see the token", err)
	}
	d.fixed = &Route{d.system(nil)[0], fromFile}
	if e, ok := errors.AsType[*Error](d.get(t.Context())); !ok || !e.Rejected() || !e.Final() {
		t.Errorf("got %v; want a final rejection by the file's proxy", e)
	}
}

func TestMalformedVariable(t *testing.T) {
	errDialled := errors.New("dialled")
	dial := func(context.Context, string, string) (net.Conn, error) { return nil, errDialled }
	_, _ = http.ProxyFromEnvironment(&http.Request{URL: new(url.URL)}) // it keeps the first environment that it sees
	t.Setenv("NO_PROXY", "other.test, .office.test,10.0.0.0/8")
	for _, password := range []string{"se%cret", "se#cret", "12/cret", "12?cret"} {
		t.Setenv("HTTPS_PROXY", "http://ann:"+password+"@127.0.0.1:1")
		for _, x := range []struct {
			file, host string
			fails      bool
		}{
			{"", "lyon.test", true},
			{"", "another.test", true},
			{Direct, "lyon.test", false},
			{"", "127.0.0.1", false},
			{"", "lyon.office.test:7001", false},
			{"", "10.1.2.3", false},
		} {
			transport, _ := NewTransport(&http.Transport{DialContext: dial}, x.file)
			transport.system = nil
			r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+x.host, nil)
			_, err := transport.RoundTrip(r) //nolint:bodyclose // there is never a response
			if errors.Is(err, errDialled) == x.fails {
				t.Fatalf("%s, %+v: %v", password, x, err)
			}
			e, _ := errors.AsType[*Error](err)
			if x.fails && (!e.Final() || !strings.Contains(e.Advice(), "%XX") ||
				strings.Contains(e.Error()+e.Advice(), "cret")) {
				t.Errorf("%s: %v: %s; want final advice without the password", password, e, e.Advice())
			}
		}
	}
}
