package raftnet

import (
	"time"

	"github.com/hashicorp/raft"
)

// AppendEntriesPipeline implements raft.Transport.
func (t Transport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := t.NetworkTransport.AppendEntriesPipeline(id, t.options.DialAddress(id, target))
	if err != nil {
		return nil, err
	}
	pauseWhileIdle := func(index uint64) bool { return t.idle.pauseWhileIdle(id, index) }
	return &pipeline{AppendPipeline: p, repeatInterval: t.options.Repeat, pauseWhileIdle: pauseWhileIdle}, nil
}

// commitUpdate is the content of an append without entries: the end of the follower's log, and the commit
// index.
type commitUpdate struct{ term, previousIndex, previousTerm, commitIndex uint64 }

// pipeline wraps Raft's pipeline to one follower, and skips redundant commit updates. It closes itself when it has
// been full for MessageTimeout; Raft then continues without a pipeline. Raft calls it from one goroutine.
type pipeline struct {
	raft.AppendPipeline
	// repeatInterval is the minimum time between two identical commit updates.
	repeatInterval time.Duration
	// pauseWhileIdle is idleState.pauseWhileIdle for this follower.
	pauseWhileIdle func(index uint64) bool
	// lastSent is the last commit update, and sentAt is when it was sent. attemptedAt is when Raft last tried to
	// send anything.
	lastSent            commitUpdate
	sentAt, attemptedAt time.Time
}

// AppendEntries implements raft.AppendPipeline. It returns no future for a commit update that it skips; Raft
// ignores the result.
func (p *pipeline) AppendEntries(
	args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) (raft.AppendFuture, error) {
	redundant := p.recordAttempt(args)
	if redundant {
		allCommitted := args.LeaderCommitIndex == args.PrevLogEntry
		if !allCommitted {
			return nil, nil //nolint:nilnil // see above
		}
		// The log is idle. Block until that changes, or until the update is due again.
		due := p.pauseWhileIdle(args.PrevLogEntry)
		if !due {
			return nil, nil //nolint:nilnil // see above
		}
		p.sentAt = time.Now()
	}
	trimToSizeLimit(args)
	timeout := time.AfterFunc(MessageTimeout, func() { _ = p.Close() }) // nobody needs the error
	defer timeout.Stop()
	return p.AppendPipeline.AppendEntries(args, resp)
}

// recordAttempt records an append that Raft wants to send, and reports whether it only repeats what the follower was
// told a moment ago. A commit update is still repeated now and then, because a restarted follower has forgotten the
// commit index, and only a write reveals a broken connection. Appends in quick succession are never skipped: Raft is
// then waiting for an answer during a leadership transfer, and only a full pipeline keeps it from spinning.
func (p *pipeline) recordAttempt(args *raft.AppendEntriesRequest) bool {
	next := commitUpdate{args.Term, args.PrevLogEntry, args.PrevLogTerm, args.LeaderCommitIndex}
	now := time.Now()
	inQuickSuccession := now.Sub(p.attemptedAt) < CommitTimeout/2
	p.attemptedAt = now
	unchanged := len(args.Entries) == 0 && next == p.lastSent
	if unchanged && now.Sub(p.sentAt) < p.repeatInterval && !inQuickSuccession {
		return true
	}
	p.lastSent = next
	p.sentAt = now
	return false
}
