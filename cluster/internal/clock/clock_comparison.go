package clock

import (
	"maps"
	"time"

	"github.com/licet/licet/cluster/internal/failure"
)

// This file decides whether the node's wall clock can be trusted. Nodes compare their clocks regularly. Between
// comparisons, the steady (monotonic) clock shows whether the wall clock has jumped.

// RecordComparison records how far the other nodes' clocks differ from this one, and keeps the map. This
// clock is trusted only if more nodes agree with it than disagree, counting this node. Nodes that
// didn't answer don't count.
func (c *Clock) RecordComparison(differences map[string]time.Duration) (disagreeCount int, fault *failure.Error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var worst time.Duration
	var worstNode string
	for node, offset := range differences {
		if offset.Abs() > c.maxSkew {
			disagreeCount++
			if offset.Abs() > worst.Abs() {
				worst = offset
				worstNode = node
			}
		}
	}
	agreeCount := 1 + len(differences) - disagreeCount
	c.fault = nil
	c.offsets = differences
	if disagreeCount >= agreeCount {
		c.fault = failure.Errorf(failure.ClockSkew,
			"This node's clock disagrees with %d of the %d nodes that responded. "+
				"The largest difference is with node %s (%s), and the limit is %s.",
			disagreeCount, len(differences), worstNode, worst.Round(time.Millisecond), c.maxSkew)
	}
	c.markCompared()
	return disagreeCount, c.fault
}

// Fault returns the reason why the clock is not trusted, or nil.
func (c *Clock) Fault() *failure.Error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.fault
}

func (c *Clock) markCompared() { c.comparedWall, c.comparedSteady = c.Now() }

// checkJumpSinceComparison returns an error if the wall clock has moved too far against the steady clock since it was
// compared with the other nodes. The caller holds c.mu.
func (c *Clock) checkJumpSinceComparison(wall, steady time.Time) *failure.Error {
	expected := c.comparedWall.Add(steady.Sub(c.comparedSteady))
	jump := wall.Sub(expected)
	if jump.Abs() <= c.maxSkew {
		return nil
	}
	return failure.Errorf(failure.ClockSkew,
		"This node's clock jumped by %s, which is more than the limit of %s. "+
			"The node accepts no writes until other nodes confirm its time.",
		jump.Round(time.Millisecond), c.maxSkew)
}

// SetMaxSkew changes how far this clock may differ from the others.
func (c *Clock) SetMaxSkew(limit time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.maxSkew = limit
}

// AgreesWith reports whether a node's clock was within the limit at the last comparison.
func (c *Clock) AgreesWith(node string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	d, known := c.offsets[node]
	return known && d.Abs() <= c.maxSkew
}

// Status returns the result of the last comparison.
func (c *Clock) Status() Status {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := Status{MaxSkew: c.maxSkew, Offsets: maps.Clone(c.offsets)}
	if c.fault != nil {
		s.Fault = c.fault
	}
	if s.Offsets != nil {
		_, steady := c.Now()
		s.Age = steady.Sub(c.comparedSteady)
	}
	return s
}

// Status describes how a node's clock compares with those of the other nodes (rule D3).
type Status struct {
	// Offsets maps each other node to how far its clock was ahead at the last comparison. It omits
	// nodes that didn't answer in time, and is nil before the first comparison.
	Offsets map[string]time.Duration
	// Age is the time since the last comparison.
	Age time.Duration
	// MaxSkew is the largest allowed difference.
	MaxSkew time.Duration
	// Fault is an *Error that says why this node's clock is not trusted, or nil.
	Fault error
}

// LargestOffset returns the node whose clock differs most, and how far that clock is ahead. node is empty
// if no clocks were compared.
func (s Status) LargestOffset() (node string, ahead time.Duration) {
	for id, offset := range s.Offsets {
		winsTie := offset.Abs() == ahead.Abs() && id < node
		if node == "" || offset.Abs() > ahead.Abs() || winsTie {
			node = id
			ahead = offset
		}
	}
	return node, ahead
}
