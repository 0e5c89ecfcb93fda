package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	grpcpeer "google.golang.org/grpc/peer"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/transport"
)

// maxFrame is the maximum size of a message between nodes, in bytes.
const maxFrame = 16 << 20

// clusterHeader carries the caller's cluster id in each call, so that other clusters can refuse the
// call.
const clusterHeader = "licet-cluster"

// peers keeps one gRPC connection per peer, opened on first use. It is safe for concurrent use.
type peers struct {
	certificates *transport.Certificates
	refusals     *Refusals
	// dial opens connections. If it is nil, gRPC dials TCP itself. Set it before the first call.
	dial transport.Dial
	// locate maps an address to the address to dial and the node expected there.
	locate func(address string) peer
	// steady reads the steady clock.
	steady func() time.Time
	// heard is called with each probe reply. Set it before the first probe.
	heard func(*clusterpb.ProbeReply)
	// identity belongs to the calling node, and is nil if no node is running. Set it before the
	// first call.
	identity *identity.Identity

	mu    sync.Mutex
	conns map[peer]*grpc.ClientConn
}

// peer is an address to dial, and the id of the node expected there, if known.
type peer struct{ address, id string }

// anybody returns a peer that accepts any node at the address.
func anybody(address string) peer { return peer{address: address} }

func newPeers(certificates *transport.Certificates, refusals *Refusals, locate func(string) peer, steady func() time.Time) *peers {
	return &peers{certificates: certificates, refusals: refusals, locate: locate, steady: steady, conns: map[peer]*grpc.ClientConn{}}
}

func (p *peers) at(address string) (clusterpb.NodeClient, error) { return p.to(p.locate(address)) }

func (p *peers) to(key peer) (clusterpb.NodeClient, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	conn := p.conns[key]
	if conn == nil {
		options := []grpc.DialOption{
			grpc.WithTransportCredentials(p.certificates.ClientCredentials(key.id, p.refusals.addOutgoing)),
			grpc.WithConnectParams(grpc.ConnectParams{
				Backoff:           backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
				MinConnectTimeout: 2 * time.Second,
			}),
			grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 2 * time.Second}),
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxFrame), grpc.MaxCallSendMsgSize(maxFrame)),
		}
		if p.identity != nil {
			options = append(options, grpc.WithUnaryInterceptor(p.nameCluster))
		}
		if p.dial != nil {
			options = append(options, grpc.WithContextDialer(p.dial))
		}
		var err error
		if conn, err = grpc.NewClient("passthrough:///"+key.address, options...); err != nil {
			return nil, err
		}
		p.conns[key] = conn
	}
	return clusterpb.NewNodeClient(conn), nil
}

// nameCluster adds clusterHeader to a call.
func (p *peers) nameCluster(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	cluster, _ := p.identity.Cluster()
	return invoke(metadata.AppendToOutgoingContext(ctx, clusterHeader, cluster), method, request, reply, conn, options...)
}

// keep closes all connections except those to members.
func (p *peers) keep(members map[peer]bool) error {
	var errs []error
	for _, conn := range p.drop(members) {
		// Close can block for seconds on a broken link, so it runs outside the lock.
		errs = append(errs, conn.Close())
	}
	return errors.Join(errs...)
}

// drop removes and returns all connections except those to members.
func (p *peers) drop(members map[peer]bool) (dropped []*grpc.ClientConn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, conn := range p.conns {
		if !members[key] {
			dropped = append(dropped, conn)
			delete(p.conns, key)
		}
	}
	return dropped
}

func (p *peers) close() error { return p.keep(nil) }

// probe probes all addresses in parallel, and returns the replies that arrive in time.
func (p *peers) probe(ctx context.Context, addresses []string, request *clusterpb.ProbeRequest) map[string]probed {
	return p.probeBy(ctx, p.locate, addresses, request)
}

func (p *peers) probeBy(ctx context.Context, locate func(string) peer, addresses []string, request *clusterpb.ProbeRequest) map[string]probed {
	results := make(chan probed, len(addresses))
	for _, address := range addresses {
		go func() {
			r := p.probeOne(ctx, locate(address), request)
			r.address = address
			results <- r
		}()
	}
	answers := make(map[string]probed, len(addresses))
	for range addresses {
		if r := <-results; r.err == nil {
			answers[r.address] = r
		}
	}
	return answers
}

// probed is the reply or error from one probe, with its timing.
type probed struct {
	// address is the requested address. dialled is the one actually used, after any override.
	address, dialled string
	reply            *clusterpb.ProbeReply
	err              error
	// asked and replied are readings of the steady clock.
	asked, replied time.Time
}

func (p *peers) probeOne(ctx context.Context, to peer, request *clusterpb.ProbeRequest) probed {
	result := probed{address: to.address, dialled: to.address, asked: p.steady()}
	client, err := p.to(to)
	if err != nil {
		result.err = err
		return result
	}
	var other grpcpeer.Peer
	result.reply, result.err = client.Probe(ctx, request, grpc.Peer(&other))
	result.replied = p.steady()
	if result.err == nil {
		if result.err = transport.CheckPeer(&other, result.reply.Node, result.reply.Site); result.err != nil {
			p.refusals.addOutgoing(to.address, result.err)
		}
	}
	if result.err == nil && p.heard != nil {
		p.heard(result.reply)
	}
	return result
}

// difference returns how far the other node's clock is ahead, assuming that it was read halfway
// through the call.
func (a probed) difference(own clock.Source) time.Duration {
	wall, steady := own.Now()
	mine := wall.Add(-steady.Sub(a.asked)).Add(a.replied.Sub(a.asked) / 2)
	return time.UnixMilli(a.reply.WallMs).Sub(mine)
}
