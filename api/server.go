package api

import (
	"cmp"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api/internal/limits"
)

// MaxHeader is the approximate limit for the request line and headers, in bytes.
const MaxHeader = 16 << 10

// Timeouts protect a server from slow clients by closing their connections. A zero field takes its
// value from DefaultTimeouts.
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

// DefaultTimeouts returns timeouts that suit the given request timeout. Header is 5 s, Read is 15
// s, Write is Read plus the request timeout plus 5 s, and Idle is two minutes.
func DefaultTimeouts(request time.Duration) Timeouts {
	const read = 15 * time.Second
	return Timeouts{Header: 5 * time.Second, Read: read, Write: read + request + 5*time.Second, Idle: 2 * time.Minute}
}

// NewServer returns an HTTP server for the handler from New, with timeouts against slow clients. The
// caller sets Addr or TLSConfig, starts the server and shuts it down.
func NewServer(handler http.Handler, timeouts Timeouts, log hclog.Logger) *http.Server {
	defaults := DefaultTimeouts(DefaultRequestTimeout)
	if log == nil {
		log = hclog.NewNullLogger()
	}
	return &http.Server{
		Handler:           handler,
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
