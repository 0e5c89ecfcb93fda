package members

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm/roles"
)

// replaceTimeout is how long the leader waits for a replacement node to join. After that, the operator
// must ask again.
const replaceTimeout = 30 * time.Second

// rejoinPermits holds the node ids that operators have allowed to rejoin after data loss or removal.
// The leader keeps them only for its term. It is safe for concurrent use.
type rejoinPermits struct {
	mu    sync.Mutex
	nodes map[string]rejoinPermit
}

type rejoinPermit struct {
	actor string
	until time.Time
}

func (r *rejoinPermits) allow(node string, permission rejoinPermit) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.nodes == nil {
		r.nodes = map[string]rejoinPermit{}
	}
	r.nodes[node] = permission
}

// allowedBy returns who allowed the node to rejoin, or "" if there is no permission at that time.
func (r *rejoinPermits) allowedBy(node string, at time.Time) (actor string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if permission := r.nodes[node]; at.Before(permission.until) {
		return permission.actor
	}
	return ""
}

func (r *rejoinPermits) forget(node string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.nodes, node)
}

func (r *rejoinPermits) reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.nodes)
}

// ClearRejoinPermits drops the permissions to rejoin from earlier terms.
func (mgr *Manager) ClearRejoinPermits() { mgr.rejoinPermits.reset() }

// AllowReplacement lets an empty node join with the id of a current or former member, within the next 30
// seconds. The leader checks the caller's rights. Errors are *Error. It is safe for concurrent use.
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
		return failure.Errorf(failure.NotLeader, "Node %s is not the leader.", mgr.core.Options.ID)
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
	if err := mgr.checkVotersSupportAdmissions(id); err != nil {
		return err
	}
	if isMember && mgr.guard.MemberHasDiverged(mgr.core.ProbeAddress(string(m.Address))) {
		return failure.Errorf(failure.MemberRefused,
			"Node %s is running with data that differs from the cluster's. "+
				"Stop it, keep a copy of its data directory, wipe the directory, start the node and try again.", id)
	}
	if !isMember || m.Suffrage == raft.Voter { // a non-voter may rejoin without permission
		mgr.rejoinPermits.allow(id, rejoinPermit{
			actor: principal.Actor(),
			until: mgr.core.Clock.Steady().Add(replaceTimeout),
		})
	}
	return nil
}

// checkVotersSupportAdmissions refuses to reuse a node id while some voter can't tell the new node from the old
// one.
func (mgr *Manager) checkVotersSupportAdmissions(id string) *failure.Error {
	if outdated := mgr.upgrade.VotersWithoutAdmissions(id); len(outdated) > 0 {
		return failure.Errorf(failure.MemberRefused,
			"Node %s can't rejoin under the same id until all voting nodes can distinguish it from the old node. "+
				"Nodes to upgrade: %s.", id, strings.Join(outdated, ", "))
	}
	return nil
}

// mayReuseID reports whether a node may rejoin with its old id, and who allowed it. It may if an operator allowed
// it, if the policy allows rejoining without a token, or if it has a valid join token.
func (mgr *Manager) mayReuseID(request *clusterpb.JoinRequest) (actor string, ok bool) {
	if actor := mgr.rejoinPermits.allowedBy(request.Node, mgr.core.Clock.Steady()); actor != "" {
		return actor, true
	}
	if p := mgr.core.Policy.Load(); p.Rejoin && !p.RequireJoinToken {
		return NodeActor(request.Node), true
	}
	return NodeActor(request.Node), request.Token != "" && mgr.verifyJoinToken(request) == nil
}
