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

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/feature"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/transport"
)

// Guard is the part of a node that checks each connection, call and probe reply. It is safe for
// concurrent use.
type Guard struct {
	core    *core.Core
	upgrade *upgrade.Upgrade

	Progress Progress
	// committedServers is the last Raft configuration known to be committed, or nil.
	committedServers atomic.Pointer[[]raft.Server]
	// lost explains why this node can't join if it has a member's id but no data. Otherwise it is
	// nil.
	lost atomic.Pointer[failure.Error]
	// refused holds the barred nodes that have already been logged.
	refused sync.Map
	// Outsiders tracks nodes outside the cluster.
	Outsiders Outsiders
	// comparisons tracks whether the members' states match.
	comparisons comparisons
	// resumed is set only if this process resumed from a copy of its directory.
	resumed atomic.Pointer[Resumption]
}

// New returns a Guard that has met no other node yet.
func New(core *core.Core, upgrade *upgrade.Upgrade) *Guard {
	return &Guard{core: core, upgrade: upgrade}
}

// Unfit returns an error if this node must not serve, because its data is lost or differs from the
// cluster's.
func (g *Guard) Unfit() *failure.Error { return cmp.Or(g.LostData(), g.comparisons.fault.Load()) }

// LostData returns an error if this node has a current or former member's id but no data.
func (g *Guard) LostData() *failure.Error {
	if lost := g.lost.Load(); lost != nil && !g.core.Formed() {
		return lost
	}
	return nil
}

// NoteLost records that this node has a member's id but not its data. Until it has joined, requests
// fail with this error and the advice in next.
func (g *Guard) NoteLost(fault *failure.Error, next string) *failure.Error {
	notReady := failure.Errorf(failure.NotReady, "%s", fault.Detail)
	notReady.Advice = next + ": `licet cluster replace " + g.core.Options.ID + "`."
	g.lost.Store(notReady)
	return notReady
}

// NoteQuorumLost is like NoteLost, for a cluster that can't add this node again until it is recovered.
func (g *Guard) NoteQuorumLost(detail string) {
	g.lost.Store(failure.LostQuorum(failure.NotReady, "Node "+g.core.Options.ID+" has lost its data. "+detail))
}

// ForgetLost undoes NoteLost, once the cluster has admitted this node.
func (g *Guard) ForgetLost() { g.lost.Store(nil) }

// hear records what a member reports in its answer to a probe.
func (g *Guard) hear(r *clusterpb.ProbeReply) {
	list := g.core.Members()
	members := map[string]bool{}
	for _, m := range list {
		members[string(m.ID)] = true
	}
	// A node without members is still creating or joining a cluster. It keeps what its peers know, so that
	// a new cluster starts with the newest rules even if its first leader misses a probe.
	counts := func(id string) bool { return members[id] || len(members) == 0 }
	if !counts(r.Node) || r.Node == g.core.Options.ID {
		return
	}
	if members[r.Node] {
		g.hearOfMembers(r)
		if g.core.Gossip != nil {
			g.core.Gossip.Meet(r.Node, r.Gossip.GetAddress())
		}
		g.Progress.note(r.Node, Reached{r.Admission, r.LastTerm, r.AppliedIndex}, list)
	}
	if err := g.upgrade.Features.Hear(r.Node, feature.AnnouncementOf(r), counts); err != nil {
		g.core.FailToWrite(err)
	}
}

// MemberFault refuses callers that are not members. A certificate is not enough to get keys,
// because a removed node still has one.
func (g *Guard) MemberFault(ctx context.Context) *failure.Error {
	caller, ok := transport.PeerNode(ctx)
	if !ok || !slices.ContainsFunc(g.core.Members(), func(m raft.Server) bool { return string(m.ID) == caller }) {
		return failure.Errorf(failure.MemberRefused, "Node %s is not a member of the cluster, according to node %s.",
			caller, g.core.Options.ID)
	}
	return nil
}
