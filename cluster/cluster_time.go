package cluster

import (
	"time"

	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

const (
	// leastDoubted is the smallest jump that can be held back. A shorter one may just be an outage
	// that spans a contract's end.
	leastDoubted = 10 * time.Minute
	// believedAfter is how long a jump that ends a contract must persist before the cluster accepts
	// it.
	believedAfter = 24 * time.Hour
)

// clusterTime returns the current view, and the state's wall clock advanced by the steady time
// since its last entry.
func (n *Node) clusterTime() time.Time {
	view, applied := n.core.Replica.LastApplied()
	if view.Clock().WallMs == 0 {
		return n.core.Clock.Wall()
	}
	passed := n.core.Clock.Since(applied)
	return view.Clock().Wall().Add(passed - passed/clock.Slew)
}

// endsContract reports whether a jump of the cluster's time is large and would end a contract.
func (n *Node) endsContract(from, to time.Time) bool {
	return to.Sub(from) >= leastDoubted && n.core.View().EndsContract(from.UnixMilli(), to.UnixMilli())
}

// doubts reports whether the cluster should hold a jump back and keep its own time (rule D3).
func (n *Node) doubts(from, to time.Time) bool {
	return n.endsContract(from, to) && n.stopwatches.read().Doubted < believedAfter
}

// insistsOnJump reports whether this node's clock is trusted, and following it would end a
// contract.
func (n *Node) insistsOnJump() bool {
	now := n.clusterTime()
	return n.endsContract(now, n.core.Clock.Wall()) && n.core.Clock.Suspect() == nil
}

// Wall returns the time that the node uses for dates. This is its wall clock, or the cluster's time
// while a jump is held back. It is safe for concurrent use.
func (n *Node) Wall() time.Time {
	wall := n.core.Clock.Wall()
	if now := n.clusterTime(); n.doubts(now, wall) {
		return now
	}
	return wall
}

// timeAhead returns how far the cluster's time is ahead of this node's clock. It is negative while
// a jump is held back. It is 0 if the difference is harmless, or if only this node's clock is
// wrong.
func (n *Node) timeAhead() time.Duration {
	now := n.clusterTime()
	wall, compared := n.core.Clock.Wall(), n.core.Clock.Compared()
	ahead := now.Sub(wall)
	if compared.Fault == nil && (ahead > fsm.ClockTolerance+compared.Limit || n.doubts(now, wall)) {
		return ahead
	}
	return 0
}

// setsClock reports whether a command is a SetClock, which must be stamped with the wall clock
// itself.
func setsClock(c *fsmpb.Command) bool { return fsm.CommandName(c) == "set_clock" }

// dryRun returns the outcome that a command would have in a view.
func (n *Node) dryRun(view *fsm.View, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	if !setsClock(c) {
		return view.DryRun(c, n.Wall().UnixMilli())
	}
	now := n.clusterTime()
	return view.At(clock.Later(now, n.Wall()).UnixMilli()).DryRun(c, n.core.Clock.Wall().UnixMilli())
}

// setClock commits a SetClock in its own entry, stamped with the wall clock (rule D5).
func (n *Node) setClock(term uint64, c *fsmpb.Command) answer {
	body, fault := n.decodeCommand(c)
	if fault == nil {
		// Commit an empty entry first, so that the lease clock advances by the time since the last
		// entry. An earlier stamp wouldn't do that.
		_, fault = n.commit(term, nil, nil)
	}
	if fault != nil {
		return answer{err: fault}
	}
	// Block all other stamps until the outcome is known, because an entry with the old time would
	// undo the command.
	n.stamping.Lock()
	defer n.stamping.Unlock()
	entry := &fsmpb.Entry{Term: term, Commands: []*fsmpb.Command{c}}
	if entry.WallMs, entry.PauseMs, fault = n.core.Clock.Stamp(); fault != nil {
		return answer{err: fault}
	}
	if jump := n.core.Clock.Wall().UnixMilli() - entry.WallMs; (jump > 0) == body.GetSetClock().GetForward() {
		entry.WallMs, entry.PauseMs = entry.WallMs+jump, entry.PauseMs+max(0, jump)
	}
	future, fault := n.apply(entry)
	if fault != nil {
		return answer{err: fault}
	}
	done, fault := n.awaitEntry(entry, future, nil)
	if fault != nil {
		return answer{err: fault}
	}
	n.core.Clock.Begin(done.View.Clock().WallMs)
	o := done.Outcomes[0]
	if x := o.GetClockSet(); x.GetFromMs() != x.GetToMs() && !o.Repeated {
		n.core.Log.Warn("the cluster's time was set", "from", time.UnixMilli(x.FromMs).UTC(), "to", time.UnixMilli(x.ToMs).UTC(), "actor", c.Actor)
	}
	return answer{outcome: o}
}
