package harness

import (
	"crypto/tls"
	"encoding/base64"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/transport"
)

// The kinds of company proxy.
const (
	ProxyOpen     = "open"
	ProxyPassword = "password"
	ProxyNTLM     = "ntlm"
	ProxyOnly443  = "only-443"
	// ProxyInspects signs with inspection.pem, and ProxyExempts does that for other servers only.
	ProxyInspects = "inspects"
	ProxyExempts  = "exempts"
)

// ProxySecret is Ann's password at the proxy.
const ProxySecret = "s3cr/t#"

// proxiedDesktop is a desktop whose company has a proxy.
type proxiedDesktop struct {
	*Installation
	file connection.File
	env  []string
}

// wants runs licet-seat, and checks its exit status and parts of its output, which it returns.
func (d proxiedDesktop) wants(code int, command string, parts ...string) string {
	d.T.Helper()
	d.Write("desk.licet", string(d.file.Text()))
	env := append(d.Desktop("ann"), "HTTPS_PROXY=", "https_proxy=", "NO_PROXY=", "no_proxy=")
	got, out, errs := RunBy(d.T, SeatProgram(d.T), append(env, d.env...), strings.Fields(command)...)
	said := strings.Join(strings.Fields(out+errs), " ")
	for _, part := range parts {
		if got != code || !strings.Contains(said, part) || strings.Contains(said, "s3cr") {
			d.T.Errorf("%s: want status %d, %q and no password; got %d:\n%s", command, code, part, got, out+errs)
		}
	}
	return said
}

func (d proxiedDesktop) through(proxy string) proxiedDesktop {
	d.file.Proxy = proxy
	return d
}

func (d proxiedDesktop) with(env ...string) proxiedDesktop {
	d.env = env
	return d
}

// TryProxies meets each kind of proxy, and follows the advice that it gets.
func TryProxies(t *testing.T, start func(x *Installation, kind string) (address string)) {
	x := Install(t, "lyon")
	inspector, err := transport.NewAuthority("Acme Inspection", transport.Validity{For: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	x.Write("inspection.pem", string(inspector.Pair().Certificate))
	x.Write("inspection.key", string(inspector.Pair().Key))
	open := start(x, ProxyOpen)
	x.Licet("token", "create", "desktops", "--role", "client", "--pools", "*",
		"--connection", x.Path("desk.txt"), "--one-line", "--proxy", "http://"+open)
	d := proxiedDesktop{Installation: x}
	if d.file, err = connection.Read(x.Path("desk.txt")); err != nil {
		t.Fatal(err)
	}
	const run = "run desk --timeout 20s -- echo working"
	d.wants(0, "check", "The node is ready. Requests go through the proxy "+open+" (from the connection file).")
	d.wants(0, "check -o json", `"`+open+` (from the connection file)"`)
	d.wants(0, run, "working")
	d.through("ftp://ann:s3cr@proxy").wants(2, "check", `desk.licet is invalid: proxy: must be "direct" or http://`)

	guarded := start(x, ProxyPassword)
	signedIn := "http://ann:" + url.QueryEscape(ProxySecret) + "@" + guarded
	for _, command := range []string{"check", "free", run} {
		d.through(guarded).wants(6, command, "the proxy "+guarded+" (from the connection file) demands a password",
			"Set HTTPS_PROXY to http://USER:PASSWORD@"+guarded, `remove "proxy" from the connection file`)
	}
	d.through("ann:s3cr@"+guarded).wants(6, "check", "has rejected the user name or password")
	d.through(signedIn).wants(0, run, "working")

	// Go ignores HTTPS_PROXY for loopback, but not for this spelling of it.
	byName := d.through("")
	byName.file.Endpoints = []string{strings.Replace(x.Root.URL(), "127.0.0.1", "LOCALHOST", 1)}
	byName.with("HTTPS_PROXY="+guarded).wants(6, "check", guarded+" (from HTTPS_PROXY) demands a password",
		"Set HTTPS_PROXY to http://USER:PASSWORD@"+guarded)
	byName.with("HTTPS_PROXY="+signedIn).wants(0, "check", "through the proxy "+guarded+" (from HTTPS_PROXY).")
	byName.with("HTTPS_PROXY="+guarded, "NO_PROXY=localhost").wants(0, "check", "The node is ready. token")
	byName.with("HTTPS_PROXY="+guarded).through("direct").wants(0, "check", "The node is ready. token")
	byName.with("HTTPS_PROXY="+guarded).through(open).wants(0, "check", open+" (from the connection file)")

	d.through(start(x, ProxyNTLM)).wants(6, run, "with NTLM, which licet doesn't support", "without a sign-in")
	d.through(start(x, ProxyOnly443)).wants(6, run, "denies access with status 403", "allow only port 443")

	inspected := byName.through(start(x, ProxyInspects))
	for _, command := range []string{"check", run} {
		inspected.wants(6, command, `(CA), "Acme Inspection".`, inspected.file.Proxy, "probably inspects TLS")
	}
	// Squid's certificates are never valid for an IP address.
	d.through(inspected.file.Proxy).wants(6, "check", `from "Acme Inspection"`, "from TLS inspection")
	d.through(start(x, ProxyExempts)).wants(0, run, "working")
	inspected.file.CA += string(inspector.Pair().Certificate)
	inspected.wants(0, run, "working")
	outdated := d
	outdated.file.CA = string(inspector.Pair().Certificate)
	if said := outdated.wants(6, "check", `(CA), "licet `, "a new connection file"); strings.Contains(said, "inspect") {
		t.Errorf("the proxy is blamed for a connection file with the wrong CA: %s", said)
	}

	x.Root.KillAndWait()
	d.wants(6, "check", "can't reach it, and responds with status 503", "whether the license server is running")
	d.through("direct").wants(6, "check", "(connection refused). No proxy was used.")
	d.through(x.Root.Address).wants(6, "check", "can't be reached: connection refused", "the proxy's network")
}

// StartGoProxy starts a proxy that passes every connection to the installation's node.
func StartGoProxy(x *Installation, kind string) (address string) {
	credentials := "Basic " + base64.StdEncoding.EncodeToString([]byte("ann:"+ProxySecret))
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case kind == ProxyOnly443:
			w.WriteHeader(http.StatusForbidden)
		case kind == ProxyNTLM, kind == ProxyPassword && r.Header.Get("Proxy-Authorization") != credentials:
			challenges := map[string]string{ProxyNTLM: "NTLM", ProxyPassword: `Basic realm="Acme"`}
			w.Header().Set("Proxy-Authenticate", challenges[kind])
			w.WriteHeader(http.StatusProxyAuthRequired)
		default:
			if err := x.connectToNode(w, kind == ProxyInspects); err != nil {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}
	}))
	x.T.Cleanup(proxy.Close)
	return proxy.Listener.Addr().String()
}

// connectToNode serves a CONNECT request until either side closes its connection.
func (x *Installation) connectToNode(w http.ResponseWriter, inspect bool) error {
	far, err := net.Dial("tcp", x.Root.Address)
	if err != nil {
		return err
	}
	defer far.Close()
	near, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return err
	}
	_, _ = io.WriteString(near, "HTTP/1.1 200 OK\r\n\r\n")
	if inspect {
		near = tls.Server(near, &tls.Config{GetCertificate: x.forgeCertificate})
		far = tls.Client(far, &tls.Config{InsecureSkipVerify: true})
	}
	var copying sync.WaitGroup
	for to, from := range map[net.Conn]net.Conn{near: far, far: near} {
		copying.Go(func() {
			_, _ = io.Copy(to, from)
			to.Close()
		})
	}
	copying.Wait()
	return nil
}

func (x *Installation) forgeCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	inspector, err := transport.LoadAuthority(x.Path("inspection.pem"), x.Path("inspection.key"))
	if err != nil {
		return nil, err
	}
	pair, err := inspector.IssueNode("lyon", transport.Validity{For: time.Hour}, "localhost")
	if err != nil {
		return nil, err
	}
	forged, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	return &forged, err
}
