// Package raftnet carries the messages of hashicorp/raft v1.7.3 and works around its faults.
//
// Transport wraps Raft's network transport. When it sends, it bounds the size of a message, closes a pipeline that
// is stuck, pauses while the log is idle, and holds messages back for a follower that is away
// (log_peers.go). When it receives, it keeps heartbeats from overtaking votes, accepts entries and
// snapshots that the node has already applied, and lets the node vote for a member that it has
// not heard of yet.
//
// NewLogger filters Raft's log, which otherwise reports every retry as an error.
//
// The package knows nothing of licet's state. Check each workaround when you upgrade Raft.
package raftnet

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	gometrics "github.com/hashicorp/go-metrics"
	"github.com/hashicorp/raft"
)

// MessageTimeout limits the time for one Raft message.
const MessageTimeout = 2 * time.Second

// CommitTimeout is the minimum interval at which an idle leader sends its commit index. Nodes with
// a long heartbeat timeout use a longer one.
const CommitTimeout = 10 * time.Millisecond

// maxAppendsInFlight is how many messages a leader may have in flight to one follower. While there are writes, Raft
// sends the commit index every 10 to 20 ms. With a round trip of 200 ms, that alone keeps up to 20 messages in flight.
// The limit is higher, so that a new entry never has to wait for their answers.
const maxAppendsInFlight = 32

// maxMessageBytes roughly bounds the entries of one message. Raft would send 64 at a time, of up to a
// megabyte each. A message must arrive within MessageTimeout, which this size does at 5 Mbit/s.
const maxMessageBytes = 1 << 20

// Transport wraps Raft's network transport, and changes how it sends:
//   - A pipeline that stays full is closed. After a follower has rejected an append, Raft may keep
//     sending while nobody reads the answers. It then waits for ever for room in the pipeline, and
//     heartbeats hide that (hashicorp/raft #612).
//   - Replication to an idle follower pauses. Raft would repeat an unchanged commit index every 10 to 20 ms, which
//     would be most of the work of an idle cluster.
//   - Messages are small enough for a slow link.
//   - A follower counts as absent once a message to it has failed. Further messages wait until a heartbeat reaches
//     it again (log_peers.go).
type Transport struct {
	*raft.NetworkTransport
	options Options
	// attachedRaft is the Raft that uses this transport. It holds nil until Attach.
	attachedRaft *atomic.Pointer[raft.Raft]
	absences     *absences
	idle         *idleState
	// received passes incoming messages to Raft. lastAppend describes the latest append.
	received   chan raft.RPC
	lastAppend *atomic.Pointer[AppendSummary]
	// heartbeats holds a heartbeat that has been answered but not yet passed to Raft.
	heartbeats chan raft.RPC
	ctx        context.Context // ends when the transport is closed
	cancel     context.CancelFunc
}

// Options configure a Transport.
type Options struct {
	// Repeat is the minimum time between two identical appends without entries. Raft's heartbeats are between Repeat
	// and twice Repeat apart.
	Repeat time.Duration
	// Stopped is closed before Raft shuts down.
	Stopped <-chan struct{}
	// Logs is Raft's log.
	Logs raft.LogStore
	// DialAddress returns the address to dial for a member. Raft pools connections by address, so the
	// address must include the member's id. Otherwise a node that gave its address to another would
	// keep answering for it, and count twice.
	DialAddress func(id raft.ServerID, address raft.ServerAddress) raft.ServerAddress
}

// New returns a Transport over a stream layer. Call Attach once Raft runs on it.
func New(stream raft.StreamLayer, log hclog.Logger, o Options) Transport {
	return wrap(raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:                  stream,
		MaxPool:                 3,
		Timeout:                 MessageTimeout,
		Logger:                  log,
		MsgpackUseNewTimeFormat: true,
		MaxRPCsInFlight:         maxAppendsInFlight,
	}), o)
}

func wrap(network *raft.NetworkTransport, o Options) Transport {
	t := Transport{
		NetworkTransport: network,
		options:          o,
		attachedRaft:     new(atomic.Pointer[raft.Raft]),
		absences:         new(absences),
		received:         make(chan raft.RPC),
		lastAppend:       new(atomic.Pointer[AppendSummary]),
		heartbeats:       make(chan raft.RPC, 1),
		idle: &idleState{
			heartbeatDeadline: 2 * o.Repeat,
			stopped:           o.Stopped,
			pauses:            map[*pause]raft.ServerID{},
		},
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	go t.receive()
	return t
}

// Attach tells the transport which Raft uses it. The transport must also work before that, because Raft starts to
// send and receive before NewRaft returns.
func (t Transport) Attach(r *raft.Raft) { t.attachedRaft.Store(r) }

// servers returns Raft's latest configuration, or nil before Attach.
func (t Transport) servers() []raft.Server {
	r := t.attachedRaft.Load()
	if r == nil {
		return nil
	}
	future := r.GetConfiguration()
	if future.Error() != nil {
		return nil
	}
	return future.Configuration().Servers
}

// AppendSummary summarises an AppendEntries request: its term, its range of entries, the leader's commit
// index, and when it arrived.
type AppendSummary struct {
	Term, PreviousIndex, LastIndex, CommitIndex uint64
	ReceivedAt                                  time.Time
}

// LastAppend returns the latest append received, or nil.
func (t Transport) LastAppend() *AppendSummary { return t.lastAppend.Load() }

// receive passes incoming messages on to Raft. It skips what this node has already applied, and adjusts vote requests
// so that Raft accepts a candidate whose promotion to voter this node has missed.
func (t Transport) receive() {
	for {
		select {
		case message := <-t.NetworkTransport.Consumer():
			switch args := message.Command.(type) {
			case *raft.AppendEntriesRequest:
				t.lastAppend.Store(&AppendSummary{
					Term:          args.Term,
					PreviousIndex: args.PrevLogEntry,
					LastIndex:     args.PrevLogEntry + uint64(len(args.Entries)),
					CommitIndex:   args.LeaderCommitIndex,
					ReceivedAt:    time.Now(),
				})
				t.skipApplied(args)
			case *raft.InstallSnapshotRequest:
				answered := t.skipAppliedSnapshot(message, args)
				if answered {
					continue
				}
			case *raft.RequestVoteRequest:
				args.ID = t.candidateID(args.ID)
			case *raft.RequestPreVoteRequest:
				args.ID = t.candidateID(args.ID)
			}
			t.deliver(message)
		case message := <-t.heartbeats:
			t.deliver(message)
		case <-t.ctx.Done():
			return
		}
	}
}

// deliver waits until Raft's main loop takes a message.
func (t Transport) deliver(message raft.RPC) {
	select {
	case t.received <- message:
	case <-t.ctx.Done():
	}
}

// Consumer implements raft.Transport.
func (t Transport) Consumer() <-chan raft.RPC { return t.received }

// Close implements raft.WithClose.
func (t Transport) Close() error {
	t.cancel()
	return t.NetworkTransport.Close()
}

// AppendEntries implements raft.Transport.
func (t Transport) AppendEntries(
	id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	send := func() error {
		return t.NetworkTransport.AppendEntries(id, t.options.DialAddress(id, target), args, resp)
	}
	isHeartbeat := args.PrevLogEntry == 0 && args.LeaderCommitIndex == 0 && len(args.Entries) == 0
	if isHeartbeat {
		return t.sendAndRecordHeartbeat(id, target, args.Term, send)
	}
	trimToSizeLimit(args)
	return t.replicate(id, target, args.Term, send)
}

// sendAndRecordHeartbeat sends a heartbeat, and updates the follower's pause and absence. Each heartbeat extends the
// pause of an idle follower as it is sent, and ends the pause if it then fails. A successful heartbeat shows
// that an absent follower is back.
func (t Transport) sendAndRecordHeartbeat(
	id raft.ServerID, target raft.ServerAddress, term uint64, send func() error,
) error {
	// Raft keeps sending heartbeats while replication is paused, even after this node has lost leadership. Such a
	// heartbeat must end the pause instead of extending it.
	stillReplicating := t.isReplicatingTo(id, target, term)
	t.idle.recordHeartbeat(id, stillReplicating)
	if err := send(); err != nil {
		t.idle.recordHeartbeat(id, false) // ends the pause
		return err
	}
	t.absences.markReturned(t.options.DialAddress(id, target))
	return nil
}

// RequestVote implements raft.Transport.
func (t Transport) RequestVote(
	id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse,
) error {
	return t.NetworkTransport.RequestVote(id, t.options.DialAddress(id, target), args, resp)
}

// RequestPreVote implements raft.WithPreVote.
func (t Transport) RequestPreVote(
	id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse,
) error {
	return t.NetworkTransport.RequestPreVote(id, t.options.DialAddress(id, target), args, resp)
}

// TimeoutNow implements raft.Transport.
func (t Transport) TimeoutNow(
	id raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse,
) error {
	return t.NetworkTransport.TimeoutNow(id, t.options.DialAddress(id, target), args, resp)
}

// InstallSnapshot implements raft.Transport.
func (t Transport) InstallSnapshot(
	id raft.ServerID,
	target raft.ServerAddress,
	args *raft.InstallSnapshotRequest,
	resp *raft.InstallSnapshotResponse,
	data io.Reader,
) error {
	return t.replicate(id, target, args.Term, func() error {
		return t.NetworkTransport.InstallSnapshot(id, t.options.DialAddress(id, target), args, resp, data)
	})
}

// replicate sends a message, and marks the follower as absent if that fails. If the follower is
// already absent, it waits for its return and then returns errFollowerAbsent, so that Raft retries with
// current data.
func (t Transport) replicate(id raft.ServerID, target raft.ServerAddress, term uint64, send func() error) error {
	if back := t.absences.returnSignal(t.options.DialAddress(id, target), term); back != nil {
		t.awaitReturn(back, id, target, term)
		return errFollowerAbsent
	}
	err := send()
	if err != nil {
		t.absences.markAbsent(t.options.DialAddress(id, target), term)
	}
	return err
}

// awaitReturn returns when the follower is back, or when this node no longer replicates to it.
func (t Transport) awaitReturn(back <-chan struct{}, id raft.ServerID, target raft.ServerAddress, term uint64) {
	ticker := time.NewTicker(absenceCheckInterval)
	defer ticker.Stop()
	for {
		select {
		case <-back:
			return
		case <-t.options.Stopped:
			return
		case <-ticker.C:
			if !t.isReplicatingTo(id, target, term) {
				// The follower is not back, but its absence no longer matters, so clear it.
				t.absences.markReturned(t.options.DialAddress(id, target))
				return
			}
		}
	}
}

// trimToSizeLimit drops the entries of a message that exceed maxMessageBytes, but always keeps the first. Raft's next
// message continues after the last entry that was sent.
func trimToSizeLimit(args *raft.AppendEntriesRequest) {
	size := 0
	for i, e := range args.Entries {
		size += len(e.Data)
		if size > maxMessageBytes && i > 0 {
			clear(args.Entries[i:]) // frees their memory, in case the message has to wait for an absent follower
			args.Entries = args.Entries[:i]
			return
		}
	}
}

var _ raft.Transport = Transport{}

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

// pauseWhileIdle blocks for as long as the log ends at index. It reports whether the pause has timed out, in which
// case the follower should get the commit index again.
func (s *idleState) pauseWhileIdle(follower raft.ServerID, index uint64) (due bool) {
	s.mu.Lock()
	if s.lastIndex != index || s.pausePreventers > 0 {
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

// SetHeartbeatHandler implements raft.Transport, but ignores Raft's handler. That handler changes
// the term and role on the connection's goroutine while Raft's main loop may be voting or leading.
// The term can then go back, and an acknowledged write can be lost (hashicorp/raft #695).
func (t Transport) SetHeartbeatHandler(func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(t.handleHeartbeat)
}

// handleHeartbeat passes a heartbeat to Raft's main loop. It answers a heartbeat for the current term at once, as
// Raft would, so that a follower with a slow disk doesn't cost the leader its quorum.
func (t Transport) handleHeartbeat(message raft.RPC) {
	defer gometrics.MeasureSince([]string{"raft", "rpc", "processHeartbeat"}, time.Now())
	args, ok := message.Command.(*raft.AppendEntriesRequest)
	if !ok || args.Term != t.currentTerm() {
		t.deliver(message)
		return
	}
	header := raft.RPCHeader{ProtocolVersion: args.ProtocolVersion}
	message.Respond(&raft.AppendEntriesResponse{RPCHeader: header, Term: args.Term, Success: true}, nil)
	// The main loop must still see the heartbeat, or it would start an election. Its response is discarded.
	select {
	case t.heartbeats <- raft.RPC{Command: args, RespChan: make(chan raft.RPCResponse, 1)}:
	default: // one is already queued
	}
}

// currentTerm returns Raft's term, or 0 while Raft is not running.
func (t Transport) currentTerm() uint64 {
	r := t.attachedRaft.Load()
	if r == nil || r.State() == raft.Shutdown {
		return 0
	}
	return r.CurrentTerm()
}

// candidateID returns the id under which Raft should handle a vote request.
//
// hashicorp/raft refuses candidates that are not voters in its latest configuration. A voter that
// missed a member's promotion would never vote for that member. If no other node has the whole log,
// there would never be a leader again. The Raft algorithm only requires an up-to-date log (Raft
// dissertation, section 4.1), so such a candidate borrows the id of a known voter. Removed members
// are already rejected when they connect.
func (t Transport) candidateID(id []byte) []byte {
	var voter []byte
	for _, m := range t.servers() {
		if m.ID == raft.ServerID(id) && m.Suffrage == raft.Voter {
			return id
		}
		if m.Suffrage == raft.Voter {
			voter = []byte(m.ID)
		}
	}
	if voter == nil {
		return id
	}
	return voter
}

// A leader that missed a reply resends entries that the follower has applied since. Raft looks for
// them only in the log, but a snapshot or an erasure may have removed them. It is safe to skip
// them: applied entries are committed, so every later leader has the same ones.

// skipApplied removes already applied entries from an append, if the log no longer has the
// preceding entry. Otherwise Raft would reject the append, receive a snapshot and reject it again,
// for ever.
func (t Transport) skipApplied(args *raft.AppendEntriesRequest) {
	applied := t.appliedByRaft()
	if args.PrevLogEntry == 0 || args.PrevLogEntry > applied {
		return
	}
	if err := t.options.Logs.GetLog(args.PrevLogEntry, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
		return
	}
	// Don't commit beyond this message, because later local entries may not match the leader's.
	args.LeaderCommitIndex = min(args.LeaderCommitIndex, args.PrevLogEntry+uint64(len(args.Entries)))
	args.Entries = slices.DeleteFunc(args.Entries, func(e *raft.Log) bool { return e.Index <= applied })
	// Without a preceding entry, Raft skips its check of the log.
	args.PrevLogEntry = 0
	args.PrevLogTerm = 0
}

// skipAppliedSnapshot acknowledges a snapshot with nothing new without installing it, and reports whether
// it did. Raft would go back to that snapshot, and panic if the entries after it have been erased.
func (t Transport) skipAppliedSnapshot(message raft.RPC, args *raft.InstallSnapshotRequest) bool {
	if args.Term != t.currentTerm() || args.LastLogIndex > t.appliedByRaft() {
		return false
	}
	_, err := io.Copy(io.Discard, message.Reader)
	header := raft.RPCHeader{ProtocolVersion: args.ProtocolVersion}
	message.Respond(&raft.InstallSnapshotResponse{RPCHeader: header, Term: args.Term, Success: true}, err)
	return true
}

// appliedByRaft returns the last index that Raft has passed to the state machine, or 0 before
// Attach.
func (t Transport) appliedByRaft() uint64 {
	if r := t.attachedRaft.Load(); r != nil {
		return r.AppliedIndex()
	}
	return 0
}
