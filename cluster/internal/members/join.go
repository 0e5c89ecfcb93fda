package members

import (
	"cmp"
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// An admission number distinguishes a node from earlier nodes with the same id. To get one, a join takes two requests:
//
//  1. The leader rejects the first with the fault AdmissionOffered, and an unused admission number.
//  2. The node saves that number and repeats its request with it. The leader then adds the node, and sends it the
//     cluster's keys.

// ServeJoin adds a node as a non-voter. The Pilot promotes it once it has caught up. A voter that has lost its data
// is removed first, because no quorum may rely on it.
func (mgr *Manager) ServeJoin(ctx context.Context, request *clusterpb.JoinRequest) (*clusterpb.JoinReply, error) {
	refuse := func(e *failure.Error) (*clusterpb.JoinReply, error) {
		return &clusterpb.JoinReply{Fault: e.Proto()}, nil
	}
	if mgr.core.Raft.State() != raft.Leader {
		return refuse(mgr.core.NotLeaderError())
	}
	if request.Cluster != "" {
		// The node already belongs to a cluster, and only reports a new address.
		return &clusterpb.JoinReply{Fault: mgr.ChangeAddress(request).Proto()}, nil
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
		return &clusterpb.JoinReply{Fault: fault.Proto(), Admission: admission, Lost: fault.DataLost}, nil
	}
	return &clusterpb.JoinReply{
		Cluster:    view.ClusterID(),
		SigningKey: key,
		Derivation: mgr.core.Identity.SigningKeys().DerivationKeys(),
		Admission:  admission,
		Recovery:   mgr.core.Identity.Recovery().Proto(),
	}, nil
}

// addOrReplaceMember adds a node and returns its admission number. If the fault is AdmissionOffered, the number is an
// offer, with which the node must ask again. The caller holds mgr.changing.
//
// The list of members is up to date here. The lock ensures that none of this leader's own changes is under way, and
// LeaderTerm stays 0 until the changes of earlier leaders have been applied.
func (mgr *Manager) addOrReplaceMember(request *clusterpb.JoinRequest) (admission uint64, fault *failure.Error) {
	term := mgr.core.LeaderTerm.Load()
	if term == 0 {
		return 0, mgr.core.NotLeaderError()
	}
	m, isMember := mgr.core.FindMember(request.Node)
	isVoter := isMember && m.Suffrage == raft.Voter
	// A non-voter with the same id and address is taken to be this node, added by an earlier request.
	isRetry := isMember && !isVoter && string(m.Address) == request.Address
	if isRetry && request.Admission != 0 && request.Admission == mgr.core.AdmissionOf(request.Node) {
		return request.Admission, nil // the node was already added, but the reply was lost
	}
	actor, fault := mgr.checkJoin(request, isMember, isRetry)
	if fault := cmp.Or(fault, mgr.checkAddressIsFree(request)); fault != nil {
		return 0, fault
	}
	admission, fault = mgr.acceptOrOfferAdmission(request)
	if fault != nil {
		return admission, fault
	}
	if isVoter { // a voter that asks to join has lost its data
		if fault := mgr.removeMember(m, Removal{ID: request.Node}, actor); fault != nil {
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

// acceptOrOfferAdmission accepts the admission number in the request if no earlier node can have used it, and otherwise
// offers another.
func (mgr *Manager) acceptOrOfferAdmission(request *clusterpb.JoinRequest) (uint64, *failure.Error) {
	// The leader offers its last log index as the number. The entry that then adds the node has a higher index, so all
	// numbers in use are below the index of the last membership change.
	lastIndex := mgr.core.Raft.LastIndex()
	if request.Admission < mgr.guard.LastMembershipChangeIndex() || request.Admission > lastIndex {
		return lastIndex, failure.Errorf(failure.AdmissionOffered, "Admission %d is offered.", lastIndex)
	}
	return request.Admission, nil
}

func (mgr *Manager) addMember(request *clusterpb.JoinRequest, admission uint64, actor string) *failure.Error {
	id, raftAddress := core.RaftIDAndAddress(request.Node, request.Address, admission)
	// gofail: var beforeAdmission struct{}
	if err := mgr.core.Raft.AddNonvoter(id, raftAddress, 0, core.MemberChangeTimeout).Error(); err != nil {
		return failure.FromRaft(err)
	}
	// gofail: var afterAdmission struct{}
	mgr.permitsMu.Lock()
	delete(mgr.rejoinPermits, request.Node) // a permit is valid only once
	mgr.permitsMu.Unlock()
	mgr.core.Log.Info("node added as non-voter", "node", request.Node, "address", request.Address, "by", actor)
	return nil
}

// checkJoin applies the rules for joining, and returns the actor who allowed it. A new id needs at most a join token.
// The id of a current or former member needs permission to be reused. isRetry is set for a non-voter that repeats its
// request.
func (mgr *Manager) checkJoin(
	request *clusterpb.JoinRequest, isMember, isRetry bool,
) (actor string, fault *failure.Error) {
	switch {
	case isRetry:
		return NodeActor(request.Node), nil
	case !isMember && !mgr.core.Identity.IsFormerMember(request.Node):
		if mgr.core.Policy.Load().RequireJoinToken {
			fault = mgr.verifyJoinToken(request)
		}
		if fault != nil {
			mgr.core.Log.Warn("rejected a node's request to join",
				"node", request.Node, "address", request.Address, "reason", fault)
		}
		return NodeActor(request.Node), fault
	}
	actor, allowed := mgr.mayReuseID(request)
	if !allowed {
		fault = failure.Errorf(failure.MemberRefused, "Node %s was removed from the cluster.", request.Node)
		if isMember {
			fault = failure.Errorf(failure.MemberRefused,
				"Node %s is a member of this cluster, but has lost its data.", request.Node)
		}
		fault.DataLost = true
		return "", fault
	}
	return actor, nil
}

// hasDuplicateAt reports whether a second process with the requester's id answers at the address.
func (mgr *Manager) hasDuplicateAt(address string, request *clusterpb.JoinRequest) bool {
	r := mgr.core.ProbeAddress(address)
	return r.GetNode() == request.Node && r.GetAddress() != request.Address
}

// SignJoinToken returns a token that lets the node with this id join for a limited time. It also works for replacing a
// member that has lost its data. The token is signed with the cluster's key and not stored. The node still needs its
// certificate.
func (mgr *Manager) SignJoinToken(node string, lifetime time.Duration) (token string, expiry time.Time, err error) {
	v := mgr.core.View()
	signing, fault := mgr.keys.SigningKey(v)
	if fault != nil {
		return "", time.Time{}, fault
	}
	m, isMember := mgr.core.FindMember(node)
	if isMember && (node == mgr.core.Options.ID || mgr.core.ProbeAddress(string(m.Address)).HasClusterData()) {
		return "", time.Time{}, failure.Errorf(failure.MemberRefused,
			"Node %s is already a member and still has its data, so it needs no join token.", node)
	}
	expiry = mgr.core.Clock.Wall().Add(lifetime).UTC().Truncate(time.Second)
	claims := &signed.JoinToken{Cluster: v.ClusterID(), Node: node, Expiry: expiry}
	if token, err = claims.Sign(signing); err != nil {
		return "", time.Time{}, err
	}
	mgr.core.Log.Info("join token issued", "for", node, "expiry", expiry)
	return token, expiry, nil
}

// verifyJoinToken checks that the request has an unexpired token for this cluster and node. Its errors never quote the
// token.
func (mgr *Manager) verifyJoinToken(r *clusterpb.JoinRequest) *failure.Error {
	if r.Token == "" {
		return failure.Errorf(failure.JoinRefused, "Node %s has no join token, and this cluster requires one.", r.Node)
	}
	claims, err := signed.VerifyJoinToken(r.Token, mgr.core.View().SigningKeys())
	if err != nil {
		return failure.Errorf(failure.JoinRefused, "The join token of node %s was not issued by this cluster.", r.Node)
	}
	switch {
	case claims.Cluster != mgr.core.Identity.ClusterID():
		return failure.Errorf(failure.JoinRefused, "The join token of node %s is for cluster %s.",
			r.Node, claims.Cluster)
	case claims.Node != r.Node:
		return failure.Errorf(failure.JoinRefused, "Node %s presented a join token that is for node %s.",
			r.Node, claims.Node)
	}
	if expiredFor := mgr.core.Clock.Wall().Sub(claims.Expiry); expiredFor >= 0 {
		return failure.Errorf(failure.JoinRefused, "The join token of node %s expired %s ago.",
			r.Node, expiredFor.Round(time.Second))
	}
	return nil
}

// replaceTimeout is how long the leader waits for a replacement node to join. After that, the operator must ask again.
const replaceTimeout = 30 * time.Second

type rejoinPermit struct {
	actor string
	until time.Time
}

// ClearRejoinPermits drops the permissions to rejoin from earlier terms.
func (mgr *Manager) ClearRejoinPermits() {
	mgr.permitsMu.Lock()
	defer mgr.permitsMu.Unlock()
	clear(mgr.rejoinPermits)
}

// AllowReplacement lets an empty node join with the id of a current or former member, within replaceTimeout.
func (mgr *Manager) AllowReplacement(ctx context.Context, id string, principal roles.Principal) error {
	return mgr.core.RunOnLeader(ctx, func() *failure.Error { return mgr.ServeReplace(principal, id) },
		func(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.Fault, error) {
			request := &clusterpb.ReplaceRequest{Node: id, Principal: rights.PrincipalProto(principal)}
			reply, err := leader.Replace(ctx, request)
			return reply.GetFault(), err
		})
}

// ServeReplace is the leader's side of AllowReplacement.
func (mgr *Manager) ServeReplace(principal roles.Principal, id string) *failure.Error {
	if err := mgr.rights.CheckMayAdminister(principal); err != nil {
		return err
	}
	if !mgr.core.IsServingLeader() {
		return mgr.core.NotLeaderError()
	}
	m, isMember := mgr.core.FindMember(id)
	switch {
	case id == mgr.core.Options.ID:
		return failure.Errorf(failure.MemberRefused,
			"Node %s is the leader, so it still has its data and doesn't need replacing.", id)
	case !isMember && !mgr.core.Identity.IsFormerMember(id):
		return failure.Errorf(failure.MemberNotFound,
			"No member has the id %q, and node %s knows of no former member with that id.", id, mgr.core.Options.ID)
	}
	if isMember && mgr.guard.MemberHasDiverged(mgr.core.ProbeAddress(string(m.Address))) {
		return failure.Errorf(failure.MemberRefused,
			"Node %s is running with data that differs from the cluster's. "+
				"Stop it, keep a copy of its data directory, wipe the directory, start the node and try again.", id)
	}
	permit := rejoinPermit{actor: principal.Actor(), until: mgr.core.Clock.Steady().Add(replaceTimeout)}
	mgr.permitsMu.Lock()
	defer mgr.permitsMu.Unlock()
	mgr.rejoinPermits[id] = permit
	return nil
}

// mayReuseID reports whether a node may rejoin with its old id, and who allowed it. It may if an operator allowed
// it, if the policy allows rejoining without a token, or if it has a valid join token.
func (mgr *Manager) mayReuseID(request *clusterpb.JoinRequest) (actor string, ok bool) {
	mgr.permitsMu.Lock()
	permit := mgr.rejoinPermits[request.Node]
	mgr.permitsMu.Unlock()
	if permit.actor != "" && mgr.core.Clock.Steady().Before(permit.until) {
		return permit.actor, true
	}
	if p := mgr.core.Policy.Load(); p.Rejoin && !p.RequireJoinToken {
		return NodeActor(request.Node), true
	}
	return NodeActor(request.Node), request.Token != "" && mgr.verifyJoinToken(request) == nil
}
