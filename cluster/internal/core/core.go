// Package core holds what all parts of a node share: its options, Raft, the replica, the data directory and the
// connections. It answers simple questions about them, and does no work of its own.
//
// A probe is the call with which nodes exchange their status, to find each other and to compare their clocks, versions
// and states. An admission number tells apart the members that have had the same node id (see server_id.go).
package core

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/feature"
	"github.com/licet/licet/cluster/internal/fitness"
	"github.com/licet/licet/cluster/internal/gossip"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/leaderwatch"
	"github.com/licet/licet/cluster/internal/links"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/raftnet"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/replica"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/connection/dial"
	"github.com/licet/licet/internal/metrics"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/system/roundtrip"
	"github.com/licet/licet/transport"
)

// Core holds the state that the parts of a node share. Node sets its fields while it starts, and only the atomic
// ones are set after that. Its methods are safe for concurrent use.
type Core struct {
	Options   Options
	Log       hclog.Logger
	Metrics   *metrics.Metrics
	Identity  *identity.Identity
	Clock     *clock.Clock
	Store     raftstore.Store
	Replica   *replica.Replica
	Raft      *raft.Raft
	Logs      raft.LogStore
	Snapshots *raftstore.Snapshots
	RaftLayer *transport.RaftLayer[raft.ServerAddress]
	Transport raftnet.Transport
	Peers     *peers.Pool
	Links     *links.Table // which nodes can reach each other
	Meter     fitness.Meter
	Refusals  *peers.Refusals // logs the connections that this node rejects
	overrides addressOverrides
	dialer    *dial.Dialer
	Gossip    *gossip.Gossip
	Leader    *leaderwatch.Watch
	Policy    atomic.Pointer[Policy]
	// RunningRaft is Raft, but safe to read from goroutines that Raft starts before that field is set.
	RunningRaft atomic.Pointer[raft.Raft]
	// LeaderTerm is the Raft term in which this node is the leader. It is 0 until the node is ready to accept writes
	// in that term, and on followers.
	LeaderTerm atomic.Uint64
	Stopping   atomic.Bool
	// Removed is set once the node is no longer a member of its cluster.
	Removed   atomic.Bool
	HasFailed atomic.Bool
	// Ctx ends when the node stops; Stopped is its Done channel.
	Ctx     context.Context
	Cancel  context.CancelFunc
	Stopped <-chan struct{}
	// FatalError receives the first fatal error; see Fail.
	FatalError chan error
	StartedAt  time.Time
}

// New fills in the defaults of the options, and returns a Core that has opened nothing yet.
func New(o Options) *Core {
	if o.Clock == nil {
		o.Clock = clock.System{}
	}
	if o.FreeSpace == nil {
		o.FreeSpace = func(dir string) (uint64, error) {
			disk, err := DiskOf(dir)
			return disk.Free, err
		}
	}
	if o.Metrics == nil {
		o.Metrics = metrics.New()
	}
	c := &Core{
		Options:    o,
		Log:        o.Log.Named("cluster"),
		Metrics:    o.Metrics,
		FatalError: make(chan error, 1),
		StartedAt:  time.Now(),
	}
	c.Refusals = peers.NewRefusals(c.Log)
	c.Ctx, c.Cancel = context.WithCancel(context.Background())
	c.Stopped = c.Ctx.Done()
	c.Clock = clock.New(o.Clock, o.MaxClockSkew)
	c.Links = links.New(o.ID, o.Site, o.HTTPAdvertise, c.Clock.Steady)
	c.SetPolicy(o.Policy)

	c.dialer = &dial.Dialer{
		CacheDir:  filepath.Join(o.DataDir, "hosts"),
		Lookup:    lookupHost,
		AlwaysTLS: true,
		Timeout:   c.Timeout(roundtrip.Connect),
	}
	if o.Dial == nil {
		c.Options.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return c.dialer.DialContext(ctx, "tcp", address)
		}
	}
	return c
}

// lookupHost is replaced in tests.
var lookupHost = net.DefaultResolver.LookupHost

// LookupFails reports whether DNS fails to resolve the name in another node's host:port. This node then dials the IP
// addresses that it remembers, if any. LookupFails doesn't wait for DNS, so call it regularly.
func (c *Core) LookupFails(address string) bool {
	host, _, _ := net.SplitHostPort(address) // an invalid address was never looked up
	return c.dialer.LookupFails(c.Ctx, host)
}

// Timeout scales one of the timeouts of package roundtrip to this node's settings.
func (c *Core) Timeout(d time.Duration) time.Duration {
	return roundtrip.Scale(d, c.Options.HeartbeatTimeout)
}

// WithRequestTimeout limits ctx to the node's request timeout. It returns ctx itself if that has an earlier deadline.
func (c *Core) WithRequestTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if deadline, hasDeadline := ctx.Deadline(); hasDeadline && time.Until(deadline) <= c.Options.RequestTimeout {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, c.Options.RequestTimeout)
}

// Fail reports a fatal error through FatalError. Only the first one is kept.
func (c *Core) Fail(err error) {
	c.HasFailed.Store(true)
	select {
	case c.FatalError <- err:
		c.Log.Error("the node is stopping because it can't continue", "reason", err)
	default:
	}
}

// FailAfterWriteError stops the node because it can't write a file of its data directory.
func (c *Core) FailAfterWriteError(err error) {
	c.Fail(fmt.Errorf("can't write a file in the data directory: %w; %s", err, raftstore.AdviceFor(err)))
}

// View returns the state that this node has applied so far. It never blocks.
func (c *Core) View() *fsm.View { return c.Replica.View() }

// Pacer returns the pacer that makes long jobs yield to this node's writes.
func (c *Core) Pacer() *pace.Pacer { return &c.Replica.Pacer }

// IsServingLeader reports whether this node is the leader and is ready to accept writes.
func (c *Core) IsServingLeader() bool { return c.LeaderTerm.Load() != 0 }

// IsVoter reports whether this node is a member that counts towards the quorum.
func (c *Core) IsVoter() bool {
	own, isMember := c.FindMember(c.Options.ID)
	return isMember && own.Suffrage == raft.Voter
}

// HasClusterData reports whether the node has a log or a snapshot of a cluster.
func (c *Core) HasClusterData() bool { return c.Raft.LastIndex() > 0 }

// CheckHasCluster returns an error unless HasClusterData holds.
func (c *Core) CheckHasCluster() *failure.Error {
	if c.HasClusterData() {
		return nil
	}
	return failure.Errorf(failure.NotReady, "Node %s does not belong to a cluster yet.", c.Options.ID)
}

// IsBlank reports whether the node has neither a cluster id nor a Raft log. Such a node is either new, or a voter that
// has lost its disk and so has forgotten its votes and the entries that it acknowledged. A node that creates or joins a
// cluster stores the cluster's id before its first entry, so it is not blank even while its log is still empty.
func (c *Core) IsBlank() bool {
	if c.Identity.ClusterID() != "" {
		return false
	}
	r := c.RunningRaft.Load()
	return r == nil || r.LastIndex() == 0
}

// OwnPrincipal returns the node itself as a principal. Other nodes trust it because of its certificate.
func (c *Core) OwnPrincipal() roles.Principal {
	return roles.Principal{Kind: roles.ByProcess, ID: c.Options.ID, Role: roles.Root}
}

// RejoinAdvice returns instructions for bringing back a node with unusable data.
func (c *Core) RejoinAdvice() string { return identity.RejoinAdvice(c.Options.ID, c.Options.DataDir) }

// LogLeaderChange logs and counts a change of leader. id is the new leader, or "" if the leader was lost.
func (c *Core) LogLeaderChange(id string, leaderlessFor time.Duration) {
	if id == "" {
		c.Log.Warn("no leader is known; writes are unavailable")
		return
	}
	c.Log.Info("leader elected", "leader", id, "without", leaderlessFor.Round(time.Millisecond))
	if c.Metrics != nil {
		c.Metrics.LeaderChanges.Inc()
	}
}

var kindOneof = sync.OnceValue(func() protoreflect.OneofDescriptor {
	return (&fsmpb.Body{}).ProtoReflect().Descriptor().Oneofs().ByName("kind")
})

// CommandKind returns the name of a command's kind, or "".
func CommandKind(body *fsmpb.Body) string {
	if f := body.ProtoReflect().WhichOneof(kindOneof()); f != nil {
		return string(f.Name())
	}
	return ""
}

// AwaitFuture returns a future's error, or raft.ErrRaftShutdown if the node stops first. When Raft shuts down, it never
// answers the futures that are still in its queues, and the stop would wait for their callers in vain.
func (c *Core) AwaitFuture(future raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- future.Error() }()
	select {
	case err := <-done:
		return err
	case <-c.Stopped:
		return raft.ErrRaftShutdown
	}
}

// Barrier waits until this leader has applied its whole log. It fails if the node has been deposed.
func (c *Core) Barrier() error { return c.AwaitFuture(c.Raft.Barrier(c.Options.RequestTimeout)) }

// ChanMutex is a mutex for code that waits for Raft, the disk or other nodes while it holds the lock. The simulation
// needs it: testing/synctest advances virtual time while a goroutine waits for a channel, but not while it waits for a
// sync.Mutex. Use sync.Mutex for all other locks. The zero value is unlocked.
type ChanMutex struct {
	create sync.Once
	held   chan struct{}
}

// Lock implements sync.Locker.
func (m *ChanMutex) Lock() {
	m.create.Do(func() { m.held = make(chan struct{}, 1) })
	m.held <- struct{}{}
}

// Unlock implements sync.Locker.
func (m *ChanMutex) Unlock() { <-m.held }

// MemberChangeTimeout limits how long a change of members or leadership may take.
const MemberChangeTimeout = 10 * time.Second

// RunOnLeader runs an operation on the leader. It calls runLocally if this node leads, and callLeader otherwise. It
// retries if the leader changes.
func (c *Core) RunOnLeader(ctx context.Context, runLocally func() *failure.Error,
	callLeader func(context.Context, clusterpb.NodeClient) (*clusterpb.Fault, error),
) error {
	ctx, cancel := context.WithTimeout(ctx, MemberChangeTimeout)
	defer cancel()
	for {
		changed := c.Leader.NextChange()
		fault := failure.Errorf(failure.NotLeader, "No leader is known.")
		if c.Raft.State() == raft.Leader {
			fault = runLocally()
		} else if address := c.Leader.Address(); address != "" {
			fault = peers.CallLeader(ctx, c.Peers, c.ResolvePeer(address), callLeader)
		}
		if fault == nil {
			return nil
		}
		if fault.Kind != failure.NotLeader {
			return fault
		}
		if err := c.Leader.WaitBeforeRetry(ctx, changed); err != nil {
			return err
		}
	}
}

// CheckIsLeader returns a LeaderOnly error unless this node is the leader. Its view then has every confirmed write.
func (c *Core) CheckIsLeader() *failure.Error {
	if c.IsServingLeader() {
		fault := c.AwaitOwnLog(c.Raft.LastIndex(), time.Now().Add(c.Options.RequestTimeout))
		if fault == nil || fault.Kind != failure.NotLeader {
			return fault
		}
	}
	return failure.Errorf(failure.LeaderOnly, "Node %s is not the leader; the leader is %q.",
		c.Options.ID, c.Leader.ID())
}

// NotLeaderError returns the error that makes a caller look for the leader again.
func (c *Core) NotLeaderError() *failure.Error {
	return failure.Errorf(failure.NotLeader, "Node %s is not the leader.", c.Options.ID)
}

// OpenStore opens the database for Raft's log and votes. It calls fail when the disk fails later.
func OpenStore(o Options, fail func(error)) (raftstore.Store, error) {
	if o.OpenStore == nil {
		return raftstore.Open(o.DataDir, fail)
	}
	db, err := o.OpenStore()
	if err != nil {
		return raftstore.Store{}, fmt.Errorf("open Raft's store: %w; %s", err, raftstore.AdviceFor(err))
	}
	return raftstore.New(db, fail), nil
}

// The keys under which Raft stores its terms.
const (
	CurrentTermKey  = "CurrentTerm"
	LastVoteTermKey = "LastVoteTerm"
)

// StoredTerm reads a term from Raft's store. It returns 0 if there is none.
func (c *Core) StoredTerm(key string) (uint64, error) {
	term, err := c.Store.GetUint64([]byte(key))
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return 0, nil
	}
	return term, err
}

// NewestSnapshot describes the newest snapshot, or is zero if there is none that can be listed.
func (c *Core) NewestSnapshot() metrics.Snapshot {
	list, err := c.Snapshots.List()
	if err != nil || len(list) == 0 {
		return metrics.Snapshot{}
	}
	newest := metrics.Snapshot{Index: list[0].Index, Bytes: list[0].Size}
	// Raft names a snapshot TERM-INDEX-MILLISECONDS, with the time at which it was started.
	if i := strings.LastIndexByte(list[0].ID, '-'); i >= 0 {
		if ms, err := strconv.ParseInt(list[0].ID[i+1:], 10, 64); err == nil {
			newest.Taken = time.UnixMilli(ms)
		}
	}
	return newest
}

// Disk is the size of a file system and the space available to an unprivileged process, in bytes.
type Disk struct{ Free, Size uint64 }

// DiskOf returns the space on the file system that holds dir. The directory need not exist yet.
func DiskOf(dir string) (Disk, error) {
	for {
		disk, err := statfs(dir)
		parent := filepath.Dir(dir)
		if !errors.Is(err, fs.ErrNotExist) || parent == dir {
			return disk, err
		}
		dir = parent
	}
}

// NewProbeRequest returns a probe request that also reports this node's own progress.
func (c *Core) NewProbeRequest() *clusterpb.ProbeRequest {
	request := &clusterpb.ProbeRequest{
		Node:         c.Options.ID,
		AppliedIndex: c.View().Index(),
		Admission:    c.Identity.Admission(),
		Term:         c.Raft.CurrentTerm(),
		FeaturesSum:  feature.OwnSum(),
	}
	if c.HasClusterData() {
		request.Cluster = c.Identity.ClusterID()
		request.Address = c.Options.Advertise
		request.RecoveredMs = c.Identity.Recovery().AtMs
	}
	return request
}

// Observer returns this node's present knowledge, with which it judges members.
func (c *Core) Observer() fitness.Observer {
	return fitness.Observer{
		ID:               c.Options.ID,
		Dialler:          cmp.Or(c.Leader.ID(), c.Options.ID),
		Links:            c.Links.Rows(),
		HeartbeatTimeout: c.Options.HeartbeatTimeout,
	}
}

// CheckNotTooSlow returns an error if a request that waits for this node would time out, while a quorum of others is
// healthy. The client then tries the next node at once.
func (c *Core) CheckNotTooSlow() *failure.Error {
	own := fitness.OfDelays(c.Meter.Delays())
	if own.Delay < roundtrip.Commit {
		return nil
	}
	rows := c.Links.Rows()
	healthy := slices.DeleteFunc(IDs(c.Voters()), func(id string) bool { return !rows[id].GetHealthy() })
	if len(healthy) <= len(c.Voters())/2 {
		return nil
	}

	fault := failure.Errorf(failure.NoLeader, "Node %s is too slow to serve requests, because it %s.",
		c.Options.ID, own.Describe())
	fault.Slowness = string(own.Cause)
	fault.Advice = "Use another node. `licet doctor` shows how to fix this one."
	return fault
}

// ProbeMembers probes all other members, and returns the replies by address.
func (c *Core) ProbeMembers(ctx context.Context) map[string]peers.ProbeResult {
	return maps.Collect(c.MemberReplies(ctx, c.NewProbeRequest()))
}

// MemberReplies is like ProbeMembers, but yields each reply as soon as it arrives.
func (c *Core) MemberReplies(ctx context.Context, r *clusterpb.ProbeRequest) iter.Seq2[string, peers.ProbeResult] {
	return c.Peers.Replies(ctx, c.ResolvePeer, Addresses(c.OtherMembers()), r)
}

// Probe probes some addresses, and returns the replies that arrive in time, by address.
func (c *Core) Probe(ctx context.Context, addresses ...string) map[string]peers.ProbeResult {
	return c.Peers.Probe(ctx, addresses, c.NewProbeRequest())
}

// ProbeAddress probes one address. It returns nil if there is no answer in time.
func (c *Core) ProbeAddress(address string) *clusterpb.ProbeReply {
	return c.Probe(c.Ctx, address)[address].Reply
}

// IsNodeAt reports whether the node with this id answers at the address.
func (c *Core) IsNodeAt(address, id string) bool { return c.ProbeAddress(address).GetNode() == id }
