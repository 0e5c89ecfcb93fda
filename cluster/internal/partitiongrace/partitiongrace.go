// Package partitiongrace lets an isolated node extend its leases for the partition grace period, and lets the
// leader ask whether those leases have ended (rules S1 to S3). A node may extend only the leases whose home node it
// is, which are those that clients checked out through it. Package homenode makes the decisions, and this package
// connects it to the cluster. Protobuf messages call a home node an "anchor".
package partitiongrace

import (
	"context"
	"fmt"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/homenode"
	"github.com/licet/licet/cluster/internal/leaderwatch"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/system/pace"
)

// Extender is the part of a node that acts as the home node of leases. It is safe for concurrent use.
type Extender struct {
	core       *core.Core
	timekeeper *timekeeper.Timekeeper
	guard      *guard.Guard

	// HomeNode extends leases while the node is isolated.
	HomeNode *homenode.HomeNode
}

// New returns an Extender. Call Open before anything else.
func New(core *core.Core, timekeeper *timekeeper.Timekeeper, guard *guard.Guard) *Extender {
	return &Extender{core: core, timekeeper: timekeeper, guard: guard}
}

// HomeNodeName returns the name that identifies this node as a home node, for fsmpb.Command (rule S1).
func (e *Extender) HomeNodeName() string {
	return seats.HomeNodeName(e.core.Options.Site, e.core.Options.ID, e.core.Identity.Admission())
}

// isThisNode reports whether a home node's name stands for this node. The name consists of a site, a node id and an
// admission number, which tells apart nodes that joined under the same id at different times. The site is ignored,
// because it may have been renamed.
func (e *Extender) isThisNode(name string) bool {
	_, node, admission := seats.SplitHomeNodeName(name)
	_, ownID, ownAdmission := seats.SplitHomeNodeName(e.HomeNodeName())
	return node == ownID && admission == ownAdmission
}

// Extend answers a renewal that could not be committed, from this node's own state (rule S2). It
// returns nil if the node may not extend the lease. The outcome has no log index, because it didn't go
// through Raft. Extend is safe for concurrent use.
func (e *Extender) Extend(renewal *fsmpb.Renew) *fsmpb.Outcome {
	if e.guard.CheckCanServe() != nil || e.core.Stopping.Load() || e.core.HasFailed.Load() || e.core.Removed.Load() {
		return nil
	}
	e.applyCommitted()
	isFirstExtension := !e.HomeNode.IsExtending()
	outcome, err := e.HomeNode.Extend(renewal, e.HomeNodeName())
	if err != nil {
		e.failOnError(err)
		return nil
	}
	if outcome.GetLease() != nil {
		e.core.Metrics.IsolatedRenewals.Inc()
		if isFirstExtension {
			e.core.Log.Warn(
				"can't commit renewals; this node is extending its own leases locally for the partition grace period")
		}
	}
	return outcome
}

// Open reads the node's saved confirmations and extensions. Raft applies nothing after a restart until there is a
// leader, so the node applies by itself what it knew to be committed.
func (e *Extender) Open() (err error) {
	e.HomeNode, err = homenode.Open(e.core.Options.DataDir, homenode.Options{
		Now:         e.core.Clock.Now,
		LastApplied: e.core.Replica.LastApplied,
		MaxSkew:     func() time.Duration { return e.core.Clock.Status().MaxSkew },
	})
	if err == nil {
		e.applyCommitted()
	}
	return err
}

// applyCommitted applies the log entries that the node knows to be committed, without waiting for a leader.
func (e *Extender) applyCommitted() {
	for _, entry := range e.HomeNode.CommittedEntries() {
		e.core.Replica.ApplyAhead(e.core.Logs, entry.Term, entry.Index)
	}
}

// SavePeriodically saves what the node needs to go on extending leases after a restart.
func (e *Extender) SavePeriodically() {
	const whenDue, immediately = false, true
	for pace.SleepUntilBeat(e.core.Ctx, timekeeper.ContactInterval) {
		if e.core.Leader.Address() == "" {
			// Without a leader, Raft doesn't apply the committed entries.
			e.applyCommitted()
		}
		e.failOnError(e.HomeNode.Save(whenDue))
	}
	e.failOnError(e.HomeNode.Save(immediately)) // the node is stopping
}

// failOnError stops the node if the home node's record could not be written.
func (e *Extender) failOnError(err error) {
	if err != nil && e.core.Ctx.Err() == nil {
		e.core.FailAfterWriteError(err)
	}
}

// ServeConfirm handles the leader's request to confirm that leases have ended.
func (e *Extender) ServeConfirm(
	ctx context.Context, request *clusterpb.ConfirmRequest,
) (*clusterpb.ConfirmReply, error) {
	if fault := e.guard.CheckCallerIsMember(ctx); fault != nil {
		return nil, fault
	}
	confirmed, err := e.confirmLocally(ctx, request.GetAsked())
	return &clusterpb.ConfirmReply{Confirmed: confirmed}, err
}

// confirmLocally confirms as much of the leader's request as this node's running extensions allow (rule S3).
func (e *Extender) confirmLocally(ctx context.Context, request *fsmpb.Confirmation) (*fsmpb.Confirmation, error) {
	// A node without any data (IsBlank) may have lost its disk, and with it the record of the leases that it has
	// extended. So it must not confirm anything either.
	if !e.isThisNode(request.GetNode()) || e.core.IsBlank() {
		return nil, fmt.Errorf("node %s is not the home node %q", e.core.Options.ID, request.GetNode())
	}
	if _, err := e.core.Replica.WaitForIndex(ctx, request.Index); err != nil {
		return nil, err
	}
	confirmed, err := e.HomeNode.ConfirmEnds(request)
	e.failOnError(err)
	return confirmed, err
}

// RequestConfirmation asks the home node in the request to confirm that its leases have ended.
func (e *Extender) RequestConfirmation(ctx context.Context, request *fsmpb.Confirmation) (*fsmpb.Confirmation, error) {
	_, id, _ := seats.SplitHomeNodeName(request.Node)
	if id == e.core.Options.ID {
		return e.confirmLocally(ctx, request)
	}
	member, ok := e.core.FindMember(id)
	if !ok {
		return nil, fmt.Errorf("node %s is not a member", id)
	}
	client, err := e.core.Peers.ClientAt(string(member.Address))
	if err != nil {
		return nil, err
	}
	reply, err := client.Confirm(ctx, &clusterpb.ConfirmRequest{Asked: request})
	return reply.GetConfirmed(), err
}

// IsReachable reports whether a home node responds to this node or to another one. It sends an empty request, which
// confirms nothing.
func (e *Extender) IsReachable(ctx context.Context, name string) bool {
	ctx, cancel := context.WithTimeout(ctx, peers.ProbeTimeout)
	defer cancel()
	_, err := e.RequestConfirmation(ctx, &fsmpb.Confirmation{Node: name})
	if err == nil {
		return true
	}
	_, id, _ := seats.SplitHomeNodeName(name)
	// The home node doesn't respond to this node. It still counts as reachable if only the direct link is broken, and
	// other nodes have recently passed on its reports.
	directLinkBroken := e.core.Links.Rows().IsBroken(e.core.Options.ID, id)
	return directLinkBroken && e.isRunning(name)
}

// IsolatedFor returns for how long the node has reached no leader, or 0 if that is less than
// leaderwatch.IsolatedAfter.
func (e *Extender) IsolatedFor() time.Duration {
	if outage := e.core.Leader.UnreachableFor(); outage >= leaderwatch.IsolatedAfter && e.core.HasClusterData() {
		return outage
	}
	return 0
}
