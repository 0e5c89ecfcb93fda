package api

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/limits"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/roles"
)

// This part applies the limits of package limits to requests: first by address, and after authentication by principal.
// Each hosted customer counts as one caller, and call.quotaCustomer names it.

type (
	// Rate is a rate limit: PerSecond requests on average, and up to Burst at once.
	Rate = limits.Rate
	// Rates are the rate limits of one node.
	Rates = limits.Rates
	// Connections limits the number of open connections on a listener.
	Connections = limits.Connections
)

// withLimits enforces the limits on connections and addresses first. Operators and health checks always get through.
func (s *service) withLimits(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn := limits.ConnOf(r.Context())
		if conn != nil && conn.ShouldClose() {
			w.Header().Set("Connection", "close")
		}
		if problem := s.enforceAddressLimits(r, conn); problem != nil {
			s.writeProblem(w, r, problem)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// enforceAddressLimits returns a problem if the request's connection or address is over its limit. conn may be nil.
func (s *service) enforceAddressLimits(r *http.Request, conn *limits.Conn) *problems.Problem {
	limiter := s.rateLimiter.Load()
	address := limits.ClientPrefix(r.RemoteAddr)
	switch {
	case isHealthProbe(r):
		return nil
	case conn != nil && conn.ExceededLimit != "":
		if !s.isFromOperator(r) {
			return conn.LimitProblem()
		}
		conn.StopCounting() // an operator's connection is exempt from the limits
	case !address.Addr().IsLoopback():
		wait, ok := limiter.ByAddress.Take(address, 1, time.Now())
		if !ok && !s.isFromOperator(r) {
			return s.rateLimitProblem(limits.KindAddressRate, "Address "+address.String(), limiter.Address, wait)
		}
	}
	return nil
}

func isHealthProbe(r *http.Request) bool { return r.URL.Path == "/healthz" || r.URL.Path == "/readyz" }

// limitOpenRequest charges a request that needs no token to its address. Anybody can send such requests, and some of
// them make the node contact the identity provider with the client's secret.
func (s *service) limitOpenRequest(r *http.Request) error {
	if isHealthProbe(r) {
		return nil
	}
	limiter := s.rateLimiter.Load()
	address := limits.ClientPrefix(r.RemoteAddr)
	wait, ok := limiter.OpenRequests.Take(address, 1, time.Now())
	if ok {
		return nil
	}
	return s.rateLimitProblem(limits.KindAuthFailureRate, "Address "+address.String(), limiter.Unauthenticated, wait).
		WithNext(fmt.Sprintf("Try again in %d s, or use another node.", ceilSeconds(wait)))
}

// AdmitOpenRequest charges a request that another handler serves without a token to the limit for open routes, and
// reports whether it is within that limit. It is safe for concurrent use.
func (h *Handler) AdmitOpenRequest(r *http.Request) bool { return h.service.limitOpenRequest(r) == nil }

func (s *service) isFromOperator(r *http.Request) bool {
	ctx, cancel := context.WithTimeout(r.Context(), catchUpTimeout)
	defer cancel()
	p, err := s.authenticateWithLimit(&call{Request: r, ctx: ctx})
	return err == nil && hasRight(p, roles.MayAdminister)
}

// authenticateWithLimit authenticates the caller, and limits the failed attempts of each address to prevent guessing.
// An address over the limit can still use a valid API token, whose 256 random bits can't be guessed. That way, one
// bad client can't lock out all others behind the same address.
func (s *service) authenticateWithLimit(c *call) (roles.Principal, error) {
	limiter := s.rateLimiter.Load()
	failureRate := limiter.Unauthenticated
	if failureRate.PerSecond == 0 { // unlimited
		return s.authenticate(c)
	}
	address := limits.ClientPrefix(c.RemoteAddr)
	now := time.Now()
	wait := limiter.AuthFailures.TimeUntilRefill(address, now)
	isOverLimit := wait > 0
	overLimitError := func() error {
		return s.rateLimitProblem(limits.KindAuthFailureRate, "Address "+address.String(), failureRate, wait)
	}
	if isOverLimit && !c.hasUnguessableCredential() {
		return roles.Principal{}, overLimitError()
	}
	// An unknown token may just have been created, so a node normally catches up with the leader before rejecting it.
	// An address over the limit doesn't get that effort.
	c.skipCatchUp = isOverLimit
	p, err := s.authenticate(c)
	if err == nil {
		return p, nil
	}
	if isOverLimit {
		return roles.Principal{}, overLimitError()
	}
	limiter.AuthFailures.Take(address, 1, now)
	return p, err
}

// chargeRateLimit charges a request to the principal's rate limit. The root token is exempt.
//
// Every request is charged with items set to 1 before its body is read. If the body turns out to be a bulk request with
// several items, a second call charges the rest. The total cost is at most the burst size.
func (s *service) chargeRateLimit(c *call, items int) error {
	limiter := s.rateLimiter.Load()
	if limiter.Principal.PerSecond == 0 || c.principal.Role == roles.Root {
		return nil
	}
	cost := 1
	if items > 1 {
		cost = min(items, limiter.Principal.Burst) - 1 // the first item has already been charged
	}
	owner := c.quotaOwner()
	if wait, ok := limiter.ByPrincipal.Take(owner, cost, time.Now()); !ok {
		return s.rateLimitProblem(limits.KindPrincipalRate, owner, limiter.Principal, wait)
	}
	return nil
}

// senderForLimits returns the name under which a request counts in the node's limits. That is normally the caller's own
// name, c.actor, but all callers of a hosted customer share "customer NAME" (rule M6). The two can't collide, because
// an actor contains no spaces.
func (c *call) senderForLimits() string {
	if c.quotaCustomer == "" {
		return c.actor
	}
	return "customer " + c.quotaCustomer
}

// quotaOwner is like senderForLimits, but counts a customer's administrators separately. They must be able to revoke
// the token of a program that uses up the customer's quota.
func (c *call) quotaOwner() string {
	if c.quotaCustomer != "" && c.principal.Role == roles.SiteOperator {
		return "the administration of " + c.senderForLimits()
	}
	return c.senderForLimits()
}

func (s *service) rateLimitProblem(kind, sender string, r Rate, wait time.Duration) *problems.Problem {
	s.Meter.Refused(kind)
	what := "requests"
	next := "Send the same request again in %d s, or use another node. To stay within the limit, renew " +
		"less often and combine items in bulk requests."
	if kind == limits.KindAuthFailureRate {
		what = "requests without a valid token"
		next = "Try again in %d s with a valid token."
	}
	p := problems.Newf(apiv1.CodeRateLimited,
		"%s has exceeded the rate limit of %d %s per second (in bursts of up to %d) on node %s.",
		sender, r.PerSecond, what, r.Burst, s.Node.ID())
	p.Next = fmt.Sprintf(next, ceilSeconds(wait))
	p.RetryAfter = wait
	return p
}

// ceilSeconds rounds a duration up to whole seconds, with a minimum of 1.
func ceilSeconds(d time.Duration) int64 { return max(1, int64((d+time.Second-1)/time.Second)) }

// SetRates changes Options.Rates for new requests. If the rates differ, all buckets start full again.
func (h *Handler) SetRates(r Rates) {
	if h.service.rateLimiter.Load().Rates != r {
		h.service.rateLimiter.Store(limits.NewRateLimiter(r))
	}
}

// beginLongRequest counts a long-running request until release is called. It fails if too many are waiting.
func (s *service) beginLongRequest(c *call) (release func(), err error) {
	release, tooMany := s.acquireWait(c, 0)
	if release == nil {
		s.Meter.Refused(limits.KindWaits)
		return nil, problems.Newf(apiv1.CodeOverloaded,
			"%s are already waiting on node %s, which is the maximum.", tooMany, s.Node.ID()).
			WithNext("Use another node, or send the request without waiting.")
	}
	return release, nil
}

func (s *service) acquireWait(c *call, spare int) (release func(), tooMany string) {
	return s.longRequests.Acquire(c.senderForLimits(), c.quotaCustomer != "", limits.ClientPrefix(c.RemoteAddr), spare)
}

// A decoded body takes up to 40 times its size, so a node processes only a few large ones at a time. A
// body waits only after it has arrived, so that a slow sender doesn't block others. Until then, package
// intake limits the memory that it uses.
const (
	maxSmallBodyBytes = 16 << 10 // the largest body that never has to wait
	maxDecodingBytes  = 4 << 20  // of larger bodies at a time
)

func (s *service) acquireDecodeBudget(c *call, size int) error {
	if size <= maxSmallBodyBytes {
		return nil
	}
	cost := int64(min(size, maxDecodingBytes))
	if err := s.decodeBudget.Acquire(c.ctx, cost); err != nil {
		return problems.Newf(apiv1.CodeOverloaded,
			"Node %s is already processing %d MiB of large requests, which is the maximum. Nothing was changed.",
			s.Node.ID(), maxDecodingBytes>>20).
			WithNext("Try again in a moment, or use another node.")
	}
	c.decodeBudgetBytes = cost
	return nil
}

func (s *service) releaseBodyBudgets(c *call) {
	if c.releaseReceiveBudget != nil {
		c.releaseReceiveBudget()
	}
	if c.decodeBudgetBytes > 0 {
		s.decodeBudget.Release(c.decodeBudgetBytes)
	}
}
