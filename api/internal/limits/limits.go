// Package limits protects a node from clients that send too much. It counts connections, request rates, waiting
// requests and the requests of hosted customers. Package api decides which limits apply to a request.
package limits

import "net/netip"

// The names of the limits, under which the node's metrics count rejections.
const (
	KindPrincipalRate      = "rate_principal"
	KindAddressRate        = "rate_address"
	KindAuthFailureRate    = "rate_unknown"
	KindWaits              = "waits"
	KindConnections        = "connections"
	KindAddressConnections = "connections_of_address"
)

// decrement decrements a count and deletes it at zero, so that the map holds only active keys.
func decrement[K comparable](counts map[K]int, key K) {
	counts[key]--
	if counts[key] == 0 {
		delete(counts, key)
	}
}

// ClientPrefix returns the prefix under which a remote address ("host:port") is limited. This is the
// address itself for IPv4. For IPv6 it is the /64, because one client can own all of it. All
// unparsable addresses share the zero Prefix. Headers such as X-Forwarded-For are ignored, because
// anyone can send them.
func ClientPrefix(remote string) netip.Prefix {
	at, err := netip.ParseAddrPort(remote)
	if err != nil {
		return netip.Prefix{}
	}
	ip := at.Addr().Unmap().WithZone("")
	bits := 64
	if ip.Is4() || ip.IsLoopback() {
		bits = ip.BitLen()
	}
	prefix, _ := ip.Prefix(bits)
	return prefix
}
