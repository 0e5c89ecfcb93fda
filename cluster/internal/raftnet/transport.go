package raftnet

import (
	"context"
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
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
//     would be most of the work of an idle cluster (idle.go).
//   - Messages are small enough for a slow link.
//   - A follower counts as absent once a message to it has failed. Further messages wait until a heartbeat reaches
//     it again (absence.go).
//
// heartbeat.go and already_applied.go change how it receives.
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
// so that Raft accepts a candidate whose promotion to voter this node has missed (candidate.go).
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
// pause of an idle follower as it is sent, and ends the pause if it then fails (idle.go). A successful heartbeat shows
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
