package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/anchor"
	"github.com/licet/licet/cluster/internal/batcher"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/feature"
	"github.com/licet/licet/cluster/internal/gossip"
	"github.com/licet/licet/cluster/internal/history"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/leaderwatch"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/pilot"
	"github.com/licet/licet/cluster/internal/raftnet"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/recount"
	"github.com/licet/licet/cluster/internal/replica"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/metrics"
	"github.com/licet/licet/transport"
)

// callWorkers is how many goroutines stay to serve other nodes' calls. A new one for each call
// would have to grow its stack. Further calls still get their own.
const callWorkers = 4

// patience is a little longer than a batch takes on a fast network, where overlapping batches
// would only halve their size. If all batches take longer, the nodes are far apart, and a
// request shouldn't wait for another's round trip.
const patience = 5 * time.Millisecond

// Node is a running node. Its methods are safe for concurrent use.
type Node struct {
	options Options
	log     hclog.Logger
	metrics *metrics.Metrics
	// libraries holds the loggers for Raft and gossip.
	libraries []hclog.Logger

	identity *identity.Identity
	contact  contact
	clock    *clock.Clock
	// stopwatches measure durations across leader changes and restarts.
	stopwatches *stopwatches
	// anchor extends leases while the node is cut off.
	anchor *anchor.Anchor
	// features records which commands and formats the members can read.
	features  *feature.Members
	store     raftstore.Store
	replica   *replica.Replica
	keeper    *history.Keeper
	raft      *raft.Raft
	logs      raft.LogStore
	snapshots *raftstore.Snapshots
	stream    *transport.RaftLayer[raft.ServerAddress]
	transport raftnet.Transport
	rpc       *grpc.Server
	peers     *peers.Pool
	refusals  *peers.Refusals
	progress  progress
	overrides addressOverrides
	gossip    *gossip.Gossip
	// keyring is nil if gossip is not encrypted.
	keyring *gossip.Keyring
	leader  *leaderwatch.Watch

	policy    atomic.Pointer[Policy]
	pilot     *pilot.Pilot
	proposals *batcher.Batcher[*proposal]
	forwards  *batcher.Batcher[*proposal]
	readers   *batcher.Batcher[*waitingRead]
	// gathered and gatheredForwards are like proposals and forwards, for renewals that may wait.
	gathered, gatheredForwards *batcher.Batcher[*proposal]

	// runningRaft is the same as raft, but safe to read from goroutines that Raft starts before
	// raft is set.
	runningRaft atomic.Pointer[raft.Raft]
	// leadsTerm is the term that this node leads and has opened, or 0.
	leadsTerm atomic.Uint64
	stopping  atomic.Bool
	removed   atomic.Bool
	// lastVouched is the voter whose answer completed the last check of leadership.
	lastVouched atomic.Pointer[raft.ServerAddress]
	// broken is set after a fatal error.
	broken atomic.Bool
	// rounds passes each round of probe replies to guardMembers.
	rounds chan map[string]peers.Probed
	// seen holds the other members' status from the leader's last probe. It is nil on a follower.
	seen atomic.Pointer[[]Peer]
	// stamping is held while the leader stamps an entry and hands it to Raft.
	stamping chanMutex
	// forming is held while the node makes a promise or founds a cluster.
	forming chanMutex
	// changing is held while the leader changes Raft's configuration.
	changing chanMutex
	// replacing holds the nodes that operators have allowed to rejoin.
	replacing replacements
	// committedServers is the last Raft configuration known to be committed, or nil.
	committedServers atomic.Pointer[[]raft.Server]
	// lost explains why this node can't join if it has a member's id but no data. Otherwise it is
	// nil.
	lost atomic.Pointer[failure.Error]
	// rotating is held while the leader changes gossip or signing keys.
	rotating sync.Mutex
	// restoring is held while a backup is read and restored.
	restoring sync.Mutex
	trials    trials
	wayBack   wayBack
	// refused holds the barred nodes that have already been logged.
	refused sync.Map

	// ctx ends when the node stops; stopped is its Done channel.
	ctx     context.Context
	cancel  context.CancelFunc
	stopped <-chan struct{}
	failed  chan error
	running sync.WaitGroup
	started time.Time
	// outsiders tracks nodes outside the cluster.
	outsiders outsiders
	// comparisons tracks whether the members' states match.
	comparisons comparisons
	// resumed is set only if this process resumed from a copy of its directory.
	resumed atomic.Pointer[resumption]
	// reached counts the reachable voters while there is no leader. Otherwise it is nil.
	reached atomic.Pointer[reach]
	// leaderHTTP is the leader's API address. It is looked up after each change of leader.
	leaderHTTP atomic.Pointer[leaderAPI]
}

// Start starts a node. It returns once the node is running, which may be before it belongs to a
// cluster. See Ready.
func Start(o Options) (*Node, error) {
	n := newNode(o)
	n.clock.Doubts = n.doubts
	err := raftstore.Advise(n.open())
	if err == nil && o.Gossip != nil {
		err = n.openGossip()
	}
	if err != nil {
		n.cancel()
		return nil, errors.Join(err, n.close())
	}
	n.run()
	return n, nil
}

// newNode connects the parts of a node. It opens and starts nothing.
func newNode(o Options) *Node {
	n := &Node{libraries: []hclog.Logger{o.Log.Named("raft"), o.Log.Named("gossip")}}
	n.configure(o)
	return n
}

func (n *Node) configure(o Options) {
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
	n.options, n.log, n.metrics = o, o.Log.Named("cluster"), o.Metrics
	n.failed, n.started = make(chan error, 1), time.Now()
	n.refusals = peers.NewRefusals(n.log)
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.stopped = n.ctx.Done()
	n.clock = clock.New(o.Clock, o.MaxClockSkew)
	n.SetPolicy(o.Policy)
}

// open opens the data directory and starts Raft.
func (n *Node) open() error {
	o := n.options
	if o.Policy.Rejoin {
		if err := n.rejoin(); err != nil {
			return err
		}
	}
	var err error
	if n.identity, err = identity.Open(o.DataDir, o.ID); err != nil {
		return err
	}
	if err := o.Certificates.Bind(o.ID, o.Site); err != nil {
		return err
	}
	n.resumeStopwatches()
	if n.features, err = feature.Open(o.DataDir, o.ID, o.Version); err != nil {
		return err
	}
	if n.store, err = openStore(o, n.fail); err != nil {
		return err
	}
	n.replica = replica.New(n.clock.Steady, n.fail)
	if err := n.openHistory(); err != nil {
		return err
	}
	n.replica.Trail, n.replica.SnapshotDir, n.replica.Metrics = n.keeper, filepath.Join(o.DataDir, raftstore.SnapshotDir), n.metrics
	n.replica.Readable, n.replica.Members = n.snapshotReadable, n.noteMembers
	n.replica.Counts = &recount.Checker{Log: n.log, Pacer: n.Pacer(), Found: n.metrics.Miscounts.Inc}
	n.peers = peers.New(o.Certificates, n.refusals, n.locate, n.clock.Steady)
	n.peers.Heard, n.peers.Dial, n.peers.Identity = n.meet, o.Dial, n.identity
	if err := n.openRaft(); err != nil {
		return err
	}
	return n.openAnchor()
}

func openStore(o Options, fail func(error)) (raftstore.Store, error) {
	if o.OpenStore == nil {
		return raftstore.Open(o.DataDir, fail)
	}
	db, err := o.OpenStore()
	if err != nil {
		return raftstore.Store{}, fmt.Errorf("open Raft's store: %w; %s", err, raftstore.Remedy(err))
	}
	return raftstore.New(db, fail), nil
}

func (n *Node) openGossip() error {
	o := n.options
	err := n.openKeyring()
	if err != nil {
		return err
	}
	n.gossip, err = gossip.Start(gossip.Self{ID: o.ID, Site: o.Site, Address: o.Advertise}, *o.Gossip, n.keyring, n.libraries[1])
	return err
}

func (n *Node) openRaft() error {
	o := n.options
	log := raftnet.NewLogger(n.libraries[0])
	var err error
	if n.snapshots, err = raftstore.OpenSnapshots(o.DataDir, log, n.fail); err != nil {
		return err
	}
	if err := n.resumeFounding(); err != nil {
		return fmt.Errorf("raft in %s: %w", o.DataDir, err)
	}
	if err := n.refuseOlderData(); err != nil {
		return err
	}
	storage, err := raftstore.Prepare(n.store, n.snapshots)
	if err != nil {
		return fmt.Errorf("raft in %s: %w", o.DataDir, err)
	}
	n.logs = storage.Logs
	n.replica.StartedFrom = n.newestSnapshot().Index
	n.stream = transport.NewRaftLayer[raft.ServerAddress](o.Port, transport.RaftOptions{
		Advertise: o.Advertise, Greet: n.greet, Refused: n.refusals.AddOutgoing, Dial: o.Dial,
		Detour: func(address string) string { return n.locate(address).Address },
	})
	n.transport = raftnet.New(n.guardStream(), log, raftnet.Options{
		Repeat: o.HeartbeatTimeout / 10, Stopped: n.stopped, Logs: n.logs, To: transport.NodeAddress[raft.ServerID, raft.ServerAddress],
	})
	storage.Logs = n.transport.Logs()
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(o.ID)
	c.HeartbeatTimeout, c.ElectionTimeout = o.HeartbeatTimeout, o.ElectionTimeout
	c.LeaderLeaseTimeout = o.HeartbeatTimeout / 2
	c.CommitTimeout = max(raftnet.CommitTimeout, o.HeartbeatTimeout/50)
	c.SnapshotThreshold, c.SnapshotInterval, c.TrailingLogs = o.SnapshotThreshold, o.SnapshotInterval, o.TrailingLogs
	c.Logger = log
	c.NoLegacyTelemetry = true
	if n.raft, err = storage.NewRaft(c, n.replica, n.transport); err != nil {
		select {
		case reason := <-n.failed:
			// Raft also panics on an unwritable disk. Report that cause, because nothing is damaged
			// then.
			return reason
		default:
		}
		return fmt.Errorf("raft in %s: %w; %s", o.DataDir, err, raftstore.Remedy(err))
	}
	n.transport.Attach(n.raft)
	n.runningRaft.Store(n.raft)
	return nil
}

// nodeAt returns the id of the member at an address, or "". Connections check this id, so that no
// other node is mistaken for the member.
func (n *Node) nodeAt(address string) string {
	for _, m := range n.members() {
		if string(m.Address) == address {
			return string(m.ID)
		}
	}
	return ""
}

// run starts the node's background goroutines.
func (n *Node) run() {
	o := n.options
	n.leader = leaderwatch.New(n.ctx, n.raft, 3*(o.HeartbeatTimeout+o.ElectionTimeout), n.tellLeader)
	n.leader.Site = cmp.Or(o.Site, o.ID)
	n.connectPilot()
	n.startWriting()
	n.startReading()
	n.rpc = grpc.NewServer(grpc.Creds(transport.ServerCredentials()), grpc.MaxRecvMsgSize(peers.MaxFrame), grpc.UnaryInterceptor(n.admitCalls),
		grpc.NumStreamWorkers(callWorkers),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second, PermitWithoutStream: true}))
	clusterpb.RegisterNodeServer(n.rpc, &server{node: n})
	n.start(func() {
		if err := n.rpc.Serve(o.Port.RPC()); err != nil && n.ctx.Err() == nil {
			n.fail(fmt.Errorf("the node port failed: %w", err))
		}
	})
	n.start(func() { n.leader.Follow(n.ctx) })
	n.start(n.duties)
	n.start(n.watchContact)
	n.start(n.watchAnchor)
	n.start(n.watchProgress)
	n.start(n.watchLog)
	n.start(n.watchSpace)
	n.start(n.keepHistory)
	n.start(n.watchSigningKeys)
	n.start(n.watchRollback)
	n.start(n.watchCounts)
	n.start(func() {
		n.form(n.ctx)
		n.watchMembership()
	})
}

func (n *Node) start(f func()) {
	n.running.Add(1)
	go func() {
		defer n.running.Done()
		f()
	}()
}

// bounded limits ctx to the node's request timeout. It returns ctx itself if that has an earlier
// deadline.
func (n *Node) bounded(ctx context.Context) (context.Context, context.CancelFunc) {
	if end, ends := ctx.Deadline(); ends && time.Until(end) <= n.options.RequestTimeout {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, n.options.RequestTimeout)
}

// Ready returns an *Error that says why the node can't serve now, or nil.
func (n *Node) Ready() error {
	switch unfit := n.unfit(); {
	case n.stopping.Load():
		return failure.Errorf(failure.ShuttingDown, "Node %s is about to stop.", n.options.ID)
	case unfit != nil:
		return unfit
	case !n.formed():
		return failure.Errorf(failure.NotReady, "Node %s does not belong to a cluster yet.", n.options.ID)
	case n.View().ClusterID() == "":
		return failure.Errorf(failure.NotReady, "The cluster is not initialised yet.")
	case n.leader.Address() == "":
		return n.leaderless()
	}
	return n.behind()
}

// unfit returns an error if this node must not serve, because its data is lost or differs from the
// cluster's.
func (n *Node) unfit() *failure.Error { return cmp.Or(n.lostData(), n.comparisons.fault.Load()) }

// lostData returns an error if this node has a current or former member's id but no data.
func (n *Node) lostData() *failure.Error {
	if lost := n.lost.Load(); lost != nil && !n.formed() {
		return lost
	}
	return nil
}

// DryRun returns the outcome that a command would have now, without changing anything (rule K7).
// Errors are *Error.
func (n *Node) DryRun(ctx context.Context, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	view, _, err := n.Read(ctx, Read{})
	if err != nil {
		return nil, err
	}
	if err := n.checkCommand(c); err != nil {
		return nil, err
	}
	if err := n.gate().refuseEncoded(c); err != nil {
		return nil, err
	}
	return n.dryRun(view, c)
}

// ID returns the node's id.
func (n *Node) ID() string { return n.options.ID }

// SetMaxClockSkew changes how far this node's clock may differ from the others (rule D3). It is
// safe for concurrent use.
func (n *Node) SetMaxClockSkew(most time.Duration) { n.clock.SetLimit(most) }
