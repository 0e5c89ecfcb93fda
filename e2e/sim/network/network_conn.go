package network

import (
	"errors"
	"io"
	"net"
	"os"
	"time"
)

// This file implements net.Conn for the simulated network. Each write becomes a packet in the peer's queue, which the
// peer can read from its arrival time on.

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
