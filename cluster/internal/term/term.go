// Package term runs the leader's own work, from its election until its Raft term ends. A new leader first opens the
// term, which means that it commits a first entry. Only then does it serve requests.
package term

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/keys"
	"github.com/licet/licet/cluster/internal/leadertask"
	"github.com/licet/licet/cluster/internal/members"
	"github.com/licet/licet/cluster/internal/partitiongrace"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/cluster/internal/writer"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/pace"
)

// Leader is the part of a node that works only while it leads. It is safe for concurrent use.
type Leader struct {
	core       *core.Core
	upgrade    *upgrade.Upgrade
	timekeeper *timekeeper.Timekeeper
	grace      *partitiongrace.Extender
	writer     *writer.Writer
	keys       *keys.Keys
	members    *members.Manager

	// peerStatus holds the other members' status from the leader's last probe. It is nil on a follower.
	peerStatus atomic.Pointer[[]Peer]
}

// New returns a Leader. Call Run to start it.
func New(
	core *core.Core,
	upgrade *upgrade.Upgrade,
	timekeeper *timekeeper.Timekeeper,
	grace *partitiongrace.Extender,
	writer *writer.Writer,
	keys *keys.Keys,
	members *members.Manager,
) *Leader {
	return &Leader{
		core:       core,
		upgrade:    upgrade,
		timekeeper: timekeeper,
		grace:      grace,
		writer:     writer,
		keys:       keys,
		members:    members,
	}
}

// Run starts the leader's work each time this node is elected, and stops it when the node loses
// leadership.
func (ld *Leader) Run() { leadertask.WhileLeading(ld.core.Ctx, ld.core.Raft.LeaderCh(), ld.lead) }

// lead opens the term, then does the leader's work until ctx ends.
func (ld *Leader) lead(ctx context.Context) {
	term := ld.core.Raft.CurrentTerm()
	defer ld.core.LeaderTerm.Store(0)
	defer ld.peerStatus.Store(nil)
	ld.members.ClearRejoinPermits()
	for !ld.openTerm(ctx, term) {
		if !pace.Sleep(ctx, leadertask.RetryDelay) {
			return
		}
		if ld.core.Raft.State() != raft.Leader || ld.core.Raft.CurrentTerm() != term {
			return
		}
	}
	ld.core.Log.Info("this node is now the leader", "term", term)
	ld.runLeaderTasks(ctx, term)
}

func (ld *Leader) runLeaderTasks(ctx context.Context, term uint64) {
	select {
	case <-ld.members.ProbeRounds(): // drop answers from an earlier term
	default:
	}
	ld.members.Pilot.Start(ctx) // autopilot probes the members, and promotes and removes them
	defer ld.members.Pilot.Stop()
	var running sync.WaitGroup
	running.Go(func() { ld.handleProbeRounds(ctx, term) })
	running.Go(func() { ld.deliverNotifications(ctx, term) })
	running.Go(func() {
		// A lease's home node may have extended it during a network partition, so the leader asks that node to confirm
		// that the lease has ended.
		homeNodes := leadertask.HomeNodes{
			LeaseClockMs:        ld.timekeeper.LeaseNowMs,
			RequestConfirmation: ld.grace.RequestConfirmation,
		}
		leadertask.ConfirmWhenDue(ctx, ld.taskLeader(term), homeNodes)
	})
	leadertask.ExpireWhenDue(ctx, ld.taskLeader(term))
	running.Wait()
}

// openTerm writes the first entry of a term, which records how long there was no leader (rule D2).
// Once it is applied here, so is every write that earlier leaders acknowledged, and the node can
// serve. The caller retries until openTerm succeeds or the term ends.
func (ld *Leader) openTerm(ctx context.Context, term uint64) bool {
	// Wait until the whole log is applied, because the cluster's clock must continue from the last entry's timestamp.
	if err := ld.core.AwaitFuture(ld.core.Raft.Barrier(ld.core.Options.RequestTimeout)); err != nil {
		ld.core.Log.Warn("elected leader, but can't start serving yet; will retry", "term", term, "reason", err)
		return false
	}
	probeReplies := ld.core.ProbeMembersForTerm(ctx, term)
	clockTrusted := ld.members.VerifyClockOrStepDown(probeReplies)
	if !clockTrusted {
		return false
	}
	ld.core.Clock.ContinueFrom(ld.timekeeper.LastLeaderTimeMs(probeReplies))
	// gofail: var beforeTermOpens struct{}
	_, err := ld.writer.Commit(term, nil, nil) // an entry without commands
	if err == nil {
		err = ld.initialise(term)
	}
	if err != nil {
		ld.core.Log.Warn("elected leader, but can't start serving yet; will retry", "term", term, "reason", err)
		return false
	}
	if v := ld.core.View(); v.Rules() < rules.Revision5 && ld.upgrade.IsReadyToFinalise(v) {
		// The cluster is about to finish an upgrade from an old version, which may have left running counts that don't
		// match the stored data. Fix them before the first request.
		ld.core.Replica.CountChecker.CheckIfDue(ctx, v)
		ld.fixCounts(term, probeReplies)
	}
	// From here on the node serves writes and linearizable reads. None can precede the term's first
	// entry.
	// gofail: var afterTermOpens struct{}
	ld.core.LeaderTerm.Store(term)
	ld.core.Leader.WakeWaiters()
	return true
}

// initialise gives a new cluster its id, signing key and vendor keys (rule C2).
func (ld *Leader) initialise(term uint64) *failure.Error {
	if ld.core.View().ClusterID() != "" {
		return nil
	}
	cluster, _ := ld.core.Identity.Cluster()
	signing := ld.core.Identity.SigningKeys().Private
	if cluster == "" || len(signing) == 0 {
		return failure.Errorf(failure.NotReady,
			"This node is the leader, but doesn't have the cluster's id or signing key.")
	}
	body := &fsmpb.Initialise{ClusterId: cluster, SigningKey: signingkey.PublicOf(signing[0])}
	allVotersUpToDate := ld.upgrade.Gate() == nil
	if allVotersUpToDate {
		// A new cluster has no older version to roll back to, so it starts with the newest rules of the state machine.
		body.Rules = rules.Newest
	}
	for _, key := range ld.core.Options.VendorKeys {
		body.VendorKeys = append(body.VendorKeys, key)
	}
	outcome, err := ld.writer.CommitLeaderCommand(term, &fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: body}})
	if err != nil {
		return err
	}
	if r := outcome.Refusal; r != nil && refusals.Code(r.Code) != refusals.AlreadyInitialised {
		return failure.Errorf(failure.NotReady, "The cluster could not be initialised: %s", refusals.Detail(r))
	}
	ld.core.Log.Info("cluster initialised",
		"cluster", cluster, "vendor_keys", len(body.VendorKeys), "signing_key", signed.KeyID(body.SigningKey))
	return nil
}

// handleProbeRounds runs on the leader, and processes the probe replies that autopilot collects every second. It
// compares clocks, and gives up leadership if its own is wrong (rule D3). It also finalises an upgrade when that is
// due, fixes wrong counts, and keeps the members' gossip and signing keys in sync.
func (ld *Leader) handleProbeRounds(ctx context.Context, term uint64) {
	for {
		select {
		case probeReplies := <-ld.members.ProbeRounds():
			ld.writer.FinaliseUpgradeIfDue(term, ld.timekeeper.UpgradeReadyFor(probeReplies))
			ld.fixCounts(term, probeReplies)
			ld.recordPeerStatus(probeReplies)
			ld.members.VerifyClockOrStepDown(probeReplies)
			ld.keys.SyncKeys(ctx, probeReplies)
		case <-ctx.Done():
			return
		}
	}
}

// taskLeader returns the interface to this node that the leader's tasks use during a term.
func (ld *Leader) taskLeader(term uint64) leadertask.Leader {
	propose := func(body *fsmpb.Body) error {
		_, fault := ld.writer.CommitLeaderCommand(term, body)
		return failure.AsError(fault)
	}
	return leadertask.Leader{Log: ld.core.Log, View: ld.core.View, NowMs: ld.timekeeper.NowMs, Propose: propose}
}
