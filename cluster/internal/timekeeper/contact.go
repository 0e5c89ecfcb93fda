package timekeeper

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/system/pace"
)

// ContactEvery is how often leader contact is recorded. An outage can look this much longer than it
// was.
const ContactEvery = 100 * time.Millisecond

// contact remembers when this process last heard from a leader, per term, on the steady clock.
// Leaders of older versions use it to work out how long an outage was. The zero value is ready to
// use, and it is safe for concurrent use.
type contact struct {
	mu     sync.Mutex
	term   uint64
	seen   time.Time
	before time.Time
}

// observe records contact with the leader of a term.
func (c *contact) observe(term uint64, at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if term > c.term {
		c.term = term
		c.before = clock.Later(c.before, c.seen)
		c.seen = time.Time{}
	}
	if term == c.term {
		c.seen = clock.Later(c.seen, at)
	}
}

// lastBefore returns the last contact with the leader of any term before the given one, or zero.
func (c *contact) lastBefore(term uint64) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.term < term {
		return clock.Later(c.before, c.seen)
	}
	return c.before
}

// WatchContact records contact with the leader (rule D2), and advances the stopwatches.
func (t *Timekeeper) WatchContact() {
	for pace.Beat(t.core.Ctx, ContactEvery) {
		woke := t.core.Clock.Pulse()
		term := t.core.Raft.CurrentTerm()
		at, heard := t.core.Clock.Steady(), time.Now()
		if t.core.Raft.State() != raft.Leader {
			heard = t.core.Raft.LastContact()
			at = at.Add(-time.Since(heard))
		}
		if leader, _ := t.core.Raft.LeaderWithID(); leader == "" || heard.IsZero() || t.core.Raft.CurrentTerm() != term {
			continue
		}
		view, applied := t.core.Replica.LastApplied()
		if view.Term() != term {
			// The lease clock stands still until the leader has opened its term.
			continue
		}
		t.contact.observe(term, at)
		if !woke.After(applied) {
			// Otherwise this node can't tell whether anybody led while it hung.
			t.Stopwatches.noteLeader(entryOf(view), at.Sub(applied))
		}
		if err := t.Stopwatches.run(t.core.Clock.Steady(), t.upgrade.AwaitsRules(view), t.insistsOnJump()); err != nil {
			t.core.FailToWrite(err)
		}
	}
}

// DescribeTime adds what this node has measured to a probe reply. Contact counts only with leaders
// before the given term, or with any if that is 0.
func (t *Timekeeper) DescribeTime(reply *clusterpb.ProbeReply, view *fsm.View, before uint64) {
	reply.LedMs, reply.RulesKnownMs = t.Stopwatches.ledAfter(entryOf(view)).Milliseconds(), new(t.Stopwatches.Read().Known.Milliseconds())
	if before == 0 {
		before = 1<<64 - 1
	}
	if heard := t.contact.lastBefore(before); !heard.IsZero() {
		reply.ContactMs = max(0, t.core.Clock.Since(heard).Milliseconds())
	}
}

// LastLedMs returns the cluster's time when it last had a leader, according to the members that
// answered. It uses only steady clocks, so a wrong wall clock can't shorten leases (rule D2).
func (t *Timekeeper) LastLedMs(answers map[string]peers.Probed) int64 {
	view := t.core.View()
	if view.Clock().WallMs == 0 {
		return 0
	}
	led := t.Stopwatches.ledAfter(entryOf(view)).Milliseconds()
	for _, a := range answers {
		if a.Reply.AppliedIndex == view.Index() {
			led = max(led, a.Reply.LedMs)
		}
	}
	return view.Clock().WallMs + led
}

// RulesKnownFor returns how long all members have supported the newest rules. Every node measures
// this, and the shortest answer counts, because a node that was down may have missed a rollback.
func (t *Timekeeper) RulesKnownFor(answers map[string]peers.Probed) time.Duration {
	known := t.Stopwatches.Read().Known
	for _, a := range answers {
		if ms := a.Reply.RulesKnownMs; ms != nil {
			known = min(known, time.Duration(*ms)*time.Millisecond)
		}
	}
	return known
}
