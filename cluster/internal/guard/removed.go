package guard

import (
	"context"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/transport"
)

// RecordMembers saves a committed configuration, and disconnects the members that it removes. A removed node still
// has a valid certificate, so it must be excluded by id. Unknown ids are not excluded, because a lagging node may
// not know its leader yet. A node that skips the removal by installing a snapshot doesn't learn of it.
func (g *Guard) RecordMembers(index uint64, servers []raft.Server) {
	g.committedServers.Store(&servers)
	members := make([]string, len(servers))
	for i, m := range servers {
		members[i] = string(m.ID)
	}
	removed, err := g.core.Identity.SaveMembers(index, members)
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
	ownCluster, _ := g.core.Identity.Cluster()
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
