package timekeeper

import (
	"math"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/system/pace"
)

// Clients can't renew while the cluster has no leader, so that time must not count against leases. For example, the
// last log entry is from 10:00, the leader fails at 10:02, and the next one is elected at 10:05. Only the first two
// minutes count. The log doesn't show them, so each node measures on its steady (monotonic) clock, and the new leader
// asks with a probe. The reply has the answer in two forms:
//
//	field      kept in        meaning                                          example  used by
//	LedMs      t.Stopwatches  how long a leader lasted after the last entry    2 min    LastLeaderTimeMs
//	ContactMs  t.contact      how long ago the node heard from the old leader  3 min    leaders of older versions
//
// The stopwatches are saved in a file, so they survive restarts. The same loop advances two more of them:
//
//	UpgradeReadyFor  how long all members have supported the newest rules (RulesKnownMs in the reply)
//	JumpHeld         how long this node's wall clock has been so far ahead of the cluster's time that following it
//	                 would end a contract (hasJumpToHold)

// ContactInterval is how often leader contact is recorded. An outage can look this much longer than it
// was.
const ContactInterval = 100 * time.Millisecond

// leaderContact remembers when this process last heard from a leader, per term, on the steady clock.
// Leaders of older versions use it to work out how long an outage was. The zero value is ready to
// use, and it is safe for concurrent use.
type leaderContact struct {
	mu sync.Mutex
	// term is the newest Raft term seen. lastInTerm is the last contact in that term, and lastBeforeTerm the last in an
	// earlier one.
	term           uint64
	lastInTerm     time.Time
	lastBeforeTerm time.Time
}

func (c *leaderContact) observe(term uint64, at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if term > c.term {
		c.term = term
		c.lastBeforeTerm = clock.Later(c.lastBeforeTerm, c.lastInTerm)
		c.lastInTerm = time.Time{}
	}
	if term == c.term {
		c.lastInTerm = clock.Later(c.lastInTerm, at)
	}
}

// lastBefore returns the last contact with the leader of any term before the given one, or zero.
func (c *leaderContact) lastBefore(term uint64) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.term < term {
		return clock.Later(c.lastBeforeTerm, c.lastInTerm)
	}
	return c.lastBeforeTerm
}

// TrackLeaderContact records contact with the leader (rule D2) and advances the stopwatches, until the node stops.
func (t *Timekeeper) TrackLeaderContact() {
	for pace.SleepUntilBeat(t.core.Ctx, ContactInterval) {
		t.recordContact()
	}
}

// recordContact is one round of TrackLeaderContact. It records nothing while the cluster has no working leader.
func (t *Timekeeper) recordContact() {
	// The clock detects a hang of the process by missing pulses. Pulse returns when the last hang ended.
	resumedAt := t.core.Clock.Pulse()
	term := t.core.Raft.CurrentTerm()
	// lastContact and contactSteady are the same moment, on Raft's clock and on the node's steady clock. For the leader
	// itself, that moment is now.
	contactSteady := t.core.Clock.Steady()
	lastContact := time.Now()
	if t.core.Raft.State() != raft.Leader {
		lastContact = t.core.Raft.LastContact()
		contactSteady = contactSteady.Add(-time.Since(lastContact))
	}
	leader, _ := t.core.Raft.LeaderWithID()
	if leader == "" || lastContact.IsZero() || t.core.Raft.CurrentTerm() != term {
		return
	}
	view, appliedAt := t.core.Replica.LastApplied()
	if view.Term() != term {
		// Time doesn't count against leases until the new leader has committed its first entry.
		return
	}
	t.contact.observe(term, contactSteady)
	// After a hang of the process, the node can't tell whether there was a leader meanwhile.
	hungSinceLastEntry := resumedAt.After(appliedAt)
	if !hungSinceLastEntry {
		t.Stopwatches.recordLeader(entryOf(view), contactSteady.Sub(appliedAt))
	}
	err := t.Stopwatches.advance(t.core.Clock.Steady(), t.upgrade.IsReadyToFinalise(view), t.hasJumpToHold())
	if err != nil {
		t.core.FailAfterWriteError(err)
	}
}

// DescribeTime adds what this node has measured to a probe reply. The last contact that it reports is with a leader
// of a term before beforeTerm, or of any term if beforeTerm is 0.
func (t *Timekeeper) DescribeTime(reply *clusterpb.ProbeReply, view *fsm.View, beforeTerm uint64) {
	reply.LedMs = t.Stopwatches.timeWithLeaderAfter(entryOf(view)).Milliseconds()
	reply.RulesKnownMs = new(t.Stopwatches.Read().UpgradeReadyFor.Milliseconds())
	if beforeTerm == 0 {
		beforeTerm = math.MaxUint64
	}
	if lastContact := t.contact.lastBefore(beforeTerm); !lastContact.IsZero() {
		reply.ContactMs = max(0, t.core.Clock.Since(lastContact).Milliseconds())
	}
}

// LastLeaderTimeMs returns the cluster's time when it last had a leader (10:02 in the example), or 0 if no entry has
// set the time yet. It adds to the last entry's time the longest LedMs that a member has measured from the same entry.
// Those come from steady clocks, so a wrong wall clock can't shorten leases (rule D2).
func (t *Timekeeper) LastLeaderTimeMs(answers map[string]peers.ProbeResult) int64 {
	view := t.core.View()
	if view.Clock().WallMs == 0 {
		return 0
	}
	withLeaderMs := t.Stopwatches.timeWithLeaderAfter(entryOf(view)).Milliseconds()
	for _, probe := range answers {
		if probe.Reply.AppliedIndex == view.Index() {
			withLeaderMs = max(withLeaderMs, probe.Reply.LedMs)
		}
	}
	return view.Clock().WallMs + withLeaderMs
}

// UpgradeReadyFor returns how long all members have supported the newest rules. Every node measures
// this, and the shortest answer counts, because a node that was down may have missed a rollback.
func (t *Timekeeper) UpgradeReadyFor(answers map[string]peers.ProbeResult) time.Duration {
	shortest := t.Stopwatches.Read().UpgradeReadyFor
	for _, probe := range answers {
		if ms := probe.Reply.RulesKnownMs; ms != nil {
			shortest = min(shortest, time.Duration(*ms)*time.Millisecond)
		}
	}
	return shortest
}
