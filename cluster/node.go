package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/archive"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/feature"
	"github.com/licet/licet/cluster/internal/gossip"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/joining"
	"github.com/licet/licet/cluster/internal/keys"
	"github.com/licet/licet/cluster/internal/leaderwatch"
	"github.com/licet/licet/cluster/internal/members"
	"github.com/licet/licet/cluster/internal/partitiongrace"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/raftnet"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/reader"
	"github.com/licet/licet/cluster/internal/recount"
	"github.com/licet/licet/cluster/internal/replica"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/cluster/internal/standby"
	"github.com/licet/licet/cluster/internal/term"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/cluster/internal/watch"
	"github.com/licet/licet/cluster/internal/writer"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/transport"
)

// rpcWorkers is the number of permanent goroutines that serve other nodes' calls, so that each call needn't grow a
// new stack. If all are busy, a call still gets its own goroutine.
const rpcWorkers = 4

// Node is a running node. It connects its parts, which do the work, and starts them in order. Its methods are safe for
// concurrent use.
type Node struct {
	core       *core.Core               // what all parts share: options, Raft, the state and connections
	upgrade    *upgrade.Upgrade         // holds back commands that older members can't read
	timekeeper *timekeeper.Timekeeper   // keeps the cluster's time
	guard      *guard.Guard             // keeps out removed members, other clusters and outdated data
	rights     *rights.Checker          // checks a caller's rights on the leader
	reader     *reader.Reader           // serves reads
	grace      *partitiongrace.Extender // extends leases during a network partition
	writer     *writer.Writer           // commits writes, or forwards them to the leader
	standby    *standby.Keeper          // holds seats to grant during a network partition
	keys       *keys.Keys               // uses and rotates the signing and gossip keys
	members    *members.Manager         // adds and removes members
	joining    *joining.Joiner          // creates or joins a cluster
	archive    *archive.Archive         // keeps the audit trail, and writes and restores backups
	term       *term.Leader             // does the leader's work while this node leads
	watch      *watch.Watcher           // checks this node's membership, and which nodes it reaches

	// raftLog and gossipLog are the loggers of the two libraries. Stop silences them.
	raftLog, gossipLog hclog.Logger
	rpc                *grpc.Server
	running            sync.WaitGroup
}

// Start starts a node. It returns once the node is running, which may be before it belongs to a cluster. See Ready.
func Start(o Options) (*Node, error) {
	n := newNode(o)
	err := raftstore.WithAdvice(n.open())
	if err == nil && o.Gossip != nil {
		err = n.openGossip()
	}
	if err != nil {
		n.core.Cancel()
		return nil, errors.Join(err, n.close())
	}
	n.run()
	return n, nil
}

// newNode connects the parts of a node. It opens and starts nothing.
func newNode(o Options) *Node {
	n := &Node{raftLog: o.Log.Named("raft"), gossipLog: o.Log.Named("gossip")}
	n.core = core.New(o)
	n.upgrade = upgrade.New(n.core)
	n.timekeeper = timekeeper.New(n.core, n.upgrade)
	n.core.Clock.ShouldHoldJump = n.timekeeper.ShouldHoldJump
	n.guard = guard.New(n.core, n.upgrade)
	n.rights = rights.New(n.core, n.timekeeper)
	n.reader = reader.New(n.core, n.guard)
	n.grace = partitiongrace.New(n.core, n.timekeeper, n.guard)
	n.writer = writer.New(n.core, n.upgrade, n.timekeeper, n.guard, n.rights, n.grace)
	n.standby = standby.New(n.core, n.timekeeper, n.grace, n.writer)
	n.keys = keys.New(n.core, n.upgrade, n.guard, n.rights, n.writer)
	n.members = members.New(n.core, n.guard, n.rights, n.keys)
	n.joining = joining.New(n.core, n.guard)
	n.archive = archive.New(n.core, n.upgrade, n.timekeeper, n.writer, n.keys, n.grace)
	n.term = term.New(n.core, n.upgrade, n.timekeeper, n.grace, n.writer, n.keys, n.members)
	n.watch = watch.New(n.core, n.guard, n.members, n.joining)
	return n
}

// open opens the data directory and starts Raft.
func (n *Node) open() error {
	o := n.core.Options
	if o.Policy.Rejoin {
		// This does nothing unless the data directory is a copy, or that of a former member.
		if err := n.joining.Rejoin(); err != nil {
			return err
		}
	}
	var err error
	if n.core.Identity, err = identity.Open(o.DataDir, o.ID); err != nil {
		return err
	}
	if err := o.Certificates.Bind(o.ID, o.Site); err != nil {
		return err
	}
	n.timekeeper.ResumeStopwatches()
	if n.upgrade.Features, err = feature.Open(o.DataDir, o.ID, o.Version); err != nil {
		return err
	}
	if n.core.Store, err = core.OpenStore(o, n.core.Fail); err != nil {
		return err
	}
	if err := n.openReplica(); err != nil {
		return err
	}
	n.core.Peers = peers.New(o.Certificates, n.core.Refusals, n.core.ResolvePeer, n.core.Clock.Steady)
	n.core.Peers.OnProbe = n.watch.HandleProbe
	n.core.Peers.Dial = o.Dial
	n.core.Peers.HeartbeatTimeout = o.HeartbeatTimeout
	n.core.Peers.Identity = n.core.Identity
	if err := n.openRaft(); err != nil {
		return err
	}
	return n.grace.Open()
}

// openReplica creates the replica, which applies Raft's log to the state machine, and opens its audit trail.
func (n *Node) openReplica() error {
	n.core.Replica = replica.New(n.core.Clock.Steady, n.core.Fail)
	if err := n.archive.OpenTrail(); err != nil {
		return err
	}
	r := n.core.Replica
	r.Work = &n.core.Meter.Applying
	r.Trail = n.archive.Trail
	r.SnapshotDir = filepath.Join(n.core.Options.DataDir, raftstore.SnapshotDir)
	r.Metrics = n.core.Metrics
	r.CheckSnapshotFormat = n.upgrade.CheckSnapshotFormat
	r.OnConfiguration = n.guard.RecordMembers
	r.OnApplied = n.writer.AnswerForwarded
	r.CountChecker = &recount.Checker{Log: n.core.Log, Pacer: n.core.Pacer(), OnMiscount: n.core.Metrics.Miscounts.Inc}
	return nil
}

func (n *Node) openGossip() error {
	o := n.core.Options
	err := n.keys.OpenKeyring()
	if err != nil {
		return err
	}
	self := gossip.Self{ID: o.ID, Site: o.Site, Address: o.Advertise}
	n.core.Gossip, err = gossip.Start(self, *o.Gossip, n.keys.Keyring, n.gossipLog)
	return err
}

func (n *Node) openRaft() error {
	o := n.core.Options
	log := raftnet.NewLogger(n.raftLog)
	var err error
	if n.core.Snapshots, err = raftstore.OpenSnapshots(o.DataDir, log, n.core.Fail); err != nil {
		return err
	}
	if err := n.joining.ResetInterruptedBootstrap(); err != nil {
		return fmt.Errorf("raft in %s: %w", o.DataDir, err)
	}
	if err := n.guard.CheckDataIsCurrent(); err != nil {
		return err
	}
	storage, err := raftstore.Prepare(n.core.Store, n.core.Snapshots, n.core.Links.AnyoneBehind)
	if err != nil {
		return fmt.Errorf("raft in %s: %w", o.DataDir, err)
	}
	n.core.Logs = storage.Logs
	n.core.Replica.StartSnapshotIndex = n.core.NewestSnapshot().Index
	n.createRaftTransport(log)
	// The transport wraps the log, so that a new entry wakes up replication to idle followers.
	storage.Logs = n.core.Meter.TimeWrites(n.core.Transport.Logs())
	storage.Votes = n.core.Meter.TimeVotes(storage.Votes, n.core.Transport.RecordOwnVote)
	config := newRaftConfig(o, log)
	r, err := storage.NewRaft(config, n.core.Replica, n.core.Transport)
	if err != nil {
		select {
		case reason := <-n.core.FatalError:
			// The store has reported a cause, such as an unwritable disk. Return that cause, because Raft's own error
			// would wrongly suggest that the data is damaged.
			return reason
		default:
		}
		return fmt.Errorf("raft in %s: %w; %s", o.DataDir, err, raftstore.AdviceFor(err))
	}
	n.core.Raft = r.Raft
	n.core.Transport.Attach(r)
	n.core.RunningRaft.Store(n.core.Raft)
	return nil
}

func (n *Node) createRaftTransport(log hclog.Logger) {
	o := n.core.Options
	n.core.RaftLayer = transport.NewRaftLayer[raft.ServerAddress](o.Port, transport.RaftOptions{
		Advertise:          o.Advertise,
		AddressAndGreeting: n.guard.AddressAndGreeting,
		OnRefused:          n.core.Refusals.LogOutgoing,
		Dial:               o.Dial,
		ResolveAddress:     func(address string) string { return n.core.ResolvePeer(address).Address },
	})
	n.core.Transport = raftnet.New(n.core.Links.Observe(n.guard.FilteredRaftLayer()), log, raftnet.Options{
		HeartbeatTimeout: o.HeartbeatTimeout,
		ElectionTimeout:  o.ElectionTimeout,
		LastWrite:        n.core.Meter.LastWrite,
		Stopped:          n.core.Stopped,
		Logs:             n.core.Logs,
		IsSelf:           n.core.IsSelf,
		MayCommit:        func() bool { return n.core.View().HasRule(rules.FollowersConfirmWrites) },
		DialAddress:      transport.NodeAddress[raft.ServerID, raft.ServerAddress],
	})
}

func newRaftConfig(o Options, log hclog.Logger) *raft.Config {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(o.ID)
	config.HeartbeatTimeout = o.HeartbeatTimeout
	config.ElectionTimeout = o.ElectionTimeout
	// Reads don't rely on the lease, so it is as long as Raft allows.
	config.LeaderLeaseTimeout = o.HeartbeatTimeout
	// This is how often an idle leader sends its commit index. It grows with a long heartbeat timeout.
	config.CommitTimeout = max(raftnet.CommitTimeout, o.HeartbeatTimeout/100)
	config.SnapshotThreshold = o.SnapshotThreshold
	config.SnapshotInterval = o.SnapshotInterval
	config.TrailingLogs = o.TrailingLogs
	config.Logger = log
	config.NoLegacyTelemetry = true
	return config
}

// run starts the node's background goroutines.
func (n *Node) run() {
	o := n.core.Options
	n.core.Leader = leaderwatch.New(n.core.Ctx, n.core.Raft, n.core.LogLeaderChange)
	n.core.Leader.Site = cmp.Or(o.Site, o.ID)
	n.core.Leader.Links = n.core.Links
	n.members.CreatePilot()
	n.members.InventoryOf = n.archive.InventoryOf
	n.members.ProbeSelf = (&server{node: n}).Probe
	n.writer.Start()
	n.reader.Start()
	n.startRPCServer()
	n.core.Transport.ElectIfAlone(o.ID)
	n.running.Go(func() { n.core.Leader.Run(n.core.Ctx) })
	n.running.Go(func() { n.core.Transport.PrepareElections(o.ID) })
	n.running.Go(n.term.Run)
	n.running.Go(func() { n.members.Pilot.WatchProgress(n.core.Ctx) })
	n.running.Go(n.timekeeper.TrackLeaderContact)
	n.running.Go(n.grace.SavePeriodically)
	n.running.Go(n.standby.Run)
	n.running.Go(n.guard.SaveProgressPeriodically)
	n.running.Go(n.reader.TrackCatchUp)
	n.running.Go(n.members.WatchDiskSpace)
	n.running.Go(n.archive.MaintainTrail)
	n.running.Go(n.archive.FetchHistory)
	n.running.Go(n.keys.DeleteObsoleteKeysPeriodically)
	n.running.Go(n.upgrade.Watch)
	n.running.Go(n.watchCounts)
	n.running.Go(n.watch.ExpireEndpoints)
	n.running.Go(n.watch.WatchLinks)
	n.running.Go(n.watch.TryConnections)
	n.running.Go(func() { n.core.Meter.WatchProcessor(n.core.Ctx) })
	n.running.Go(func() {
		n.joining.JoinOrCreate(n.core.Ctx)
		n.watch.WatchMembership()
	})
}

func (n *Node) startRPCServer() {
	n.rpc = grpc.NewServer(
		grpc.Creds(transport.ServerCredentials()),
		grpc.MaxRecvMsgSize(peers.MaxMessageBytes),
		grpc.UnaryInterceptor(n.guard.AuthoriseCall),
		grpc.StaticConnWindowSize(peers.MaxMessageBytes),
		grpc.StaticStreamWindowSize(peers.MaxMessageBytes),
		grpc.NumStreamWorkers(rpcWorkers),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{
			MinTime:             5 * time.Second,
			PermitWithoutStream: true,
		}))
	clusterpb.RegisterNodeServer(n.rpc, &server{node: n})
	n.running.Go(func() {
		if err := n.rpc.Serve(n.core.Options.Port.RPCListener()); err != nil && n.core.Ctx.Err() == nil {
			n.core.Fail(fmt.Errorf("the node port failed: %w", err))
		}
	})
}

// Endpoints returns the URLs of the members' APIs, and a digest that changes with them.
func (n *Node) Endpoints() (urls []string, digest string) { return n.watch.Endpoints() }

// Ready is like CanServe, but a node that is meant to vote must also be a voter. Operators and orchestrators stop the
// next node once this one is ready, and the quorum then needs its vote.
func (n *Node) Ready() error {
	if err := n.CanServe(); err != nil {
		return err
	}
	if n.core.Options.Nonvoter || n.core.IsVoter() {
		return nil
	}

	fault := failure.Errorf(failure.NotReady, "Node %s serves requests, but is not a voter yet.", n.core.Options.ID)
	fault.Advice = "Stop no other node yet. The leader promotes a node that has been healthy for " +
		"autopilot.stabilisation, and `licet cluster members` shows its health."
	return fault
}

// CanServe returns an *Error that says why the node can't serve now, or nil.
func (n *Node) CanServe() error {
	switch fault := cmp.Or(n.guard.CheckCanServe(), n.core.CheckNotTooSlow()); {
	case n.core.Stopping.Load():
		return failure.Errorf(failure.ShuttingDown, "Node %s is shutting down.", n.core.Options.ID)
	case fault != nil:
		return fault
	case !n.core.HasClusterData():
		return failure.Errorf(failure.NotReady, "Node %s does not belong to a cluster yet.", n.core.Options.ID)
	case n.core.Leader.Address() == "" || n.core.Leader.UnreachableFor() > 0:
		return n.watch.NoLeaderError()
	case n.core.View().ClusterID() == "":
		return failure.Errorf(failure.NotReady, "Node %s has not loaded the cluster's data yet.", n.core.Options.ID)
	}
	return n.reader.CheckCaughtUp()
}

// DryRun returns the outcome that a command would have now, without changing anything (rule K7). Errors are *Error.
func (n *Node) DryRun(ctx context.Context, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	view, _, err := n.Read(ctx, Consistency{})
	if err != nil {
		return nil, err
	}
	return n.writer.DryRun(view, c)
}

// watchCounts regularly checks that the counters in this node's state match its stored data, once the node has caught
// up (rule D6).
func (n *Node) watchCounts() {
	n.core.Replica.CountChecker.Watch(n.core.Ctx, func() *fsm.View {
		if n.CanServe() != nil {
			return nil // nothing to check yet
		}
		return n.core.View()
	})
}

const stopTimeout = 10 * time.Second

// Failed returns a channel that receives the node's first fatal error. The owner should then call Stop and exit.
func (n *Node) Failed() <-chan error { return n.core.FatalError }

// Stop stops the node. A leader first hands over leadership, and a node that has left the cluster hands over its
// leases. Stop returns within stopTimeout, or sooner if ctx ends.
func (n *Node) Stop(ctx context.Context) error {
	if ctx.Err() == nil {
		// Releasing the standby seats means waiting for the cluster, so do it only if the caller has time.
		n.standby.Close()
	}
	if n.core.Stopping.Swap(true) { // it was already stopping
		<-n.core.Stopped
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	n.HandOver(ctx)
	n.grace.HandOverSeats(ctx)

	// Raft and gossip would log an error for each connection that the stop closes.
	n.raftLog.SetLevel(hclog.Off)
	n.gossipLog.SetLevel(hclog.Off)
	done := make(chan error, 1)
	go func() { done <- n.close() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("node %s did not stop in time: %w", n.core.Options.ID, ctx.Err())
	}
}

// HandOver transfers leadership if this node leads and there is another voter. The node keeps running and forwards its
// requests. HandOver waits at most half of stopTimeout, because Raft never answers if its disk hangs. It is safe for
// concurrent use.
func (n *Node) HandOver(ctx context.Context) {
	hasOtherVoters := slices.ContainsFunc(n.core.OtherMembers(), func(m raft.Server) bool {
		return m.Suffrage == raft.Voter
	})
	if n.core.Raft.State() != raft.Leader || !hasOtherVoters || n.core.HasFailed.Load() || ctx.Err() != nil {
		return
	}
	done := make(chan *Error, 1)
	actor := members.NodeActor(n.core.Options.ID)
	go func() { done <- n.members.TransferAsLeader("", actor, "it is shutting down") }()
	reason := context.DeadlineExceeded
	select {
	case err := <-done:
		if err == nil {
			return
		}
		reason = err
	case <-time.After(stopTimeout / 2):
	case <-ctx.Done():
	}
	n.core.Log.Warn("stopping without transferring leadership", "reason", reason)
}

// close releases everything that open and run acquired, in reverse order. After a failed start, some parts are nil.
func (n *Node) close() error {
	n.core.Cancel()
	var errs []error
	if n.rpc != nil {
		n.rpc.Stop()
	}
	defer n.writer.Stop()
	defer n.reader.Stop()
	if n.core.Raft != nil {
		stopped := n.core.Raft.Shutdown()
		// Raft would wait for a slow transfer to end.
		errs = append(errs, n.core.Transport.Close(), stopped.Error())
		n.core.Replica.Stop()
	}
	if n.archive.Trail != nil {
		// Raft has stopped, so no more audit entries will arrive.
		errs = append(errs, n.archive.Trail.Close())
	}
	if n.core.Transport.NetworkTransport != nil {
		errs = append(errs, n.core.Transport.Close())
	}
	errs = append(errs, n.core.Options.Port.Close())
	n.running.Wait()
	if n.core.Gossip != nil {
		errs = append(errs, n.core.Gossip.Stop())
	}
	if n.core.Peers != nil {
		errs = append(errs, n.core.Peers.Close())
	}
	errs = append(errs, n.core.Store.Close())
	if n.core.Identity != nil {
		errs = append(errs, n.core.Identity.Close())
	}
	return errors.Join(errs...)
}

// PutSecrets sends new secrets to one member, as `licet cluster revoke-node` does after a node was stolen. It needs
// a node's certificate, but no running node. The errors call the member "it", because the caller adds its name.
func PutSecrets(
	ctx context.Context, certificates *transport.Certificates, id, address string, secrets *clusterpb.PutSecretsRequest,
) (*clusterpb.PutSecretsReply, error) {
	locate := func(string) peers.Peer { return peers.Peer{Address: address, ID: id} }
	pool := peers.New(certificates, peers.NewRefusals(hclog.NewNullLogger()), locate, time.Now)
	defer func() { _ = pool.Close() }() // the call has finished by then
	member, err := pool.ClientAt(address)
	if err != nil {
		return nil, err
	}
	reply, err := member.PutSecrets(ctx, secrets)
	message := status.Convert(err).Message()
	dialFailed := strings.Contains(message, "while dial") // part of the error text of gRPC
	switch {
	case status.Code(err) == codes.DeadlineExceeded, dialFailed:
		return nil, errors.New("it is unreachable")
	case err != nil:
		return nil, errors.New(message)
	}
	return reply, nil
}
