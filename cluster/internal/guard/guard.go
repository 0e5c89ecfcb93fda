// Package guard decides who may take part in the cluster. It keeps out removed members and other clusters (guard.go,
// probe.go), and keeps this node from voting or serving if its own data is lost, outdated (progress.go) or different
// (divergence.go).
//
// A node can be outside the cluster in these ways:
//
//	removed     it was taken out normally, as by `licet cluster remove`
//	dropped     a recovery took it out; it is "left behind" while it has its old data
//	former      it was either removed or dropped
//	superseded  it has learnt that the cluster continues without it, and so it stops ("retires")
//	foreign     it has another cluster id
package guard

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/transport"
)

// Guard is the part of a node that checks each connection, call and probe reply. It is safe for concurrent use.
type Guard struct {
	core    *core.Core
	upgrade *upgrade.Upgrade

	Progress Progress
	// committedServers is the last Raft configuration known to be committed, or nil.
	committedServers atomic.Pointer[[]raft.Server]
	// dataLoss explains why this node can't join if it has a member's id but no data. Otherwise it is nil.
	dataLoss atomic.Pointer[failure.Error]
	// loggedRejections holds the excluded nodes that have already been logged.
	loggedRejections sync.Map
	Outsiders        Outsiders
	comparisons      comparisons
	// resumption is set only if this process runs on a copied data directory that has taken the original's place.
	resumption atomic.Pointer[Resumption]
}

// New returns a Guard that has heard from no other node yet.
func New(core *core.Core, upgrade *upgrade.Upgrade) *Guard {
	return &Guard{core: core, upgrade: upgrade}
}

// CheckCanServe returns an error if this node must not serve, because its data is lost, differs from the cluster's, or
// has the rules of an older release.
func (g *Guard) CheckCanServe() *failure.Error { return g.CheckCanServeView(g.core.View()) }

// CheckCanServeView is CheckCanServe for a view that need not be the current one.
func (g *Guard) CheckCanServeView(v *fsm.View) *failure.Error {
	return cmp.Or(g.DataLossError(), g.comparisons.fault.Load(), g.upgrade.CheckServes(v))
}

// DataLossError returns an error if this node has a current or former member's id but no data.
func (g *Guard) DataLossError() *failure.Error {
	if lost := g.dataLoss.Load(); lost != nil && !g.core.HasClusterData() {
		return lost
	}
	return nil
}

// RecordDataLoss records that this node has a member's id but not its data. Until it has joined, requests fail with
// this error and the given advice.
func (g *Guard) RecordDataLoss(fault *failure.Error, advice string) *failure.Error {
	notReady := failure.Errorf(failure.NotReady, "%s", fault.Detail)
	notReady.Advice = advice + ": `licet cluster replace " + g.core.Options.ID + "`."
	g.dataLoss.Store(notReady)
	return notReady
}

// RecordQuorumLoss is like RecordDataLoss, for a cluster that can't add this node again until it is recovered.
func (g *Guard) RecordQuorumLoss(detail string) {
	g.dataLoss.Store(failure.LostQuorum(failure.NotReady, "Node "+g.core.Options.ID+" has lost its data. "+detail))
}

// ClearDataLoss undoes RecordDataLoss, once the cluster has added this node.
func (g *Guard) ClearDataLoss() { g.dataLoss.Store(nil) }

// CheckCallerIsMember refuses callers that are not members. A certificate is not enough to get keys,
// because a removed node still has one.
func (g *Guard) CheckCallerIsMember(ctx context.Context) *failure.Error {
	caller, ok := transport.CallerNodeID(ctx)
	if _, isMember := g.core.FindMember(caller); !ok || !isMember {
		return failure.Errorf(failure.MemberRefused, "Node %s is not a member of the cluster, according to node %s.",
			caller, g.core.Options.ID)
	}
	return nil
}

// guardedStream is a Raft stream layer that drops connections from unwanted nodes. For example, two
// members removed by a recovery could restart and elect a leader, and Raft would follow it.
type guardedStream struct {
	*transport.RaftLayer[raft.ServerAddress]
	accepts func(net.Conn) bool
	// isForeign reports whether a node of another cluster answers at a member's address.
	isForeign func(node string) bool
}

func (s guardedStream) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	node, _, _ := strings.Cut(string(address), "@") // the address has the form ID@HOST:PORT
	if s.isForeign(node) {
		return nil, fmt.Errorf("node %s belongs to another cluster", node)
	}
	return s.RaftLayer.Dial(address, timeout)
}

func (s guardedStream) Accept() (net.Conn, error) {
	for {
		conn, err := s.RaftLayer.Accept()
		if err != nil || s.accepts(conn) {
			return conn, err
		}
		_ = conn.Close() // nothing was sent on it
	}
}

// FilteredRaftLayer returns the node's Raft connections, without the unwanted ones.
func (g *Guard) FilteredRaftLayer() raft.StreamLayer {
	return guardedStream{g.core.RaftLayer, g.acceptsRaftFrom, g.Outsiders.isForeign}
}

// identifyPeer returns the node id from the peer's verified certificate, and its greeting, the TLS server name.
func identifyPeer(conn net.Conn) (id, greeting string) {
	secure, ok := conn.(interface{ ConnectionState() tls.ConnectionState })
	if !ok {
		return "", ""
	}
	state := secure.ConnectionState()
	if len(state.PeerCertificates) == 0 {
		return "", ""
	}
	holder, err := transport.IdentityOf(state.PeerCertificates[0])
	if err != nil {
		return "", ""
	}
	return holder.Name, state.ServerName
}

// RecordMembers saves a committed configuration, and disconnects the members that it removes. A removed node still
// has a valid certificate, so it must be excluded by id. Unknown ids are not excluded, because a lagging node may
// not know its leader yet. A node that skips the removal by installing a snapshot doesn't learn of it.
func (g *Guard) RecordMembers(index uint64, servers []raft.Server) {
	g.committedServers.Store(&servers)
	removed, err := g.core.Identity.SaveMembers(index, core.IDs(servers))
	if err != nil {
		g.core.FailAfterWriteError(err)
	}
	if len(removed) > 0 {
		g.core.RaftLayer.Disconnect(g.core.Identity.IsFormerMember)
	}
}

// logRejection logs why an excluded node is refused, once per node.
func (g *Guard) logRejection(node string) {
	if _, logged := g.loggedRejections.LoadOrStore(node, true); logged {
		return
	}
	if g.core.Identity.WasDroppedByRecovery(node) {
		g.core.Log.Error("a member that was dropped by a recovery is running again; "+
			"wipe its data directory, start it and run `licet cluster replace`", "node", node)
		return
	}
	g.core.Log.Warn("ignoring a node that was removed from the cluster or replaced; "+
		"if it does not stop by itself, its certificate may have been stolen", "node", node)
}

// AuthoriseCall is a gRPC interceptor that refuses excluded nodes. They may still call Probe and Join, so that they
// learn that they were removed, and HandOverSeats, so that their seats are freed. It also refuses most calls from
// nodes of other clusters.
func (g *Guard) AuthoriseCall(
	ctx context.Context, request any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler,
) (any, error) {
	caller, _ := transport.CallerNodeID(ctx)
	method := info.FullMethod
	openToAll := method == clusterpb.Node_Probe_FullMethodName || method == clusterpb.Node_Join_FullMethodName
	openToExcluded := openToAll || method == clusterpb.Node_HandOverSeats_FullMethodName
	if !openToExcluded && g.core.Identity.IsFormerMember(caller) {
		g.logRejection(caller)
		return nil, status.Errorf(codes.PermissionDenied,
			"node %s is no longer a member, according to node %s; to rejoin, wipe its data directory, start it and "+
				"run `licet cluster replace %s`", caller, g.core.Options.ID, caller)
	}
	ownCluster := g.core.Identity.ClusterID()
	callerCluster := metadata.ValueFromIncomingContext(ctx, peers.ClusterHeader)
	// Promise is called while a cluster is being created, before the nodes are its members.
	membersOnly := !openToAll && method != clusterpb.Node_Promise_FullMethodName
	if membersOnly && len(callerCluster) > 0 && identity.IsOtherCluster(ownCluster, callerCluster[0]) {
		return nil, status.Errorf(codes.PermissionDenied,
			"node %s belongs to cluster %s, but node %s belongs to cluster %s",
			caller, callerCluster[0], g.core.Options.ID, ownCluster)
	}
	return handle(ctx, request)
}

// A node with an empty disk knows only the peers in its configuration, and those may be empty too.
// A node that a recovery left behind knows only the former members. Neither can find the cluster,
// so the cluster probes them every second. They probe back, and decide from the reply what to do. A "caller" is a
// node that has probed this one, and waits to be probed in return.

// maxCallers limits how many nodes can wait to be called back.
const maxCallers = 32

// Outsiders tracks the nodes from outside this node's cluster. It is safe for concurrent use.
type Outsiders struct {
	mu sync.Mutex
	// callers maps the id of each node to call back to its address, which is empty if it is not known.
	callers map[string]string
	// foreign holds the ids of members whose address is now used by a node of another cluster.
	foreign sync.Map
}

// Add remembers a node to call back, unless too many are waiting.
func (o *Outsiders) Add(node, address string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.callers == nil {
		o.callers = map[string]string{}
	}
	oldAddress, isKnown := o.callers[node]
	hasRoom := isKnown || len(o.callers) < maxCallers
	wouldLoseAddress := address == "" && oldAddress != ""
	if hasRoom && !wouldLoseAddress {
		o.callers[node] = address
	}
}

// ForgetCaller removes a caller that needs no more calls.
func (o *Outsiders) ForgetCaller(node string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.callers, node)
}

// CallerIDs returns the ids of the callers, sorted.
func (o *Outsiders) CallerIDs() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Keys(o.callers))
}

// CallerAddresses returns the addresses that the callers sent.
func (o *Outsiders) CallerAddresses() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Values(o.callers)), func(a string) bool { return a == "" })
}

func (o *Outsiders) isForeign(node string) bool {
	_, found := o.foreign.Load(node)
	return found
}

// recordCaller remembers the sender of a probe if this node may belong to the sender's cluster: this node has no
// cluster yet, or has a different one, or has missed a recovery.
func (g *Guard) recordCaller(caller string, request *clusterpb.ProbeRequest) {
	ownCluster := g.core.Identity.ClusterID()
	if request.Cluster == "" && request.AppliedIndex == 0 {
		return // the caller is empty
	}
	outsideCallersCluster := ownCluster == "" || identity.IsOtherCluster(ownCluster, request.Cluster)
	if outsideCallersCluster || request.RecoveredMs > g.core.Identity.Recovery().AtMs {
		g.Outsiders.Add(caller, request.Address)
	}
}

// ProbeOutsiders probes the known addresses that belong to no member. Each reply is passed to HandleProbeReply.
func (g *Guard) ProbeOutsiders() {
	addresses := slices.DeleteFunc(g.KnownAddresses(), func(a string) bool { return g.core.ResolvePeer(a).ID != "" })
	// A caller may use a member's address, so always call it back.
	addresses = append(addresses, g.TakeCallerAddresses()...)
	_ = maps.Collect(g.core.Peers.Replies(g.core.Ctx, peers.AnyNodeAt, addresses, g.core.NewProbeRequest()))
}

// TakeCallerAddresses returns the callers' addresses and forgets them. That is safe, because a cluster
// keeps calling as long as it needs to.
func (g *Guard) TakeCallerAddresses() []string {
	addresses := g.Outsiders.CallerAddresses()
	for _, node := range g.Outsiders.CallerIDs() {
		g.Outsiders.ForgetCaller(node)
	}
	return addresses
}

// KnownAddresses returns all known node addresses: from the configuration, from gossip, from callers, and of
// members that a recovery left behind.
func (g *Guard) KnownAddresses() []string {
	list := slices.Concat(g.core.Options.Peers, g.Outsiders.CallerAddresses(), g.core.Identity.DroppedAddresses())
	if g.core.Gossip != nil {
		list = append(list, g.core.Gossip.NodeAddresses()...)
	}
	return g.core.WithoutOwnAddress(list)
}

// reconcileRecoveries compares this node's last recovery with the one in a probe reply. If the cluster was recovered
// without this node, it returns an error and marks the data directory, so that the node can't start again.
func (g *Guard) reconcileRecoveries(reply *clusterpb.ProbeReply) error {
	ownRecovery := g.core.Identity.Recovery()
	theirRecovery := identity.RecoveryFromProto(reply.Recovery)
	switch {
	case theirRecovery.AtMs < ownRecovery.AtMs && reply.CallerWasRemoved() && reply.IsLeader():
		// This node was recovered although the cluster had removed it and still has a leader.
		reason := fmt.Errorf("node %s was recovered after it had been removed from the cluster, "+
			"according to leader %s; to rejoin, %s: %w",
			g.core.Options.ID, reply.Node, g.core.RejoinAdvice(), identity.ErrNotMember)
		return g.core.Identity.MarkSuperseded(reason)
	case theirRecovery.AtMs <= ownRecovery.AtMs:
		// This node has missed no recovery.
		return nil
	case g.core.Identity.WasRemoved(reply.Node):
		// A removed member's certificate must not be enough to stop the cluster.
		return nil
	case reply.CallerIsMember() && reply.CallerAdmission == g.core.Identity.Admission():
		// This node is a member, but its data directory is from a release that didn't record a recovery at a join.
		return g.core.Identity.AdoptRecovery(theirRecovery)
	}
	reason := fmt.Errorf("node %s was left behind: the cluster was recovered without it, "+
		"according to node %s, so seats could be granted twice. Keep a copy of its data, which may contain writes "+
		"that the cluster lacks. Then %s: %w",
		g.core.Options.ID, reply.Node, g.core.RejoinAdvice(), identity.ErrNotMember)
	return g.core.Identity.MarkSuperseded(reason)
}
