package cluster

import (
	"maps"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm"
)

// Clock is a node's source of time. Raft's own timers don't use it.
type Clock interface {
	// Now reads the wall clock and the steady clock together. The steady clock is monotonic and
	// unaffected by changes to the wall clock. Only differences between its readings are
	// meaningful.
	Now() (wall, steady time.Time)
}

// ClockStatus describes how a node's clock compares with those of the other nodes (rule D3).
type ClockStatus struct {
	// Others maps each other node to how far its clock was ahead at the last comparison. It omits
	// nodes that didn't answer in time, and is nil before the first comparison.
	Others map[string]time.Duration
	// Age is the time since the last comparison.
	Age time.Duration
	// Limit is the largest allowed difference.
	Limit time.Duration
	// Fault is an *Error that says why this node's clock is not trusted, or nil.
	Fault error
}

// Worst returns the node whose clock differs most, and how far that clock is ahead. node is empty
// if no clocks were compared.
func (s ClockStatus) Worst() (node string, ahead time.Duration) {
	for id, d := range s.Others {
		if node == "" || d.Abs() > ahead.Abs() || d.Abs() == ahead.Abs() && id < node {
			node, ahead = id, d
		}
	}
	return node, ahead
}

// systemClock is the machine's clock. Its steady time is Go's monotonic reading.
type systemClock struct{}

func (systemClock) Now() (wall, steady time.Time) {
	now := time.Now()
	// gofail: var clockOffset int
	// return now.Round(0).Add(time.Duration(clockOffset) * time.Millisecond), now
	return now.Round(0), now
}

// clock supplies the timestamps for log entries, as long as the node's wall clock is trusted (rule
// D3). The wall clock is trusted if it agreed with the other nodes at the last comparison, and has
// not jumped against the steady clock since.
//
// It is safe for concurrent use.
type clock struct {
	Clock
	// doubts reports whether stamps must ignore a jump of the wall clock. It must not call the
	// clock's methods.
	doubts func(from, to time.Time) bool

	mu      sync.Mutex
	most    time.Duration
	others  map[string]time.Duration // how far ahead each clock was when last compared
	checked time.Time                // steady time of the last comparison
	at      time.Time                // wall time of the last comparison
	fault   *failure.Error

	// even is the smoothed time used for stamps. It had this value when the steady clock read
	// evenAt.
	even, evenAt time.Time
	// untold is the part of a jump that no entry has reported yet, in milliseconds.
	untold int64
}

// slew is how many seconds the stamps take to give up one second of their lead over the wall clock.
// The rate is that of adjtime(3).
const slew = 2000

func newClock(source Clock, most time.Duration) *clock {
	c := &clock{Clock: source, most: most, doubts: func(_, _ time.Time) bool { return false }}
	c.mark()
	c.even, c.evenAt = c.Now()
	return c
}

// begin makes the stamps continue from the cluster's time ms, or from the wall clock if ms is 0. If
// the wall clock is ahead of ms, the difference doesn't count against leases.
func (c *clock) begin(ms int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.even, c.evenAt = c.Now()
	c.untold = 0
	if ms != 0 {
		c.even = time.UnixMilli(ms)
	}
}

// keepUp moves the stamps forward to the cluster's time ms if they are behind it.
func (c *clock) keepUp(ms int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now, steady := c.Now(); c.evenly(now, steady).UnixMilli() < ms {
		c.even, c.evenAt = time.UnixMilli(ms), steady
	}
}

func (c *clock) setLimit(most time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.most = most
}

// agrees reports whether a node's clock was within the limit at the last comparison.
func (c *clock) agrees(node string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	d, known := c.others[node]
	return known && d.Abs() <= c.most
}

// compared returns the result of the last comparison.
func (c *clock) compared() ClockStatus {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := ClockStatus{Limit: c.most, Others: maps.Clone(c.others)}
	if c.fault != nil {
		s.Fault = c.fault
	}
	if s.Others != nil {
		_, steady := c.Now()
		s.Age = steady.Sub(c.checked)
	}
	return s
}

func (c *clock) mark() { c.at, c.checked = c.Now() }

// wall reads the wall clock.
func (c *clock) wall() time.Time {
	wall, _ := c.Now()
	return wall
}

// steady reads the steady clock.
func (c *clock) steady() time.Time {
	_, steady := c.Now()
	return steady
}

// since returns the time elapsed since a reading of the steady clock.
func (c *clock) since(t time.Time) time.Duration { return c.steady().Sub(t) }

// stamp returns the timestamp for an entry in milliseconds, or an error if the wall clock is not
// trusted.
//
// Normally this is the wall time. If the wall clock is behind earlier stamps, from this leader or
// another, the stamps keep advancing at almost full speed until it catches up. Stopping them would
// make leases last longer (rule D2). If the wall clock is ahead, the stamp follows it unless
// c.doubts objects, and jumped says by how much. That time doesn't count against leases.
func (c *clock) stamp() (ms, jumped int64, fault *failure.Error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.fault != nil {
		return 0, 0, c.fault
	}
	now, steady := c.Now()
	if jump := now.Sub(c.at.Add(steady.Sub(c.checked))); jump.Abs() > c.most {
		return 0, 0, failure.Errorf(failure.ClockSkew, "This node's clock jumped by %s, more than %s; it writes nothing until other nodes confirm its time.",
			jump.Round(time.Millisecond), c.most)
	}
	even := c.evenly(now, steady)
	if c.doubts(even, now) {
		now = even
	}
	if lead := now.Sub(even); lead > time.Millisecond {
		jumped = lead.Milliseconds()
		even = even.Add(time.Duration(jumped) * time.Millisecond)
	}
	c.even, c.evenAt = even, steady
	jumped, c.untold = jumped+c.untold, 0
	return later(now, even).UnixMilli(), jumped, nil
}

// retell makes the next stamp report a jump whose entry didn't reach the log.
func (c *clock) retell(jumped int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.untold += jumped
}

// next returns the time that a stamp would have now, in milliseconds.
func (c *clock) next() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	now, steady := c.Now()
	even := c.evenly(now, steady)
	if c.doubts(even, now) {
		return even.UnixMilli()
	}
	return later(now, even).UnixMilli()
}

// evenly advances the smoothed time by the elapsed steady time, and slews it towards the wall clock
// if that is behind. The caller holds c.mu.
func (c *clock) evenly(now, steady time.Time) time.Time {
	passed := steady.Sub(c.evenAt)
	even := c.even.Add(passed)
	if even.After(now) {
		even = later(now, even.Add(-passed/slew))
	}
	return even
}

// compare records how far the other nodes' clocks differ from this one, and keeps the map. This
// clock is trusted only if more nodes agree with it than disagree, counting this node. Nodes that
// didn't answer don't count.
func (c *clock) compare(differences map[string]time.Duration) (disagree int, fault *failure.Error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var worst time.Duration
	var which string
	for node, d := range differences {
		if d.Abs() > c.most {
			disagree++
			if d.Abs() > worst.Abs() {
				worst, which = d, node
			}
		}
	}
	agree := 1 + len(differences) - disagree
	c.fault = nil
	c.others = differences
	if disagree >= agree {
		c.fault = failure.Errorf(failure.ClockSkew, "This node's clock differs from that of %d of %d nodes asked, most from %s: by %s; %s is allowed.",
			disagree, len(differences), which, worst.Round(time.Millisecond), c.most)
	}
	c.mark()
	return disagree, c.fault
}

// suspect returns the reason why the clock is not trusted, or nil.
func (c *clock) suspect() *failure.Error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.fault
}

// checkClock compares this node's clock with the probe replies, and reports whether it is trusted.
// A leader hands over leadership if most nodes disagree with it.
func (n *Node) checkClock(answers map[string]probed) bool {
	differences := make(map[string]time.Duration, len(answers))
	for _, a := range answers {
		// Skip slow replies, because it is unclear when their clock was read.
		if a.replied.Sub(a.asked) <= probeTimeout {
			differences[a.reply.Node] = a.difference(n.clock)
		}
	}
	if len(differences) == 0 && len(n.members()) > 1 {
		return n.clock.suspect() == nil
	}
	before := n.clock.suspect()
	disagree, fault := n.clock.compare(differences)
	switch {
	case fault == nil && before != nil:
		n.log.Info("this node's clock is trusted again")
		fallthrough
	case fault == nil:
		return true
	case before == nil:
		n.log.Error("this node's clock is not trusted, so it accepts no writes as leader", "reason", fault)
	}
	if n.raft.State() == raft.Leader && disagree > 1+len(differences)-disagree {
		if err := n.awaitTransfer(n.raft.LeadershipTransfer()); err != nil {
			n.log.Warn("leadership could not be handed over", "reason", err)
		} else {
			n.noteHandover("", handover{nodeItself(n.options.ID), "its clock is not believed"})
		}
	}
	return false
}

// nowMs returns the state's wall clock as it would be after an entry stamped now. It never goes
// back.
func (n *Node) nowMs(v *fsm.View) int64 {
	return max(n.clock.next(), v.Clock().WallMs)
}
