package request

import (
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// ClientAddress returns the IP address that a request came from, or "" if it is unknown (rule W1). A trusted proxy
// appends its client to X-Forwarded-For, so the header is read backwards up to the first untrusted address.
// Earlier entries could be forged.
func ClientAddress(r *http.Request, proxies []netip.Prefix) string {
	ip := ParseAddress(r.RemoteAddr)
	if header := r.Header["X-Forwarded-For"]; len(header) > 0 && len(proxies) > 0 {
		hops := strings.Split(strings.Join(header, ","), ",")
		for _, hop := range slices.Backward(hops) {
			// ip is the address that reported this hop.
			if !isTrustedProxy(ip, proxies) {
				break
			}
			ip = ParseAddress(strings.TrimSpace(hop))
		}
	}
	if !ip.IsValid() {
		return ""
	}
	return ip.String()
}

func isTrustedProxy(ip netip.Addr, proxies []netip.Prefix) bool {
	return slices.ContainsFunc(proxies, func(network netip.Prefix) bool { return network.Contains(ip) })
}

// ParseAddress reads an IP address with or without a port. The result is invalid if it is neither.
func ParseAddress(text string) netip.Addr {
	addrPort, err := netip.ParseAddrPort(text)
	ip := addrPort.Addr()
	if err != nil {
		ip, _ = netip.ParseAddr(strings.Trim(text, "[]"))
	}
	return ip.Unmap().WithZone("")
}

// CheckAddress validates an IP address, with or without a port.
func CheckAddress(field, text string) error {
	if !ParseAddress(text).IsValid() {
		return fmt.Errorf("%s: %.50q is not an IP address", field, text)
	}
	return nil
}
