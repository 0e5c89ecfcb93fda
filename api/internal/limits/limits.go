// Package limits protects a node from clients that send too much. It counts connections, request rates, waiting
// requests and the requests of hosted customers. Package api decides which limits apply to a request.
package limits

import (
	"container/list"
	"context"
	"crypto/tls"
	"fmt"
	"math"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/golang-lru/v2/simplelru"
	"golang.org/x/time/rate"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/contracts"
)

// The names of the limits, under which the node's metrics count rejections.
const (
	KindPrincipalRate      = "rate_principal"
	KindAddressRate        = "rate_address"
	KindAuthFailureRate    = "rate_unknown"
	KindWaits              = "waits"
	KindConnections        = "connections"
	KindAddressConnections = "connections_of_address"
)

// decrement decrements a count and deletes it at zero, so that the map holds only active keys.
func decrement[K comparable](counts map[K]int, key K) {
	counts[key]--
	if counts[key] == 0 {
		delete(counts, key)
	}
}

// ClientPrefix returns the prefix under which a remote address ("host:port") is limited. This is the address itself for
// IPv4. For IPv6 it is the /64, because one client can own all of it. All unparsable addresses share the zero Prefix.
// Headers such as X-Forwarded-For are ignored, because anyone can send them.
func ClientPrefix(remote string) netip.Prefix {
	at, err := netip.ParseAddrPort(remote)
	if err != nil {
		return netip.Prefix{}
	}
	ip := at.Addr().Unmap().WithZone("")
	bits := 64
	if ip.Is4() || ip.IsLoopback() {
		bits = ip.BitLen()
	}
	prefix, _ := ip.Prefix(bits)
	return prefix
}

// At most maxExcessConns connections over the limits are open at once, each for at most excessTimeout.
const maxExcessConns, excessTimeout = 1024, 2 * time.Second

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
		logLimiter:    rate.Sometimes{Interval: time.Minute},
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
	if oldest := l.addConn(c); oldest != nil {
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

// addConn counts a new connection. If there are now too many excess ones, the caller must close the one returned.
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
	// Idle connections may use only half of each limit.
	return c.ExceededLimit != "" || l.openTotal > l.limits.MaxTotal/2 ||
		l.openByAddress[c.address] > l.limits.MaxPerAddress/2
}

// LimitProblem returns the problem that tells an excess connection which limit it exceeded.
func (c *Conn) LimitProblem() *problems.Problem {
	const next = "Try again in a second, or use another node."
	if c.ExceededLimit == KindAddressConnections {
		return problems.Newf(apiv1.CodeOverloaded,
			"Address %s already has %d connections, which is the maximum (limits.connections_each). "+
				"Nothing was changed.", c.address, c.listener.limits.MaxPerAddress).WithNext(next)
	}
	return problems.Newf(apiv1.CodeOverloaded,
		"The node already has %d connections, which is the maximum (limits.connections). Nothing was changed.",
		c.listener.limits.MaxTotal).WithNext(next)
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

// QuotaCounter counts running requests, in total and for each customer. It is safe for concurrent use.
type QuotaCounter struct {
	mu         sync.Mutex
	total      int
	byCustomer map[string]int
}

// Acquire counts a request until Release is called. It fails if the total has reached maximum, or if the customer has
// used up the available part of their quota. customer may be empty. running is the customer's count before the call.
func (q *QuotaCounter) Acquire(customer string, quota, maximum int) (running int, acquired bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.byCustomer == nil {
		q.byCustomer = map[string]int{}
	}
	running = q.byCustomer[customer]
	if q.total >= maximum {
		return running, false
	}
	// A customer's quota shrinks as other callers use up the maximum, so that some room stays for further customers.
	if customer != "" && running >= contracts.ScaledQuota(quota, maximum, q.total-running) {
		return running, false
	}
	q.total++
	q.byCustomer[customer]++
	return running, true
}

// Release stops counting a request that Acquire has accepted.
func (q *QuotaCounter) Release(customer string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.total--
	decrement(q.byCustomer, customer)
}

// MaxBuckets limits how many principals, and how many addresses, have a token bucket. The least
// recently used bucket is evicted, and its owner starts again with a full one.
const MaxBuckets = 16_384

// Rate is a rate limit: PerSecond requests on average, and up to Burst at once. If PerSecond is 0, there is no limit.
type Rate struct {
	PerSecond, Burst int
}

// Rates are the rate limits of one node. They apply to HTTP requests only. A forwarded command was
// already counted on the node that received it.
type Rates struct {
	// Principal applies to each authenticated principal, across all addresses. The root token from
	// the node's configuration is exempt.
	Principal Rate
	// Address applies to each IPv4 address or IPv6 /64, whoever the caller is. Loopback addresses are exempt.
	Address Rate
	// Unauthenticated applies to the requests from one address that fail authentication. Over this limit, the node
	// stops checking tokens that could be guessed, such as those in its configuration. It also applies to the
	// address's requests for open routes, which need no token.
	Unauthenticated Rate
	// WritesPerSeat is how many writes a day a hosted customer may send for each seat or named user
	// that they have bought. If it is 0, there is no limit.
	WritesPerSeat int
}

// RateLimiter holds the token buckets for one set of Rates. It is replaced when the Rates change.
type RateLimiter struct {
	Rates
	ByPrincipal  Buckets[string]
	ByAddress    Buckets[netip.Prefix]
	AuthFailures Buckets[netip.Prefix]
	// OpenRequests is apart from AuthFailures, because a whole site may share an address. A crowd that is signing in
	// must not lock out those who are signed in, and a program with a revoked token must not stop the sign-ins.
	OpenRequests Buckets[netip.Prefix]
	// CustomerWrites holds the customers' quotas of writes. Package api sets a bucket's rate and burst on each use.
	// The initial Rate is a placeholder, whose huge burst makes a new bucket start full.
	CustomerWrites Buckets[string]
}

// NewRateLimiter returns a limiter whose buckets are all full.
func NewRateLimiter(r Rates) *RateLimiter {
	return &RateLimiter{
		Rates:          r,
		ByPrincipal:    Buckets[string]{rate: r.Principal},
		ByAddress:      Buckets[netip.Prefix]{rate: r.Address},
		AuthFailures:   Buckets[netip.Prefix]{rate: r.Unauthenticated},
		OpenRequests:   Buckets[netip.Prefix]{rate: r.Unauthenticated},
		CustomerWrites: Buckets[string]{rate: Rate{PerSecond: 1, Burst: math.MaxInt32}},
	}
}

// Buckets holds a token bucket for each recently used key. The zero value sets no limit. It is safe for concurrent use.
type Buckets[K comparable] struct {
	rate  Rate
	mu    sync.Mutex
	byKey *simplelru.LRU[K, *rate.Limiter]
}

// Get returns the bucket for a key, or nil if there is no limit.
func (b *Buckets[K]) Get(key K) *rate.Limiter {
	if b.rate.PerSecond == 0 {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.byKey == nil {
		b.byKey, _ = simplelru.NewLRU[K, *rate.Limiter](MaxBuckets, nil) // it fails only for a size below 1
	}
	l, ok := b.byKey.Get(key)
	if !ok {
		l = rate.NewLimiter(rate.Limit(b.rate.PerSecond), b.rate.Burst)
		b.byKey.Add(key, l)
	}
	return l
}

// Take removes n tokens from a key's bucket. If there are too few, it returns how long to wait for them.
func (b *Buckets[K]) Take(key K, n int, now time.Time) (wait time.Duration, ok bool) {
	l := b.Get(key)
	if l == nil || l.AllowN(now, n) {
		return 0, true
	}
	return TimeUntilTokens(l, n, now), false
}

// TimeUntilRefill returns how long a key's bucket will stay empty, or 0 if it has a token.
func (b *Buckets[K]) TimeUntilRefill(key K, now time.Time) time.Duration {
	if l := b.Get(key); l != nil && l.TokensAt(now) < 1 {
		return TimeUntilTokens(l, 1, now)
	}
	return 0
}

// Len returns how many keys have a bucket.
func (b *Buckets[K]) Len() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.byKey == nil {
		return 0
	}
	return b.byKey.Len()
}

// TimeUntilTokens returns how long it takes until a bucket has n tokens. The result is always positive.
func TimeUntilTokens(l *rate.Limiter, n int, now time.Time) time.Duration {
	missing := max(0, float64(n)-l.TokensAt(now))
	nanoseconds := missing / float64(l.Limit()) * float64(time.Second)
	return max(1, time.Duration(math.Ceil(nanoseconds)))
}

// WaitCounter limits the long-running requests on a node, such as ticket waits. It is safe for concurrent use.
type WaitCounter struct {
	// MaxPerCaller applies to each sender and to each address.
	MaxTotal, MaxPerCaller int

	mu        sync.Mutex
	total     int
	bySender  map[string]int
	byAddress map[netip.Prefix]int
}

// Acquire counts a long-running request until release is called. sender names the principal, or the hosted customer if
// isCustomer is set. The request must leave room for spare more urgent ones. If there are too many, release is nil, and
// tooMany says which requests are waiting.
func (w *WaitCounter) Acquire(
	sender string, isCustomer bool, address netip.Prefix, spare int,
) (release func(), tooMany string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	senderLimit := w.MaxPerCaller
	if isCustomer {
		// A customer's quota shrinks as other callers use up the total limit.
		senderLimit = contracts.ScaledQuota(senderLimit, w.MaxTotal, w.total-w.bySender[sender])
	}
	switch {
	case w.total+spare >= w.MaxTotal:
		return nil, fmt.Sprintf("%d requests", w.MaxTotal)
	case w.bySender[sender]+spare >= senderLimit:
		return nil, fmt.Sprintf("%d requests from %s", w.bySender[sender], sender)
	case w.byAddress[address]+spare >= w.MaxPerCaller:
		return nil, fmt.Sprintf("%d requests from address %s", w.MaxPerCaller, address)
	}
	if w.bySender == nil {
		w.bySender = make(map[string]int)
		w.byAddress = make(map[netip.Prefix]int)
	}
	w.total++
	w.bySender[sender]++
	w.byAddress[address]++
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.total--
		decrement(w.bySender, sender)
		decrement(w.byAddress, address)
	}, ""
}

// Total returns the number of waiting requests.
func (w *WaitCounter) Total() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.total
}
