package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"time"
)

// This file has both sides of the mutual TLS handshake between nodes. Each handshake uses one certState, which is a
// snapshot of this node's certificate and of the CAs that it trusts.

// The ALPN names of the protocols that share the port.
const (
	ProtocolRaft = "licet-raft/1"
	ProtocolRPC  = "h2"
)

// ErrProtocol means that ALPN did not select a protocol that this end serves or asked for.
var ErrProtocol = errors.New("the two ends did not agree on a licet protocol")

const defaultHandshakeTimeout = 10 * time.Second

// ErrRefusedByPeer says that the other end did not accept this node's certificate.
// The reason is only in the other node's log, because TLS doesn't report it.
var ErrRefusedByPeer = errors.New("the other node rejected this node's certificate; see its log for the reason")

// RefusalHandler is called when a connection to another node fails because one end did not accept the other as a
// node of its cluster. It is called from many goroutines at a time and must not block.
type RefusalHandler func(address string, err error)

// nodeConn is a connection whose peer is a verified node, unless it has ProtocolInvited (see serverHandshake). Only the
// two handshake methods create one, so code that receives a nodeConn needn't check the certificate again.
type nodeConn struct {
	*tls.Conn
	peerChain []*x509.Certificate
	// tracker, if set, closes the connection once it no longer trusts the peer's CA.
	tracker *Certificates
	// onReadError explains and reports read errors. It is nil at the server's end.
	onReadError func(error) error
}

// Read implements net.Conn. In TLS 1.3, the client finishes its handshake before the server has verified the
// client's certificate. A rejection therefore appears as an error of the first read.
func (c *nodeConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil && c.onReadError != nil {
		err = c.onReadError(err)
	}
	return n, err
}

// Close implements net.Conn.
func (c *nodeConn) Close() error {
	c.untrack()
	return c.Conn.Close()
}

func (c *nodeConn) untrack() {
	if c.tracker != nil {
		c.tracker.openConns.Delete(c)
	}
}

// serverHandshake performs the server's side of the handshake. The caller closes raw on error.
//
// With allowInvited, it also accepts a new machine that has an invitation to join, but no certificate yet. Such a
// connection has ProtocolInvited and no chain.
func (s *certState) serverHandshake(ctx context.Context, raw net.Conn, allowInvited bool) (*nodeConn, error) {
	const anyNode = ""
	accepted := &nodeConn{}
	config := s.tlsConfig(func(presented []*x509.Certificate) (err error) {
		accepted.peerChain, err = s.verifyNode(presented, x509.ExtKeyUsageClientAuth, anyNode)
		return err
	}, ProtocolRaft, ProtocolRPC)
	if allowInvited {
		config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			return s.invitedConfig(hello), nil
		}
	}
	accepted.Conn = tls.Server(raw, config)
	if err := accepted.HandshakeContext(ctx); err != nil {
		return nil, fmt.Errorf("TLS handshake: %w", s.explainAlert(err))
	}
	return accepted, nil
}

// dialer opens connections to other nodes.
type dialer struct {
	certificates *Certificates
	onRefused    RefusalHandler
	// dialPlain opens connections, over TCP if nil.
	dialPlain Dial
	// greeting is a short message for the other end, which travels in TLS's field for the server name. It is not
	// encrypted, and is not compared with the certificate.
	greeting string
}

// Dial opens a plain connection to host:port, before any TLS. It is called concurrently, and must return when
// ctx ends.
type Dial func(ctx context.Context, address string) (net.Conn, error)

// handshake performs the client's side of the handshake on raw, and reports rejections to onRefused. It closes
// raw on error.
func (d dialer) handshake(
	ctx context.Context,
	raw net.Conn,
	address, protocol, expectedNode string,
) (*nodeConn, error) {
	current := d.certificates.renewedState()
	connected, err := current.clientHandshake(ctx, raw, protocol, expectedNode, d.greeting)
	if err != nil {
		d.reportRefusal(address, err)
		return nil, errors.Join(err, ignoreClosed(raw.Close()))
	}
	d.certificates.trackConn(connected)
	connected.onReadError = func(err error) error {
		err = current.explainAlert(err)
		d.reportRefusal(address, err)
		return err
	}
	return connected, nil
}

// reportRefusal passes certificate and protocol errors to onRefused. It ignores ordinary network errors.
func (d dialer) reportRefusal(address string, err error) {
	var certificate *CertificateError
	var record tls.RecordHeaderError
	isRefusal := errors.As(err, &certificate) || errors.As(err, &record) ||
		errors.Is(err, ErrRefusedByPeer) || errors.Is(err, ErrProtocol) || errors.Is(err, ErrNoCertificate)
	if isRefusal && d.onRefused != nil {
		d.onRefused(address, err)
	}
}

// explainAlert turns a TLS alert from the peer into ErrProtocol or ErrRefusedByPeer. If this node's own
// certificate is no longer valid, the error includes that as the likely reason.
func (s *certState) explainAlert(err error) error {
	var alert *net.OpError
	isAlert := errors.As(err, &alert) && alert.Op == "remote error" // this is how crypto/tls reports the peer's alerts
	alreadyExplained := errors.Is(err, ErrRefusedByPeer)
	if !isAlert || alreadyExplained {
		return err
	}
	if alert.Err.Error() == noProtocolAlert {
		return fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	if _, _, ownErr := s.verifyOwn(); ownErr != nil {
		err = fmt.Errorf("%w; this node's %w", err, ownErr)
	}
	return fmt.Errorf("%w (%w)", ErrRefusedByPeer, err)
}

// noProtocolAlert is the alert of a server that speaks none of the client's protocols.
const noProtocolAlert = "tls: no application protocol"

// clientHandshake performs the client's side of the TLS handshake. wantNode is the expected node id, or empty for any
// node. The caller closes raw on error.
func (s *certState) clientHandshake(
	ctx context.Context, raw net.Conn, protocol, wantNode, greeting string,
) (*nodeConn, error) {
	connected := &nodeConn{}
	config := s.tlsConfig(func(presented []*x509.Certificate) (err error) {
		connected.peerChain, err = s.verifyNode(presented, x509.ExtKeyUsageServerAuth, wantNode)
		return err
	}, protocol)
	config.ServerName = greeting
	connected.Conn = tls.Client(raw, config)
	if err := connected.HandshakeContext(ctx); err != nil {
		return nil, fmt.Errorf("TLS handshake: %w", s.explainAlert(err))
	}
	if agreed := connected.ConnectionState().NegotiatedProtocol; agreed != protocol {
		return nil, fmt.Errorf("%w: wanted %q, got %q", ErrProtocol, protocol, agreed)
	}
	return connected, nil
}

// tlsConfig returns the TLS configuration for one connection. Each connection needs its own, because verify
// stores the verified chain in that connection.
func (s *certState) tlsConfig(verify func([]*x509.Certificate) error, protocols ...string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		NextProtos: protocols,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return &s.nodeCert, nil
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &s.nodeCert, nil
		},
		// The standard verification doesn't check roles, gives unhelpful errors, and requires host names.
		// VerifyConnection replaces it, and runs in every handshake before either end can use the connection.
		ClientAuth:         tls.RequireAnyClientCert,
		InsecureSkipVerify: true, //nolint:gosec // G402: VerifyConnection runs in every handshake instead
		VerifyConnection: func(state tls.ConnectionState) error {
			return verify(state.PeerCertificates)
		},
		// A resumed session could outlive the certificate and the CA that authenticated it.
		SessionTicketsDisabled: true,
	}
}

// dial opens a connection and does the client's half of the handshake on it.
func (d dialer) dial(ctx context.Context, address, protocol, expectedNode string) (*nodeConn, error) {
	open := d.dialPlain
	if open == nil {
		open = func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
	}
	raw, err := open(ctx, address)
	if err != nil {
		return nil, err
	}
	return d.handshake(ctx, raw, address, protocol, expectedNode)
}

// ignoreClosed drops net.ErrClosed, which is expected because a cancelled handshake has already closed its
// connection.
func ignoreClosed(err error) error {
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}
