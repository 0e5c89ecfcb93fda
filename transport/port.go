package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/licet/licet/internal/system/pace"
)

const defaultMaxHandshakes = 64

// Options configures a Port.
type Options struct {
	// Certificates is required.
	Certificates *Certificates
	// HandshakeTimeout bounds a handshake from the acceptance of its connection to its end. Zero means 10 seconds.
	HandshakeTimeout time.Duration
	// MaxHandshakes limits concurrent handshakes. Further connections wait in the operating system's queue. Zero
	// means 64.
	MaxHandshakes int
	// OnRejected, if set, is called with the reason for every rejected connection. remote is nil if Accept itself
	// failed. It is called concurrently, must not block, and must not call Port.Close.
	OnRejected func(remote net.Addr, err error)
	// Welcome, if set, answers machines that want to join the cluster. They have no node certificate yet, and present
	// an invitation instead. The exchange must end within HandshakeTimeout.
	Welcome Welcome
}

// Port is one TCP listener shared by Raft and the RPC between nodes. A connection is handed to one of the
// two, by ALPN, once the peer has proved that it is a node. All others are closed and reported. Port is
// safe for concurrent use.
type Port struct {
	listener net.Listener
	options  Options
	// The backlogs queue the authenticated connections until their server accepts them. Each is a net.Listener.
	raftBacklog    *backlog
	rpcBacklog     *backlog
	handshakeSlots chan struct{} // a semaphore with one element for each running handshake

	ctx       context.Context // ends when the port closes
	cancel    context.CancelFunc
	running   sync.WaitGroup
	closeOnce sync.Once
	closeErr  error
}

// NewPort takes ownership of an open listener, and serves it until Close.
func NewPort(listener net.Listener, options Options) *Port {
	if options.HandshakeTimeout <= 0 {
		options.HandshakeTimeout = defaultHandshakeTimeout
	}
	if options.MaxHandshakes <= 0 {
		options.MaxHandshakes = defaultMaxHandshakes
	}
	if options.OnRejected == nil {
		options.OnRejected = func(net.Addr, error) {}
	}
	port := &Port{
		listener:       listener,
		options:        options,
		raftBacklog:    newBacklog(listener.Addr()),
		rpcBacklog:     newBacklog(listener.Addr()),
		handshakeSlots: make(chan struct{}, options.MaxHandshakes),
	}
	port.ctx, port.cancel = context.WithCancel(context.Background())
	port.running.Go(port.acceptAll)
	return port
}

// Addr returns the address that the port listens at.
func (p *Port) Addr() net.Addr { return p.listener.Addr() }

// RPCListener returns the listener for the gRPC server, which must use ServerCredentials. Closing it, as the gRPC
// server does when it stops, leaves Raft's side open. Every call returns the same listener.
func (p *Port) RPCListener() net.Listener { return p.rpcBacklog }

// TemporaryRPCListener is like RPCListener, for a temporary server that runs before the real one. Closing the result
// leaves the real listener open.
func (p *Port) TemporaryRPCListener() net.Listener {
	ctx, cancel := context.WithCancel(p.ctx)
	return temporaryListener{p.rpcBacklog, ctx, cancel}
}

// Close stops listening, aborts running handshakes, closes both protocols' listeners and waits for the port's
// goroutines. The gRPC server and the RaftLayer must close the connections that they have accepted. Further
// calls return the same error.
func (p *Port) Close() error {
	p.closeOnce.Do(func() {
		p.cancel()
		p.closeErr = errors.Join(ignoreClosed(p.listener.Close()), p.raftBacklog.Close(), p.rpcBacklog.Close())
	})
	p.running.Wait()
	return p.closeErr
}

// acceptAll accepts connections until the port or its listener closes. Each handshake runs in its own goroutine.
func (p *Port) acceptAll() {
	defer func() { // tell both servers that no more connections will arrive
		if err := errors.Join(p.raftBacklog.Close(), p.rpcBacklog.Close()); err != nil {
			p.options.OnRejected(nil, err)
		}
	}()
	const minPause, maxPause = 5 * time.Millisecond, time.Second
	var pause time.Duration
	for p.takeHandshakeSlot() {
		raw, err := p.listener.Accept()
		if err == nil {
			pause = 0
			p.running.Go(func() {
				defer p.freeHandshakeSlot()
				p.handleConn(raw)
			})
			continue
		}
		p.freeHandshakeSlot()
		if p.ctx.Err() != nil {
			return
		}
		p.options.OnRejected(nil, fmt.Errorf("accept: %w", err))
		if errors.Is(err, net.ErrClosed) {
			return
		}
		// The process is probably out of file descriptors. That is temporary, so back off and retry.
		pause = min(max(2*pause, minPause), maxPause)
		if !pace.Sleep(p.ctx, pause) {
			return
		}
	}
}

// handleConn performs the handshake of an incoming connection, and then dispatches or rejects the connection.
func (p *Port) handleConn(raw net.Conn) {
	ctx, cancel := context.WithTimeout(p.ctx, p.options.HandshakeTimeout)
	defer cancel()
	certificates := p.options.Certificates.renewedState()
	conn, err := certificates.serverHandshake(ctx, raw, p.options.Welcome != nil)
	switch {
	case err != nil:
		err = errors.Join(err, ignoreClosed(raw.Close()))
	case conn.ConnectionState().NegotiatedProtocol == ProtocolInvited:
		err = certificates.answerInvited(ctx, conn, p.options.Welcome)
		_ = conn.Close() // the machine may have closed first
	default:
		if err = p.dispatch(conn); err != nil {
			err = errors.Join(err, ignoreClosed(conn.Close()))
		}
	}
	if err == nil || p.ctx.Err() != nil {
		return
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("handshake timed out after %s: %w", p.options.HandshakeTimeout, err)
	}
	p.options.OnRejected(raw.RemoteAddr(), err)
}

// dispatch queues a node's connection for Raft or the gRPC server to accept.
func (p *Port) dispatch(conn *nodeConn) error {
	p.options.Certificates.trackConn(conn)
	switch agreed := conn.ConnectionState().NegotiatedProtocol; agreed {
	case ProtocolRaft:
		return p.raftBacklog.push(conn)
	case ProtocolRPC:
		return p.rpcBacklog.push(conn)
	default:
		return fmt.Errorf("%w: got %q", ErrProtocol, agreed)
	}
}

// takeHandshakeSlot waits until another handshake may start. It returns false if the port closes first.
func (p *Port) takeHandshakeSlot() bool {
	select {
	case p.handshakeSlots <- struct{}{}:
		return true
	case <-p.ctx.Done():
		return false
	}
}

func (p *Port) freeHandshakeSlot() { <-p.handshakeSlots }

// ErrBacklogFull means that a node's connection was closed because too many were already waiting for Raft or the
// RPC server to accept them.
var ErrBacklogFull = errors.New("too many connections are waiting to be accepted")

// maxBacklog is far above what the nodes of one cluster open at a time.
const maxBacklog = 64

// backlog is the net.Listener of one protocol. It queues the connections that the Port has verified until the
// protocol's server accepts them. Adding a connection never blocks, so a server that hangs or has not started
// can't delay the other protocol.
type backlog struct {
	address net.Addr
	waiting chan *nodeConn
	done    chan struct{}

	mu     sync.Mutex
	closed bool
}

func newBacklog(address net.Addr) *backlog {
	return &backlog{address: address, waiting: make(chan *nodeConn, maxBacklog), done: make(chan struct{})}
}

// push queues a connection. After an error, the caller must close the connection.
func (b *backlog) push(conn *nodeConn) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return fmt.Errorf("pass on the connection: %w", net.ErrClosed)
	}
	select {
	case b.waiting <- conn:
		return nil
	default:
		return ErrBacklogFull
	}
}

// acceptUntil returns the next *nodeConn, but gives up when stop is closed.
func (b *backlog) acceptUntil(stop <-chan struct{}) (net.Conn, error) {
	// Check done first, because the second select chooses at random if a connection is waiting too.
	select {
	case <-b.done:
		return nil, net.ErrClosed
	default:
	}
	select {
	case <-stop:
		return nil, net.ErrClosed
	case <-b.done:
		return nil, net.ErrClosed
	case conn := <-b.waiting:
		return conn, nil
	}
}

// Accept implements net.Listener.
func (b *backlog) Accept() (net.Conn, error) { return b.acceptUntil(nil) }

// Addr implements net.Listener.
func (b *backlog) Addr() net.Addr { return b.address }

// Close implements net.Listener. It closes the connections that wait and leaves the port and the other protocol open.
func (b *backlog) Close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return nil
	}
	b.closed = true
	close(b.done)
	var errs []error
	for {
		select {
		case conn := <-b.waiting:
			errs = append(errs, conn.abort())
		default:
			return errors.Join(errs...)
		}
	}
}

// temporaryListener accepts connections from a backlog. Closing it leaves the backlog open.
type temporaryListener struct {
	*backlog
	ctx    context.Context
	cancel context.CancelFunc
}

// Accept implements net.Listener.
func (b temporaryListener) Accept() (net.Conn, error) { return b.acceptUntil(b.ctx.Done()) }

// Close implements net.Listener.
func (b temporaryListener) Close() error {
	b.cancel()
	return nil
}

// abort closes the connection without a TLS close alert, which could block for seconds if the peer has stopped
// reading.
func (c *nodeConn) abort() error {
	c.untrack()
	return ignoreClosed(c.NetConn().Close())
}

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
	accepted := &nodeConn{}
	config := s.tlsConfig(func(presented []*x509.Certificate) (err error) {
		accepted.peerChain, err = s.verifyNode(presented, x509.ExtKeyUsageClientAuth, "")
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
	// curves are the key exchanges to offer, or nil for the default ones.
	curves []tls.CurveID
}

// Dial opens a plain connection to host:port, before any TLS. It is called concurrently, and must return when
// ctx ends.
type Dial func(ctx context.Context, address string) (net.Conn, error)

// handshake performs the client's side of the handshake on raw, and reports rejections to onRefused. It closes
// raw on error.
func (d dialer) handshake(ctx context.Context, raw net.Conn, address, protocol, wantNode string) (*nodeConn, error) {
	current := d.certificates.renewedState()
	connected, err := current.clientHandshake(ctx, raw, protocol, wantNode, d)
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
	_, badCertificate := errors.AsType[*CertificateError](err)
	_, notTLS := errors.AsType[tls.RecordHeaderError](err)
	isRefusal := badCertificate || notTLS ||
		errors.Is(err, ErrRefusedByPeer) || errors.Is(err, ErrProtocol) || errors.Is(err, ErrNoCertificate)
	if isRefusal && d.onRefused != nil {
		d.onRefused(address, err)
	}
}

// explainAlert turns a TLS alert from the peer into ErrProtocol or ErrRefusedByPeer. If this node's own
// certificate is no longer valid, the error includes that as the likely reason.
func (s *certState) explainAlert(err error) error {
	alert, ok := errors.AsType[*net.OpError](err)
	isAlert := ok && alert.Op == "remote error" // this is how crypto/tls reports the peer's alerts
	if !isAlert || errors.Is(err, ErrRefusedByPeer) {
		return err
	}
	if alert.Err.Error() == "tls: no application protocol" { // the server speaks none of the client's protocols
		return fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	if _, _, ownErr := s.verifyOwn(); ownErr != nil {
		err = fmt.Errorf("%w; this node's %w", err, ownErr)
	}
	return fmt.Errorf("%w (%w)", ErrRefusedByPeer, err)
}

// ErrHandshake is wrapped by the error of a dial that failed after TCP had connected.
var ErrHandshake = errors.New("TLS handshake")

// clientHandshake performs the client's side of the TLS handshake. wantNode is the expected node id, or empty for any
// node. The caller closes raw on error.
func (s *certState) clientHandshake(
	ctx context.Context, raw net.Conn, protocol, wantNode string, d dialer,
) (*nodeConn, error) {
	connected := &nodeConn{}
	config := s.tlsConfig(func(presented []*x509.Certificate) (err error) {
		connected.peerChain, err = s.verifyNode(presented, x509.ExtKeyUsageServerAuth, wantNode)
		return err
	}, protocol)
	config.ServerName, config.CurvePreferences = d.greeting, d.curves
	connected.Conn = tls.Client(raw, config)
	if err := connected.HandshakeContext(ctx); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrHandshake, s.explainAlert(err))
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
		MinVersion:           tls.VersionTLS13,
		NextProtos:           protocols,
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &s.nodeCert, nil },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &s.nodeCert, nil },
		// The standard verification doesn't check roles, gives unhelpful errors, and requires host names.
		// VerifyConnection replaces it, and runs in every handshake before either end can use the connection.
		ClientAuth:         tls.RequireAnyClientCert,
		InsecureSkipVerify: true, //nolint:gosec // G402: VerifyConnection runs in every handshake instead
		VerifyConnection:   func(state tls.ConnectionState) error { return verify(state.PeerCertificates) },
		// A resumed session could outlive the certificate and the CA that authenticated it.
		SessionTicketsDisabled: true,
	}
}

func (d dialer) dial(ctx context.Context, address, protocol, wantNode string) (*nodeConn, error) {
	var raw net.Conn
	var err error
	if d.dialPlain != nil {
		raw, err = d.dialPlain(ctx, address)
	} else {
		raw, err = new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	if err != nil {
		return nil, err
	}
	return d.handshake(ctx, raw, address, protocol, wantNode)
}

// ignoreClosed drops net.ErrClosed, which is expected because a cancelled handshake has already closed its
// connection.
func ignoreClosed(err error) error {
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}
