package server

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/netip"
	"testing"

	"github.com/licet/licet/config"
)

type connFrom struct {
	net.Conn
	local, remote string
}

func (c connFrom) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.ParseIP(c.local)} }
func (c connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.remote)} }

// E6: a client that dials an IP address sends no name.
func TestCertificateWithoutAName(t *testing.T) {
	forIPs := func(ips ...string) *tls.Certificate {
		leaf := new(x509.Certificate)
		for _, ip := range ips {
			leaf.IPAddresses = append(leaf.IPAddresses, net.ParseIP(ip))
		}
		return &tls.Certificate{Leaf: leaf}
	}
	served := &apiTLS{settings: config.HTTP{TrustedProxies: []netip.Prefix{netip.MustParsePrefix("10.9.0.0/16")}}}
	const desk, proxy = "198.51.100.1", "10.9.0.1"
	for name, tt := range map[string]struct {
		own, configured *tls.Certificate
		local, remote   string
		wantsOwn        bool
	}{
		"the node's address":      {forIPs("10.0.0.1"), forIPs("192.0.2.1"), "10.0.0.1", desk, true},
		"an address in http.cert": {forIPs("10.0.0.1"), forIPs("10.0.0.1"), "10.0.0.1", desk, false},
		"behind NAT":              {forIPs("127.0.0.1", "192.0.2.1"), forIPs(), "10.0.0.1", desk, true},
		"http.cert behind NAT":    {forIPs("192.0.2.1"), forIPs("192.0.2.1"), "10.0.0.1", desk, false},
		"a node with only names":  {forIPs("127.0.0.1"), forIPs(), "10.0.0.1", desk, false},
		"a proxy":                 {forIPs("10.0.0.1"), forIPs(), "10.0.0.1", proxy, false},
	} {
		hello := &tls.ClientHelloInfo{Conn: connFrom{local: tt.local, remote: tt.remote}}
		got := served.choose(apiCertificates{own: tt.own, configured: tt.configured}, hello)
		if (got == tt.own) != tt.wantsOwn {
			t.Errorf("%s: gets the cluster's certificate: %t, want %t", name, got == tt.own, tt.wantsOwn)
		}
	}
}
