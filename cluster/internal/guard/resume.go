package guard

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/transport"
)

// A moved or copied data directory normally rejoins as a new member, after the leader has removed the original. If
// most directories were moved, there is no leader left to do that. The copies then compare their logs (see package
// joining). Once every voter has answered, the copies "resume": they take their originals' places with all their
// data, and elect the node with the longest log.

// longestLogTimeout limits how long resumed copies wait for the node with the longest log to be elected.
const longestLogTimeout = 30 * time.Second

// Resumption is the decision that some copies continue as originals.
type Resumption struct {
	// CopyIDs holds the random numbers that identify the copies' processes.
	CopyIDs []uint64
	// LongestLogNode is the voter with the longest log.
	LongestLogNode string
	// waitUntil is the steady time at which the others stop waiting for LongestLogNode.
	waitUntil time.Time
}

// StartWaitingForLongestLog makes this node wait for the one with the longest log, for up to longestLogTimeout.
func (g *Guard) StartWaitingForLongestLog(r *Resumption) {
	r.waitUntil = g.core.Clock.Steady().Add(longestLogTimeout)
	g.resumption.Store(r)
}

// awaitedLeader returns the only node that a resumed copy accepts Raft messages from, or "". If a copy
// is older than its original, Raft alone could elect a shorter log and truncate the longer one.
func (g *Guard) awaitedLeader() string {
	if r := g.resumption.Load(); r != nil && g.core.Clock.Steady().Before(r.waitUntil) {
		return r.LongestLogNode
	}
	return ""
}

// StopWaitingForLongestLog lets a resumed copy accept all members again, once there is a leader.
func (g *Guard) StopWaitingForLongestLog() {
	if g.awaitedLeader() != "" {
		// Clear only waitUntil. ServeCompareLogs still reports the other fields to copies that ask later.
		r := g.resumption.Load()
		g.resumption.Store(&Resumption{CopyIDs: r.CopyIDs, LongestLogNode: r.LongestLogNode})
	}
}

// DescribeLog builds the CompareLogs reply for a node with this configuration and log end.
func DescribeLog(
	ctx context.Context,
	own *identity.Identity,
	servers []raft.Server,
	end identity.LogPosition,
	request *clusterpb.CompareLogsRequest,
) *clusterpb.CompareLogsReply {
	caller, _ := transport.CallerNodeID(ctx)
	cluster, _ := own.Cluster()
	// The admission number tells a member from earlier nodes with the same id. It is part of the Raft address.
	isCaller := func(m raft.Server) bool {
		_, admission := core.SplitAdmission(m.Address)
		return string(m.ID) == caller && admission == request.Admission
	}
	return &clusterpb.CompareLogsReply{
		Node:        own.Node(),
		Cluster:     cluster,
		RecoveredMs: own.Recovery().AtMs,
		Admission:   own.Admission(),
		Term:        end.Term,
		Index:       end.Index,
		Member:      slices.ContainsFunc(servers, isCaller),
	}
}

// ServeCompareLogs tells a node with a copied data directory where this node's log ends, and whether the copies
// have already resumed.
func (g *Guard) ServeCompareLogs(
	ctx context.Context, request *clusterpb.CompareLogsRequest,
) (*clusterpb.CompareLogsReply, error) {
	snapshots, err := g.core.Snapshots.List()
	if err != nil {
		return nil, err
	}
	// The log ends at the newest snapshot, unless it has a later entry.
	var end identity.LogPosition
	if len(snapshots) > 0 {
		end = identity.LogPosition{Term: snapshots[0].Term, Index: snapshots[0].Index}
	}
	last := new(raft.Log)
	if err := g.core.Logs.GetLog(g.core.Raft.LastIndex(), last); err == nil && last.Index > end.Index {
		end = identity.LogPosition{Term: last.Term, Index: last.Index}
	}
	reply := DescribeLog(ctx, g.core.Identity, g.core.RaftServers(), end, request)
	reply.Led = g.core.Leader.Address() != "" // this node knows a leader
	if r := g.resumption.Load(); r != nil {
		reply.Resumed = r.CopyIDs
		reply.First = r.LongestLogNode
	}
	return reply, nil
}
