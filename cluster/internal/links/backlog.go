package links

import (
	"time"

	"github.com/licet/licet/cluster/clusterpb"
)

const (
	// behindAfter is how long a node must lack a committed entry to count as behind. A number of entries would say
	// little, because their sizes and their rate vary so much.
	behindAfter = 4 * time.Second
	// backlogWindow is the longest period over which a node's progress is measured.
	backlogWindow = time.Minute
)

// Position is the end of a node's log, and the bytes that the node has stored since it started.
type Position struct {
	Index uint64
	Bytes int64
}

// comparison has the positions of this node and the leader at one moment.
type comparison struct {
	at          time.Time
	term        uint64
	own, leader Position
}

// CompareWithLeader updates this node's backlog from the leader's reply to a probe.
func (t *Table) CompareWithLeader(own Position, reply *clusterpb.ProbeReply) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := comparison{t.steady(), reply.LastTerm, own, Position{reply.AppliedIndex, reply.StoredBytes}}
	if len(t.comparisons) > 0 {
		last := t.comparisons[len(t.comparisons)-1]
		switch age := now.at.Sub(last.at); {
		case own.Index >= last.leader.Index, now.term != last.term, age > rowLifetime:
			t.comparisons = nil
		case age < behindAfter:
			return
		}
	}
	if reply.StoredBytes == 0 {
		return // a leader before 0.7.0 doesn't say how fast its log grows
	}
	t.comparisons = append(t.comparisons, now)
	for now.at.Sub(t.comparisons[0].at) > backlogWindow {
		t.comparisons = t.comparisons[1:]
	}
}

// backlog returns nil unless this node is known to be behind. The caller holds t.mu.
func (t *Table) backlog() *clusterpb.Backlog {
	if len(t.comparisons) < 2 {
		return nil
	}
	first, last := t.comparisons[0], t.comparisons[len(t.comparisons)-1]
	if t.steady().Sub(last.at) > rowLifetime {
		return nil
	}
	return &clusterpb.Backlog{
		Entries:       last.leader.Index - last.own.Index,
		MeasuredMs:    last.at.Sub(first.at).Milliseconds(),
		ReceivedBytes: last.own.Bytes - first.own.Bytes,
		WrittenBytes:  last.leader.Bytes - first.leader.Bytes,
	}
}

// AnyoneBehind reports whether another member is catching up. It outlasts a few failed probes, since such a member's
// link is full.
func (t *Table) AnyoneBehind() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, row := range t.rows {
		if id != t.ownID && row.GetBacklog() != nil && t.steady().Sub(row.writtenAt) < backlogWindow {
			return true
		}
	}
	return false
}
