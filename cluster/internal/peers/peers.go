// Package peers keeps the connections to other nodes, and logs the connections that are refused. It also sends probes,
// which are calls that ask a node for its status and the time on its clock.
package peers

import (
	"context"
	"errors"
	"io"
	"iter"
	"maps"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/logfilter"
	"github.com/licet/licet/internal/system/roundtrip"
	"github.com/licet/licet/transport"
)

// MaxMessageBytes is the maximum size of a message between nodes, in bytes.
const MaxMessageBytes = 16 << 20

// maxReplyBytes is higher, because each short command of a forwarded batch can have a whole pool as its outcome.
const maxReplyBytes = 256 << 20

// ClusterHeader carries the caller's cluster id in each call, so that other clusters can refuse the call.
const ClusterHeader = "licet-cluster"

// Pool keeps one gRPC connection per peer, opened on first use. It is safe for concurrent use.
type Pool struct {
	certificates *transport.Certificates
	refusals     *Refusals
	// Dial opens connections. If it is nil, gRPC dials TCP itself. Set it before the first call.
	Dial transport.Dial
	// resolve takes a node's known address. It returns the id of the node expected there, and the address to dial,
	// which is the same unless it has been overridden.
	resolve func(address string) Peer
	// steady reads the steady clock, which measures elapsed time and is never set.
	steady func() time.Time
	// OnProbe is called with the expected id and the result of each probe. Set it before the first probe.
	OnProbe func(id string, result ProbeResult)
	// Identity belongs to the calling node, and is nil if no node is running. Set it before the first call.
	Identity *identity.Identity

	// HeartbeatTimeout is the node's setting, with which the timeouts grow. It may be 0.
	HeartbeatTimeout time.Duration

	mu    sync.Mutex
	conns map[Peer]*pooledConn
}

type pooledConn struct {
	*grpc.ClientConn
	usedAt time.Time
}

// Peer is an address to dial, and the id of the node expected there, if known.
type Peer struct{ Address, ID string }

// AnyNodeAt returns a peer that accepts any node at the address.
func AnyNodeAt(address string) Peer { return Peer{Address: address} }

// New returns a Pool without connections. resolve says whom to dial for an address, and steady reads the steady clock.
func New(
	certificates *transport.Certificates, refusals *Refusals, resolve func(string) Peer, steady func() time.Time,
) *Pool {
	return &Pool{
		certificates: certificates,
		refusals:     refusals,
		resolve:      resolve,
		steady:       steady,
		conns:        map[Peer]*pooledConn{},
	}
}

// ClientAt returns a client for the node that is expected at an address.
func (p *Pool) ClientAt(address string) (clusterpb.NodeClient, error) {
	conn, err := p.connTo(p.resolve(address))
	return clusterpb.NewNodeClient(conn), err
}

func (p *Pool) connTo(peer Peer) (*grpc.ClientConn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns[peer] == nil {
		conn, err := p.newConn(peer)
		if err != nil {
			return nil, err
		}
		p.conns[peer] = &pooledConn{ClientConn: conn}
	}
	p.conns[peer].usedAt = time.Now()
	return p.conns[peer].ClientConn, nil
}

func (p *Pool) newConn(peer Peer) (*grpc.ClientConn, error) {
	timeout := roundtrip.Scale(roundtrip.Connect, p.HeartbeatTimeout)
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(p.certificates.ClientCredentials(peer.ID, p.refusals.LogOutgoing)),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: backoff.Config{
				BaseDelay:  50 * time.Millisecond,
				Multiplier: 1.6,
				Jitter:     0.2,
				MaxDelay:   time.Second,
			},
			MinConnectTimeout: timeout,
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: timeout}),
		// With its own windows, gRPC would measure the line by a ping after each call, and stall large calls at first.
		grpc.WithStaticConnWindowSize(MaxMessageBytes),
		grpc.WithStaticStreamWindowSize(MaxMessageBytes),
		grpc.WithDefaultCallOptions(
			grpc.MaxCallRecvMsgSize(maxReplyBytes),
			grpc.MaxCallSendMsgSize(MaxMessageBytes),
		),
	}
	if p.Identity != nil {
		options = append(options, grpc.WithUnaryInterceptor(p.addClusterHeader))
	}
	if p.Dial != nil {
		options = append(options, grpc.WithContextDialer(p.Dial))
	}
	return grpc.NewClient("passthrough:///"+peer.Address, options...)
}

func (p *Pool) addClusterHeader(
	ctx context.Context,
	method string,
	request, reply any,
	conn *grpc.ClientConn,
	invoke grpc.UnaryInvoker,
	options ...grpc.CallOption,
) error {
	ctx = metadata.AppendToOutgoingContext(ctx, ClusterHeader, p.Identity.ClusterID())
	return invoke(ctx, method, request, reply, conn, options...)
}

// CloseUnused closes the connections that have not been used for a while. Members are probed more often than that.
// Keeping the connection to a silent node lets later calls to it fail at once.
func (p *Pool) CloseUnused() error { return p.closeUnusedFor(time.Minute) }

// Close closes all connections.
func (p *Pool) Close() error { return p.closeUnusedFor(0) }

func (p *Pool) closeUnusedFor(d time.Duration) (err error) {
	var unused []*pooledConn
	p.mu.Lock()
	for peer, conn := range p.conns {
		if time.Since(conn.usedAt) >= d {
			unused = append(unused, conn)
			delete(p.conns, peer)
		}
	}
	p.mu.Unlock()
	// Close can block for seconds on a broken link, so it runs outside the lock.
	for _, conn := range unused {
		err = errors.Join(err, conn.Close())
	}
	return err
}

// Probe probes all addresses in parallel, and returns the replies that arrive in time.
func (p *Pool) Probe(ctx context.Context, addresses []string, request *clusterpb.ProbeRequest) map[string]ProbeResult {
	return maps.Collect(p.Replies(ctx, p.resolve, addresses, request))
}

// Replies is like Probe, but yields each address as soon as it has replied. resolve says whom to dial for it.
func (p *Pool) Replies(
	ctx context.Context, resolve func(string) Peer, addresses []string, request *clusterpb.ProbeRequest,
) iter.Seq2[string, ProbeResult] {
	results := make(chan ProbeResult, len(addresses))
	for _, address := range addresses {
		go func() {
			r := p.ProbeOne(ctx, resolve(address), request)
			r.Address = address
			results <- r
		}()
	}
	return func(yield func(string, ProbeResult) bool) {
		for range addresses {
			if r := <-results; r.Err == nil && !yield(r.Address, r) {
				return
			}
		}
	}
}

// ProbeResult is the reply or error from one probe, with its timing.
type ProbeResult struct {
	// Address is the requested address. DialledAddress is the one actually used, after any override.
	Address, DialledAddress string
	Reply                   *clusterpb.ProbeReply
	Err                     error
	// SentAt and RepliedAt are readings of the steady clock.
	SentAt, RepliedAt time.Time
}

// ProbeOne probes one peer. A reply that doesn't match the peer's certificate counts as an error.
func (p *Pool) ProbeOne(ctx context.Context, peer Peer, request *clusterpb.ProbeRequest) ProbeResult {
	result := ProbeResult{Address: peer.Address, DialledAddress: peer.Address, SentAt: p.steady()}
	conn, err := p.connTo(peer)
	if err != nil {
		result.Err = err
		return result
	}
	timeout := roundtrip.Connect
	if conn.GetState() == connectivity.Ready {
		timeout = roundtrip.Reply
	}
	ctx, cancel := context.WithTimeout(ctx, roundtrip.Scale(timeout, p.HeartbeatTimeout))
	defer cancel()
	var remote grpcpeer.Peer
	result.Reply, result.Err = clusterpb.NewNodeClient(conn).Probe(ctx, request, grpc.Peer(&remote))
	result.RepliedAt = p.steady()
	if result.Err == nil {
		result.Err = transport.CheckPeer(&remote, result.Reply.Node, result.Reply.Site)
		if result.Err != nil {
			p.refusals.LogOutgoing(peer.Address, result.Err)
		}
	}
	if p.OnProbe != nil {
		p.OnProbe(peer.ID, result)
	}
	return result
}

// ClockOffset returns how far the other node's clock is ahead, assuming that it was read halfway through the call.
func (r ProbeResult) ClockOffset(own clock.Source) time.Duration {
	wallNow, steadyNow := own.Now()
	wallWhenSent := wallNow.Add(-steadyNow.Sub(r.SentAt))
	wallHalfway := wallWhenSent.Add(r.RepliedAt.Sub(r.SentAt) / 2)
	return time.UnixMilli(r.Reply.WallMs).Sub(wallHalfway)
}

// CallLeader makes one call to the leader. The error is OutcomeUnknown if the leader doesn't answer.
func CallLeader(ctx context.Context, p *Pool, leader Peer,
	call func(context.Context, clusterpb.NodeClient) (*clusterpb.Fault, error),
) *failure.Error {
	conn, err := p.connTo(leader)
	if err != nil {
		return failure.Errorf(failure.NotLeader, "The leader can't be reached: %v.", err)
	}
	fault, err := call(ctx, clusterpb.NewNodeClient(conn))
	if err != nil {
		return failure.Errorf(failure.OutcomeUnknown, "The leader did not respond: %s.", status.Convert(err).Message())
	}
	return failure.FromProto(fault)
}

// Refusals logs the connections that this node refuses on its port. A refused node retries every
// second, so each host gets one warning. It gets another if the reason changes or it has stayed
// away for a minute. Refusals is safe for concurrent use.
type Refusals struct {
	log    hclog.Logger
	Filter *logfilter.Filter
}

// NewRefusals returns a Refusals that writes to log.
func NewRefusals(log hclog.Logger) *Refusals {
	return &Refusals{log: log, Filter: logfilter.NewFilter(time.Now)}
}

// LogIncoming logs a refused incoming connection. Use it as transport.Options.OnRejected. remote is nil if Accept
// itself failed.
func (r *Refusals) LogIncoming(remote net.Addr, err error) {
	host := ""
	if address, ok := remote.(*net.TCPAddr); ok {
		host = address.IP.String()
	}
	level := r.Filter.RecordAndChooseLevel(host, err.Error())
	hasHungUp := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
	if remote != nil && (hasHungUp || errors.Is(err, net.ErrClosed)) {
		// One of the two nodes is stopping, so this is not a real refusal.
		level = hclog.Debug
	}
	r.log.Log(level, "rejected an incoming connection", "remote", remote, "reason", err)
}

// LogOutgoing logs an outgoing connection that failed because one end didn't accept the other as a
// node of its cluster. Use it as a transport.RefusalHandler.
func (r *Refusals) LogOutgoing(address string, err error) {
	level := r.Filter.RecordAndChooseLevel(address, err.Error())
	r.log.Log(level, "can't connect to node", "address", address, "reason", err)
}
