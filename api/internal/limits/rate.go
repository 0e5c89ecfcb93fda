package limits

import (
	"math"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"golang.org/x/time/rate"
)

// MaxBuckets limits how many principals, and how many addresses, have a token bucket. The least
// recently used bucket is evicted, and its owner starts again with a full one.
const MaxBuckets = 16_384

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
	// Unauthenticated applies to the requests from one address that fail authentication. Over this limit, the node
	// stops checking tokens that could be guessed, such as those in its configuration.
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
		CustomerWrites: Buckets[string]{rate: Rate{PerSecond: 1, Burst: math.MaxInt32}},
	}
}

// Buckets holds a token bucket for each recently used key. The zero value sets no limit. It is safe
// for concurrent use.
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
		// NewLRU only fails for a size below 1.
		b.byKey, _ = simplelru.NewLRU[K, *rate.Limiter](MaxBuckets, nil)
	}
	l, ok := b.byKey.Get(key)
	if !ok {
		l = rate.NewLimiter(rate.Limit(b.rate.PerSecond), b.rate.Burst)
		b.byKey.Add(key, l)
	}
	return l
}

// Take removes n tokens from a key's bucket. If there are too few, it returns how long to wait for
// them.
func (b *Buckets[K]) Take(key K, n int, now time.Time) (wait time.Duration, ok bool) {
	l := b.Get(key)
	if l == nil {
		return 0, true
	}
	if l.AllowN(now, n) {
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
