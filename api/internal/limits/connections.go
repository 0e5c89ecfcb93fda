package limits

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
	"github.com/licet/licet/api/internal/problems"
)

const (
	// refusalLogInterval is the minimum time between two log lines about refused connections.
	refusalLogInterval = time.Minute
	// An excess connection is one over the limits. At most maxExcessConns are open at once, each for at most
	// excessTimeout.
	maxExcessConns, excessTimeout = 1024, 2 * time.Second
)

// Connections limits the number of open connections on a listener.
type Connections struct {
	// For MaxPerAddress, an IPv6 /64 counts as one address.
	MaxTotal, MaxPerAddress int
	// Meter counts refused connections.
	Meter interface{ Refused(kind string) }
	Log   hclog.Logger
}

// Listen wraps l to enforce the limits. Use the result only with a server from api.NewServer.
//
// Once a limit is half used, connections are closed after each response, so idle connections never
// use it up. A connection over a limit has a moment to send one request. An
// operator's request is served. Anyone else gets an error that names the limit.
func (c Connections) Listen(l net.Listener) net.Listener {
	return &limitedListener{
		Listener:      l,
		limits:        c,
		openByAddress: make(map[netip.Prefix]int),
		logLimiter:    rate.Sometimes{Interval: refusalLogInterval},
	}
}

// limitedListener counts the open connections of a listener, in total and per address.
type limitedListener struct {
	net.Listener
	limits     Connections
	logLimiter rate.Sometimes

	mu            sync.Mutex
	openTotal     int
	openByAddress map[netip.Prefix]int
	// excessConns holds the connections over the limits, oldest first.
	excessConns list.List
}

// Accept returns the next connection.
func (l *limitedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &Conn{Conn: conn, listener: l, address: ClientPrefix(conn.RemoteAddr().String())}
	oldest := l.addConn(c)
	if oldest != nil {
		_ = oldest.Close()
	}
	if c.ExceededLimit != "" {
		l.limits.Meter.Refused(c.ExceededLimit)
		l.logLimiter.Do(func() {
			l.limits.Log.Warn("rejecting connections because too many are open",
				"from", c.address, "most", l.limits.MaxTotal, "most_of_an_address", l.limits.MaxPerAddress)
		})
	}
	return c, nil
}

// addConn counts a new connection. If there are now too many excess connections, it returns the oldest for the
// caller to close.
func (l *limitedListener) addConn(c *Conn) *Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.openTotal >= l.limits.MaxTotal:
		c.ExceededLimit = KindConnections
	case l.openByAddress[c.address] >= l.limits.MaxPerAddress:
		c.ExceededLimit = KindAddressConnections
	default:
		l.openTotal++
		l.openByAddress[c.address]++
		c.counted = true
		return nil
	}
	// The connection is over a limit. It stays open just long enough for one request.
	c.excessElement = l.excessConns.PushBack(c)
	c.closeTimer = time.AfterFunc(excessTimeout, func() { _ = c.Close() })
	if l.excessConns.Len() <= min(maxExcessConns, l.limits.MaxTotal) {
		return nil
	}
	return l.excessConns.Front().Value.(*Conn)
}

// Conn is a connection that counts towards the limits until it is closed.
type Conn struct {
	net.Conn
	listener *limitedListener
	address  netip.Prefix
	// ExceededLimit names the limit that the connection exceeded, or is empty.
	ExceededLimit string

	// The listener's mutex guards these fields.
	counted       bool          // the connection is included in the listener's openTotal and openByAddress
	excessElement *list.Element // an excess connection's place in the listener's list
	closeTimer    *time.Timer   // closes an excess connection after excessTimeout
}

// Close may be called more than once.
func (c *Conn) Close() error {
	c.StopCounting()
	return c.Conn.Close()
}

// StopCounting removes the connection from the listener's counts and from its excess connections.
func (c *Conn) StopCounting() {
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.counted {
		c.counted = false
		l.openTotal--
		decrement(l.openByAddress, c.address)
	}
	if c.excessElement != nil {
		l.excessConns.Remove(c.excessElement)
		c.closeTimer.Stop()
	}
}

// ShouldClose reports whether the connection should be closed after the response.
func (c *Conn) ShouldClose() bool {
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.ExceededLimit != "" {
		return true
	}
	// Idle connections may use only half of each limit.
	return l.openTotal > l.limits.MaxTotal/2 || l.openByAddress[c.address] > l.limits.MaxPerAddress/2
}

// LimitProblem returns the problem that tells an excess connection which limit it exceeded.
func (c *Conn) LimitProblem() *problems.Problem {
	p := problems.Newf(apiv1.CodeOverloaded,
		"The node already has %d connections, which is the maximum (limits.connections). Nothing was changed.",
		c.listener.limits.MaxTotal)
	if c.ExceededLimit == KindAddressConnections {
		p = problems.Newf(apiv1.CodeOverloaded,
			"Address %s already has %d connections, which is the maximum (limits.connections_each). "+
				"Nothing was changed.", c.address, c.listener.limits.MaxPerAddress)
	}
	p.Next = "Try again in a second, or use another node."
	p.RetryAfter = time.Second
	return p
}

type connKey struct{}

// WithConn stores the connection in the context, so that handlers can find it.
func WithConn(ctx context.Context, conn net.Conn) context.Context {
	if encrypted, ok := conn.(*tls.Conn); ok {
		conn = encrypted.NetConn()
	}
	return context.WithValue(ctx, connKey{}, conn)
}

// ConnOf returns a request's connection, or nil if its listener has no limits.
func ConnOf(ctx context.Context) *Conn {
	conn, _ := ctx.Value(connKey{}).(*Conn)
	return conn
}

// ListenerLimit returns how many connections the connection's listener allows in total.
func (c *Conn) ListenerLimit() int { return c.listener.limits.MaxTotal }
