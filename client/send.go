package client

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"
)

// staleIdleTime is how long a connection must have been idle to be suspect: meanwhile a laptop may have
// changed its network, or a NAT may have forgotten it.
const staleIdleTime = 10 * time.Second

// send sends one HTTP request. If its connection has gone silent, the next request gets a new one.
// nothingSent is true if the transport asked for a connection but never got one. It is always false with a custom
// transport that doesn't support httptrace.
func (c *Client) send(httpRequest *http.Request) (_ *http.Response, nothingSent bool, _ error) {
	var connRequested atomic.Bool
	var connInfo atomic.Pointer[httptrace.GotConnInfo]
	ctx := httptrace.WithClientTrace(httpRequest.Context(), &httptrace.ClientTrace{
		GetConn: func(string) { connRequested.Store(true) },
		GotConn: func(info httptrace.GotConnInfo) { connInfo.Store(&info) },
	})
	start := time.Now()
	response, err := c.http.Do(httpRequest.WithContext(ctx))
	if err == nil {
		if c.discovery != nil {
			c.discovery.updateMembers(httpRequest.URL, response.Header)
		}
		return response, false, nil
	}
	info := connInfo.Load()
	if info == nil {
		return nil, connRequested.Load(), err
	}
	cause := context.Cause(ctx)
	timedOut := errors.Is(cause, context.DeadlineExceeded) || errors.As(cause, new(unresponsiveError))
	if timedOut && time.Since(start) >= healthCheckDelay {
		closeHTTP2(info)
	}
	if info.IdleTime >= staleIdleTime && !errors.Is(cause, context.Canceled) {
		// The other idle connections may be as dead, and each would cost an attempt.
		c.http.CloseIdleConnections()
	}
	return nil, false, err
}

// closeHTTP2 closes a connection if it speaks HTTP/2, as proxies do. The transport closes an HTTP/1.1 connection
// when its request is abandoned, but would keep sending requests into a dead HTTP/2 connection.
func closeHTTP2(info *httptrace.GotConnInfo) {
	conn, ok := info.Conn.(*tls.Conn)
	if ok && conn.ConnectionState().NegotiatedProtocol == "h2" {
		// Closing the TLS layer would wait to send an alert.
		_ = conn.NetConn().Close()
	}
}
