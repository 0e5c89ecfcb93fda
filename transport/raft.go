package transport

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"
)

// RaftOptions configures a RaftLayer.
type RaftOptions struct {
	// Advertise is the address, host:port, under which the other nodes reach this one. Empty means the port's own.
	Advertise string
	// AddressAndGreeting, if set, converts an address from Raft's configuration, which may contain more than host:port,
	// to a network address. It also returns a greeting, a short text by which the other node decides whether to accept
	// the connection. The text is sent unencrypted, as the TLS server name.
	AddressAndGreeting func(address string) (dialled, greeting string)
	// ResolveAddress, if set, then maps that network address to the one at which the node is reached now.
	ResolveAddress func(address string) string
	// OnRefused, if set, is called with the reason when one of Dial's connections is refused.
	OnRefused RefusalHandler
	// Dial opens connections to other nodes; over TCP if nil.
	Dial Dial
}

// RaftLayer carries Raft over a Port. With raft.ServerAddress as its Address it is a raft.StreamLayer. The
// type parameter keeps this package from importing Raft. RaftLayer is safe for concurrent use.
type RaftLayer[Address ~string] struct {
	dialer    dialer
	backlog   *backlog
	advertise net.Addr
	options   RaftOptions

	ctx       context.Context // ends when the layer closes
	cancel    context.CancelFunc
	openConns connSet
}

// NewRaftLayer returns Raft's side of a port. Create only one for each port, because two layers would compete
// for the incoming connections.
func NewRaftLayer[Address ~string](port *Port, options RaftOptions) *RaftLayer[Address] {
	d := dialer{certificates: port.options.Certificates, onRefused: options.OnRefused, dialPlain: options.Dial}
	layer := &RaftLayer[Address]{dialer: d, backlog: port.raftBacklog, advertise: port.Addr(), options: options}
	if options.Advertise != "" {
		layer.advertise = hostPort(options.Advertise)
	}
	layer.ctx, layer.cancel = context.WithCancel(context.Background()) //nolint:gosec // G118: Close calls it
	return layer
}

// Accept waits for the next node that connects to speak Raft. After Close the error is net.ErrClosed.
func (l *RaftLayer[Address]) Accept() (net.Conn, error) {
	conn, err := l.backlog.Accept()
	if err != nil {
		return nil, err
	}
	return l.openConns.add(conn.(*nodeConn))
}

// NodeAddress returns "node@address", which makes Dial accept only that node at the address.
func NodeAddress[ID, Address ~string](node ID, address Address) Address {
	return Address(node) + "@" + address
}

// Dial connects to the node at address to speak Raft with it, within timeout,
// which covers connecting and the handshake (10 seconds if it is not positive).
// The connection fails if its data is not acknowledged for twice that time.
// Errors wrap a *CertificateError when the other end is not the node that it
// should be, ErrProtocol when it does not speak Raft, net.ErrClosed after Close.
func (l *RaftLayer[Address]) Dial(address Address, timeout time.Duration) (net.Conn, error) {
	if timeout <= 0 {
		timeout = defaultHandshakeTimeout
	}
	ctx, cancel := context.WithTimeout(l.ctx, timeout)
	defer cancel()
	node, networkAddress, hasNode := strings.Cut(string(address), "@") // see NodeAddress
	if !hasNode {
		node, networkAddress = "", string(address) // any node will do
	}
	dialer := l.dialer // a copy, because the greeting differs between connections
	if l.options.AddressAndGreeting != nil {
		networkAddress, dialer.greeting = l.options.AddressAndGreeting(networkAddress)
	}
	if l.options.ResolveAddress != nil {
		networkAddress = l.options.ResolveAddress(networkAddress)
	}
	conn, err := dialer.dial(ctx, networkAddress, ProtocolRaft, node)
	if l.ctx.Err() != nil && err != nil {
		err = net.ErrClosed
	}
	if err != nil {
		return nil, fmt.Errorf("dial Raft at %s: %w", networkAddress, err)
	}
	if tcp, ok := conn.NetConn().(*net.TCPConn); ok {
		tuneForTransfers(tcp, 2*timeout)
	}
	return l.openConns.add(conn)
}

// Addr returns the address that this node advertises.
func (l *RaftLayer[Address]) Addr() net.Addr { return l.advertise }

// Close aborts Accept and Dial, and closes all incoming and outgoing Raft connections. Raft's transport would
// leave them open, and a stopped node must not keep responding. The port stays open for RPCs.
func (l *RaftLayer[Address]) Close() error {
	l.cancel()
	return errors.Join(l.backlog.Close(), l.openConns.close())
}

// Disconnect closes the connections to nodes that are not wanted any more, in either direction.
func (l *RaftLayer[Address]) Disconnect(unwanted func(node string) bool) { l.openConns.drop(unwanted) }

// hostPort is an advertised address as a net.Addr. Its host name is not resolved, because the IP address may
// change.
type hostPort string

func (hostPort) Network() string  { return "tcp" }
func (h hostPort) String() string { return string(h) }

// connSet tracks the open connections, so that the layer can close them.
type connSet struct {
	mu     sync.Mutex
	conns  map[*trackedConn]struct{}
	closed bool
}

// trackedConn leaves its set when it is closed.
type trackedConn struct {
	*nodeConn
	set *connSet
}

func (c *trackedConn) Close() error {
	c.set.mu.Lock()
	delete(c.set.conns, c)
	c.set.mu.Unlock()
	return c.nodeConn.Close()
}

func (s *connSet) add(conn *nodeConn) (net.Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, errors.Join(net.ErrClosed, conn.abort())
	}
	if s.conns == nil {
		s.conns = map[*trackedConn]struct{}{}
	}
	member := &trackedConn{nodeConn: conn, set: s}
	s.conns[member] = struct{}{}
	return member, nil
}

func (s *connSet) drop(unwanted func(node string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for conn := range s.conns {
		if identity, err := IdentityOf(conn.peerChain[0]); err != nil || unwanted(identity.Name) {
			_ = conn.abort() // whoever uses it finds it closed
			delete(s.conns, conn)
		}
	}
}

func (s *connSet) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	var errs []error
	for conn := range s.conns {
		errs = append(errs, conn.abort())
	}
	s.conns = nil
	return errors.Join(errs...)
}

var errNotFromPort = errors.New("connection does not come from a Port, so nobody has verified its peer")

// ServerCredentials returns the credentials for a gRPC server on Port.RPCListener. The Port has already done the TLS
// handshake, and the credentials reject connections from anywhere else. Handlers identify the caller with
// CallerNodeID. The credentials are safe for concurrent use.
func ServerCredentials() credentials.TransportCredentials { return serverCredentials{} }

// ClientCredentials returns the credentials for a gRPC connection to the node want, or to any node of the
// cluster if want is empty. Each new connection uses the certificates that are then current. The reason for
// a refusal is in the text of the call's error, and is passed to refused, if that is not nil. Safe for
// concurrent use.
func (c *Certificates) ClientCredentials(want string, refused RefusalHandler) credentials.TransportCredentials {
	return clientCredentials{dialer: dialer{certificates: c, onRefused: refused}, expectedNode: want}
}

// CallerNodeID returns the id of the node that makes the call a gRPC handler is serving. It is false if there is no
// call, or if nobody has verified that the caller is a node.
func CallerNodeID(ctx context.Context) (id string, ok bool) {
	caller, ok := peer.FromContext(ctx)
	if !ok {
		return "", false
	}
	leaf := verifiedLeaf(caller.AuthInfo)
	if leaf == nil {
		return "", false
	}
	identity, err := checkNode(leaf, "")
	return identity.Name, err == nil
}

// CheckPeer checks that the peer's certificate belongs to the node id, and is valid for the site. The error is a
// *CertificateError, or ErrNoCertificate if the peer has no verified certificate.
func CheckPeer(other *peer.Peer, id, site string) error {
	leaf := verifiedLeaf(other.AuthInfo)
	if leaf == nil {
		return ErrNoCertificate
	}
	return checkNodeAtSite(leaf, id, site)
}

func verifiedLeaf(auth credentials.AuthInfo) *x509.Certificate {
	info, ok := auth.(credentials.TLSInfo)
	if !ok || len(info.State.VerifiedChains) == 0 || len(info.State.VerifiedChains[0]) == 0 {
		return nil
	}
	return info.State.VerifiedChains[0][0]
}

// authInfo adds the chain that this package verified. The TLS library has none, because its own
// verification is turned off.
func (c *nodeConn) authInfo() credentials.TLSInfo {
	state := c.ConnectionState()
	state.VerifiedChains = [][]*x509.Certificate{c.peerChain}
	return credentials.TLSInfo{
		State:         state,
		SecurityLevel: credentials.PrivacyAndIntegrity,
	}
}

type serverCredentials struct{ baseCredentials }

func (serverCredentials) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, ok := raw.(*nodeConn)
	if !ok {
		return nil, nil, errors.Join(errNotFromPort, raw.Close())
	}
	return conn, conn.authInfo(), nil
}

func (serverCredentials) ClientHandshake(context.Context, string, net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return nil, nil, errors.New("credentials are for serving only")
}

func (s serverCredentials) Clone() credentials.TransportCredentials { return s }

type clientCredentials struct {
	baseCredentials
	dialer       dialer
	expectedNode string
}

func (c clientCredentials) ClientHandshake(
	ctx context.Context, authority string, raw net.Conn,
) (net.Conn, credentials.AuthInfo, error) {
	conn, err := c.dialer.handshake(ctx, raw, authority, ProtocolRPC, c.expectedNode)
	if err != nil {
		return nil, nil, fmt.Errorf("connect to node at %s: %w", authority, err)
	}
	return conn, conn.authInfo(), nil
}

func (clientCredentials) ServerHandshake(net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return nil, nil, errors.New("credentials are for dialling only")
}

func (c clientCredentials) Clone() credentials.TransportCredentials { return c }

type baseCredentials struct{}

func (baseCredentials) Info() credentials.ProtocolInfo {
	return credentials.ProtocolInfo{SecurityProtocol: "tls"}
}

// OverrideServerName has nothing to override: host names are not verified.
func (baseCredentials) OverrideServerName(string) error { return nil }
