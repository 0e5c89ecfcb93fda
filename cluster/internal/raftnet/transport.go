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
	"github.com/hashicorp/raft"
	"golang.org/x/sync/errgroup"

	"github.com/licet/licet/cluster/internal/raftconfig"
	"github.com/licet/licet/internal/system/roundtrip"
)

// CommitTimeout is the minimum interval at which an idle leader sends its commit index. Nodes with
// a long heartbeat timeout use a longer one.
const CommitTimeout = 10 * time.Millisecond

// maxAppendsInFlight is how many messages a leader may have in flight to one follower. It has room for all the entries
// that a leader commits at a time, and their commit updates. A higher limit would let a slow disk fall further behind.
const maxAppendsInFlight = 128

// maxPooled is how many unused connections to each member are kept.
const maxPooled = 3

// Transport implements raft.Transport. It is safe for concurrent use.
type Transport struct {
	*raft.NetworkTransport
	options Options
	// attachedRaft is the Raft that uses this transport. It holds nil until Attach.
	attachedRaft *atomic.Pointer[raftconfig.Raft]
	absences     *absences
	idle         *idleState
	// lines maps each follower's id to its *line.
	lines *sync.Map
	// preparations maps a voter's id to a channel that PrepareElections closes when it has dialled that voter.
	preparations *sync.Map
	patience     *patience
	// abstains keeps this node from standing for election.
	abstains *atomic.Bool
	// received passes incoming messages to Raft. lastAppend describes the latest append.
	received      chan raft.RPC
	lastAppend    *atomic.Pointer[AppendSummary]
	lastHeartbeat *atomic.Pointer[arrival]
	lastRival     *atomic.Pointer[rival]
	// heartbeats holds a heartbeat that has been answered but not yet passed to Raft.
	heartbeats chan raft.RPC
	// snapshots gets each snapshot once all of it has arrived.
	snapshots chan raft.RPC
	// commits has the entries from NoteCommitted.
	commits chan entryID
	ctx     context.Context // ends when the transport is closed
	cancel  context.CancelFunc
}

// Options configure a Transport.
type Options struct {
	// These are Raft's settings, from which the transport's timeouts follow.
	HeartbeatTimeout, ElectionTimeout time.Duration
	// LastWrite says how long a write to the disk takes at present, and whether one is under way. It may be nil.
	LastWrite func() (took time.Duration, underWay bool)
	// Stopped is closed before Raft shuts down.
	Stopped <-chan struct{}
	// Logs is Raft's log.
	Logs raft.LogStore
	// IsSelf reports whether a member is this very node, and not an earlier or later one with its id.
	IsSelf func(raft.Server) bool
	// MayCommit reports whether every possible leader allows for followers that know of commits first. It may be nil.
	MayCommit func() bool
	// DialAddress returns the address to dial for a member. Raft pools connections by address, so the
	// address must include the member's id. Otherwise a node that gave its address to another would
	// keep answering for it, and count twice.
	DialAddress func(id raft.ServerID, address raft.ServerAddress) raft.ServerAddress
}

// New returns a Transport over a stream layer. Call Attach once Raft runs on it.
func New(stream raft.StreamLayer, log hclog.Logger, o Options) Transport {
	return wrap(raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:                  patientLayer{stream},
		MaxPool:                 maxPooled,
		Timeout:                 roundtrip.Scale(roundtrip.Connect, o.HeartbeatTimeout),
		Logger:                  log,
		MsgpackUseNewTimeFormat: true,
		MaxRPCsInFlight:         maxAppendsInFlight,
	}), o)
}

func wrap(network *raft.NetworkTransport, o Options) Transport {
	t := Transport{
		NetworkTransport: network,
		options:          o,
		attachedRaft:     new(atomic.Pointer[raftconfig.Raft]),
		absences:         new(absences),
		lines:            new(sync.Map),
		preparations:     new(sync.Map),
		patience:         &patience{usual: o.ElectionTimeout, preVotes: map[raft.ServerID]uint64{}},
		abstains:         new(atomic.Bool),
		received:         make(chan raft.RPC),
		lastAppend:       new(atomic.Pointer[AppendSummary]),
		lastHeartbeat:    new(atomic.Pointer[arrival]),
		lastRival:        new(atomic.Pointer[rival]),
		heartbeats:       make(chan raft.RPC, 1),
		snapshots:        make(chan raft.RPC),
		commits:          make(chan entryID, maxAppendsInFlight),
		idle: &idleState{
			heartbeatDeadline: o.HeartbeatTimeout / 4,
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
func (t Transport) Attach(r *raftconfig.Raft) { t.attachedRaft.Store(r) }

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

// Close implements raft.WithClose.
func (t Transport) Close() error {
	t.cancel()
	return t.NetworkTransport.Close()
}

// AppendEntries implements raft.Transport.
func (t Transport) AppendEntries(
	id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	if args.PrevLogEntry == 0 && args.LeaderCommitIndex == 0 && len(args.Entries) == 0 {
		return t.heartbeat(id, target, args, resp)
	}
	t.addFirstEntry(args)
	t.fillToSizeLimit(args)
	t.lineTo(id).addTransfer(trimToSizeLimit(args))
	return t.replicate(id, target, args.Term, func() error {
		return t.NetworkTransport.AppendEntries(id, t.options.DialAddress(id, target), args, resp)
	})
}

// RequestVote implements raft.Transport.
func (t Transport) RequestVote(
	id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse,
) error {
	send := func() error { return t.NetworkTransport.RequestVote(id, t.options.DialAddress(id, target), args, resp) }
	return t.awaitVote(id, args.Term, func() error { return skipDeadConnections(send) })
}

// RequestPreVote implements raft.WithPreVote.
func (t Transport) RequestPreVote(
	id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse,
) error {
	if args.Term != 0 { // see OpenSpareConnection
		if t.abstains.Load() {
			return errAbstains
		}
		defer t.yieldToRival(args, time.Now())
		t.awaitPreparation(id)
	}
	err := skipDeadConnections(func() error {
		return t.NetworkTransport.RequestPreVote(id, t.options.DialAddress(id, target), args, resp)
	})
	if err == nil && resp.Granted {
		t.recordPreVote(id, args.Term)
	}
	return err
}

var errAbstains = errors.New("this node is stalled, and doesn't stand for election")

// Abstain keeps this node from standing for election, or lets it again. It still votes for others.
func (t Transport) Abstain(abstains bool) { t.abstains.Store(abstains) }

// skipDeadConnections repeats a request that fails at once. Pooled connections may date from before the member's last
// restart, and each would cost a round of the election.
func skipDeadConnections(send func() error) (err error) {
	began := time.Now()
	for range maxPooled + 1 {
		if err = send(); err == nil || time.Since(began) > roundtrip.Reply {
			break
		}
	}
	return err
}

// OpenSpareConnection prepares a transfer of leadership, whose time limit has no room for handshakes on a long line.
// It sends two pre-votes for no term at the same time, which leaves one more connection than heartbeats need.
func (t Transport) OpenSpareConnection(ownID string, to raft.Server) error {
	var requests errgroup.Group
	for range 2 {
		requests.Go(func() error {
			request := &raft.RequestPreVoteRequest{RPCHeader: t.header(ownID)}
			return t.RequestPreVote(to.ID, to.Address, request, new(raft.RequestPreVoteResponse))
		})
	}
	return requests.Wait()
}

func (t Transport) header(ownID string) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(ownID), Addr: []byte(t.LocalAddr())}
}

// StartElectionAt tells a voter to stand for election now. Unlike Raft's own transfer of leadership, it doesn't queue
// behind this node's writes. Their outcome is then unknown, as after a crash.
func (t Transport) StartElectionAt(ownID string, to raft.Server) error {
	request := &raft.TimeoutNowRequest{RPCHeader: t.header(ownID)}
	return t.TimeoutNow(to.ID, to.Address, request, new(raft.TimeoutNowResponse))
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
	t.lineTo(id).addTransfer(int(args.Size))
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

// absenceCheckInterval is how often a call that waits for an absent follower checks whether this node still
// replicates to that follower.
const absenceCheckInterval = time.Second

// errFollowerAbsent is returned for a message that was held for an absent follower and not sent.
var errFollowerAbsent = errors.New("the follower was unreachable")

// absences tracks unreachable followers, from a failed message until the next successful heartbeat.
// It is safe for concurrent use.
//
// Raft backs off after each failed message, for up to ten seconds, and doesn't notice when the follower returns.
// The follower then gets heartbeats but no entries. To avoid that, only heartbeats are sent to an absent follower,
// at most half a heartbeat timeout apart. The next message waits until one of them gets through.
type absences struct {
	mu         sync.Mutex
	byFollower map[raft.ServerAddress]absence
}

// absence is one follower's absence during a term. The channel is closed when the absence ends.
type absence struct {
	term     uint64
	returned chan struct{}
}

func (a *absences) markAbsent(follower raft.ServerAddress, term uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byFollower == nil {
		a.byFollower = map[raft.ServerAddress]absence{}
	}
	if a.byFollower[follower].term != term {
		a.markReturnedLocked(follower)
		a.byFollower[follower] = absence{term, make(chan struct{})}
	}
}

func (a *absences) markReturned(follower raft.ServerAddress) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.markReturnedLocked(follower)
}

func (a *absences) markReturnedLocked(follower raft.ServerAddress) {
	if absent, found := a.byFollower[follower]; found {
		close(absent.returned)
		delete(a.byFollower, follower)
	}
}

// returnSignal returns a channel that is closed when the follower is back, or nil if it is not absent in
// this term.
func (a *absences) returnSignal(follower raft.ServerAddress, term uint64) <-chan struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	if absent, found := a.byFollower[follower]; found && absent.term == term {
		return absent.returned
	}
	return nil
}

// isReplicatingTo reports whether this node still leads the term, and still has the follower at that
// address.
func (t Transport) isReplicatingTo(id raft.ServerID, address raft.ServerAddress, term uint64) bool {
	if r := t.attachedRaft.Load(); r == nil || r.State() != raft.Leader || r.CurrentTerm() != term {
		return false
	}
	return slices.ContainsFunc(t.servers(), func(m raft.Server) bool { return m.ID == id && m.Address == address })
}
