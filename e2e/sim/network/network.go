// Package network connects the nodes of a test in memory, under the virtual time of testing/synctest.
// It is not a stable API.
package network

import (
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/licet/licet/internal/system/pace"
)

// Network carries connections between hosts like TCP: bytes arrive once and in order, or not at all. Buffers are
// unlimited and writes never block, because a goroutine that blocks while holding a mutex would stop virtual time. It
// is safe for concurrent use.
type Network struct {
	mu        sync.Mutex
	rng       *rand.Rand
	listeners map[string]*listener
	// blocked are the directions in which nothing arrives.
	blocked map[Link]bool
	// latency is the extra delay of packets from and to each host.
	latency map[string]time.Duration
	// bandwidth limits each of a host's connections, in bytes per second. Other hosts have no limit.
	bandwidth map[string]int
	// conns are the ends of all connections that are open, in the order in which they were made.
	conns []*conn
	// lossless is set if no packet gets lost. packets counts all that were sent.
	lossless bool
	packets  int
}

// Link is a direction between two hosts.
type Link struct{ From, To string }

// New returns a network whose delays come from rng.
func New(rng *rand.Rand) *Network {
	return &Network{
		rng:       rng,
		listeners: map[string]*listener{},
		blocked:   map[Link]bool{},
		latency:   map[string]time.Duration{},
		bandwidth: map[string]int{},
	}
}

// maxResendDelay is the longest time until a lost packet is sent again.
const maxResendDelay = 300 * time.Millisecond

// delay returns a random travel time for a packet. The caller holds the lock.
func (n *Network) delay(l Link) time.Duration {
	const (
		minDelay       = 200 * time.Microsecond
		maxJitter      = 2 * time.Millisecond
		packetsPerLoss = 100
	)
	d := minDelay + time.Duration(n.rng.Int64N(int64(maxJitter)))
	oneWay := n.latency[l.From] + n.latency[l.To]
	if n.rng.IntN(packetsPerLoss) == 0 && !n.lossless {
		// The sender notices the loss after a round trip at the earliest, and sends the packet again.
		d += 2*oneWay + time.Duration(n.rng.Int64N(int64(maxResendDelay)))
	}
	return d + oneWay
}

// SetBlocked blocks or unblocks links. Packets that were sent on a blocked link arrive after it is unblocked.
func (n *Network) SetBlocked(blocked bool, links ...Link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range links {
		if blocked {
			n.blocked[l] = true
			continue
		}
		delete(n.blocked, l)
		n.resendHeldPackets(l)
	}
}

// AnyBlocked reports whether any link is blocked.
func (n *Network) AnyBlocked() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.blocked) > 0
}

// resendHeldPackets lets the packets of an unblocked link arrive after a random delay. The caller holds the lock.
func (n *Network) resendHeldPackets(l Link) {
	for _, c := range n.conns {
		if c.inbound != l {
			continue
		}
		at := time.Now().Add(time.Duration(n.rng.Int64N(int64(maxResendDelay))))
		for i := range c.packets {
			c.packets[i].arrival = Later(c.packets[i].arrival, at)
		}
		c.scheduleWake()
	}
}

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// SetLossless keeps the network from losing packets.
func (n *Network) SetLossless() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.lossless = true
}

// Packets returns how many packets were sent.
func (n *Network) Packets() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.packets
}

// SetLatency adds a delay to all packets from and to a host.
func (n *Network) SetLatency(host string, latency time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.latency[host] = latency
}

// SetBandwidth limits each of a host's connections to rate bytes per second. 0 removes the limit.
func (n *Network) SetBandwidth(host string, rate int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.bandwidth[host] = rate
}

// transferTime returns how long one connection needs to send the bytes. The caller holds the lock.
func (n *Network) transferTime(l Link, bytes int) (d time.Duration) {
	for _, host := range []string{l.From, l.To} {
		if rate := n.bandwidth[host]; rate > 0 {
			d = max(d, time.Duration(bytes)*time.Second/time.Duration(rate))
		}
	}
	return d
}

// IsHealthy reports whether two hosts reach each other without extra latency or a bandwidth limit.
func (n *Network) IsHealthy(a, b string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return !n.blocked[Link{a, b}] && !n.blocked[Link{b, a}] && n.latency[a]+n.latency[b] == 0 &&
		n.bandwidth[a]+n.bandwidth[b] == 0
}

// Passes reports whether anything arrives in a direction.
func (n *Network) Passes(l Link) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return !n.blocked[l]
}

// Reset resets a host's connections to other, or to all hosts if other is empty, like a firewall that loses its state.
func (n *Network) Reset(host, other string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range n.conns {
		link := c.inbound
		toHost := link.To == host && (other == "" || link.From == other)
		fromHost := link.From == host && (other == "" || link.To == other)
		if toHost || fromHost {
			c.fail(syscall.ECONNRESET)
		}
	}
	n.dropFailedConns()
}

// CrashHost removes a host's connections and listener. With reset, its peers get a connection reset at once, as if only
// the process had died. Otherwise they notice nothing until the host is back.
func (n *Network) CrashHost(host string, reset bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.listeners, host)
	for _, c := range n.conns {
		if c.inbound.To == host {
			c.fail(net.ErrClosed)
			c.peer.peerGone = true
			if reset {
				c.peer.push(packet{end: syscall.ECONNRESET})
			}
		}
	}
	n.dropFailedConns()
}

// dropFailedConns drops the ends that have failed. The caller holds the lock.
func (n *Network) dropFailedConns() {
	kept := n.conns[:0]
	for _, c := range n.conns {
		if c.err == nil {
			kept = append(kept, c)
		}
	}
	clear(n.conns[len(kept):])
	n.conns = kept
}

// Listen opens a host's only port. Connections to an earlier process on the host are reset.
func (n *Network) Listen(host string) net.Listener {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range n.conns {
		if c.inbound.From == host && c.peerGone {
			c.push(packet{end: syscall.ECONNRESET})
		}
	}
	l := &listener{network: n, host: host, waiting: make(chan net.Conn, 64), done: make(chan struct{})}
	n.listeners[host] = l
	return l
}

// Dial connects one host to another. While the link is blocked, it retries until ctx ends.
func (n *Network) Dial(ctx context.Context, from, to string) (net.Conn, error) {
	outbound, inbound := Link{from, to}, Link{to, from}
	for {
		n.mu.Lock()
		wait := n.delay(outbound) + n.delay(inbound)
		n.mu.Unlock()
		if !pace.Sleep(ctx, wait) {
			return nil, ctx.Err()
		}
		n.mu.Lock()
		l := n.listeners[to]
		blocked := n.blocked[outbound] || n.blocked[inbound]
		if !blocked {
			conn, err := n.connect(outbound, l)
			n.mu.Unlock()
			return conn, err
		}
		n.mu.Unlock()
		if !pace.Sleep(ctx, time.Second) {
			return nil, ctx.Err()
		}
	}
}

// connect makes a connection's two ends. The caller holds the lock.
func (n *Network) connect(l Link, target *listener) (net.Conn, error) {
	if target == nil || target.closed {
		return nil, &net.OpError{Op: "dial", Net: "sim", Addr: address(l.To), Err: syscall.ECONNREFUSED}
	}
	local := newConn(n, Link{l.To, l.From})
	remote := newConn(n, l)
	local.peer, remote.peer = remote, local
	select {
	case target.waiting <- remote:
	default:
		return nil, syscall.ECONNREFUSED
	}
	n.conns = append(n.conns, local, remote)
	return local, nil
}

// address is a host; each has one port.
type address string

func (address) Network() string  { return "sim" }
func (a address) String() string { return string(a) }

type listener struct {
	network *Network
	host    string
	waiting chan net.Conn
	done    chan struct{}
	closed  bool
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.waiting:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

func (l *listener) Addr() net.Addr { return address(l.host) }

func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if !l.closed {
		l.closed = true
		close(l.done)
	}
	return nil
}
