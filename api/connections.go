package api

import (
	"container/list"
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"

	"github.com/licet/licet/api/apiv1"
)

const (
	// tellConnections is how long after a line of the log about refused connections the next one comes at the soonest.
	tellConnections = time.Minute
	// maxGuests is how many connections beyond the bounds are open at most, each for guestTime.
	maxGuests, guestTime = 1024, 2 * time.Second
)

// Connections bounds how many connections a listener has open.
type Connections struct {
	// Most are all together, Each those of one address (see PrefixOf).
	Most, Each int
	// Meter is told of those that are refused.
	Meter Meter
	Log   hclog.Logger
}

// Listen bounds what a listener accepts. From half of a bound on, connections are closed after each answer, so idle
// ones never fill it. A connection beyond a bound is a guest: it has a moment for one request, which is answered with
// the cause, or served if it is an operator's. The server must be one of Server.
func (c Connections) Listen(l net.Listener) net.Listener {
	return &boundListener{Listener: l, bounds: c, of: make(map[netip.Prefix]int), tell: rate.Sometimes{Interval: tellConnections}}
}

type boundListener struct {
	net.Listener
	bounds Connections
	tell   rate.Sometimes

	mu   sync.Mutex
	open int
	of   map[netip.Prefix]int
	// guests are the connections beyond the bounds, the oldest first.
	guests list.List
}

// Accept returns the next connection.
func (l *boundListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &boundConn{Conn: conn, listener: l, from: PrefixOf(conn.RemoteAddr().String())}
	if oldest := l.enter(c); oldest != nil {
		_ = oldest.Close()
	}
	if c.beyond != "" {
		l.bounds.Meter.Refused(c.beyond)
		l.tell.Do(func() {
			l.bounds.Log.Warn("connections are refused: too many are open", "from", c.from, "most", l.bounds.Most, "most_of_an_address", l.bounds.Each)
		})
	}
	return c, nil
}

// enter counts a connection, and returns the guest that must make way for it, if one must.
func (l *boundListener) enter(c *boundConn) *boundConn {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.open >= l.bounds.Most:
		c.beyond = refusedConnection
	case l.of[c.from] >= l.bounds.Each:
		c.beyond = refusedConnections
	default:
		l.open++
		l.of[c.from]++
		c.counted = true
		return nil
	}
	c.guest, c.timer = l.guests.PushBack(c), time.AfterFunc(guestTime, func() { _ = c.Close() })
	if l.guests.Len() <= min(maxGuests, l.bounds.Most) {
		return nil
	}
	return l.guests.Front().Value.(*boundConn)
}

// boundConn counts until it is closed.
type boundConn struct {
	net.Conn
	listener *boundListener
	from     netip.Prefix
	// beyond is the bound that had no room for it; empty if there was room.
	beyond string

	// The listener's lock guards these.
	counted bool
	guest   *list.Element
	timer   *time.Timer
}

// Close may be called more than once.
func (c *boundConn) Close() error {
	c.release()
	return c.Conn.Close()
}

// release takes the connection out of all bounds.
func (c *boundConn) release() {
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.counted {
		c.counted = false
		l.open--
		countDown(l.of, c.from)
	}
	if c.guest != nil {
		l.guests.Remove(c.guest)
		c.timer.Stop()
	}
}

// crowded reports that the connection should not stay open after its answer.
func (c *boundConn) crowded() bool {
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	return c.beyond != "" || l.open > l.bounds.Most/2 || l.of[c.from] > l.bounds.Each/2
}

// refusal tells a guest why it is not served.
func (c *boundConn) refusal() *problem {
	p := problemf(apiv1.CodeOverloaded, "The node has %d connections, which is the maximum (limits.connections); nothing was done.", c.listener.bounds.Most)
	if c.beyond == refusedConnections {
		p = problemf(apiv1.CodeOverloaded, "Address %s has %d connections, which is the maximum (limits.connections_each); nothing was done.", c.from, c.listener.bounds.Each)
	}
	p.next, p.retryAfter = "Try again in a second, or through another node.", time.Second
	return p
}

type connKey struct{}

// withConn lets requests find their connection.
func withConn(ctx context.Context, conn net.Conn) context.Context {
	if encrypted, ok := conn.(*tls.Conn); ok {
		conn = encrypted.NetConn()
	}
	return context.WithValue(ctx, connKey{}, conn)
}
