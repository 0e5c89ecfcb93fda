package raftnet

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// AppendEntriesPipeline implements raft.Transport.
func (t Transport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	if t.lineTo(id).needsBatches() {
		return nil, raft.ErrPipelineReplicationNotSupported
	}
	p, err := t.NetworkTransport.AppendEntriesPipeline(id, t.options.DialAddress(id, target))
	if err != nil {
		return nil, err
	}
	pauseWhileIdle := func(sent, committed uint64) bool { return t.idle.pauseWhileIdle(id, sent, committed) }
	return &pipeline{
		AppendPipeline: p,
		line:           t.lineTo(id),
		repeatInterval: t.idle.heartbeatDeadline,
		pauseWhileIdle: pauseWhileIdle,
	}, nil
}

// commitUpdate is the content of an append without entries: the end of the follower's log, and the commit
// index.
type commitUpdate struct{ term, previousIndex, previousTerm, commitIndex uint64 }

// errPipelineFull makes Raft continue without the pipeline.
var errPipelineFull = errors.New("the follower's answers are not being read")

// errFollowerLags also makes Raft continue without the pipeline.
var errFollowerLags = errors.New("the follower lags, and gets its entries in batches for now")

// SendBatchesTo stops using the pipeline to a follower for a while. A follower writes each message of a pipeline to its
// disk separately, so a slow one would fall behind by minutes. One message at a time carries all that is new.
func (t Transport) SendBatchesTo(id raft.ServerID) {
	const batchFor = 30 * time.Second
	t.lineTo(id).batchesUntil.Store(new(time.Now().Add(batchFor)))
}

func (l *line) needsBatches() bool {
	until := l.batchesUntil.Load()
	if until != nil && time.Now().After(*until) {
		l.batchesUntil.CompareAndSwap(until, nil)
		return false
	}
	return until != nil
}

// pipeline wraps Raft's pipeline to one follower, and skips redundant commit updates. Raft calls it from one goroutine.
type pipeline struct {
	raft.AppendPipeline
	line *line
	// repeatInterval is the minimum time between two identical commit updates.
	repeatInterval time.Duration
	// pauseWhileIdle is idleState.pauseWhileIdle for this follower.
	pauseWhileIdle func(sent, committed uint64) bool
	// lastSent is the last commit update, and sentAt is when it was sent.
	lastSent commitUpdate
	sentAt   time.Time
}

// AppendEntries implements raft.AppendPipeline. It returns no future for a commit update that it skips; Raft
// ignores the result.
func (p *pipeline) AppendEntries(
	args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) (raft.AppendFuture, error) {
	if p.line.needsBatches() {
		return nil, errFollowerLags
	}
	if redundant := p.recordAttempt(args); redundant {
		if due := p.pauseWhileIdle(args.PrevLogEntry, args.LeaderCommitIndex); !due {
			return nil, nil //nolint:nilnil // see above
		}
		p.sentAt = time.Now()
	}
	// After a follower has rejected an append, Raft may keep sending while nobody reads the answers. It would then
	// wait for ever for room in the pipeline, and heartbeats would hide that (hashicorp/raft #612).
	if answers := p.Consumer(); len(answers) == cap(answers) {
		return nil, errPipelineFull
	}
	p.line.addTransfer(trimToSizeLimit(args))
	return p.AppendPipeline.AppendEntries(args, resp)
}

// recordAttempt records an append that Raft wants to send, and reports whether it only repeats what the follower was
// told a moment ago. A commit update is still repeated now and then, because a restarted follower has forgotten the
// commit index, and only a write reveals a broken connection.
func (p *pipeline) recordAttempt(args *raft.AppendEntriesRequest) bool {
	next := commitUpdate{args.Term, args.PrevLogEntry, args.PrevLogTerm, args.LeaderCommitIndex}
	now := time.Now()
	unchanged := len(args.Entries) == 0 && next == p.lastSent
	if unchanged && now.Sub(p.sentAt) < p.repeatInterval {
		return true
	}
	p.lastSent = next
	p.sentAt = now
	return false
}

// maxPause limits a pause, because a restarted follower has forgotten the commit index and needs it again.
const maxPause = time.Second

// idleState pauses replication while there are no new entries, to save CPU time. It is safe for concurrent use.
//
// Raft wakes every 10 to 20 ms for each follower to repeat the commit index. The transport can only prevent that by
// blocking the call. A pause lasts while heartbeats go out on time. A late heartbeat means that the link is slow or
// has lost a packet, and the leader then needs the replies to its commit updates to keep its quorum.
type idleState struct {
	// heartbeatDeadline is the time after which the next heartbeat should have gone out.
	heartbeatDeadline time.Duration
	// stopped ends every pause.
	stopped <-chan struct{}

	mu sync.Mutex
	// lastIndex is the last entry that Raft has begun to store.
	lastIndex uint64
	// pausePreventers counts the callers of PreventPauses that are not done yet.
	pausePreventers int
	pauses          map[*pause]raft.ServerID
}

// pause is one blocked call. Each heartbeat restarts its timer, but not beyond until.
type pause struct {
	timer *time.Timer
	until time.Time
	woken chan struct{}
}

// pauseWhileIdle blocks for as long as the whole log is sent and committed. It reports whether the pause has timed
// out, in which case the follower should get the commit index again.
func (s *idleState) pauseWhileIdle(follower raft.ServerID, sent, committed uint64) (due bool) {
	s.mu.Lock()
	if s.pausePreventers > 0 {
		s.mu.Unlock()
		// During a transfer of leadership, Raft asks for appends in a tight loop until the follower has answered.
		<-time.After(time.Millisecond)
		return false
	}
	if s.lastIndex != sent || committed != sent {
		s.mu.Unlock()
		return false
	}
	p := &pause{
		timer: time.NewTimer(min(s.heartbeatDeadline, maxPause)),
		until: time.Now().Add(maxPause),
		woken: make(chan struct{}),
	}
	s.pauses[p] = follower
	s.mu.Unlock()
	select {
	case <-p.timer.C:
		due = true
	case <-p.woken:
	case <-s.stopped:
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	p.timer.Stop()
	delete(s.pauses, p)
	return due
}

// recordHeartbeat extends a follower's pause after a healthy heartbeat, and ends the pause otherwise.
func (s *idleState) recordHeartbeat(follower raft.ServerID, healthy bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for p, id := range s.pauses {
		if id != follower {
			continue
		}
		if healthy {
			p.timer.Reset(min(s.heartbeatDeadline, time.Until(p.until)))
		} else {
			p.timer.Reset(0)
			delete(s.pauses, p)
		}
	}
}

// updateAndWake calls update under the lock, and ends all pauses.
func (s *idleState) updateAndWake(update func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	update()
	for p := range s.pauses {
		close(p.woken)
	}
	clear(s.pauses)
}

// PreventPauses keeps replication from pausing until the caller is done. A transfer of leadership needs that,
// because it asks for appends without storing an entry.
func (t Transport) PreventPauses() (done func()) {
	t.idle.updateAndWake(func() { t.idle.pausePreventers++ })
	return func() { t.idle.updateAndWake(func() { t.idle.pausePreventers-- }) }
}

// Logs returns the log that Raft must use, so that a new entry ends all pauses.
func (t Transport) Logs() raft.LogStore { return wakingLogs{t.options.Logs, t.idle} }

// wakingLogs is a log store that ends all pauses when Raft stores an entry.
type wakingLogs struct {
	raft.LogStore
	idle *idleState
}

func (w wakingLogs) StoreLog(entry *raft.Log) error { return w.StoreLogs([]*raft.Log{entry}) }

func (w wakingLogs) StoreLogs(entries []*raft.Log) error {
	if len(entries) > 0 {
		w.idle.updateAndWake(func() { w.idle.lastIndex = entries[len(entries)-1].Index })
	}
	return w.LogStore.StoreLogs(entries)
}
