// Package reader answers reads from the node's own state, once that is as up to date as the caller
// wants. It also tells when the node has caught up with a new leader.
package reader

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/batcher"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/links"
	"github.com/licet/licet/cluster/internal/raftnet"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/transport"
)

// Reader is the part of a node that answers reads. It is safe for concurrent use.
type Reader struct {
	core  *core.Core
	guard *guard.Guard

	queue *batcher.Batcher[*waitingRead]
	// lastConfirmer is the voter whose answer completed the last check of leadership.
	lastConfirmer atomic.Pointer[raft.ServerAddress]
}

// New returns a Reader. It takes reads between Start and Stop.
func New(core *core.Core, guard *guard.Guard) *Reader {
	return &Reader{core: core, guard: guard}
}

// maxChecksInFlight limits concurrent leadership checks for reads.
const maxChecksInFlight = 2

// Start opens the queue for reads.
func (rd *Reader) Start() {
	limit := rd.core.Options.QueueLimit
	// One batch may take the whole queue. The batcher also limits a batch's bytes, so each read counts as one byte.
	oneByte := func(*waitingRead) int { return 1 }
	rd.queue = batcher.New(limit, maxChecksInFlight, rd.core.Links.AnyLong, limit, limit, oneByte, rd.serveBatch)
}

// Stop closes the queue, if it was opened.
func (rd *Reader) Stop() {
	if rd.queue != nil {
		rd.queue.Close()
	}
}

// QueueLength returns how many reads wait for the leader's confirmation.
func (rd *Reader) QueueLength() int { return rd.queue.QueueLength() }

// Consistency says how up to date a view must be.
type Consistency struct {
	// Stale accepts the node's local state without asking the leader.
	Stale bool
	// MinIndex makes the read wait until the node has applied this index.
	MinIndex uint64
}

// Read returns an immutable view. For a stale read it also returns how old the data may be.
//
// A linearizable read includes every write that was acknowledged anywhere before the read began. The leader
// confirms with a quorum that it still leads, and this node waits until it has applied the leader's log (compare
// ReadIndex, Raft dissertation, section 6.4). Reads that arrive during one such check share the next.
//
// Errors are *Error: NoLeader, NotReady, IndexTimeout, Timeout, Overloaded or ShuttingDown.
func (rd *Reader) Read(ctx context.Context, r Consistency) (*fsm.View, time.Duration, error) {
	ctx, cancel := rd.core.WithRequestTimeout(ctx)
	defer cancel()
	if err := rd.guard.CheckCanServe(); err != nil {
		return nil, 0, err
	}
	if !r.Stale {
		if err := rd.core.CheckNotTooSlow(); err != nil {
			return nil, 0, err
		}
		if err := rd.awaitReadIndex(ctx); err != nil {
			return nil, 0, err
		}
	}
	view, err := rd.core.Replica.WaitForIndex(ctx, r.MinIndex)
	if err != nil {
		return nil, 0, err
	}
	if err := rd.guard.CheckCanServeView(view); err != nil { // the node may have had no data at the first check
		return nil, 0, err
	}
	if r.Stale {
		return view, rd.TimeSinceLeaderContact(view), nil
	}
	return view, 0, nil
}

// TimeSinceLeaderContact returns the time since the node last heard from a leader.
func (rd *Reader) TimeSinceLeaderContact(v *fsm.View) time.Duration {
	if rd.core.IsServingLeader() {
		return 0
	}
	if heard := rd.core.Raft.LastContact(); !heard.IsZero() {
		return time.Since(heard)
	}
	// No leader has been in contact since the node started. Use the age of the view's last entry, if it has one.
	if v.Clock().WallMs == 0 {
		return time.Since(rd.core.StartedAt)
	}
	return max(0, rd.core.Clock.Wall().Sub(v.Clock().Wall()))
}

type waitingRead struct {
	ctx  context.Context
	done chan readAnswer
}

type readAnswer struct {
	index uint64
	err   *failure.Error
}

// awaitReadIndex gets a confirmed read index from the leader, and waits until this node has applied it. If the leader
// changes, it retries until ctx ends.
func (rd *Reader) awaitReadIndex(ctx context.Context) error {
	for {
		changed, leaderCtx := rd.core.Leader.NextChange(), rd.core.Leader.ContextUntilChange()
		r := &waitingRead{ctx: ctx, done: make(chan readAnswer, 1)}
		if !rd.queue.TryEnqueue(r) {
			return failure.Errorf(failure.Overloaded, "%d reads are waiting, which is the maximum.",
				rd.core.Options.QueueLimit)
		}
		select {
		case answer := <-r.done:
			if answer.err == nil {
				// gofail: var beforeReadWaits struct{}
				answer.err = rd.core.AwaitIndex(ctx, leaderCtx, answer.index)
			}
			if answer.err == nil || answer.err.Kind != failure.NotLeader {
				return failure.AsError(answer.err)
			}
		case <-ctx.Done():
			return failure.Errorf(failure.Timeout, "The leader did not confirm its leadership in time.")
		case <-rd.core.Stopped:
			return failure.Errorf(failure.ShuttingDown, "Node %s stopped.", rd.core.Options.ID)
		}
		if err := rd.core.Leader.WaitBeforeRetry(ctx, changed); err != nil {
			return err
		}
	}
}

// serveBatch gets one read index for the whole batch.
func (rd *Reader) serveBatch(batch []*waitingRead) {
	var latestDeadline time.Time
	for _, r := range batch {
		deadline, _ := r.ctx.Deadline()
		latestDeadline = clock.Later(latestDeadline, deadline)
	}
	ctx, cancel := context.WithDeadline(rd.core.Leader.ContextUntilChange(), latestDeadline)
	defer cancel()
	began := time.Now()
	index, err := rd.requestReadIndex(ctx)
	rd.core.Metrics.ReadIndex.Observe(time.Since(began).Seconds())
	for _, r := range batch {
		r.done <- readAnswer{index, err}
	}
}

// requestReadIndex makes one attempt to get a read index from the leader, which may be this node. If the leader can't
// be reached, the error is NotLeader, so that awaitReadIndex tries again.
func (rd *Reader) requestReadIndex(ctx context.Context) (uint64, *failure.Error) {
	if rd.core.IsServingLeader() {
		return rd.readIndexAsLeader(ctx, "", 0)
	}
	address := rd.core.Leader.Address()
	if address == "" || address == rd.core.Options.Advertise {
		return 0, failure.Errorf(failure.NotLeader, "No leader is known.")
	}
	client, err := rd.core.Peers.ClientAt(address)
	if err != nil {
		return 0, failure.Errorf(failure.NotLeader, "The leader can't be reached: %v.", err)
	}
	request := &clusterpb.ReadIndexRequest{Term: rd.core.Raft.CurrentTerm(), Admission: rd.core.Identity.Admission()}
	reply, err := client.ReadIndex(ctx, request)
	if err != nil {
		// Reads are always safe to retry.
		return 0, failure.Errorf(failure.NotLeader, "The leader did not respond: %s.", status.Convert(err).Message())
	}
	return reply.Index, failure.FromProto(reply.Fault)
}

// readIndexAsLeader notes the last command in this leader's log, confirms with a quorum that the node still leads, and
// returns the command's index. That index covers every acknowledged write. The commit index wouldn't, because a
// follower can know of a commit before the leader does (rule E3).
//
// If a follower wants the read, caller and callerTerm are its id and term, so that it can count towards the quorum.
func (rd *Reader) readIndexAsLeader(ctx context.Context, caller string, callerTerm uint64) (uint64, *failure.Error) {
	term := rd.core.LeaderTerm.Load()
	index := rd.core.LastCommand(rd.core.Raft.LastIndex())
	// gofail: var beforeProof struct{}
	if err := rd.ConfirmLeadership(ctx, term, caller, callerTerm); err != nil {
		return 0, err
	}
	// gofail: var afterProof struct{}

	// The confirmed term must still be the one in which this node serves as leader. A node that lost leadership and
	// was re-elected may not have applied the writes in between.
	if term == 0 || rd.core.Raft.CurrentTerm() != term || rd.core.LeaderTerm.Load() != term {
		return 0, failure.Errorf(failure.NotLeader, "This node is not the leader.")
	}
	return index, nil
}

// ServeReadIndex returns the index that a follower must apply before it serves an up-to-date read.
func (rd *Reader) ServeReadIndex(
	ctx context.Context, request *clusterpb.ReadIndexRequest,
) (*clusterpb.ReadIndexReply, error) {
	caller, _ := transport.CallerNodeID(ctx)
	// A node that was replaced must not count towards the quorum. It has its successor's id, but not its admission.
	if rd.core.AdmissionOf(caller) != request.Admission {
		caller = ""
	}
	index, err := rd.readIndexAsLeader(ctx, caller, request.Term)
	return &clusterpb.ReadIndexReply{Index: index, Fault: err.Proto()}, nil
}

// catchUpInterval is how often a lagging node checks whether it has caught up with the leader.
const catchUpInterval = 10 * time.Millisecond

// TrackCatchUp records when this node has caught up with each new leader. Knowing the leader is not
// enough to be ready: heartbeats arrive before entries do, and a node that was away may need many
// entries. Until then it isn't safe to stop another node.
func (rd *Reader) TrackCatchUp() {
	var compareOnce sync.Once
	for rd.core.Ctx.Err() == nil {
		leaderCtx := rd.core.Leader.ContextUntilChange()
		if rd.core.Leader.Address() != "" && rd.awaitCaughtUp(leaderCtx) {
			// Before the node first reports ready, check that its state doesn't differ from the leader's.
			compareOnce.Do(func() { rd.guard.CompareWithLeader(leaderCtx) })
			rd.core.Leader.MarkCaughtUp(leaderCtx)
		}
		<-leaderCtx.Done()
	}
}

// awaitCaughtUp waits until this node either serves as leader or has caught up. It returns false if the leader
// changes first. A follower learns the leader's commit index from the last AppendEntries request (an "append"). It
// has caught up once it has applied that index, provided that isUpToDate and commitCoversEarlierTerms hold.
func (rd *Reader) awaitCaughtUp(leaderCtx context.Context) bool {
	for pace.Sleep(leaderCtx, catchUpInterval) {
		if rd.core.Raft.State() == raft.Leader {
			if rd.core.IsServingLeader() {
				return true
			}
			continue
		}
		lastAppend := rd.core.Transport.LastAppend()
		if lastAppend == nil || !rd.isUpToDate(lastAppend) {
			continue
		}
		applied := rd.awaitApplied(leaderCtx, lastAppend.CommitIndex)
		if applied && rd.commitCoversEarlierTerms(lastAppend) {
			return true
		}
	}
	return false
}

// isUpToDate reports whether an append came from the current leader, reached that leader's commit
// index, and follows on from this node's log.
func (rd *Reader) isUpToDate(lastAppend *raftnet.AppendSummary) bool {
	fromCurrentLeader := lastAppend.Term == rd.core.Raft.CurrentTerm() &&
		lastAppend.ReceivedAt.After(rd.core.Leader.PreviousOutageStart())
	return fromCurrentLeader && lastAppend.CommitIndex <= lastAppend.LastIndex &&
		lastAppend.PreviousIndex <= rd.core.Raft.LastIndex()
}

// commitCoversEarlierTerms reports whether an append's commit index covers all earlier terms. A leader knows that only
// once it has committed an entry of its own term. After a restart of all nodes, the leader's commit index starts at 0.
func (rd *Reader) commitCoversEarlierTerms(lastAppend *raftnet.AppendSummary) bool {
	var entry raft.Log
	if err := rd.core.Logs.GetLog(lastAppend.CommitIndex, &entry); err != nil {
		return lastAppend.CommitIndex != 0 // a snapshot has replaced the entry
	}
	return entry.Term == lastAppend.Term
}

// awaitApplied waits until the state has applied all committed entries up to index.
func (rd *Reader) awaitApplied(ctx context.Context, index uint64) bool {
	for rd.core.Raft.CommitIndex() < index {
		if !pace.Sleep(ctx, catchUpInterval) {
			return false
		}
	}
	_, err := rd.core.Replica.WaitForIndex(ctx, rd.core.LastCommand(rd.core.Raft.CommitIndex()))
	return err == nil
}

// CheckCaughtUp returns an error if this node knows a leader but can't serve yet.
func (rd *Reader) CheckCaughtUp() error {
	if rd.core.Leader.IsCaughtUp() {
		return nil
	}
	if rd.core.Raft.State() == raft.Leader {
		if fault := rd.core.Clock.Fault(); fault != nil {
			return fault
		}
		return failure.Errorf(failure.NotReady, "Node %s was elected leader, but is not ready to serve requests yet.",
			rd.core.Options.ID)
	}
	applied := rd.core.View().Index()
	var committed uint64
	if lastAppend := rd.core.Transport.LastAppend(); lastAppend != nil {
		committed = lastAppend.CommitIndex
	}
	if committed <= applied {
		return failure.Errorf(failure.NotReady, "Node %s is waiting for log entries from leader %s.",
			rd.core.Options.ID, rd.core.Leader.ID())
	}
	return failure.Errorf(failure.NotReady, "Node %s is catching up with leader %s: it is at entry %d of %d.",
		rd.core.Options.ID, rd.core.Leader.ID(), applied, committed)
}

// ConfirmLeadership is the leader's check before it grants a read index (Raft dissertation, section 6.4). It returns
// nil once a quorum, including the leader, has reported a term no later than the leader's. Each report must come after
// the call began. Those voters have not voted in a later term, so no other leader can have been elected. The node that
// wants the read has already sent its term, callerTerm. If it and the leader form a quorum, nobody else is asked.
//
// Raft's VerifyLeader is not enough. It accepts answers to messages from before the call, and a
// voter may have elected another leader since, for example in a leadership transfer.
func (rd *Reader) ConfirmLeadership(ctx context.Context, term uint64, caller string, callerTerm uint64) *failure.Error {
	missing, voterAddresses := rd.VotersToAsk(caller, callerTerm == term)
	if missing <= 0 {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(rd.core.Leader.ContextUntilChange(), cancel)
	defer stop()
	answers := make(chan termReply, len(voterAddresses))
	requestTerms := func(voterAddresses []raft.ServerAddress) {
		for _, voter := range voterAddresses {
			go func() { answers <- rd.requestTerm(ctx, voter) }()
		}
	}
	// Asking costs as much as a dozen reads, so the others are asked only if the first ones are slow or fail.
	firstRoundSize := min(missing, len(voterAddresses))
	askOthers := sync.OnceFunc(func() { requestTerms(voterAddresses[firstRoundSize:]) })
	slowTimer := time.AfterFunc(links.LongAfter, askOthers)
	defer slowTimer.Stop()
	requestTerms(voterAddresses[:firstRoundSize])
	fault := failure.Errorf(failure.NotLeader,
		"This node can't reach the voting nodes to confirm that it is still the leader.")
	for range voterAddresses {
		reply := <-answers
		switch {
		case reply.err != nil:
			askOthers()
			fault = failure.Errorf(failure.NotLeader,
				"The voting nodes did not confirm that this node is still the leader: %s.",
				status.Convert(reply.err).Message())
		case reply.term > term:
			return failure.Errorf(failure.NotLeader,
				"This node is no longer the leader: term %d has superseded its term %d.", reply.term, term)
		default:
			missing--
		}
		if missing == 0 {
			rd.lastConfirmer.Store(&reply.voter)
			return nil
		}
	}
	return fault
}

// VotersToAsk returns how many confirmations the leader still needs, and the addresses of the voters that can give
// them. The voter that completed the previous check comes first. The caller counts as one confirmation if it is in
// the leader's term.
func (rd *Reader) VotersToAsk(caller string, sameTerm bool) (missing int, voterAddresses []raft.ServerAddress) {
	voters := 0
	confirmed := 0
	for _, m := range rd.core.RaftServers() {
		switch id := string(m.ID); {
		case m.Suffrage != raft.Voter:
			continue
		case id == rd.core.Options.ID, id == caller && sameTerm:
			confirmed++
		default:
			voterAddresses = append(voterAddresses, m.Address)
		}
		voters++
	}
	if last := rd.lastConfirmer.Load(); last != nil {
		if i := slices.Index(voterAddresses, *last); i > 0 {
			voterAddresses[0], voterAddresses[i] = voterAddresses[i], voterAddresses[0]
		}
	}
	quorum := voters/2 + 1
	return quorum - confirmed, voterAddresses
}

// termReply is a voter's term, or the error that kept it from answering.
type termReply struct {
	voter raft.ServerAddress
	term  uint64
	err   error
}

func (rd *Reader) requestTerm(ctx context.Context, voter raft.ServerAddress) termReply {
	address, admission := core.SplitAdmission(voter)
	client, err := rd.core.Peers.ClientAt(address)
	if err != nil {
		return termReply{err: err}
	}
	reply, err := client.Vouch(ctx, &clusterpb.VouchRequest{Admission: admission})
	return termReply{voter, reply.GetTerm(), err}
}

// ServeVouch returns this node's term to a leader that is confirming its leadership. A node that lost its data
// refuses, because it has forgotten in which terms it voted. So does a node whose admission number shows that the
// leader means another node with the same id.
func (rd *Reader) ServeVouch(_ context.Context, request *clusterpb.VouchRequest) (*clusterpb.VouchReply, error) {
	if rd.core.IsBlank() || request.Admission != rd.core.Identity.Admission() {
		return nil, status.Errorf(codes.FailedPrecondition, "node %s is not the voting member with that id",
			rd.core.Options.ID)
	}
	return &clusterpb.VouchReply{Term: rd.core.Raft.CurrentTerm()}, nil
}
