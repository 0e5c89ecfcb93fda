package api

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"golang.org/x/time/rate"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
)

// maxRated limits how many principals, and how many addresses, have a token bucket. The least
// recently used bucket is evicted, and its owner starts again with a full one.
const maxRated = 16_384

// Rate is a rate limit: PerSecond requests on average, and up to Burst at once. If PerSecond is 0,
// there is no limit.
type Rate struct {
	PerSecond, Burst int
}

// Rates are the rate limits of one node. They apply to HTTP requests only. A forwarded command was
// already counted on the node that received it.
type Rates struct {
	// Principal applies to each authenticated principal, across all addresses. The root token from
	// the node's configuration is exempt.
	Principal Rate
	// Address applies to each IPv4 address or IPv6 /64, whoever the caller is. Loopback addresses
	// are exempt.
	Address Rate
	// Unknown applies to the requests from one address that fail authentication. Over this limit,
	// tokens that people choose are not even checked, which prevents guessing.
	Unknown Rate
	// WritesPerSeat is how many writes a day a hosted customer may send for each seat or named user
	// that they have bought. If it is 0, there is no limit.
	WritesPerSeat int
}

// The kinds of refusal that the Meter counts.
const (
	refusedPrincipal   = "rate_principal"
	refusedAddress     = "rate_address"
	refusedUnknown     = "rate_unknown"
	refusedWait        = "waits"
	refusedConnection  = "connections"
	refusedConnections = "connections_of_address"
)

// limits holds the token buckets for one set of Rates. It is replaced when the Rates change.
type limits struct {
	Rates
	principals budgets[string]
	addresses  budgets[netip.Prefix]
	unknown    budgets[netip.Prefix]
	// writes holds the customers' quotas of writes. A bucket starts full, and proposeWithin sets its
	// rate.
	writes budgets[string]
}

func newLimits(r Rates) *limits {
	return &limits{
		Rates:      r,
		principals: budgets[string]{rate: r.Principal},
		addresses:  budgets[netip.Prefix]{rate: r.Address},
		unknown:    budgets[netip.Prefix]{rate: r.Unknown},
		writes:     budgets[string]{rate: Rate{1, math.MaxInt32}},
	}
}

// budgets holds a token bucket for each recently used key. The zero value sets no limit. It is safe
// for concurrent use.
type budgets[K comparable] struct {
	rate Rate
	mu   sync.Mutex
	all  *simplelru.LRU[K, *rate.Limiter]
}

// of returns the bucket for a key, or nil if there is no limit.
func (b *budgets[K]) of(key K) *rate.Limiter {
	if b.rate.PerSecond == 0 {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.all == nil {
		// NewLRU only fails for a size below 1.
		b.all, _ = simplelru.NewLRU[K, *rate.Limiter](maxRated, nil)
	}
	l, ok := b.all.Get(key)
	if !ok {
		l = rate.NewLimiter(rate.Limit(b.rate.PerSecond), b.rate.Burst)
		b.all.Add(key, l)
	}
	return l
}

// Len returns how many keys have a bucket.
func (b *budgets[K]) Len() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.all == nil {
		return 0
	}
	return b.all.Len()
}

// take removes n tokens from a key's bucket. If there are too few, it returns how long to wait for
// them.
func (b *budgets[K]) take(key K, n int, now time.Time) (wait time.Duration, ok bool) {
	l := b.of(key)
	if l == nil {
		return 0, true
	}
	if l.AllowN(now, n) {
		return 0, true
	}
	return until(l, n, now), false
}

// spent returns how long a key's bucket will stay empty, or 0 if it has a token.
func (b *budgets[K]) spent(key K, now time.Time) time.Duration {
	if l := b.of(key); l != nil && l.TokensAt(now) < 1 {
		return until(l, 1, now)
	}
	return 0
}

func until(l *rate.Limiter, n int, now time.Time) time.Duration {
	missing := max(0, float64(n)-l.TokensAt(now))
	nanoseconds := missing / float64(l.Limit()) * float64(time.Second)
	return max(1, time.Duration(math.Ceil(nanoseconds)))
}

// PrefixOf returns the prefix under which a remote address ("host:port") is limited. This is the
// address itself for IPv4. For IPv6 it is the /64, because one client can own all of it. All
// unparsable addresses share the zero Prefix. Headers such as X-Forwarded-For are ignored, because
// anyone can send them.
func PrefixOf(remote string) netip.Prefix {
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

// rated is middleware that enforces the connection limits and the rate limit per address before any
// other work. Operators and health checks always get through.
func (s *service) rated(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn := connOf(r.Context())
		if conn != nil && conn.crowded() {
			w.Header().Set("Connection", "close")
		}
		if refused := s.admit(r, conn); refused != nil {
			s.fail(w, r, refused)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (s *service) admit(r *http.Request, conn *boundConn) *problem {
	switch l, from := s.limits.Load(), PrefixOf(r.RemoteAddr); {
	case r.URL.Path == "/healthz" || r.URL.Path == "/readyz":
	case conn != nil && conn.exceeded != "":
		if !s.fromOperator(r) {
			return conn.refusal()
		}
		conn.release()
	case !from.Addr().IsLoopback():
		if wait, ok := l.addresses.take(from, 1, time.Now()); !ok && !s.fromOperator(r) {
			return s.tooMany(refusedAddress, "Address "+from.String(), l.Address, wait)
		}
	}
	return nil
}

func (s *service) fromOperator(r *http.Request) bool {
	ctx, cancel := context.WithTimeout(r.Context(), catchUpTimeout)
	defer cancel()
	p, err := s.rateUnknown(&call{Request: r, ctx: ctx})
	return err == nil && p.WhyNot(roles.MayAdminister) == ""
}

// rateUnknown authenticates the caller, but refuses an address with too many failed attempts. API
// tokens have 256 random bits and can't be guessed, so they are checked even then. That way, one
// bad client can't lock out its whole site.
func (s *service) rateUnknown(c *call) (roles.Principal, error) {
	l := s.limits.Load()
	if l.Unknown.PerSecond == 0 {
		return s.authenticate(c)
	}
	from := PrefixOf(c.RemoteAddr)
	now := time.Now()
	wait := l.unknown.spent(from, now)
	if wait > 0 && !c.unguessable() {
		return roles.Principal{}, s.tooMany(refusedUnknown, "Address "+from.String(), l.Unknown, wait)
	}
	c.skipCatchUp = wait > 0
	p, err := s.authenticate(c)
	if err == nil {
		return p, nil
	}
	if wait > 0 {
		return roles.Principal{}, s.tooMany(refusedUnknown, "Address "+from.String(), l.Unknown, wait)
	}
	l.unknown.take(from, 1, now)
	return p, err
}

// spend charges a request to the principal's rate limit. It is called with items set to 1 before
// the body is read, and again for a bulk to charge the remaining items. A bulk costs at most the
// burst size. The root token is exempt.
func (s *service) spend(c *call, items int) error {
	l := s.limits.Load()
	if l.Principal.PerSecond == 0 || c.principal.Role == roles.Root {
		return nil
	}
	n := 1
	if items > 1 {
		n = min(items, l.Principal.Burst) - 1
	}
	who := c.quotaOwner()
	if wait, ok := l.principals.take(who, n, time.Now()); !ok {
		return s.tooMany(refusedPrincipal, who, l.Principal, wait)
	}
	return nil
}

// sender returns the name under which a request counts in the node's limits. All credentials of a
// hosted customer share one name (rule M6). It can't equal an actor's name, because those contain no
// spaces.
func (c *call) sender() string {
	if c.countsFor == "" {
		return c.actor
	}
	return "customer " + c.countsFor
}

// quotaOwner is like sender, but counts a customer's administrators separately. They must be able to
// revoke the token of a program that uses up the customer's quota.
func (c *call) quotaOwner() string {
	if c.countsFor != "" && c.principal.Role == roles.SiteOperator {
		return "the administration of " + c.sender()
	}
	return c.sender()
}

// tooMany counts a rate-limited request and returns its problem.
func (s *service) tooMany(kind, who string, r Rate, wait time.Duration) *problem {
	s.Meter.Refused(kind)
	what := "requests"
	if kind == refusedUnknown {
		what = "requests without a valid token"
	}
	p := problemf(apiv1.CodeRateLimited,
		"%s has exceeded the rate limit of %d %s per second (in bursts of up to %d) on node %s.",
		who, r.PerSecond, what, r.Burst, s.Node.ID())
	p.next = fmt.Sprintf("Send the same request again in %d s, or use another node. To stay within the limit, renew "+
		"less often and combine items in bulk requests.", seconds(wait))
	if kind == refusedUnknown {
		p.next = fmt.Sprintf("Try again in %d s with a valid token.", seconds(wait))
	}
	p.retryAfter = wait
	return p
}

// seconds rounds a duration up to whole seconds, with a minimum of 1.
func seconds(d time.Duration) int64 { return max(1, int64((d+time.Second-1)/time.Second)) }

// SetRates changes Options.Rates for new requests. If the rates differ, all buckets start full
// again.
func (h *Handler) SetRates(r Rates) {
	if h.service.limits.Load().Rates != r {
		h.service.limits.Store(newLimits(r))
	}
}

// beginWait counts a long-running request until release is called. It fails if too many are waiting.
func (s *service) beginWait(c *call) (release func(), err error) {
	release, overloaded := s.waits.take(waitRequest{
		Node:    s.Node.ID(),
		Sender:  c.sender(),
		Hosted:  c.countsFor != "",
		Address: PrefixOf(c.RemoteAddr),
	})
	if overloaded != nil {
		s.Meter.Refused(refusedWait)
		return nil, overloaded
	}
	return release, nil
}
