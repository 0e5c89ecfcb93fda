package cluster

import (
	"context"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/partitiongrace"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/transport"
)

// server handles the RPCs from other nodes, and passes each to the responsible component. The node port
// accepts only callers with a node certificate.
type server struct {
	clusterpb.UnimplementedNodeServer
	node *Node
}

// A request that is forwarded to the leader says on whose behalf it is made. Old versions send only a name (Actor), and
// newer ones a principal with its rights. noLegacyActor is for the kinds of request that have no field Actor.
const noLegacyActor = ""

// Probe implements clusterpb.NodeServer. The reply is this node's status, collected from its components.
func (s *server) Probe(ctx context.Context, request *clusterpb.ProbeRequest) (*clusterpb.ProbeReply, error) {
	n := s.node
	view := n.core.View()
	cluster, _ := n.core.Identity.Cluster()
	reply := &clusterpb.ProbeReply{
		Node:          n.core.Options.ID,
		Site:          n.core.Options.Site,
		Address:       n.core.Options.Advertise,
		HttpAddress:   n.core.Options.HTTPAdvertise,
		Cluster:       cluster,
		Formed:        n.core.HasClusterData(),
		Expect:        uint32(n.core.Options.ExpectedNodes), //nolint:gosec // G115: the configuration bounds it
		WallMs:        n.core.Clock.Wall().UnixMilli(),
		ContactMs:     -1, // no contact with a leader, unless DescribeTime finds one
		LastTerm:      n.core.Raft.CurrentTerm(),
		LastIndex:     n.core.Raft.LastIndex(),
		AppliedIndex:  view.Index(),
		Digest:        view.Digest().String(),
		LeaderAddress: n.core.Leader.Address(),
		Keyring:       n.keys.KeyringState(),
		SigningKeys:   n.core.Identity.SigningKeys().IDs(),
		Admission:     n.core.Identity.Admission(),
	}
	n.upgrade.Features.Announcement(reply.Node).AddTo(reply, request)
	n.timekeeper.DescribeTime(reply, view, request.BeforeTerm)
	n.guard.DescribeMembership(ctx, request, reply, view)
	reply.Nonvoter = n.core.Options.Nonvoter
	reply.PreferredSites = n.core.Policy.Load().PreferredSites
	reply.CertificateEndsMs = n.core.CertificateExpiryMs()
	reply.Miscounted = n.core.Replica.CountChecker.WrongCounts(view)
	reply.QuorumLost = n.watch.QuorumLossMessage()
	// Links is the table of connections between members, with a row for each. A node leaves it out if its data differs
	// from the cluster's, which DescribeMembership has just checked.
	if !reply.Differs {
		reply.Links = n.core.Links.Rows()
		reply.Links[reply.Node].Healthy = n.core.Leader.IsCaughtUp()
	}
	if n.core.Gossip != nil {
		reply.Gossip = n.core.Gossip.State()
	}
	if reply.IsLeader() {
		reply.StoredBytes = n.core.Snapshots.StoredBytes()
	}
	if request.Thorough { // these are sent only on request, because they may read the disk
		reply.HeartbeatTimeoutMs = n.core.Options.HeartbeatTimeout.Milliseconds()
		reply.Safeguards = n.core.Safeguards()
		reply.Rollback = n.upgrade.UpdateRollbackStatus()
	}
	return reply, nil
}

// Join implements clusterpb.NodeServer. The node id in the request must match the caller's
// certificate.
func (s *server) Join(ctx context.Context, request *clusterpb.JoinRequest) (*clusterpb.JoinReply, error) {
	if caller, ok := transport.CallerNodeID(ctx); !ok || caller != request.Node {
		return &clusterpb.JoinReply{Fault: failure.Errorf(failure.MemberRefused,
			"Node %s sent a request on behalf of node %s.", caller, request.Node).Proto()}, nil
	}
	return s.node.members.ServeJoin(ctx, request)
}

// Remove implements clusterpb.NodeServer. The leader removes a member.
func (s *server) Remove(_ context.Context, request *clusterpb.RemoveRequest) (*clusterpb.RemoveReply, error) {
	principal := rights.ForwardedPrincipal(request.GetActor(), request.GetPrincipal())
	return &clusterpb.RemoveReply{Fault: s.node.members.ServeRemove(principal, request.Node).Proto()}, nil
}

// Transfer implements clusterpb.NodeServer. The leader hands leadership to another node.
func (s *server) Transfer(_ context.Context, request *clusterpb.TransferRequest) (*clusterpb.TransferReply, error) {
	principal := rights.ForwardedPrincipal(request.GetActor(), request.GetPrincipal())
	return &clusterpb.TransferReply{Fault: s.node.members.ServeTransfer(principal, request.Node).Proto()}, nil
}

// Replace implements clusterpb.NodeServer. The leader allows an empty node to join with a current or former
// member's id.
func (s *server) Replace(_ context.Context, request *clusterpb.ReplaceRequest) (*clusterpb.ReplaceReply, error) {
	principal := rights.ForwardedPrincipal(noLegacyActor, request.GetPrincipal())
	return &clusterpb.ReplaceReply{Fault: s.node.members.ServeReplace(principal, request.Node).Proto()}, nil
}

// RotateKeyring implements clusterpb.NodeServer. The leader switches all nodes to a new gossip key.
func (s *server) RotateKeyring(
	ctx context.Context, request *clusterpb.RotateKeyringRequest,
) (*clusterpb.RotateKeyringReply, error) {
	principal := rights.ForwardedPrincipal(noLegacyActor, request.GetPrincipal())
	reply, fault := s.node.keys.RotateGossipKeyAsLeader(ctx, principal)
	if fault != nil {
		return &clusterpb.RotateKeyringReply{Fault: fault.Proto()}, nil
	}
	return reply, nil
}

// RotateSigningKey implements clusterpb.NodeServer.
func (s *server) RotateSigningKey(
	ctx context.Context, request *clusterpb.RotateSigningKeyRequest,
) (*clusterpb.RotateSigningKeyReply, error) {
	reply, fault := s.node.keys.RotateSigningKeyAsLeader(
		ctx,
		rights.PrincipalFromProto(request.Principal),
		request.RequestId,
	)
	if fault != nil {
		return &clusterpb.RotateSigningKeyReply{Fault: fault.Proto()}, nil
	}
	return reply, nil
}

// Confirm implements clusterpb.NodeServer. A lease's home node may extend the lease during a network partition. This
// call asks the home node to confirm that it has given up the leases that have ended.
func (s *server) Confirm(ctx context.Context, request *clusterpb.ConfirmRequest) (*clusterpb.ConfirmReply, error) {
	return s.node.grace.ServeConfirm(ctx, request)
}

// HandOverSeats implements clusterpb.NodeServer. It receives the last confirmation (see Confirm) of a home node that
// has left the cluster.
func (s *server) HandOverSeats(
	ctx context.Context, request *clusterpb.HandOverSeatsRequest,
) (*clusterpb.HandOverSeatsReply, error) {
	readCurrentView := func() (*fsm.View, error) {
		v, _, err := s.node.Read(ctx, Consistency{})
		return v, err
	}
	err := partitiongrace.TakeOverSeats(ctx, request.GetConfirmed(), readCurrentView, s.node.ProposeBody)
	return &clusterpb.HandOverSeatsReply{}, err
}

// Vouch implements clusterpb.NodeServer. A voter tells the leader its current Raft term.
func (s *server) Vouch(ctx context.Context, request *clusterpb.VouchRequest) (*clusterpb.VouchReply, error) {
	return s.node.reader.ServeVouch(ctx, request)
}

// Forward implements clusterpb.NodeServer. The leader accepts commands from another node.
func (s *server) Forward(ctx context.Context, request *clusterpb.ForwardRequest) (*clusterpb.ForwardReply, error) {
	return s.node.writer.ServeForward(ctx, request)
}

// ReadIndex implements clusterpb.NodeServer. The leader says which log index a linearizable read must wait for.
func (s *server) ReadIndex(
	ctx context.Context, request *clusterpb.ReadIndexRequest,
) (*clusterpb.ReadIndexReply, error) {
	return s.node.reader.ServeReadIndex(ctx, request)
}

// CompareLogs implements clusterpb.NodeServer. It tells a node whose data directory was moved where this log ends.
func (s *server) CompareLogs(
	ctx context.Context, request *clusterpb.CompareLogsRequest,
) (*clusterpb.CompareLogsReply, error) {
	return s.node.guard.ServeCompareLogs(ctx, request)
}

// Promise implements clusterpb.NodeServer. An empty node commits itself to a cluster that is about to be created.
func (s *server) Promise(ctx context.Context, request *clusterpb.PromiseRequest) (*clusterpb.PromiseReply, error) {
	return s.node.joining.ServePromise(ctx, request)
}

// GetKeyring implements clusterpb.NodeServer.
func (s *server) GetKeyring(
	ctx context.Context, request *clusterpb.GetKeyringRequest,
) (*clusterpb.GetKeyringReply, error) {
	return s.node.keys.ServeGetKeyring(ctx, request)
}

// PutKeyring implements clusterpb.NodeServer.
func (s *server) PutKeyring(
	ctx context.Context, request *clusterpb.PutKeyringRequest,
) (*clusterpb.PutKeyringReply, error) {
	return s.node.keys.ServePutKeyring(ctx, request)
}

// GetSigningKey implements clusterpb.NodeServer.
func (s *server) GetSigningKey(
	ctx context.Context, request *clusterpb.GetSigningKeyRequest,
) (*clusterpb.GetSigningKeyReply, error) {
	return s.node.keys.ServeGetSigningKey(ctx, request)
}

// PutSigningKey implements clusterpb.NodeServer.
func (s *server) PutSigningKey(
	ctx context.Context, request *clusterpb.PutSigningKeyRequest,
) (*clusterpb.PutSigningKeyReply, error) {
	return s.node.keys.ServePutSigningKey(ctx, request)
}

// PutSecrets implements clusterpb.NodeServer.
func (s *server) PutSecrets(
	ctx context.Context, request *clusterpb.PutSecretsRequest,
) (*clusterpb.PutSecretsReply, error) {
	return s.node.keys.ServePutSecrets(ctx, request)
}
