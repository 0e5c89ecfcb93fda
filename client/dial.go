package client

import (
	"context"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/licet/licet/internal/dial"
)

// lookupHost is replaced in tests.
var lookupHost = net.DefaultResolver.LookupHost

// newDial returns the function that opens a client's connections. members may be nil.
func newDial(o Options, members *discovery) func(context.Context, string, string) (net.Conn, error) {
	plain := slices.ContainsFunc(o.Endpoints, func(e string) bool { return !strings.HasPrefix(e, "https:") })
	d := &dial.Dialer{Dir: o.MembersDir, Lookup: lookupHost, Verified: !plain}
	if members == nil {
		return d.DialContext
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		for _, endpoint := range members.latest.Load().endpoints {
			if u, err := url.Parse(endpoint); err == nil && u.Host != address {
				d.Prepare(ctx, u.Hostname())
			}
		}
		return d.DialContext(ctx, network, address)
	}
}
