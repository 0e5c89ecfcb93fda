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
	// refusalLogInterval is the minimum time between two log lines about refused connections.
	refusalLogInterval = time.Minute
	// A guest is a connection over the limits. At most maxGuests are open at once, each for at most
	// guestTimeout.
	maxGuests, guestTimeout = 1024, 2 * time.Second
)

// Connections limits the number of open connections on a listener.
type Connections struct {
	// Most is the total limit. Each is the limit per address (see PrefixOf).
	Most, Each int
	// Meter counts refused connections.
	Meter interface{ Refused(kind string) }
	Log   hclog.Logger
}

// Listen wraps l to enforce the limits. Use the result only with a server from [Server].
//
// Once a limit is half used, connections are closed after each response, so idle connections never
// use it up. A connection over a limit becomes a guest, and has a moment to send one request. An
// operator's request is served. Anyone else gets an error that names the limit.
func (c Connections) Listen(l net.Listener) net.Listener {
	return &boundListener{
		Listener:   l,
		bounds:     c,
		of:         make(map[netip.Prefix]int),
		logLimiter: rate.Sometimes{Interval: refusalLogInterval},
	}
}

type boundListener struct {
	net.Listener
	bounds     Connections
	logLimiter rate.Sometimes

	mu   sync.Mutex
	open int
	of   map[netip.Prefix]int
	// guests are the connections over the limits, oldest first.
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
	if c.exceeded != "" {
		l.bounds.Meter.Refused(c.exceeded)
		l.logLimiter.Do(func() {
			l.bounds.Log.Warn("rejecting connections because too many are open",
				"from", c.from, "most", l.bounds.Most, "most_of_an_address", l.bounds.Each)
		})
	}
	return c, nil
}

// enter counts a new connection. If there are now too many guests, it returns the oldest for the
// caller to close.
func (l *boundListener) enter(c *boundConn) *boundConn {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.open >= l.bounds.Most:
		c.exceeded = refusedConnection
	case l.of[c.from] >= l.bounds.Each:
		c.exceeded = refusedConnections
	default:
		l.open++
		l.of[c.from]++
		c.counted = true
		return nil
	}
	c.guest = l.guests.PushBack(c)
	c.timer = time.AfterFunc(guestTimeout, func() { _ = c.Close() })
	if l.guests.Len() <= min(maxGuests, l.bounds.Most) {
		return nil
	}
	return l.guests.Front().Value.(*boundConn)
}

// boundConn is a connection that counts towards the limits until it is closed.
type boundConn struct {
	net.Conn
	listener *boundListener
	from     netip.Prefix
	// exceeded names the limit that the connection exceeded, or is empty.
	exceeded string

	// The listener's mutex guards these fields.
	counted bool
	guest   *list.Element
	timer   *time.Timer
}

// Close may be called more than once.
func (c *boundConn) Close() error {
	c.release()
	return c.Conn.Close()
}

// release stops counting the connection, both towards the limits and as a guest.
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

// crowded reports whether the connection should be closed after the response.
func (c *boundConn) crowded() bool {
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	return c.exceeded != "" || l.open > l.bounds.Most/2 || l.of[c.from] > l.bounds.Each/2
}

// refusal returns the problem that tells a guest which limit it exceeded.
func (c *boundConn) refusal() *problem {
	p := problemf(apiv1.CodeOverloaded,
		"The node already has %d connections, which is the maximum (limits.connections). Nothing was changed.",
		c.listener.bounds.Most)
	if c.exceeded == refusedConnections {
		p = problemf(apiv1.CodeOverloaded,
			"Address %s already has %d connections, which is the maximum (limits.connections_each). "+
				"Nothing was changed.", c.from, c.listener.bounds.Each)
	}
	p.next = "Try again in a second, or use another node."
	p.retryAfter = time.Second
	return p
}

type connKey struct{}

// withConn stores the connection in the context, so that handlers can find it.
func withConn(ctx context.Context, conn net.Conn) context.Context {
	if encrypted, ok := conn.(*tls.Conn); ok {
		conn = encrypted.NetConn()
	}
	return context.WithValue(ctx, connKey{}, conn)
}

// connOf returns a request's connection, or nil if its listener has no limits.
func connOf(ctx context.Context) *boundConn {
	conn, _ := ctx.Value(connKey{}).(*boundConn)
	return conn
}

// ListenerLimit returns how many connections the connection's listener allows in total.
func (c *boundConn) ListenerLimit() int { return c.listener.bounds.Most }
