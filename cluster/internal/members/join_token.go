package members

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm/signed"
)

// SignJoinToken returns a token that lets the node with this id join for a limited time. It also
// works for replacing a member that has lost its data. The token is signed with the cluster's key
// and not stored. The node still needs its certificate. Errors are *Error. It is safe for
// concurrent use.
func (mgr *Manager) SignJoinToken(node string, lifetime time.Duration) (token string, expiry time.Time, err error) {
	v := mgr.core.View()
	signing, fault := mgr.keys.SigningKey(v)
	if fault != nil {
		return "", time.Time{}, fault
	}
	m, isMember := mgr.core.FindMember(node)
	if isMember && mgr.hasClusterData(m) {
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

// hasClusterData reports whether a member still has its data. It probes the member, unless that is this node.
func (mgr *Manager) hasClusterData(m raft.Server) bool {
	return string(m.ID) == mgr.core.Options.ID || mgr.core.ProbeAddress(string(m.Address)).HasClusterData()
}

// checkJoinToken verifies the join token if the policy requires one. Its errors never quote the
// token.
func (mgr *Manager) checkJoinToken(r *clusterpb.JoinRequest) *failure.Error {
	if !mgr.core.Policy.Load().RequireJoinToken {
		return nil
	}
	return mgr.verifyJoinToken(r)
}

// verifyJoinToken checks that the request has an unexpired token for this cluster and node.
func (mgr *Manager) verifyJoinToken(r *clusterpb.JoinRequest) *failure.Error {
	if r.Token == "" {
		return failure.Errorf(failure.JoinRefused, "Node %s has no join token, and this cluster requires one.", r.Node)
	}
	claims, err := signed.VerifyJoinToken(r.Token, mgr.core.View().SigningKeys())
	if err != nil {
		return failure.Errorf(failure.JoinRefused, "The join token of node %s was not issued by this cluster.", r.Node)
	}
	cluster, _ := mgr.core.Identity.Cluster()
	switch {
	case claims.Cluster != cluster:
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
