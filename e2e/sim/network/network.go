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

// Network carries connections between hosts like TCP: bytes arrive whole, once and in order, or not at all. Writing never waits,
// as a goroutine that holds a mutex meanwhile would stop virtual time; what is under way is not bounded.
// It is safe for concurrent use.
type Network struct {
	mu        sync.Mutex
	rng       *rand.Rand
	listeners map[string]*listener
	// cut are the directions in which nothing arrives.
	cut map[Link]bool
	// slow is how much longer everything takes from and to a host.
	slow map[string]time.Duration
	// narrow limits each of a host's connections, in bytes per second. Other hosts have no limit.
	narrow map[string]int
	// conns are the ends of all connections that are open, in the order in which they were made.
	conns []*conn
	// flawless is set if no packet gets lost. packets counts all that were sent.
	flawless bool
	packets  int
}

// Link is a direction between two hosts.
type Link struct{ From, To string }

// New returns a network whose delays come from rng.
func New(rng *rand.Rand) *Network {
	return &Network{
		rng:       rng,
		listeners: map[string]*listener{},
		cut:       map[Link]bool{},
		slow:      map[string]time.Duration{},
		narrow:    map[string]int{},
	}
}

// resend is how long at most a host takes to send again what was lost.
const resend = 300 * time.Millisecond

// delay is how long something takes that is sent now. The network is locked.
func (n *Network) delay(l Link) time.Duration {
	d := 200*time.Microsecond + time.Duration(n.rng.Int64N(int64(2*time.Millisecond)))
	if n.rng.IntN(200) == 0 && !n.flawless {
		d += time.Duration(n.rng.Int64N(int64(resend))) // it was lost, and is sent again
	}
	return d + n.slow[l.From] + n.slow[l.To]
}

// SetCut cuts or heals directions. What was sent meanwhile arrives after healing.
func (n *Network) SetCut(cut bool, links ...Link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range links {
		if cut {
			n.cut[l] = true
			continue
		}
		delete(n.cut, l)
		for _, c := range n.conns {
			if c.in != l {
				continue
			}
			at := time.Now().Add(time.Duration(n.rng.Int64N(int64(resend))))
			for i := range c.packets {
				c.packets[i].at = Later(c.packets[i].at, at)
			}
			c.rouse()
		}
	}
}

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// SetFlawless keeps the network from losing packets.
func (n *Network) SetFlawless() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.flawless = true
}

// Packets returns how many packets were sent.
func (n *Network) Packets() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.packets
}

// SetSlow has everything from and to a host take so much longer.
func (n *Network) SetSlow(host string, by time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.slow[host] = by
}

// SetNarrow has each connection from and to a host take so many bytes a second; 0: all at once.
func (n *Network) SetNarrow(host string, rate int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.narrow[host] = rate
}

// sending is how long it takes to send so many bytes, on one connection. The network is locked.
func (n *Network) sending(l Link, bytes int) (d time.Duration) {
	for _, host := range []string{l.From, l.To} {
		if rate := n.narrow[host]; rate > 0 {
			d = max(d, time.Duration(bytes)*time.Second/time.Duration(rate))
		}
	}
	return d
}

// Open reports whether two hosts reach each other as they should.
func (n *Network) Open(a, b string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return !n.cut[Link{a, b}] && !n.cut[Link{b, a}] && n.slow[a]+n.slow[b] == 0 && n.narrow[a]+n.narrow[b] == 0
}

// Passes reports whether anything arrives in a direction.
func (n *Network) Passes(l Link) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return !n.cut[l]
}

// Reset ends the connections that a host has with others, or with one of them, as firewalls do that forget.
func (n *Network) Reset(host, other string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range n.conns {
		if l := c.in; l.To == host && (other == "" || l.From == other) || l.From == host && (other == "" || l.To == other) {
			c.fail(syscall.ECONNRESET)
		}
	}
	n.forget()
}

// Lose removes a host's connections and listener. With reset, its peers get a connection reset at once, as if only
// the process had died. Otherwise they notice nothing until the host is back.
func (n *Network) Lose(host string, reset bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.listeners, host)
	for _, c := range n.conns {
		if c.in.To == host {
			c.fail(net.ErrClosed)
			c.other.orphan = true
			if reset {
				c.other.push(packet{end: syscall.ECONNRESET})
			}
		}
	}
	n.forget()
}

// forget drops the ends that have failed. The network is locked.
func (n *Network) forget() {
	kept := n.conns[:0]
	for _, c := range n.conns {
		if c.err == nil {
			kept = append(kept, c)
		}
	}
	clear(n.conns[len(kept):])
	n.conns = kept
}

// Listen opens a host's one port. Those who still have connections with an earlier process there learn that it is gone.
func (n *Network) Listen(host string) net.Listener {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range n.conns {
		if c.in.From == host && c.orphan {
			c.push(packet{end: syscall.ECONNRESET})
		}
	}
	l := &listener{network: n, host: host, waiting: make(chan net.Conn, 64), done: make(chan struct{})}
	n.listeners[host] = l
	return l
}

// Dial connects a host to another one. Where nothing arrives it tries again until ctx ends.
func (n *Network) Dial(ctx context.Context, from, to string) (net.Conn, error) {
	there, back := Link{from, to}, Link{to, from}
	for {
		n.mu.Lock()
		wait := n.delay(there) + n.delay(back)
		n.mu.Unlock()
		if !pace.Sleep(ctx, wait) {
			return nil, ctx.Err()
		}
		n.mu.Lock()
		l := n.listeners[to]
		cut := n.cut[there] || n.cut[back]
		if !cut {
			conn, err := n.connect(there, l)
			n.mu.Unlock()
			return conn, err
		}
		n.mu.Unlock()
		if !pace.Sleep(ctx, time.Second) {
			return nil, ctx.Err()
		}
	}
}

// connect makes a connection's two ends. The network is locked.
func (n *Network) connect(l Link, at *listener) (net.Conn, error) {
	if at == nil || at.closed {
		return nil, &net.OpError{Op: "dial", Net: "sim", Addr: address(l.To), Err: syscall.ECONNREFUSED}
	}
	mine := newConn(n, Link{l.To, l.From})
	theirs := newConn(n, l)
	mine.other, theirs.other = theirs, mine
	select {
	case at.waiting <- theirs:
	default:
		return nil, syscall.ECONNREFUSED
	}
	n.conns = append(n.conns, mine, theirs)
	return mine, nil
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
	// in is the direction in which packets come to this end.
	in      Link
	other   *conn
	packets []packet
	// first is room for a packet, as there is one at a time as a rule.
	first [1]packet
	// sent is when all will be sent that was written at the other end.
	sent time.Time
	// err is why nothing can be written or read any more.
	err error
	// orphan is set where the other end is gone without a word.
	orphan   bool
	deadline time.Time
	// wake fires when there is something to read. The sender sets it, which takes fewer goroutine switches than if
	// the reader did.
	wake *time.Timer
	// failed is closed with err: it has to be known at once, and timers fire only when nobody has anything left to do.
	failed chan struct{}
}

func newConn(n *Network, in Link) *conn {
	c := &conn{network: n, in: in, wake: time.NewTimer(0), failed: make(chan struct{})}
	c.wake.Stop()
	return c
}

// packet is what arrives at a time: bytes, or the end.
type packet struct {
	at   time.Time
	data []byte
	end  error
}

// next is when there is something to read, or the deadline; zero if neither is known.
func (c *conn) next() time.Time {
	if len(c.packets) == 0 || c.network.cut[c.in] {
		return c.deadline
	}
	if at := c.packets[0].at; c.deadline.IsZero() || at.Before(c.deadline) {
		return at
	}
	return c.deadline
}

// rouse sets when the reader looks again.
func (c *conn) rouse() {
	if at := c.next(); at.IsZero() {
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
	c.sent = Later(c.sent, time.Now()).Add(c.network.sending(c.in, len(p.data)))
	p.at = c.sent.Add(c.network.delay(c.in))
	if last := len(c.packets) - 1; last >= 0 {
		p.at = Later(p.at, c.packets[last].at)
	}
	c.packets = append(c.packets, p)
	if len(c.packets) == 1 {
		c.rouse()
	}
}

func (c *conn) Read(b []byte) (int, error) {
	for {
		if n, err := c.arrived(b); n > 0 || err != nil {
			return n, err
		}
		select {
		case <-c.wake.C:
		case <-c.failed:
		}
	}
}

// arrived takes what is there, or has the reader woken when there is something.
func (c *conn) arrived(b []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	now := time.Now()
	switch {
	case c.err != nil:
		return 0, c.err
	case !c.deadline.IsZero() && !now.Before(c.deadline):
		return 0, os.ErrDeadlineExceeded
	case len(c.packets) == 0 || c.network.cut[c.in] || now.Before(c.packets[0].at):
		c.rouse()
		return 0, nil
	}
	p := &c.packets[0]
	if p.end != nil {
		if !errors.Is(p.end, io.EOF) {
			c.fail(p.end)
			c.network.forget()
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
		c.packets = c.first[:0]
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
	if !c.orphan && c.other.err == nil {
		c.other.push(packet{data: append([]byte(nil), b...)})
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
	c.network.forget()
	if !c.orphan && c.other.err == nil {
		c.other.push(packet{end: io.EOF})
		c.other.orphan = true
	}
	return nil
}

func (c *conn) LocalAddr() net.Addr  { return address(c.in.To) }
func (c *conn) RemoteAddr() net.Addr { return address(c.in.From) }

func (c *conn) SetReadDeadline(t time.Time) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	c.deadline = t
	c.rouse()
	return nil
}

func (c *conn) SetDeadline(t time.Time) error { return c.SetReadDeadline(t) }

// SetWriteDeadline has nothing to do: writing never waits.
func (c *conn) SetWriteDeadline(time.Time) error { return nil }
