// Package roundtrip derives the timeouts between nodes, and between a client and a node, from one value: the longest
// round trip that licet is made for. Each timeout allows two more round trips than its exchange needs, which is enough
// for TCP to resend a lost packet.
package roundtrip

import (
	"context"
	"net/http/httptrace"
	"sync"
	"time"
)

const (
	// Default is the longest round trip with the default settings. A satellite link has about this much.
	Default = 600 * time.Millisecond
	// Reply is the timeout for a call on an open connection.
	Reply = 3 * Default
	// Connect is the timeout for a call that first needs the handshakes of TCP and TLS.
	Connect = 5 * Default
	// Commit is the timeout for a node's write or up-to-date read, which goes to the leader and from there to a quorum.
	Commit = 4 * Default
	// Request is the timeout for a client's write or up-to-date read on a new connection.
	Request = 7 * Default
)

// Longest returns the longest round trip between nodes that have this raft.heartbeat_timeout.
func Longest(heartbeatTimeout time.Duration) time.Duration { return heartbeatTimeout * 6 / 10 }

// Scale lengthens a timeout for a node whose raft.heartbeat_timeout allows a longer round trip than Default.
func Scale(timeout, heartbeatTimeout time.Duration) time.Duration {
	return max(timeout, time.Duration(float64(timeout)/float64(Default)*float64(Longest(heartbeatTimeout))))
}

// WithBriefTimeout limits HTTP requests that must fail quickly without a network, and yet succeed at a far node. If a
// connection is opened in time, the timeout grows by twice the time that this took, which is four round trips.
func WithBriefTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	began := time.Now()
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(timeout, func() { cancel(context.DeadlineExceeded) })
	extend := sync.OnceFunc(func() { timer.Reset(timeout + time.Since(began)) })
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { extend() }}
	return httptrace.WithClientTrace(ctx, trace), func() {
		timer.Stop()
		cancel(nil)
	}
}
