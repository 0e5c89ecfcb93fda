package proxy

import (
	"cmp"
	"context"
	"net"
	"net/http/httptrace"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"time"
)

// directWait is how long a direct connection may take before the system's proxy is used instead.
const directWait = time.Second

// directOrSystem returns the system's proxy only if the node can't be reached directly. That proxy is meant for the
// internet: it often denies a node within the company, and it may be on the other side of a network partition.
func (t *Transport) directOrSystem(ctx context.Context, target *url.URL) Route {
	address := net.JoinHostPort(target.Hostname(), cmp.Or(target.Port(), "443"))
	if trace := httptrace.ContextClientTrace(ctx); trace != nil && trace.GetConn != nil {
		trace.GetConn(address) // tells the caller that a request which ends here was never sent
	}
	probe, stop := context.WithTimeout(ctx, directWait)
	defer stop()
	// A slow setup script may outlast this request. The next one then waits for the same lookup.
	stored, _ := t.lookups.LoadOrStore(address, sync.OnceValue(func() *url.URL { return t.system(target) }))
	found := make(chan *url.URL, 1)
	go func() {
		proxy := stored.(func() *url.URL)()
		found <- proxy
		if proxy == nil {
			stop()
		}
	}()
	var route Route
	if conn, err := t.DialContext(probe, "tcp", address); err == nil {
		_ = conn.Close()
	} else {
		select {
		case proxy := <-found:
			route = Route{proxy, fromSystem}
		case <-ctx.Done():
			return Route{}
		}
	}
	t.lookups.Delete(address)
	return route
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
