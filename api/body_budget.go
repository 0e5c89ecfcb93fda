package api

import (
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
)

// A decoded body takes up to 40 times its size, so a node processes only a few large ones at a time. A
// body waits only after it has arrived, so that a slow sender doesn't block others. Until then, package
// intake limits the memory that it uses.
const (
	// maxSmallBody is the largest body that never has to wait, in bytes.
	maxSmallBody = 16 << 10
	// largeBodyBudget is how many bytes of larger bodies a node processes at a time.
	largeBodyBudget = 4 << 20
)

// acquireBodyBudget waits until the node has enough of largeBodyBudget left to decode a body.
func (s *service) acquireBodyBudget(c *call, size int) error {
	if size <= maxSmallBody {
		return nil
	}
	cost := int64(min(size, largeBodyBudget))
	err := s.largeBodies.Acquire(c.ctx, cost)
	if err != nil {
		p := problems.Newf(apiv1.CodeOverloaded,
			"Node %s is already processing %d MiB of large requests, which is the maximum. Nothing was changed.",
			s.Node.ID(), largeBodyBudget>>20)
		p.Next = "Try again in a moment, or use another node."
		p.RetryAfter = time.Second
		return p
	}
	c.bodyBudget = cost
	return nil
}

// releaseBodyBudget releases what a request's body has used of the node's memory budgets.
func (s *service) releaseBodyBudget(c *call) {
	if c.releaseBody != nil {
		c.releaseBody()
	}
	if c.bodyBudget > 0 {
		s.largeBodies.Release(c.bodyBudget)
	}
}
