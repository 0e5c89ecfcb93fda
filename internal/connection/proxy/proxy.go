// Package proxy chooses the company proxy through which a client reaches a node, and explains its failures.
package proxy

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"
)

// Direct is the setting that turns all proxies off.
const Direct = "direct"

// The sources of a Route, besides the environment variables.
const (
	fromFile   = "the connection file"
	fromSystem = "the Windows settings"
)

// Route is the way to a node. The zero value is a direct connection.
type Route struct {
	proxy  *url.URL
	source string
}

// String names the proxy and where it was set, but never its password. It is empty for a direct connection.
func (r Route) String() string {
	if r.proxy == nil {
		return ""
	}
	return r.proxy.Host + " (from " + r.source + ")"
}

// Parse reads the proxy setting of a connection file. It returns nil for "" and for Direct. Its error never quotes the
// setting, which may have a password.
func Parse(setting string) (*url.URL, error) {
	if setting == "" || setting == Direct {
		return nil, nil //nolint:nilnil // as in package http, a nil URL means no proxy
	}
	u, err := parseURL(setting)
	known := err == nil && (u.Scheme == "http" || u.Scheme == "https" || u.Scheme == "socks5")
	// A password with /, ? or # can pass as a port, followed by a path, a query or a fragment.
	if !known || u.Hostname() == "" || strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment != "" {
		return nil, errors.New(`proxy: must be "direct" or ` + syntax)
	}
	return u, nil
}

const syntax = "http://HOST:PORT, which may have USER:PASSWORD@ before the host, with special characters as %XX"

func parseURL(setting string) (*url.URL, error) {
	if !strings.Contains(setting, "://") {
		setting = "http://" + setting
	}
	return url.Parse(setting)
}

// Transport sends each request through the proxy of the connection file, or else that of the environment, or else that
// of the system. A request that fails at or behind a proxy returns an *Error. It is safe for concurrent use.
type Transport struct {
	*http.Transport
	// fixed is the route that the connection file demands, or nil.
	fixed *Route
	// system returns the system's proxies for a URL, and may take seconds. It is nil without such a setting.
	system func(*url.URL) []*url.URL
	// used maps the host and port of each node to its latest choice, and lookups to a call of system that is under way.
	used, lookups sync.Map
}

type choice struct {
	Route
	// worked is true if the latest request got a response.
	worked bool
}

type routeKey struct{}

func routeOf(ctx context.Context) Route {
	route, _ := ctx.Value(routeKey{}).(Route)
	return route
}

// recordResponse notes the proxy's response, and returns its *Error if it is a rejection.
func (r Route) recordResponse(response *http.Response, rejected bool) error {
	if !rejected {
		r.password().record(nil)
		return nil
	}
	rejection := newRejection(response)
	rejection.route = r
	r.password().record(rejection)
	return rejection
}

// NewTransport makes base use proxies. setting is that of a connection file. base must have a DialContext.
func NewTransport(base *http.Transport, setting string) (*Transport, error) {
	address, err := Parse(setting)
	if err != nil {
		return nil, err
	}
	t := &Transport{Transport: base, system: systemProxies}
	if setting != "" {
		t.fixed = &Route{address, fromFile}
	}
	base.Proxy = func(r *http.Request) (*url.URL, error) { return routeOf(r.Context()).proxy, nil }
	// Only a new connection needs the password, so a tunnel that is open keeps working after a rejection.
	dial := base.DialContext
	base.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if err := routeOf(ctx).password().admit(ctx); err != nil {
			return nil, err
		}
		return dial(ctx, network, address)
	}
	base.OnProxyConnectResponse = func(ctx context.Context, _ *url.URL, _ *http.Request, r *http.Response) error {
		return routeOf(ctx).recordResponse(r, r.StatusCode != http.StatusOK)
	}
	return t, nil
}

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if variable := t.malformedVariable(r.URL); variable != "" {
		if r.Body != nil {
			_ = r.Body.Close()
		}
		return nil, &Error{route: Route{source: variable}, malformed: true}
	}
	route := t.choose(r)
	if route.proxy != nil {
		r = r.WithContext(context.WithValue(r.Context(), routeKey{}, route))
	}
	response, err := t.Transport.RoundTrip(r)
	if err == nil && route.proxy != nil && isRejection(response) {
		_ = response.Body.Close()
		response, err = nil, route.recordResponse(response, true)
		t.CloseIdleConnections() // without a tunnel, their next requests would have the password again
	} else if err == nil && r.URL.Scheme == "http" {
		route.password().record(nil)
	}
	if err != nil && strings.HasSuffix(err.Error(), socksRejection) {
		err = route.recordResponse(&http.Response{StatusCode: http.StatusProxyAuthRequired}, true)
	}
	t.used.Store(r.URL.Host, choice{route, err == nil})
	if err == nil || route.proxy == nil {
		return response, err
	}
	failure, rejected := errors.AsType[*Error](err)
	if !rejected {
		failure = &Error{cause: err}
	}
	failure.route = route
	return nil, failure
}

// socksRejection ends the error for a wrong SOCKS password, for which package http has no type.
const socksRejection = "username/password authentication failed"

// isRejection reports whether a proxy has answered a request instead of forwarding it. Without TLS there is no CONNECT
// request that it could reject.
func isRejection(r *http.Response) bool {
	fromNode := strings.HasPrefix(r.Header.Get("Content-Type"), "application/problem+json")
	return r.StatusCode == http.StatusProxyAuthRequired || r.StatusCode == http.StatusForbidden && !fromNode
}

// Used returns the route of the latest request to an endpoint.
func (t *Transport) Used(endpoint string) Route {
	_, host, _ := strings.Cut(endpoint, "://")
	return t.latest(host).Route
}

func (t *Transport) latest(host string) choice {
	stored, _ := t.used.Load(host)
	latest, _ := stored.(choice)
	return latest
}

func (t *Transport) choose(r *http.Request) Route {
	if t.fixed != nil {
		return *t.fixed
	}
	// Its only error is that HTTP_PROXY can't be trusted in a CGI program.
	if address, _ := http.ProxyFromEnvironment(r); address != nil {
		return Route{address, variableFor(r.URL)}
	}
	// Any network can announce a proxy to Windows, so only TLS may go there.
	if t.system == nil || r.URL.Scheme != "https" {
		return Route{}
	}
	if latest := t.latest(r.URL.Host); latest.worked {
		return latest.Route
	}
	return t.directOrSystem(r.Context(), r.URL)
}

func variableFor(target *url.URL) string { return strings.ToUpper(target.Scheme) + "_PROXY" }

func getenv(name string) string { return cmp.Or(os.Getenv(name), os.Getenv(strings.ToLower(name))) }

// malformedVariable returns the name of the variable that applies to a target, if it is no proxy's address. Package
// http would ignore it, or take a part of it, such as the user name, for the proxy's host.
func (t *Transport) malformedVariable(target *url.URL) string {
	name := variableFor(target)
	setting := getenv(name)
	if t.fixed != nil || strings.TrimSpace(setting) == "" {
		return ""
	}
	// Unlike Parse, this accepts a path, because package http ignores it.
	u, err := parseURL(setting)
	wellFormed := err == nil && u.Hostname() != "" && !strings.Contains(u.Path+u.RawQuery+u.Fragment, "@")
	if wellFormed || isExempt(target) {
		return ""
	}
	return name
}

// isExempt reports whether a target is a loopback address or is in NO_PROXY. Package http doesn't tell for a proxy that
// it can't parse.
func isExempt(target *url.URL) bool {
	ip := net.ParseIP(target.Hostname())
	if ip.IsLoopback() || target.Hostname() == "localhost" {
		return true
	}
	return slices.ContainsFunc(strings.Split(strings.ToLower(getenv("NO_PROXY")), ","), func(entry string) bool {
		entry = strings.TrimSpace(entry)
		if _, network, err := net.ParseCIDR(entry); err == nil {
			return network.Contains(ip)
		}
		domain := "." + strings.TrimLeft(entry, "*.")
		isIn := func(host string) bool { return strings.HasSuffix("."+strings.ToLower(host), domain) }
		return entry == "*" || domain != "." && (isIn(target.Hostname()) || isIn(target.Host))
	})
}

// directWait is how long a connection to a node or a proxy may take before the system's next proxy is used instead.
const directWait = time.Second

// directOrSystem returns the system's proxy only if the node can't be reached directly. That proxy is meant for the
// internet: it often denies a node within the company, and it may be on the other side of a network partition.
func (t *Transport) directOrSystem(ctx context.Context, target *url.URL) Route {
	address := net.JoinHostPort(target.Hostname(), cmp.Or(target.Port(), "443"))
	if trace := httptrace.ContextClientTrace(ctx); trace != nil && trace.GetConn != nil {
		trace.GetConn(address) // tells the caller that a request which ends here was never sent
	}
	probe, stop := context.WithCancel(ctx)
	defer stop()
	// A slow setup script may outlast this request. The next one then waits for the same lookup.
	stored, _ := t.lookups.LoadOrStore(address, sync.OnceValue(func() []*url.URL { return t.system(target) }))
	found := make(chan []*url.URL, 1)
	go func() {
		proxies := stored.(func() []*url.URL)()
		found <- proxies
		if proxies == nil {
			stop()
		}
	}()
	var route Route
	if !t.connects(probe, address) {
		select {
		case proxies := <-found:
			route = Route{t.nextProxy(ctx, proxies, t.latest(target.Host).proxy), fromSystem}
		case <-ctx.Done():
			return Route{}
		}
	}
	t.lookups.Delete(address)
	return route
}

func (t *Transport) connects(ctx context.Context, address string) bool {
	ctx, stop := context.WithTimeout(ctx, directWait)
	defer stop()
	conn, err := t.DialContext(ctx, "tcp", address)
	if err == nil {
		_ = conn.Close()
	}
	return err == nil
}

// nextProxy returns the first proxy that accepts a connection. It begins after the one that has just failed, if any, so
// that each gets its turn. If all are slow or down, it returns the one with which it began.
func (t *Transport) nextProxy(ctx context.Context, proxies []*url.URL, failed *url.URL) *url.URL {
	if len(proxies) == 0 {
		return nil
	}
	next := 1 + slices.IndexFunc(proxies, func(p *url.URL) bool { return failed != nil && p.Host == failed.Host })
	proxies = slices.Concat(proxies[next:], proxies[:next])
	return proxies[max(0, slices.IndexFunc(proxies, func(p *url.URL) bool {
		return len(proxies) == 1 || t.connects(ctx, net.JoinHostPort(p.Hostname(), cmp.Or(p.Port(), "80")))
	}))]
}

// parseList reads a list of proxies from Windows, and skips malformed addresses.
func parseList(list string) (proxies []*url.URL) {
	for address := range strings.FieldsSeq(strings.ReplaceAll(list, ";", " ")) {
		if proxy, _ := Parse(address); proxy != nil {
			proxies = append(proxies, proxy)
		}
	}
	return proxies
}

// bypasses reports whether Windows' list of exceptions has a host. Its entries may have wildcards, and <local> stands
// for all names without a dot. Loopback addresses are exceptions too, unless the list has <-loopback>.
func bypasses(list, host string) bool {
	entries := strings.FieldsFunc(strings.ToLower(list), func(r rune) bool { return r == ',' || r == ' ' })
	isLoopback := net.ParseIP(host).IsLoopback() || host == "localhost"
	if isLoopback && !slices.Contains(entries, "<-loopback>") {
		return true
	}
	return slices.ContainsFunc(entries, func(entry string) bool {
		matches, _ := path.Match(entry, strings.ToLower(host))
		return matches || entry == "<local>" && !strings.ContainsAny(host, ".:")
	})
}
