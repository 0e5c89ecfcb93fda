package cluster

import (
	"context"

	"google.golang.org/grpc"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/fitness"
	"github.com/licet/licet/cluster/internal/members"
	"github.com/licet/licet/cluster/internal/partitiongrace"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/transport"
)

// server implements clusterpb.NodeServer, whose calls node.proto describes, and passes each call to the responsible
// part. The node port accepts only callers with a node certificate.
type server struct {
	clusterpb.UnimplementedNodeServer
	node *Node
}

func (s *server) Probe(ctx context.Context, request *clusterpb.ProbeRequest) (*clusterpb.ProbeReply, error) {
	n := s.node
	view := n.core.View()
	reply := &clusterpb.ProbeReply{
		Node:          n.core.Options.ID,
		Site:          n.core.Options.Site,
		Address:       n.core.Options.Advertise,
		HttpAddress:   n.core.Options.HTTPAdvertise,
		Cluster:       n.core.Identity.ClusterID(),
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
		Delays:        n.core.Meter.Delays(),
	}
	n.upgrade.Features.Announcement(reply.Node).AddTo(reply, request)
	n.timekeeper.DescribeTime(reply, view, request.BeforeTerm)
	n.guard.DescribeMembership(ctx, request, reply, view)
	reply.Nonvoter = n.core.Options.Nonvoter
	reply.PreferredSites = n.core.Policy.Load().PreferredSites
	reply.CertificateEndsMs = n.core.CertificateExpiryMs()
	reply.Miscounted = n.core.Replica.CountChecker.WrongCounts(view)
	reply.QuorumLost = n.watch.QuorumLossMessage()
	// A node leaves out its links if its data differs from the cluster's, which DescribeMembership has just checked.
	if !reply.Differs {
		reply.Links = n.core.Links.Rows()
		reply.Links[reply.Node].Healthy = n.core.Leader.IsCaughtUp() && fitness.OfDelays(reply.Delays).Healthy &&
			!upgrade.HasOldRules(view)
		reply.Links[reply.Node].Quick = reply.Delays == nil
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
		reply.History = n.archive.Trail.Inventory().Proto()
		reply.Rollback = n.upgrade.UpdateRollbackStatus()
	}
	return reply, nil
}

func (s *server) Join(ctx context.Context, request *clusterpb.JoinRequest) (*clusterpb.JoinReply, error) {
	if caller, ok := transport.CallerNodeID(ctx); !ok || caller != request.Node {
		return &clusterpb.JoinReply{Fault: failure.Errorf(failure.MemberRefused,
			"Node %s sent a request on behalf of node %s.", caller, request.Node).Proto()}, nil
	}
	return s.node.members.ServeJoin(ctx, request)
}

func (s *server) Remove(_ context.Context, request *clusterpb.RemoveRequest) (*clusterpb.RemoveReply, error) {
	principal := rights.PrincipalFromProto(request.GetPrincipal())
	removal := members.Removal{ID: request.Node, Force: request.Force}
	return &clusterpb.RemoveReply{Fault: s.node.members.ServeRemove(principal, removal).Proto()}, nil
}

func (s *server) Transfer(_ context.Context, request *clusterpb.TransferRequest) (*clusterpb.TransferReply, error) {
	principal := rights.PrincipalFromProto(request.GetPrincipal())
	return &clusterpb.TransferReply{Fault: s.node.members.ServeTransfer(principal, request.Node).Proto()}, nil
}

func (s *server) Replace(_ context.Context, request *clusterpb.ReplaceRequest) (*clusterpb.ReplaceReply, error) {
	principal := rights.PrincipalFromProto(request.GetPrincipal())
	return &clusterpb.ReplaceReply{Fault: s.node.members.ServeReplace(principal, request.Node).Proto()}, nil
}

func (s *server) RotateKeyring(
	ctx context.Context, request *clusterpb.RotateKeyringRequest,
) (*clusterpb.RotateKeyringReply, error) {
	principal := rights.PrincipalFromProto(request.GetPrincipal())
	reply, fault := s.node.keys.RotateGossipKeyAsLeader(ctx, principal)
	if fault != nil {
		return &clusterpb.RotateKeyringReply{Fault: fault.Proto()}, nil
	}
	return reply, nil
}

func (s *server) RotateSigningKey(
	ctx context.Context, request *clusterpb.RotateSigningKeyRequest,
) (*clusterpb.RotateSigningKeyReply, error) {
	principal := rights.PrincipalFromProto(request.Principal)
	reply, fault := s.node.keys.RotateSigningKeyAsLeader(ctx, principal, request.RequestId)
	if fault != nil {
		return &clusterpb.RotateSigningKeyReply{Fault: fault.Proto()}, nil
	}
	return reply, nil
}

func (s *server) Confirm(ctx context.Context, request *clusterpb.ConfirmRequest) (*clusterpb.ConfirmReply, error) {
	return s.node.grace.ServeConfirm(ctx, request)
}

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

func (s *server) FetchHistory(stream clusterpb.Node_FetchHistoryServer) error {
	serve := func(ctx context.Context, _ any) (any, error) {
		if fault := s.node.guard.CheckCallerIsMember(ctx); fault != nil {
			return nil, fault
		}
		return nil, s.node.archive.ServeFetchHistory(stream)
	}
	call := &grpc.UnaryServerInfo{FullMethod: clusterpb.Node_FetchHistory_FullMethodName}
	_, err := s.node.guard.AuthoriseCall(stream.Context(), nil, call, serve) // the interceptor sees no streams
	return err
}

func (s *server) Vouch(ctx context.Context, request *clusterpb.VouchRequest) (*clusterpb.VouchReply, error) {
	return s.node.reader.ServeVouch(ctx, request)
}

func (s *server) Forward(ctx context.Context, request *clusterpb.ForwardRequest) (*clusterpb.ForwardReply, error) {
	return s.node.writer.ServeForward(ctx, request)
}

func (s *server) ReadIndex(
	ctx context.Context, request *clusterpb.ReadIndexRequest,
) (*clusterpb.ReadIndexReply, error) {
	return s.node.reader.ServeReadIndex(ctx, request)
}

func (s *server) CompareLogs(
	ctx context.Context, request *clusterpb.CompareLogsRequest,
) (*clusterpb.CompareLogsReply, error) {
	return s.node.guard.ServeCompareLogs(ctx, request)
}

func (s *server) Promise(ctx context.Context, request *clusterpb.PromiseRequest) (*clusterpb.PromiseReply, error) {
	return s.node.joining.ServePromise(ctx, request)
}

func (s *server) GetKeyring(ctx context.Context, _ *clusterpb.GetKeyringRequest) (*clusterpb.GetKeyringReply, error) {
	return s.node.keys.ServeGetKeyring(ctx), nil
}

func (s *server) PutKeyring(
	ctx context.Context, request *clusterpb.PutKeyringRequest,
) (*clusterpb.PutKeyringReply, error) {
	return &clusterpb.PutKeyringReply{Fault: s.node.keys.ServePutKeyring(ctx, request).Proto()}, nil
}

func (s *server) GetSigningKey(
	ctx context.Context, request *clusterpb.GetSigningKeyRequest,
) (*clusterpb.GetSigningKeyReply, error) {
	return s.node.keys.ServeGetSigningKey(ctx, request)
}

func (s *server) PutSigningKey(
	ctx context.Context, request *clusterpb.PutSigningKeyRequest,
) (*clusterpb.PutSigningKeyReply, error) {
	return &clusterpb.PutSigningKeyReply{Fault: s.node.keys.ServePutSigningKey(ctx, request).Proto()}, nil
}

func (s *server) PutSecrets(
	ctx context.Context, request *clusterpb.PutSecretsRequest,
) (*clusterpb.PutSecretsReply, error) {
	return s.node.keys.ServePutSecrets(ctx, request)
}
