// Package core holds what all parts of a node share: its options, Raft, the replica, the data
// directory and the connections. It answers simple questions about them, and does no work of its
// own.
package core

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/cluster/internal/clock"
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
	"github.com/licet/licet/internal/metrics"
	"github.com/licet/licet/internal/system/pace"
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
	Links     *links.Table    // which nodes can reach each other
	Refusals  *peers.Refusals // logs the connections that this node rejects
	overrides addressOverrides
	Gossip    *gossip.Gossip
	Leader    *leaderwatch.Watch
	Policy    atomic.Pointer[Policy]
	// RunningRaft is the same as Raft, but safe to read from goroutines that Raft starts before
	// that field is set.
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
	return c
}

// SlowBatchAfter is the time after which a batch of reads or writes counts as slow. It is a little longer than a batch
// takes on a fast network. There, it is best to let requests collect while earlier batches are in flight. If all
// batches are slow, the nodes are far apart. More batches then overlap, so that a request needn't wait for another's
// round trip.
const SlowBatchAfter = 5 * time.Millisecond

// WithRequestTimeout limits ctx to the node's request timeout. It returns ctx itself if that has an earlier
// deadline.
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

// View returns the state that this node has applied so far. It never blocks, and is safe for
// concurrent use.
func (c *Core) View() *fsm.View { return c.Replica.View() }

// Pacer returns the pacer that makes long jobs yield to this node's writes.
func (c *Core) Pacer() *pace.Pacer { return &c.Replica.Pacer }

// IsServingLeader reports whether this node is the leader and is ready to accept writes.
func (c *Core) IsServingLeader() bool { return c.LeaderTerm.Load() != 0 }

// HasClusterData reports whether the node has a log or a snapshot of a cluster.
func (c *Core) HasClusterData() bool { return c.Raft.LastIndex() > 0 }

// IsBlank reports whether the node has neither a cluster id nor a Raft log. Such a node is either new, or a voter that
// has lost its disk and so has forgotten its votes and the entries that it acknowledged. A node that creates or joins a
// cluster stores the cluster's id before its first entry, so it is not blank even while its log is still empty.
func (c *Core) IsBlank() bool {
	if cluster, _ := c.Identity.Cluster(); cluster != "" {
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

// kindOneof describes the oneof that holds a command's kind.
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
