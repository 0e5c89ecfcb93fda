package client

import (
	"context"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// A checkout that reaches an isolated node looks for other nodes until searchFor after its start, and for
// at least leastSearch. So the user gets an answer within two seconds.
const (
	searchFor   = 1400 * time.Millisecond
	leastSearch = 500 * time.Millisecond
)

// leaveAlone records a refusal by an isolated node. The first time, it takes all nodes that don't answer
// out of the rotation: they are on the other side of the partition, and waiting for them won't help.
func (c *Client) leaveAlone(ctx context.Context, t *rotation, h *history) {
	first := h.alone == nil
	h.alone = h.last
	if !first {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, max(searchFor-time.Since(h.begun), leastSearch))
	defer cancel()
	var all sync.WaitGroup
	for i := range t.stops {
		if s := &t.stops[i]; !s.out {
			all.Go(func() { s.out = !c.isThere(ctx, s.endpoint) })
		}
	}
	all.Wait()
}

// Isolated reports whether a node refused because it has been isolated for a while, and not because of an
// election. A Stale read at Meta.Endpoint still works.
func (e *Error) Isolated() bool {
	_, alone := e.Facts["alone_seconds"]
	return alone && e.Code == apiv1.CodeNoLeader
}
