package api

import (
	"context"
	"maps"
	"net"
	"net/http"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/limits"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/system/intake"
	"github.com/licet/licet/internal/system/pace"
)

// FillWaiters registers n waiters that never wake. who returns the actor and address of each.
func FillWaiters(h http.Handler, n int, who func(i int) (actor, remote string)) (leave func()) {
	s := h.(*Handler).service
	var all []func()
	for i := range n {
		actor, remote := who(i)
		release, err := s.beginLongRequest(&call{Request: &http.Request{RemoteAddr: remote}, actor: actor})
		if err != nil {
			panic(err)
		}
		all = append(all, release)
	}
	return func() {
		for _, out := range all {
			out()
		}
	}
}

// Takes describes a route's inputs, for comparing the route table with the document.
type Takes struct {
	// Query is sorted, and includes the parameters of the route's kind.
	Query                                    []string
	Open, Body, OptionalBody, IfMatch, Proof bool
}

// Routes returns all served operations, keyed by "METHOD path".
func Routes() map[string]Takes {
	all := make(map[string]Takes)
	for _, rt := range routes {
		all[rt.method+" "+rt.path] = Takes{
			Query: slices.Sorted(slices.Values(rt.params)),
			Open:  rt.open, Body: rt.body != noBody, OptionalBody: rt.body == optionalBody, IfMatch: rt.takesIfMatch, Proof: rt.proves,
		}
	}
	return all
}

// KnownCodes returns all codes that have a status, sorted.
func KnownCodes() []string {
	all := map[string]bool{}
	for code := range problems.StatusByCode {
		all[string(code)] = true
	}
	for code := range refusals.Codes() {
		all[string(code)] = true
	}
	return slices.Sorted(maps.Keys(all))
}

// StatusOf returns a code's HTTP status.
func StatusOf(code apiv1.Code) int { return problems.StatusOf(code) }

// MaxRated is the maximum number of addresses that the rate limiter tracks.
const MaxRated = limits.MaxBuckets

// Rated returns how many addresses the rate limiter tracks now.
func Rated(h http.Handler) int { return h.(*Handler).service.rateLimiter.Load().ByAddress.Len() }

// Overdraw uses up a sender's rate for longer than any test takes.
func Overdraw(h http.Handler, sender string) {
	bucket := h.(*Handler).service.rateLimiter.Load().ByPrincipal.Get(sender)
	for range 10_000 {
		bucket.Reserve()
	}
}

// AllocationsOfLimits returns the allocations needed to check a request that is within its rate
// limits.
func AllocationsOfLimits(remote, actor string) float64 {
	many := Rate{PerSecond: 1_000_000, Burst: 1_000_000}
	l := limits.NewRateLimiter(Rates{Principal: many, Address: many, Unauthenticated: many})
	return testing.AllocsPerRun(100, func() {
		from, now := limits.ClientPrefix(remote), time.Now()
		l.ByAddress.Take(from, 1, now)
		l.AuthFailures.TimeUntilRefill(from, now)
		l.ByPrincipal.Take(actor, 1, now)
	})
}

// WaitProfile returns once a CPU profile is being taken.
func WaitProfile(ctx context.Context, h http.Handler) {
	for Waiting(h) == 0 {
		pace.Sleep(ctx, time.Millisecond)
	}
}

// Waiting returns the number of waiting requests.
func Waiting(h http.Handler) int {
	return h.(*Handler).service.longRequests.Total()
}

// ShortBody and BodyRoom are the limits on the bodies that a node processes at once.
const ShortBody, BodyRoom = maxSmallBodyBytes, maxDecodingBytes

// DecodeBody reads a body of JSON.
func DecodeBody(body []byte) (map[string]any, error) { return request.DecodeBody(body) }

// Bodies returns a handler's semaphore for large bodies.
func Bodies(h http.Handler) *semaphore.Weighted { return h.(*Handler).service.decodeBudget }

// Arriving is a handler's budget for bodies that are being received.
func Arriving(h http.Handler) *intake.Budget { return &h.(*Handler).service.receiveBudget }

// AddressOf is request.ClientAddress.
var AddressOf = request.ClientAddress

// OnListener returns the context of a request to a listener that allows so many connections.
func OnListener(ctx context.Context, most int) context.Context {
	conn, err := Connections{MaxTotal: most, MaxPerAddress: most}.Listen(pipeListener{}).Accept()
	if err != nil {
		panic(err)
	}
	// Closing the connection leaves the listener with none open.
	_ = conn.Close()
	return limits.WithConn(ctx, conn)
}

// pipeListener accepts in-memory connections.
type pipeListener struct{ net.Listener }

func (pipeListener) Accept() (net.Conn, error) {
	conn, _ := net.Pipe()
	return conn, nil
}

// HashRequestID derives the request id of a step of an order.
var HashRequestID = hashRequestID
