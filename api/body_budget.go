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
	// maxSmallBodyBytes is the largest body that never has to wait, in bytes.
	maxSmallBodyBytes = 16 << 10
	// maxDecodingBytes is how many bytes of larger bodies a node processes at a time.
	maxDecodingBytes = 4 << 20
)

// acquireDecodeBudget waits until the node has enough of maxDecodingBytes left to decode a body.
func (s *service) acquireDecodeBudget(c *call, size int) error {
	if size <= maxSmallBodyBytes {
		return nil
	}
	cost := int64(min(size, maxDecodingBytes))
	err := s.decodeBudget.Acquire(c.ctx, cost)
	if err != nil {
		p := problems.Newf(apiv1.CodeOverloaded,
			"Node %s is already processing %d MiB of large requests, which is the maximum. Nothing was changed.",
			s.Node.ID(), maxDecodingBytes>>20)
		p.Next = "Try again in a moment, or use another node."
		p.RetryAfter = time.Second
		return p
	}
	c.decodeBudgetBytes = cost
	return nil
}

// releaseBodyBudgets releases what a request's body has used of the node's memory budgets.
func (s *service) releaseBodyBudgets(c *call) {
	if c.releaseReceiveBudget != nil {
		c.releaseReceiveBudget()
	}
	if c.decodeBudgetBytes > 0 {
		s.decodeBudget.Release(c.decodeBudgetBytes)
	}
}
