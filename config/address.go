package config

import (
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// HostPort is "host:port" in canonical form: names in lower case, IP addresses as [netip.Addr] writes them (IPv6 in
// brackets), the port from 1 to 65535 without leading zeros. The host is empty only in a listening address, where it
// means every address. Within one Config equal addresses are therefore equal strings.
type HostPort string

// String returns the address in the form that net.Dial and net.Listen accept.
func (h HostPort) String() string { return string(h) }

// Host returns the part before the port, an IPv6 address without its brackets.
func (h HostPort) Host() string {
	host, _, _ := net.SplitHostPort(string(h))
	return host
}

// Port returns the port; 0 only for the zero value.
func (h HostPort) Port() int {
	_, port, _ := net.SplitHostPort(string(h))
	n, _ := strconv.Atoi(port)
	return n
}

const (
	listenAllowed = "host:port, where host is a name or an IP address (IPv6 in brackets) and port is from 1 to " +
		"65535; an empty host means all addresses"
	reachableAllowed = "host:port, where host is a name or an IP address (IPv6 in brackets), but not 0.0.0.0 or ::, " +
		"and port is from 1 to 65535"
)

// parseListen reads an address to listen on.
func parseListen(text string) (HostPort, bool) {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		return "", false
	}
	// A leading zero is rejected. So is port 0, because other nodes can't know which port the system would choose.
	if _, err := strconv.ParseUint(port, 10, 16); err != nil || port[0] == '0' {
		return "", false
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		return HostPort(net.JoinHostPort(ip.Unmap().String(), port)), true
	}
	host = strings.ToLower(host)
	if host != "" && !isHostName(host) {
		return "", false
	}
	return HostPort(net.JoinHostPort(host, port)), true
}

// parseReachable reads an address that another machine can dial.
func parseReachable(text string) (HostPort, bool) {
	h, ok := parseListen(text)
	if !ok || h.isUnspecified() {
		return "", false
	}
	// An IPv6 zone is valid on one machine only, and a multicast address can't be dialled.
	ip, err := netip.ParseAddr(h.Host())
	return h, err != nil || ip.Zone() == "" && !ip.IsMulticast()
}

func rejectHostNames(parse func(string) (HostPort, bool)) func(string) (HostPort, bool) {
	return func(text string) (HostPort, bool) {
		h, ok := parse(text)
		return h, ok && isIP(h)
	}
}

// isHostName reports whether host is a valid host name. A name that ends in a number is not: it is a mistyped IP
// address, and some resolvers treat "0" or "127.1" as an address.
func isHostName(host string) bool {
	labels := strings.Split(host, ".")
	for _, label := range labels {
		validChars := consistsOf(label, lowerCaseLetters+decimalDigits+"-_")
		if label == "" || len(label) > maxLabelBytes || !validChars || label[0] == '-' {
			return false
		}
	}
	last := labels[len(labels)-1]
	endsInNumber := consistsOf(last, decimalDigits) || strings.HasPrefix(last, "0x")
	return len(host) <= maxHostNameBytes && !endsInNumber
}

// isUnspecified reports whether the address stands for all of a machine's addresses.
func (h HostPort) isUnspecified() bool {
	ip, _ := netip.ParseAddr(h.Host())
	return h != "" && h.Host() == "" || ip.IsUnspecified()
}

// isLoopback reports whether the address is known to be reachable only from its own machine.
func (h HostPort) isLoopback() bool {
	ip, _ := netip.ParseAddr(h.Host())
	return h.Host() == "localhost" || ip.IsLoopback()
}

// overlaps reports whether listeners on the two addresses would conflict.
func (h HostPort) overlaps(other HostPort) bool {
	resolveLocalhost := func(h HostPort) string {
		if h.Host() == "localhost" {
			return "127.0.0.1"
		}
		return h.Host()
	}
	shareHost := resolveLocalhost(h) == resolveLocalhost(other) || h.isUnspecified() || other.isUnspecified()
	return h.Port() == other.Port() && shareHost
}

func isIP(h HostPort) bool {
	_, err := netip.ParseAddr(h.Host())
	return err == nil
}
