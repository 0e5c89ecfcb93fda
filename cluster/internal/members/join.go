package members

import (
	"context"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm/signed"
)

// This file is the leader's side of a join. Each node that joins gets an admission number, which tells it from
// earlier nodes with the same id. The leader first offers a number, and the node saves it and asks again.

// ServeJoin adds a node as a non-voter. Autopilot promotes it once it has caught up. A voter that has lost its data
// is removed first, because no quorum may rely on it.
func (mgr *Manager) ServeJoin(ctx context.Context, request *clusterpb.JoinRequest) (*clusterpb.JoinReply, error) {
	refuse := func(e *failure.Error) (*clusterpb.JoinReply, error) {
		return &clusterpb.JoinReply{Fault: e.Proto()}, nil
	}
	if mgr.core.Raft.State() != raft.Leader {
		return refuse(failure.Errorf(failure.NotLeader, "Node %s is not the leader.", mgr.core.Options.ID))
	}
	if request.Cluster != "" {
		// The node already belongs to a cluster, and only reports a new address.
		fault := mgr.Move(request)
		return &clusterpb.JoinReply{Fault: fault.Proto()}, nil
	}
	m, isMember := mgr.core.FindMember(request.Node)
	if isMember && string(m.Address) != request.Address && mgr.hasDuplicateAt(string(m.Address), request) {
		return refuse(failure.Errorf(failure.MemberRefused,
			"Node id %s belongs to the member running at %s; each node needs its own id.", request.Node, m.Address))
	}
	view := mgr.core.View()
	signing, fault := mgr.keys.SigningKey(view)
	if fault != nil {
		return refuse(fault)
	}
	key, err := signed.EncodePrivateKey(signing)
	if err != nil {
		return nil, err
	}
	mgr.changing.Lock()
	defer mgr.changing.Unlock()
	if ctx.Err() != nil {
		return nil, ctx.Err() // the caller gave up and will ask again
	}
	admission, fault := mgr.addOrReplaceMember(request)
	if fault != nil {
		return &clusterpb.JoinReply{Fault: fault.Proto(), Admission: admission, Lost: fault.Lost}, nil
	}
	return &clusterpb.JoinReply{
		Cluster:    view.ClusterID(),
		SigningKey: key,
		Derivation: mgr.core.Identity.SigningKeys().Derivation(),
		Admission:  admission,
		Recovery:   mgr.core.Identity.Recovery().Proto(),
	}, nil
}

// addOrReplaceMember adds a node and returns its admission number. If the fault is NumberOffered, the number is an
// offer, with which the node must ask again. The caller holds mgr.changing.
//
// The list of members is up to date here: the lock waits for this leader's own changes, and LeaderTerm is set only
// after those of earlier leaders are applied.
func (mgr *Manager) addOrReplaceMember(request *clusterpb.JoinRequest) (admission uint64, fault *failure.Error) {
	term := mgr.core.LeaderTerm.Load()
	if term == 0 {
		return 0, failure.Errorf(failure.NotLeader, "Node %s is not the leader.", mgr.core.Options.ID)
	}
	servers := mgr.core.RaftServers()
	i := slices.IndexFunc(servers, func(m raft.Server) bool { return string(m.ID) == request.Node })
	isMember := i >= 0
	isVoter := isMember && servers[i].Suffrage == raft.Voter
	var memberAddress string
	var memberAdmission uint64
	if isMember {
		memberAddress, memberAdmission = core.SplitAdmission(servers[i].Address)
	}
	isRetry := isMember && !isVoter && memberAddress == request.Address
	if isRetry && memberAdmission != 0 && memberAdmission == request.Admission {
		return memberAdmission, nil // the node was already added, but the reply was lost
	}
	actor, fault := mgr.authoriseJoin(request, isMember, isRetry)
	if fault != nil {
		return 0, fault
	}
	admission, fault = mgr.newAdmission(request)
	if fault != nil {
		return admission, fault
	}
	if isVoter {
		if fault := mgr.removeMember(servers[i], actor); fault != nil {
			return 0, fault
		}
	}
	if mgr.core.LeaderTerm.Load() != term {
		return 0, failure.Errorf(failure.NotLeader, "Node %s is no longer the leader.", mgr.core.Options.ID)
	}
	if fault := mgr.addMember(request, admission, actor); fault != nil {
		return 0, fault
	}
	return admission, nil
}

// newAdmission accepts the admission number in the request if no earlier node can have used it, and otherwise
// offers another. It returns 0 while the caller or a voter doesn't support admission numbers.
func (mgr *Manager) newAdmission(request *clusterpb.JoinRequest) (uint64, *failure.Error) {
	callerSupportsNumbers := request.Admissions
	if !callerSupportsNumbers || len(mgr.upgrade.VotersWithoutAdmissions(request.Node)) > 0 {
		return 0, nil
	}
	// Every earlier admission number is below the log index of its own entry, so a number at or
	// above the last membership change is unused.
	lastIndex := mgr.core.Raft.LastIndex()
	if request.Admission < mgr.guard.LastMembershipChange() || request.Admission > lastIndex {
		return lastIndex, failure.Errorf(failure.NumberOffered, "Admission %d is offered.", lastIndex)
	}
	return request.Admission, nil
}

func (mgr *Manager) addMember(request *clusterpb.JoinRequest, admission uint64, actor string) *failure.Error {
	id, raftAddress := core.RaftServer(request.Node, request.Address, admission)
	// gofail: var beforeAdmission struct{}
	if err := mgr.core.Raft.AddNonvoter(id, raftAddress, 0, core.MemberTimeout).Error(); err != nil {
		return failure.FromRaft(err)
	}
	// gofail: var afterAdmission struct{}
	mgr.replacing.forget(request.Node)
	mgr.core.Log.Info("node added as non-voter", "node", request.Node, "address", request.Address, "by", actor)
	return nil
}

// authoriseJoin checks whether a node may join, and returns the actor who allowed it. It logs a missing or invalid
// token. isRetry is set for a non-voter that repeats its request.
func (mgr *Manager) authoriseJoin(
	request *clusterpb.JoinRequest, isMember, isRetry bool,
) (actor string, fault *failure.Error) {
	actor, fault = mgr.checkJoin(request, isMember, isRetry)
	if fault == nil {
		fault = mgr.checkAddress(request)
	}
	if fault != nil && fault.Kind == failure.JoinRefused {
		mgr.core.Log.Warn("rejected a node's request to join",
			"node", request.Node, "address", request.Address, "reason", fault)
	}
	return actor, fault
}

// checkJoin applies the rules for joining, and returns the actor who allowed it. A new id needs at most a join token.
// The id of a current or former member needs permission to be reused.
func (mgr *Manager) checkJoin(
	request *clusterpb.JoinRequest, isMember, isRetry bool,
) (actor string, fault *failure.Error) {
	isFormerMember := mgr.core.Identity.IsExcluded(request.Node)
	switch {
	case isRetry:
		return NodeActor(request.Node), nil
	case !isMember && !isFormerMember:
		return NodeActor(request.Node), mgr.checkJoinToken(request)
	}
	actor, allowed := mgr.mayReuseID(request)
	switch {
	case allowed && !request.Admissions:
		// Without an admission number, nothing would tell this node from the earlier one.
		return "", failure.Errorf(failure.MemberRefused,
			"Node %s can't rejoin under the same id with its version of licet; upgrade the node.", request.Node)
	case allowed:
		return actor, mgr.checkAdmissions(request.Node)
	}
	fault = failure.Errorf(failure.MemberRefused, "Node %s is a member of this cluster, but has lost its data.",
		request.Node)
	if !isMember {
		fault = failure.Errorf(failure.MemberRefused, "Node %s was removed from the cluster.", request.Node)
	}
	fault.Lost = true
	return "", fault
}

// hasDuplicateAt reports whether a second process with the requester's id answers at the address.
func (mgr *Manager) hasDuplicateAt(address string, request *clusterpb.JoinRequest) bool {
	r := mgr.core.ProbeAddress(address)
	return r.GetNode() == request.Node && r.GetAddress() != request.Address
}
