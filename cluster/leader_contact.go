package cluster

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/pace"
)

// contactEvery is how often leader contact is recorded. An outage can look this much longer than it
// was.
const contactEvery = 100 * time.Millisecond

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
		c.term, c.before = term, clock.Later(c.before, c.seen)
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

// watchContact records contact with the leader (rule D2), and advances the stopwatches.
func (n *Node) watchContact() {
	for pace.Beat(n.core.Ctx, contactEvery) {
		term := n.core.Raft.CurrentTerm()
		at, heard := n.core.Clock.Steady(), time.Now()
		if n.core.Raft.State() != raft.Leader {
			heard = n.core.Raft.LastContact()
			at = at.Add(-time.Since(heard))
		}
		if leader, _ := n.core.Raft.LeaderWithID(); leader == "" || heard.IsZero() || n.core.Raft.CurrentTerm() != term {
			continue
		}
		view, applied := n.core.Replica.LastApplied()
		if view.Term() != term {
			// The lease clock stands still until the leader has opened its term.
			continue
		}
		n.contact.observe(term, at)
		n.stopwatches.noteLeader(entryOf(view), at.Sub(applied))
		if err := n.stopwatches.run(n.core.Clock.Steady(), n.upgrade.AwaitsRules(view), n.insistsOnJump()); err != nil {
			n.core.FailToWrite(err)
		}
	}
}

// describeTime adds what this node has measured to a probe reply. Contact counts only with leaders
// before the given term, or with any if that is 0.
func (n *Node) describeTime(reply *clusterpb.ProbeReply, view *fsm.View, before uint64) {
	reply.LedMs, reply.RulesKnownMs = n.stopwatches.ledAfter(entryOf(view)).Milliseconds(), new(n.stopwatches.read().Known.Milliseconds())
	if before == 0 {
		before = 1<<64 - 1
	}
	if heard := n.contact.lastBefore(before); !heard.IsZero() {
		reply.ContactMs = max(0, n.core.Clock.Since(heard).Milliseconds())
	}
}
