package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api"
	"github.com/licet/licet/cmd/licet/role"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/transport"
)

// listenHTTP opens the API's port, with TLS if there is a certificate. Connections over the limits are rejected
// before the handshake. nodeCerts is nil for plain HTTP.
func listenHTTP(
	ctx context.Context, c config.HTTP, nodeCerts *transport.Certificates, limits api.Connections, log hclog.Logger,
) (net.Listener, *apiTLS, error) {
	// By default, Go would send a TCP keep-alive probe to every desktop every 15 s. With the idle timeout as the
	// period, an idle connection is closed before its first probe.
	listen := net.ListenConfig{KeepAlive: api.DefaultTimeouts(0).Idle} // Idle doesn't depend on the request timeout
	listener, err := listen.Listen(ctx, "tcp", c.Listen.String())
	if err != nil {
		return nil, nil, fmt.Errorf("http.listen: %w", err)
	}
	listener = limits.Listen(listener)
	httpTLS := &apiTLS{settings: c, nodeCerts: nodeCerts}
	if httpTLS.isPlainHTTP() {
		if c.Insecure {
			log.Warn("the API uses plain HTTP: others on the network can read tokens and license keys", "listen",
				c.Listen)
		}
		return listener, httpTLS, nil
	}
	tlsConfig, notAfter, err := httpTLS.loadConfig()
	if err != nil {
		return nil, nil, errors.Join(err, listener.Close())
	}
	// Start even with an expired certificate: clients will reject it, but the cluster still needs this node.
	httpTLS.current.Store(&loadedTLS{tlsConfig, notAfter})
	return tls.NewListener(listener, &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			return httpTLS.current.Load().config, nil
		},
	}), httpTLS, nil
}

// apiTLS holds the API's reloadable TLS configuration: its certificate, and the CAs for client certificates. A reload
// affects only new connections. It is safe for concurrent use.
type apiTLS struct {
	settings  config.HTTP
	nodeCerts *transport.Certificates
	current   atomic.Pointer[loadedTLS]
}

type loadedTLS struct {
	config   *tls.Config
	notAfter time.Time
}

func (s *apiTLS) isPlainHTTP() bool { return s.settings.Cert == "" && s.nodeCerts == nil }

// Reload reads the files again. After an error, the previous configuration stays in use.
func (s *apiTLS) Reload() error {
	if s.isPlainHTTP() {
		return nil
	}
	tlsConfig, notAfter, err := s.loadConfig()
	if err != nil {
		return err
	}
	if pair, err := readKeyPair(s.settings); err == nil {
		now := time.Now()
		leaf := pair.Leaf
		if now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
			return fmt.Errorf("http.cert: the certificate is only valid from %s to %s",
				leaf.NotBefore.UTC().Format(time.RFC3339), leaf.NotAfter.UTC().Format(time.RFC3339))
		}
	}
	s.current.Store(&loadedTLS{tlsConfig, notAfter})
	return nil
}

// NotAfter returns when the first of the API's certificates expires, or zero for plain HTTP.
func (s *apiTLS) NotAfter() (notAfter time.Time) {
	if current := s.current.Load(); current != nil {
		notAfter = current.notAfter
	}
	if s.nodeCerts != nil {
		return earlierExpiry(notAfter, s.nodeCerts.NotAfter())
	}
	return notAfter
}

func readKeyPair(files config.HTTP) (tls.Certificate, error) {
	certificate, err := text.ReadPEM(files.Cert)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := text.ReadPEM(files.Key)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(certificate, key)
}

// loadConfig builds a TLS configuration from the files. notAfter is the expiry of the certificate that it has read,
// if any.
func (s *apiTLS) loadConfig() (c *tls.Config, notAfter time.Time, err error) {
	c = &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"}}
	var fromFiles apiCertificates
	if fromFiles.console, err = readConsoleCertificate(s.settings); err != nil {
		return nil, time.Time{}, err
	}
	if s.settings.Cert != "" {
		pair, err := readKeyPair(s.settings)
		if err != nil {
			return nil, time.Time{}, fmt.Errorf("http.cert, http.key: %w", err)
		}
		fromFiles.configured = &pair
	}
	if pair := cmp.Or(fromFiles.configured, fromFiles.console); pair != nil { // the settings exclude each other
		notAfter = chainExpiry(*pair)
	}
	c.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		return s.choose(fromFiles, hello), nil
	}

	if c.ClientCAs, err = readCertPool("http.client_ca", s.settings.ClientCA); err != nil {
		return nil, time.Time{}, err
	}
	if c.ClientCAs != nil {
		// Session resumption is off, because a session could outlive its client certificate.
		c.ClientAuth = tls.RequireAndVerifyClientCert
		c.SessionTicketsDisabled = true
	}
	return c, notAfter, nil
}

// choose returns the certificate for a handshake.
func (s *apiTLS) choose(certificates apiCertificates, hello *tls.ClientHelloInfo) *tls.Certificate {
	if s.nodeCerts != nil {
		certificates.own = s.nodeCerts.APICertificate()
	}
	host := hello.ServerName
	// A client that has dialled an IP address sends no name. Nor do many proxies, which expect http.cert if it is set.
	remote := ipOf(hello.Conn.RemoteAddr())
	isProxy := func(network netip.Prefix) bool { return network.Contains(remote) }
	if host == "" && !slices.ContainsFunc(s.settings.TrustedProxies, isProxy) {
		host = certificates.dialledAddress(ipOf(hello.Conn.LocalAddr()))
	}
	return certificates.forHost(host)
}

func ipOf(address net.Addr) netip.Addr {
	parsed, _ := netip.ParseAddrPort(address.String()) // the API listens only on TCP
	return parsed.Addr()
}

// certificatePrincipal returns the name, role and scope that a client certificate grants.
func certificatePrincipal(c *x509.Certificate) (roles.Principal, error) {
	identity, err := transport.IdentityOf(c)
	switch {
	case err != nil:
		return roles.Principal{}, err
	case identity.Role != transport.RoleClient || identity.Access == "":
		return roles.Principal{}, api.ErrNoRole
	}
	accessRole, scope, err := role.Parse(identity.Access)
	if err != nil {
		return roles.Principal{}, err
	}
	p := roles.Principal{Kind: roles.ByCertificate, ID: identity.Name, Role: accessRole, Scope: scope}
	return p, signed.CheckName("the certificate's name", p.Actor())
}
