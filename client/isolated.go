package client

import (
	"context"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// A checkout that reaches an isolated node looks for other nodes until isolatedSearchTime after its start, but
// for at least minIsolatedSearchTime. So the user gets an answer within two seconds.
const (
	isolatedSearchTime    = 1400 * time.Millisecond
	minIsolatedSearchTime = 500 * time.Millisecond
)

// excludeUnreachable records that an isolated node, one that can't reach a quorum, has rejected a request. The
// first time, it probes all endpoints and excludes the unreachable ones from the call: they are on the other
// side of the network partition, and waiting for them won't help.
func (c *Client) excludeUnreachable(ctx context.Context, order *endpointRotation, history *callHistory) {
	first := history.lastIsolated == nil
	history.lastIsolated = history.lastFailure
	if !first {
		return
	}
	timeout := max(isolatedSearchTime-time.Since(history.startedAt), minIsolatedSearchTime)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var probes sync.WaitGroup
	for i := range order.endpoints {
		if node := &order.endpoints[i]; !node.excluded {
			probes.Go(func() { node.excluded = !c.isReachable(ctx, node.endpoint) })
		}
	}
	probes.Wait()
}

// Isolated reports whether a node refused because it has been isolated for a while, and not because of an
// election. A Stale read at Meta.Endpoint still works.
func (e *Error) Isolated() bool {
	_, isolated := e.Facts["alone_seconds"]
	return isolated && e.Code == apiv1.CodeNoLeader
}
