// Package api serves licet's HTTP API, which openapi.yaml describes. It is not a stable API.
//
// Every request takes the same path. It gets a request id, passes the rate limits, and is matched against the table of
// routes. The route says which right, parameters and body the request needs. The package authenticates the caller,
// checks all of these, and passes the result to the route's handler as a call.
//
// A handler has the name of its operation in api/spec, which says what it does. A read handler converts an immutable
// view of the state to the types of package apiv1. A write handler builds a command, proposes it through the [Node],
// and converts the outcome. The licensing rules themselves are in package fsm. Requests are decoded strictly and
// validated before anything is proposed, so malformed input never costs a log entry.
// Handlers report failure by returning an error. The client receives it as an RFC 9457 problem with
// a stable code, a sentence that explains it, and advice on what to do next.
//
// This package has the routes and handlers. Their mechanisms are in api/internal, where each package imports
// only those before it: problems, request, limits, waiters, spelling, convert, traces and warnings.
package api

import (
	"cmp"
	"context"
	"crypto/x509"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.opentelemetry.io/otel/trace"
	"golang.org/x/sync/semaphore"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/customers"
	"github.com/licet/licet/api/internal/limits"
	"github.com/licet/licet/api/internal/waiters"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/lookup"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/intake"
)

// Default values for Options.
const (
	DefaultMaxBody           = 1 << 20
	DefaultMaxBackup         = 8 << 30
	DefaultRequestTimeout    = 10 * time.Second
	DefaultMaxWaits          = 1000
	DefaultMaxWaitsPerCaller = 250
)

// Options configure the handler that New returns.
type Options struct {
	// Node is the cluster node that the API reads from and writes to.
	Node Node
	// Tokens are the bearer tokens from the node's configuration.
	Tokens []Token
	// VerifyCertificate maps a verified client certificate to a principal. It returns ErrNoRole if the certificate has
	// no role. If it is nil, certificates grant no roles.
	VerifyCertificate func(*x509.Certificate) (roles.Principal, error)
	// VerifyOIDCToken maps an OpenID Connect token to a principal. It is nil if no issuer is configured. Its
	// errors are NodeErrors: unauthorized, forbidden, or not_ready while the issuer is unreachable.
	// With forbidden, the returned principal may still name a person.
	VerifyOIDCToken func(ctx context.Context, token string) (roles.Principal, error)
	// CACertificate returns the CA certificate that clients need at a URL, as PEM. It may be nil, or return nil, if
	// the system's CAs are enough.
	CACertificate func(address string) []byte
	// PublicURL is the cluster's public address, or "". It replaces the members' addresses in connection files.
	PublicURL string
	// LoginProvider tells `licet login` where to get an OpenID Connect token.
	LoginProvider apiv1.LoginProvider
	// SignIns serves `licet login`. It is nil if no issuer is configured.
	SignIns SignIns
	// Meter receives request metrics. It may be nil.
	Meter Meter
	// Tracer records a span for each authenticated request. It may be nil.
	Tracer trace.Tracer
	// Log receives each request at debug level and internal errors at error level. It may be nil.
	Log hclog.Logger
	// MaxBody is the maximum size of a request body, in bytes. 0 means DefaultMaxBody.
	MaxBody int64
	// MaxBackup is the maximum size of a backup to restore, in bytes. 0 means DefaultMaxBackup.
	MaxBackup int64
	// RequestTimeout limits how long a request may take. 0 means DefaultRequestTimeout. The
	// Licet-Timeout-Ms header can only shorten it.
	RequestTimeout time.Duration
	// Rates are the rate limits. A zero value means no limit.
	Rates Rates
	// MaxWaits limits the number of long-running requests: ticket waits, event streams and CPU
	// profiles. MaxWaitsPerCaller is the same limit per principal and per address. 0 means
	// DefaultMaxWaits and DefaultMaxWaitsPerCaller.
	MaxWaits, MaxWaitsPerCaller int
	// Profiling lets operators fetch pprof profiles from the node.
	Profiling bool
	// TrustedProxies are the networks whose X-Forwarded-For says where a request for seats came from.
	TrustedProxies []netip.Prefix
}

// service holds the state that all handlers share.
type service struct {
	Options      // read-only after New
	stateWaiters waiters.Set
	pollSchedule waiters.Schedule
	// longRequests enforces MaxWaits and MaxWaitsPerCaller.
	longRequests    limits.WaitCounter
	rateLimiter     atomic.Pointer[limits.RateLimiter]
	tokenUses       tokenUses
	poolCache       poolCache
	customers       customers.List
	customerLookup  lookup.Customers
	customerIndexMu sync.Mutex
	customerIndex   fsm.CustomerIndex
	backupSlots     chan struct{}
	// trailScans limits concurrent reports and searches for a person, and customerRequests limits the running
	// requests of hosted customers.
	trailScans, customerRequests limits.QuotaCounter
	scrapeSlots                  chan struct{}
	// personSearches has the customers for which a search for a person is running.
	personSearches sync.Map
	profileSlots   chan struct{}
	decodeBudget   *semaphore.Weighted
	receiveBudget  intake.Budget // for the bodies that are being received, or wait for decodeBudget
	// These two start as Options.Tokens and Options.MaxBody, and can change while the node runs.
	configuredTokens atomic.Pointer[[]Token]
	maxBody          atomic.Int64
	// drainStarted is closed when the server is about to stop.
	drainStarted chan struct{}
	drainOnce    sync.Once
}

// Handler serves the whole API. It is safe for concurrent use.
type Handler struct {
	http.Handler
	service *service
}

// Drain prepares the handler for shutdown and returns at once. Running requests finish, and requests that wait for a
// ticket are answered immediately. New requests are refused with shutting_down, so that clients move to another node.
// Only routes about the node itself, such as status and metrics, keep working.
func (h *Handler) Drain() { h.service.drainOnce.Do(func() { close(h.service.drainStarted) }) }

// SetMaxBody changes Options.MaxBody for new requests. n must be positive.
func (h *Handler) SetMaxBody(n int64) { h.service.maxBody.Store(n) }

// SetTokens changes Options.Tokens.
func (h *Handler) SetTokens(tokens []Token) { h.service.configuredTokens.Store(&tokens) }

func (s *service) isDraining() bool {
	select {
	case <-s.drainStarted:
		return true
	default:
		return false
	}
}

// New returns a handler that serves the whole API.
func New(o Options) (*Handler, error) {
	if o.Node == nil {
		return nil, errors.New("api: no node")
	}
	for _, t := range o.Tokens {
		if err := signed.CheckName("actor", t.Principal.Actor()); err != nil {
			return nil, fmt.Errorf("api: token: %w", err)
		}
	}
	if o.MaxBody < 0 || o.RequestTimeout < 0 {
		return nil, fmt.Errorf("api: max body %d, request timeout %s: they must not be negative", o.MaxBody, o.RequestTimeout)
	}
	o.MaxBody = cmp.Or(o.MaxBody, DefaultMaxBody)
	o.MaxBackup = cmp.Or(max(o.MaxBackup, 0), DefaultMaxBackup)
	o.RequestTimeout = cmp.Or(o.RequestTimeout, DefaultRequestTimeout)
	o.MaxWaits = cmp.Or(o.MaxWaits, DefaultMaxWaits)
	o.MaxWaitsPerCaller = cmp.Or(o.MaxWaitsPerCaller, DefaultMaxWaitsPerCaller)
	o.Meter = cmp.Or[Meter](o.Meter, noopMeter{})
	o.Log = cmp.Or(o.Log, hclog.NewNullLogger())
	s := &service{
		Options:      o,
		longRequests: limits.WaitCounter{MaxTotal: o.MaxWaits, MaxPerCaller: o.MaxWaitsPerCaller},
		drainStarted: make(chan struct{}),
		decodeBudget: semaphore.NewWeighted(maxDecodingBytes),
		poolCache:    newPoolCache(),
		backupSlots:  make(chan struct{}, maxBackups),
		scrapeSlots:  make(chan struct{}, maxScrapes),
		profileSlots: make(chan struct{}, 1),
	}
	s.stateWaiters.ReadView = s.viewAt
	s.stateWaiters.Topics = visitTopics
	s.maxBody.Store(o.MaxBody)
	s.configuredTokens.Store(&o.Tokens)
	s.rateLimiter.Store(limits.NewRateLimiter(o.Rates))
	handler := s.withObservability(s.withLimits(s.newRouter(routes)))
	return &Handler{Handler: handler, service: s}, nil
}

// MaxHeader is the approximate limit for the request line and headers, in bytes.
const MaxHeader = 16 << 10

// Timeouts close the connections of slow clients. A zero field takes its value from DefaultTimeouts.
type Timeouts struct {
	// Header limits the time to read the request line and headers.
	Header time.Duration
	// Read limits the time to read a whole request, including the body.
	Read time.Duration
	// Write limits the time from the end of the headers to the end of the response. It must allow
	// for Read plus the request timeout.
	Write time.Duration
	// Idle limits the wait for the next request on a connection.
	Idle time.Duration
}

// DefaultTimeouts returns timeouts that suit the given request timeout.
func DefaultTimeouts(request time.Duration) Timeouts {
	const read = 15 * time.Second
	return Timeouts{Header: 5 * time.Second, Read: read, Write: read + request + 5*time.Second, Idle: 2 * time.Minute}
}

// NewServer returns an HTTP server for the handler from New, with timeouts against slow clients. The
// caller sets Addr or TLSConfig, starts the server and shuts it down.
func NewServer(handler http.Handler, timeouts Timeouts, log hclog.Logger) *http.Server {
	defaults := DefaultTimeouts(DefaultRequestTimeout)
	log = cmp.Or(log, hclog.NewNullLogger())
	return &http.Server{
		Handler:           withDrainedBodies(handler),
		ConnContext:       limits.WithConn,
		ReadHeaderTimeout: cmp.Or(timeouts.Header, defaults.Header),
		ReadTimeout:       cmp.Or(timeouts.Read, defaults.Read),
		WriteTimeout:      cmp.Or(timeouts.Write, defaults.Write),
		IdleTimeout:       cmp.Or(timeouts.Idle, defaults.Idle),
		MaxHeaderBytes:    MaxHeader,
		ErrorLog:          log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
		// Treat "OPTIONS *" like any other unknown path.
		DisableGeneralOptionsHandler: true,
	}
}

// withDrainedBodies reads the rest of a long body after an early response, such as a 413. Closing the connection
// instead would reset it, and a client that sends its whole request first would never see the response. The server's
// read timeout applies. HTTP/2 can end one request, and needs none of this.
func withDrainedBodies(next http.Handler) http.Handler {
	const drainedByServer, maxDrained = 256 << 10, 256 << 20 // net/http reads a short rest itself
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := r.Body // handlers may replace it
		if r.ContentLength < 0 {
			// Otherwise net/http would close a chunked body when it sends the response.
			_ = http.NewResponseController(w).EnableFullDuplex() // both versions of HTTP support it
		}
		next.ServeHTTP(w, r)

		mayBeLong := r.ContentLength < 0 || r.ContentLength > drainedByServer
		if mayBeLong && r.ProtoMajor == 1 && http.NewResponseController(w).Flush() == nil {
			_, _ = io.CopyN(io.Discard, body, maxDrained) // after an error, the connection is closed
		}
	})
}

// OpenAPI is the API's OpenAPI 3.0 document, in YAML. Callers must not modify it.
//
//go:embed openapi.yaml
var OpenAPI []byte

func (s *service) setClock(c *call) (any, error) {
	outcome, err := s.submit(c, &fsmpb.SetClock{Forward: c.form.Bool("forward")})
	if err != nil {
		return nil, err
	}
	result := outcome.GetClockSet()
	return apiv1.ClockSet{
		From:      convert.Time(result.GetFromMs()),
		To:        convert.Time(result.GetToMs()),
		Contracts: result.GetContracts(),
		Borrows:   result.GetBorrows(),
	}, nil
}
