package cluster

import (
	"context"
	"fmt"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/transport"
)

// server handles the RPCs from other nodes. The port only admits callers with a node certificate.
type server struct {
	clusterpb.UnimplementedNodeServer
	node *Node
}

// Probe implements clusterpb.NodeServer.
func (s *server) Probe(ctx context.Context, request *clusterpb.ProbeRequest) (*clusterpb.ProbeReply, error) {
	n := s.node
	view := n.replica.view.Load()
	cluster, _ := n.identity.cluster()
	own := n.features.Of(n.options.ID)
	reply := &clusterpb.ProbeReply{
		Node: n.options.ID, Site: n.options.Site, Address: n.options.Advertise, HttpAddress: n.options.HTTPAdvertise, Version: own.Version,
		Cluster: cluster, Formed: n.formed(), Expect: uint32(n.options.Expect), //nolint:gosec // G115: it was held to its bounds when it was read
		WallMs: n.clock.wall().UnixMilli(), ContactMs: -1,
		LastTerm: n.raft.CurrentTerm(), LastIndex: n.raft.LastIndex(), AppliedIndex: view.Index(), Digest: view.Digest().String(),
		Kinds: own.Kinds, Words: own.Features, SnapshotVersion: own.Snapshot, LeaderAddress: n.leader.address(), Keyring: n.keyringState(),
		SigningKeys: n.identity.signingKeys().IDs(), Admission: n.identity.admission(), Admissions: own.Admissions,
	}
	reply.LedMs, reply.RulesKnownMs = n.stopwatches.ledAfter(entryOf(view)).Milliseconds(), new(n.stopwatches.read().Known.Milliseconds())
	before := request.BeforeTerm
	if before == 0 {
		before = 1<<64 - 1
	}
	if heard := n.contact.lastBefore(before); !heard.IsZero() {
		reply.ContactMs = max(0, n.clock.since(heard).Milliseconds())
	}
	members, decided := n.latest(), false
	if len(members) > 0 {
		decided = n.isDecided(members)
	}
	for _, m := range members {
		reply.Member = reply.Member || string(m.ID) == request.Node
		if decided {
			reply.Members = append(reply.Members, string(m.ID))
		}
	}
	if decided {
		reply.MembersIndex = n.identity.membersIndex()
	}
	if caller, ok := transport.PeerNode(ctx); ok {
		n.noteCaller(caller, request)
		reply.Former, reply.Removed = n.identity.barred(caller), n.identity.removed(caller)
		if !otherCluster(cluster, request.Cluster) {
			n.progress.note(caller, reached{request.Admission, request.Term, request.AppliedIndex}, members)
		}
		seen := n.progress.of(caller, request.Admission)
		reply.SeenIndex, reply.SeenTerm = seen.index, seen.term
		// This may come from an uncommitted configuration. That is safe, because the old member's
		// removal is committed before a new admission starts.
		reply.CallerAdmission = n.admissionOf(caller)
	}
	reply.Recovery, reply.Differs = n.identity.recovery().proto(), n.comparisons.fault.Load() != nil
	if request.AppliedIndex < view.Index() {
		reply.EarlierIndex, reply.EarlierDigest = request.AppliedIndex, n.replica.digests.at(request.AppliedIndex)
	}
	reply.Leads = decided && n.leadsTerm.Load() != 0
	reply.Nonvoter, reply.PreferredSites = n.options.Nonvoter, n.policy.Load().PreferredSites
	reply.CertificateEndsMs, reply.Miscounted = n.certificateEndsMs(), n.replica.counts.Wrong(view)
	if request.Thorough {
		reply.Safeguards, reply.Rollback = n.safeguards(), n.rollback()
	}
	return reply, nil
}

// Promise implements clusterpb.NodeServer. An empty node promises itself to one founder at a time
// and saves the promise, so two founders can't both collect enough.
func (s *server) Promise(ctx context.Context, request *clusterpb.PromiseRequest) (*clusterpb.PromiseReply, error) {
	n := s.node
	n.forming.Lock()
	defer n.forming.Unlock()
	if caller, ok := transport.PeerNode(ctx); !ok || caller != request.Founder {
		return &clusterpb.PromiseReply{Reason: fmt.Sprintf("node %s asks in the name of %s", caller, request.Founder)}, nil
	}
	cluster, founder := n.identity.cluster()
	switch {
	case n.formed():
		return &clusterpb.PromiseReply{Reason: fmt.Sprintf("node %s has data of cluster %s", n.options.ID, cluster)}, nil
	case n.options.Expect == 0:
		return &clusterpb.PromiseReply{Reason: fmt.Sprintf("node %s only joins clusters", n.options.ID)}, nil
	case founder != "" && founder != request.Founder:
		return &clusterpb.PromiseReply{Reason: fmt.Sprintf("node %s is promised to %s", n.options.ID, founder)}, nil
	case request.Release:
		return &clusterpb.PromiseReply{}, n.identity.release(request.Cluster)
	case n.calledByCluster() != "":
		return &clusterpb.PromiseReply{Reason: n.calledByCluster()}, nil
	}
	key, err := signed.ParsePrivateKey(request.SigningKey)
	if err != nil {
		return nil, err
	}
	keys, err := signingkey.New(key, nil)
	if err != nil {
		return nil, err
	}
	if err := n.identity.bind(request.Cluster, request.Founder, 0, keys); err != nil {
		n.failToWrite(err)
		return nil, err
	}
	return &clusterpb.PromiseReply{Promised: true}, nil
}

// Join implements clusterpb.NodeServer. The node id in the request must match the caller's
// certificate.
func (s *server) Join(ctx context.Context, request *clusterpb.JoinRequest) (*clusterpb.JoinReply, error) {
	if caller, ok := transport.PeerNode(ctx); !ok || caller != request.Node {
		return &clusterpb.JoinReply{Fault: errorf(MemberRefused, "Node %s asks in the name of %s.", caller, request.Node).fault()}, nil
	}
	return s.node.admit(ctx, request)
}

// Remove implements clusterpb.NodeServer.
func (s *server) Remove(_ context.Context, request *clusterpb.RemoveRequest) (*clusterpb.RemoveReply, error) {
	return &clusterpb.RemoveReply{Fault: s.node.removeFor(sentBy(request.GetActor(), request.GetPrincipal()), request.Node).fault()}, nil
}

// Transfer implements clusterpb.NodeServer.
func (s *server) Transfer(_ context.Context, request *clusterpb.TransferRequest) (*clusterpb.TransferReply, error) {
	return &clusterpb.TransferReply{Fault: s.node.transferFor(sentBy(request.GetActor(), request.GetPrincipal()), request.Node).fault()}, nil
}

// formed reports whether the node has a log or a snapshot of a cluster.
func (n *Node) formed() bool { return n.raft.LastIndex() > 0 }
