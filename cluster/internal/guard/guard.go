// Package guard decides who may take part in the cluster. It keeps out removed members and other
// clusters, and keeps this node from voting or serving if its own data is lost, outdated or
// different.
package guard

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/transport"
)

// Guard is the part of a node that checks each connection, call and probe reply. It is safe for
// concurrent use.
type Guard struct {
	core    *core.Core
	upgrade *upgrade.Upgrade

	// Progress holds the highest term and index that each other member has reported.
	Progress Progress
	// committedServers is the last Raft configuration known to be committed, or nil.
	committedServers atomic.Pointer[[]raft.Server]
	// dataLoss explains why this node can't join if it has a member's id but no data. Otherwise it is
	// nil.
	dataLoss atomic.Pointer[failure.Error]
	// loggedRejections holds the excluded nodes that have already been logged.
	loggedRejections sync.Map
	Outsiders        Outsiders
	comparisons      comparisons
	// resumption is set only if this process runs on a copied data directory that has taken the original's place (see
	// resume.go).
	resumption atomic.Pointer[Resumption]
}

// New returns a Guard that has heard from no other node yet.
func New(core *core.Core, upgrade *upgrade.Upgrade) *Guard {
	return &Guard{core: core, upgrade: upgrade}
}

// CheckCanServe returns an error if this node must not serve, because its data is lost or differs from the
// cluster's.
func (g *Guard) CheckCanServe() *failure.Error {
	return cmp.Or(g.DataLossError(), g.comparisons.fault.Load())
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
	if !ok || !slices.ContainsFunc(g.core.Members(), func(m raft.Server) bool { return string(m.ID) == caller }) {
		return failure.Errorf(failure.MemberRefused, "Node %s is not a member of the cluster, according to node %s.",
			caller, g.core.Options.ID)
	}
	return nil
}
