// Package dial connects to nodes, even while the DNS server is on the other side of a network partition.
package dial

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/internal/system/roundtrip"
)

const (
	// fallbackDelay is how long a dial waits for DNS before it uses cached addresses, and for one address before
	// it also tries the next.
	fallbackDelay = 200 * time.Millisecond
	// lookupTimeout is longer than a dial, because the result serves the next dial.
	lookupTimeout = 20 * time.Second
	// recheckInterval is how often LookupFails repeats a lookup.
	recheckInterval = 10 * time.Second
)

// Dialer remembers the addresses of hosts, and uses them when DNS is slow or fails. It only makes the TCP connection,
// so TLS still verifies the host's name. It is safe for concurrent use.
type Dialer struct {
	// CacheDir keeps the addresses for later processes. If it is empty or not writable, they stay in memory.
	CacheDir string
	// Lookup resolves a name, like net.Resolver.LookupHost.
	Lookup func(ctx context.Context, host string) ([]string, error)
	// AlwaysTLS says that all connections use TLS. Only then is a cached address used when DNS says that the name
	// doesn't exist. That happens when a public DNS server stands in for the company's.
	AlwaysTLS bool
	// Timeout limits a dial. Zero means roundtrip.Connect.
	Timeout time.Duration

	// These map each host to its addresses, to when its last lookup began, and to the last lookup's error.
	cache, lookedUpAt, lookupErrors sync.Map
}

// LookupFails reports whether the last lookup of a host failed. Connections last for months, so it also repeats an old
// lookup, in the background.
func (d *Dialer) LookupFails(ctx context.Context, host string) bool {
	if at, ok := d.lookedUpAt.Load(host); ok && time.Since(at.(time.Time)) >= recheckInterval {
		d.startLookup(ctx, host)
	}
	err, _ := d.lookupErrors.Load(host)
	return err != nil
}

// Prefetch looks up a host once, in the background. The client may first need that host during a partition.
func (d *Dialer) Prefetch(ctx context.Context, host string) {
	if _, seen := d.lookedUpAt.Load(host); !seen && net.ParseIP(host) == nil {
		d.startLookup(ctx, host)
	}
}

// DialContext is like that of net.Dialer.
func (d *Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(d.Timeout, roundtrip.Connect))
	defer cancel()
	host, port, err := net.SplitHostPort(address)
	if err != nil || net.ParseIP(host) != nil {
		return tcp.DialContext(ctx, network, address)
	}
	addresses, err := d.resolve(ctx, host)
	if err != nil {
		return nil, err
	}
	return connectToAny(ctx, network, addresses, port)
}

type result[T any] struct {
	value T
	err   error
}

// startLookup starts a lookup that outlasts ctx, and remembers what it finds.
func (d *Dialer) startLookup(ctx context.Context, host string) <-chan result[[]string] {
	d.lookedUpAt.Store(host, time.Now())
	done := make(chan result[[]string], 1)
	go func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lookupTimeout)
		defer cancel()
		addresses, err := d.Lookup(ctx, host)
		d.lookupErrors.Store(host, err)
		if err == nil {
			d.cacheAddresses(host, addresses)
		}
		done <- result[[]string]{addresses, err}
	}()
	return done
}

// resolve returns the host's addresses from DNS. If DNS is slow or fails, it falls back on the cached addresses.
func (d *Dialer) resolve(ctx context.Context, host string) ([]string, error) {
	cached := d.cachedAddresses(host)
	var lookupIsSlow <-chan time.Time // never fires if there is nothing to fall back on
	if len(cached) > 0 {
		lookupIsSlow = time.After(fallbackDelay)
	}
	select {
	case lookup := <-d.startLookup(ctx, host):
		// A name that is not found may have been deleted, and its address given to another machine. Only TLS would
		// detect that.
		dnsErr, ok := errors.AsType[*net.DNSError](lookup.err)
		notFound := ok && dnsErr.IsNotFound
		if lookup.err != nil && len(cached) > 0 && (!notFound || d.AlwaysTLS) {
			return cached, nil
		}
		return lookup.value, lookup.err
	case <-lookupIsSlow:
		return cached, nil
	case <-ctx.Done():
		return nil, &net.DNSError{Name: host, Err: "no response from the DNS server"}
	}
}

var tcp = net.Dialer{KeepAlive: 30 * time.Second}

// connectToAny returns the first connection to any of the addresses. The caller must cancel ctx afterwards, to end
// the other attempts.
func connectToAny(ctx context.Context, network string, addresses []string, port string) (_ net.Conn, firstErr error) {
	results := make(chan result[net.Conn])
	try := func(address string) {
		conn, err := tcp.DialContext(ctx, network, net.JoinHostPort(address, port))
		select {
		case results <- result[net.Conn]{conn, err}:
		case <-ctx.Done():
			if err == nil {
				_ = conn.Close() // nothing was sent
			}
		}
	}
	// Start with one address, and add the next whenever an attempt fails or fallbackDelay passes.
	untried := addresses
	failed := 0
	for failed < len(addresses) {
		if len(untried) > 0 {
			go try(untried[0])
			untried = untried[1:]
		}
		select {
		case r := <-results:
			if r.err == nil {
				return r.value, nil
			}
			firstErr = cmp.Or(firstErr, r.err)
			failed++
		case <-time.After(fallbackDelay):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return nil, firstErr
}

func (d *Dialer) cacheFile(host string) string {
	return filepath.Join(d.CacheDir, "host-"+url.QueryEscape(host)+".txt")
}

func (d *Dialer) cachedAddresses(host string) []string {
	if addresses, ok := d.cache.Load(host); ok {
		return addresses.([]string)
	}
	if d.CacheDir == "" {
		return nil
	}
	saved, _ := os.ReadFile(d.cacheFile(host)) // a file that is missing or damaged counts as empty
	return slices.DeleteFunc(strings.Fields(string(saved)), func(a string) bool { return net.ParseIP(a) == nil })
}

// cacheAddresses records a host's addresses. If the file can't be written, only this process knows them.
func (d *Dialer) cacheAddresses(host string, addresses []string) {
	addresses = slices.Sorted(slices.Values(addresses))
	if d.CacheDir != "" && !slices.Equal(addresses, d.cachedAddresses(host)) {
		_ = os.MkdirAll(d.CacheDir, 0o700)
		_ = os.WriteFile(d.cacheFile(host), []byte(strings.Join(addresses, "\n")+"\n"), 0o600)
	}
	d.cache.Store(host, addresses)
}
