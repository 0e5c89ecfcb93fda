// Package network connects the nodes of a test in memory, under the virtual time of testing/synctest.
package network

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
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
		packetsPerLoss = 200
	)
	d := minDelay + time.Duration(n.rng.Int64N(int64(maxJitter)))
	if n.rng.IntN(packetsPerLoss) == 0 && !n.lossless {
		d += time.Duration(n.rng.Int64N(int64(maxResendDelay))) // it was lost, and is sent again
	}
	return d + n.latency[l.From] + n.latency[l.To]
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

// conn is an end of a connection. Its network's lock guards it.
type conn struct {
	network *Network
	// inbound is the direction in which packets come to this end.
	inbound Link
	peer    *conn
	packets []packet
	// buffer backs packets in the usual case of one packet at a time, which saves an allocation.
	buffer [1]packet
	// busyUntil is when the peer will have sent everything that was written so far.
	busyUntil time.Time
	// err is why nothing can be written or read any more.
	err error
	// peerGone is true if the other end no longer exists. Writes are then discarded.
	peerGone bool
	deadline time.Time
	// wake fires when there is something to read. The sender sets it, which takes fewer goroutine switches than if
	// the reader did.
	wake *time.Timer
	// failed is closed when err is set. A timer would be too late, because it fires only when all goroutines wait.
	failed chan struct{}
}

func newConn(n *Network, in Link) *conn {
	c := &conn{network: n, inbound: in, wake: time.NewTimer(0), failed: make(chan struct{})}
	c.wake.Stop()
	return c
}

// packet carries data, or the error that ends the connection.
type packet struct {
	arrival time.Time
	data    []byte
	end     error
}

// nextWakeTime is when there is something to read, or the deadline; zero if neither is known.
func (c *conn) nextWakeTime() time.Time {
	if len(c.packets) == 0 || c.network.blocked[c.inbound] {
		return c.deadline
	}
	if at := c.packets[0].arrival; c.deadline.IsZero() || at.Before(c.deadline) {
		return at
	}
	return c.deadline
}

// scheduleWake sets the timer that wakes the reader.
func (c *conn) scheduleWake() {
	if at := c.nextWakeTime(); at.IsZero() {
		c.wake.Stop()
	} else {
		c.wake.Reset(time.Until(at))
	}
}

func (c *conn) fail(err error) {
	if c.err == nil {
		c.err = err
		close(c.failed)
	}
}

// push sends a packet to this end.
func (c *conn) push(p packet) {
	c.busyUntil = Later(c.busyUntil, time.Now()).Add(c.network.transferTime(c.inbound, len(p.data)))
	p.arrival = c.busyUntil.Add(c.network.delay(c.inbound))
	if last := len(c.packets) - 1; last >= 0 {
		p.arrival = Later(p.arrival, c.packets[last].arrival)
	}
	c.packets = append(c.packets, p)
	if len(c.packets) == 1 {
		c.scheduleWake()
	}
}

func (c *conn) Read(b []byte) (int, error) {
	for {
		if n, err := c.tryRead(b); n > 0 || err != nil {
			return n, err
		}
		select {
		case <-c.wake.C:
		case <-c.failed:
		}
	}
}

// tryRead reads data that has arrived. If there is none, it returns 0 and sets the reader's timer.
func (c *conn) tryRead(b []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	now := time.Now()
	switch {
	case c.err != nil:
		return 0, c.err
	case !c.deadline.IsZero() && !now.Before(c.deadline):
		return 0, os.ErrDeadlineExceeded
	case len(c.packets) == 0 || c.network.blocked[c.inbound] || now.Before(c.packets[0].arrival):
		c.scheduleWake()
		return 0, nil
	}
	p := &c.packets[0]
	if p.end != nil {
		if !errors.Is(p.end, io.EOF) {
			c.fail(p.end)
			c.network.dropFailedConns()
		}
		return 0, p.end
	}
	n := copy(b, p.data)
	p.data = p.data[n:]
	if len(p.data) > 0 {
		return n, nil
	}
	c.packets = c.packets[1:]
	if len(c.packets) == 0 {
		c.packets = c.buffer[:0]
	}
	return n, nil
}

func (c *conn) Write(b []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.err != nil {
		return 0, c.err
	}
	c.network.packets++
	if !c.peerGone && c.peer.err == nil {
		c.peer.push(packet{data: append([]byte(nil), b...)})
	}
	return len(b), nil
}

func (c *conn) Close() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.err != nil {
		return c.err
	}
	c.fail(net.ErrClosed)
	c.network.dropFailedConns()
	if !c.peerGone && c.peer.err == nil {
		c.peer.push(packet{end: io.EOF})
		c.peer.peerGone = true
	}
	return nil
}

func (c *conn) LocalAddr() net.Addr  { return address(c.inbound.To) }
func (c *conn) RemoteAddr() net.Addr { return address(c.inbound.From) }

func (c *conn) SetReadDeadline(t time.Time) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	c.deadline = t
	c.scheduleWake()
	return nil
}

func (c *conn) SetDeadline(t time.Time) error { return c.SetReadDeadline(t) }

// SetWriteDeadline has nothing to do: writing never waits.
func (c *conn) SetWriteDeadline(time.Time) error { return nil }
