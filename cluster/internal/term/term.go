// Package term runs the leader's own work, from its election until its Raft term ends. A new leader first opens the
// term, which means that it commits a first entry. Only then does it serve requests.
package term

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/keys"
	"github.com/licet/licet/cluster/internal/leadertask"
	"github.com/licet/licet/cluster/internal/members"
	"github.com/licet/licet/cluster/internal/partitiongrace"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/cluster/internal/writer"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/metrics"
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

	peerStatus atomic.Pointer[[]metrics.Peer]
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

// Run starts the leader's work each time this node is elected, and stops it when the node loses leadership.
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
	select {
	case <-ld.members.Pilot.ProbeRounds: // drop answers from an earlier term
	default:
	}
	var running sync.WaitGroup
	running.Go(func() { ld.members.Pilot.Run(ctx) })
	running.Go(func() { ld.handleProbeRounds(ctx, term) })
	leader := ld.taskLeader(term)
	if ld.core.Options.DeliverNotification != nil {
		running.Go(func() { leadertask.DeliverNotifications(ctx, leader) })
	}
	running.Go(func() { leadertask.ConfirmWhenDue(ctx, leader) })
	leadertask.ExpireWhenDue(ctx, leader)
	running.Wait()
}

// openTerm writes the first entry of a term, which records how long there was no leader (rule D2).
// Once it is applied here, so is every write that earlier leaders acknowledged, and the node can
// serve. The caller retries until openTerm succeeds or the term ends.
func (ld *Leader) openTerm(ctx context.Context, term uint64) bool {
	probeReplies, err := ld.catchUp(ctx, term)
	if err != nil {
		ld.core.Log.Warn("elected leader, but can't start serving yet; will retry", "term", term, "reason", err)
		return false
	}
	if !ld.members.VerifyClockOrStepDown(probeReplies) || !ld.verifyVersionsOrStepDown(ctx) {
		return false
	}
	ld.core.Clock.ContinueFrom(ld.timekeeper.LastLeaderTimeMs(probeReplies))
	// gofail: var beforeTermOpens struct{}
	_, fault := ld.writer.Commit(term, nil, nil) // an entry without commands
	if fault == nil {
		fault = ld.initialise(term)
	}
	if fault == nil {
		fault = ld.replaceOldRules(term)
	}
	if fault != nil {
		ld.core.Log.Warn("elected leader, but can't start serving yet; will retry", "term", term, "reason", fault)
		return false
	}
	// From here on the node serves writes and linearizable reads. None can precede the term's first entry.
	// gofail: var afterTermOpens struct{}
	ld.core.LeaderTerm.Store(term)
	ld.core.Leader.WakeWaiters()
	return true
}

// catchUp probes a quorum, and waits until the whole log is applied, because the cluster's clock must continue from
// the last entry's timestamp. Normally both take the same round trip, in which Raft commits its own empty entry.
func (ld *Leader) catchUp(ctx context.Context, term uint64) (map[string]peers.ProbeResult, error) {
	var last raft.Log
	err := ld.core.Store.GetLog(ld.core.Raft.LastIndex(), &last)
	for err == nil && last.Type == raft.LogNoop {
		err = ld.core.Store.GetLog(last.Index-1, &last)
	}
	if err == nil && last.Type == raft.LogCommand && ld.timekeeper.HadLeaderBefore(term) {
		replies := ld.probeQuorum(ctx, term)
		_, err := ld.core.Replica.WaitForIndex(ctx, last.Index)
		return replies, err
	}

	// The state's index counts only commands. And after a restart, members must apply their logs before they reply.
	if err := ld.core.Barrier(); err != nil {
		return nil, err
	}
	return ld.probeQuorum(ctx, term), nil
}

// probeQuorum probes the members for a new term. The previous leader is often silent, so it waits only until most
// clocks agree with this node's, and a quorum has told how long that leader lasted.
func (ld *Leader) probeQuorum(ctx context.Context, term uint64) map[string]peers.ProbeResult {
	request := ld.core.NewProbeRequest()
	request.BeforeTerm = term
	replies := map[string]peers.ProbeResult{}
	missing := len(ld.core.Members()) / 2
	for address, probe := range ld.core.MemberReplies(ctx, request) {
		replies[address] = probe
		if !probe.Reply.Nonvoter && probe.ClockOffset(ld.core.Clock).Abs() <= ld.core.Clock.Status().MaxSkew {
			missing--
		}
		// A new cluster starts with the newest rules only if all members have announced them.
		if missing == 0 && ld.core.View().ClusterID() != "" {
			break
		}
	}
	return replies
}

// initialise gives a new cluster its id, signing key and vendor keys (rule C2).
func (ld *Leader) initialise(term uint64) *failure.Error {
	if ld.core.View().ClusterID() != "" {
		return nil
	}
	cluster := ld.core.Identity.ClusterID()
	signing := ld.core.Identity.SigningKeys().Private
	if cluster == "" || len(signing) == 0 {
		return failure.Errorf(failure.NotReady,
			"This node is the leader, but doesn't have the cluster's id or signing key.")
	}
	body := &fsmpb.Initialise{
		ClusterId:  cluster,
		SigningKey: signingkey.PublicOf(signing[0]),
		Rules:      ld.upgrade.RulesForNewCluster(),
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

// handleProbeRounds runs on the leader, and processes the probe replies that the pilot collects every second. It
// compares clocks, and gives up leadership if its own is wrong (rule D3). It also finalises an upgrade when that is
// due, fixes wrong counts, and keeps the members' gossip and signing keys in sync.
func (ld *Leader) handleProbeRounds(ctx context.Context, term uint64) {
	for {
		select {
		case probeReplies := <-ld.members.Pilot.ProbeRounds:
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
	return leadertask.Leader{
		Log:                  ld.core.Log,
		View:                 ld.core.View,
		NowMs:                ld.timekeeper.NowMs,
		LeaseClockMs:         ld.timekeeper.LeaseNowMs,
		RequestConfirmation:  ld.grace.RequestConfirmation,
		MemberChanges:        ld.memberChanges,
		ExpiringCertificates: ld.expiringCertificates,
		Propose: func(body *fsmpb.Body) error {
			_, fault := ld.writer.CommitLeaderCommand(term, body)
			return failure.AsError(fault)
		},
		Deliver: func(ctx context.Context, v *fsm.View, l *notices.Letter) notices.Attempt {
			return ld.core.Options.DeliverNotification(ctx, l, ld.keys.SigningKeyOrNil(v))
		},
	}
}

// lostAfter is how long a member must be silent before a notification reports it.
const lostAfter = 5 * time.Minute

// memberChanges lists the members that have newly gone silent, and the lost ones that are back or were removed. It
// probes a silent member once more first, because all members look silent to a leader whose machine was suspended.
func (ld *Leader) memberChanges(view *fsm.View) (list []*fsmpb.NodeSubject) {
	// Begin with all nodes that were reported as lost. The loop over the members takes out those that are still lost.
	noLongerLost := make(map[string]bool)
	for _, id := range view.NotifiedNodes(notices.NodeLost) {
		noLongerLost[id] = true
	}
	for _, m := range ld.core.OtherMembers() {
		id := string(m.ID)
		reply, silence := ld.members.Pilot.LastReply(m.ID)
		if noLongerLost[id] { // it was reported as lost
			if silence >= lostAfter || reply == nil {
				delete(noLongerLost, id)
			}
			continue
		}
		if silence >= lostAfter && !ld.core.IsNodeAt(string(m.Address), id) {
			lostMs := ld.timekeeper.NowMs(view) - silence.Milliseconds()
			list = append(list, &fsmpb.NodeSubject{Node: id, LostMs: lostMs})
		}
	}
	// A subject without LostMs announces that the node is back or was removed.
	for _, id := range slices.Sorted(maps.Keys(noLongerLost)) {
		list = append(list, &fsmpb.NodeSubject{Node: id})
	}
	return list
}

// expiringCertificates lists the members whose certificates need a reminder, or no longer do.
func (ld *Leader) expiringCertificates(view *fsm.View) (list []*fsmpb.CertificateSubject) {
	expiries := map[string]int64{}
	for _, id := range view.NotifiedNodes(notices.CertificateExpires) {
		expiries[id] = 0 // stays 0 for a former member
	}
	for _, m := range ld.core.Members() {
		reply, _ := ld.members.Pilot.LastReply(m.ID)
		switch id := string(m.ID); {
		case id == ld.core.Options.ID:
			expiries[id] = ld.core.CertificateExpiryMs()
		case reply != nil && ld.core.Clock.Wall().Sub(time.UnixMilli(reply.WallMs)) < lostAfter:
			// Use only a recent reply, because a node may renew its certificate when it starts.
			expiries[id] = reply.CertificateEndsMs
		default:
			delete(expiries, id) // the expiry is unknown, so neither send nor withdraw a reminder
		}
	}
	for _, id := range slices.Sorted(maps.Keys(expiries)) {
		if view.CertificateNeedsNotice(id, expiries[id], ld.timekeeper.NowMs(view)) {
			list = append(list, &fsmpb.CertificateSubject{Node: id, EndMs: expiries[id]})
		}
	}
	return list
}

// PeerStatus returns the other members' status from the leader's last probe, or nil on a follower. Lag and
// Offset are zero for an unreachable member.
func (ld *Leader) PeerStatus() []metrics.Peer {
	if statuses := ld.peerStatus.Load(); statuses != nil {
		return *statuses
	}
	return nil
}

func (ld *Leader) recordPeerStatus(answers map[string]peers.ProbeResult) {
	lastIndex := ld.core.Raft.LastIndex()
	var statuses []metrics.Peer
	for _, m := range ld.core.OtherMembers() {
		p := metrics.Peer{ID: string(m.ID), Voter: m.Suffrage == raft.Voter}
		if probe, ok := answers[string(m.Address)]; ok {
			p.Reachable = true
			p.Offset = probe.ClockOffset(ld.core.Clock)
			p.Lag = lastIndex - min(lastIndex, probe.Reply.LastIndex)
		}
		statuses = append(statuses, p)
	}
	before := ld.PeerStatus()
	ld.peerStatus.Store(&statuses)
	ld.logPeerChanges(before, statuses)
}

// logPeerChanges logs the members that have become unreachable, and those that are back.
func (ld *Leader) logPeerChanges(before, now []metrics.Peer) {
	wasUnreachable := map[string]bool{}
	for _, p := range before {
		wasUnreachable[p.ID] = !p.Reachable
	}
	for _, p := range now {
		switch {
		case !p.Reachable && !wasUnreachable[p.ID]:
			ld.core.Log.Warn("a member is unreachable", "member", p.ID)
		case p.Reachable && wasUnreachable[p.ID]:
			ld.core.Log.Info("a member is reachable again", "member", p.ID)
		}
	}
}

// fixCounts proposes a Recount if this leader or a member has found counts in its state that don't match the stored
// rows (rule D6).
func (ld *Leader) fixCounts(term uint64, answers map[string]peers.ProbeResult) {
	view := ld.core.View()
	recount := &fsmpb.Recount{Node: ld.core.Options.ID, Wrong: ld.core.Replica.CountChecker.WrongCounts(view)}
	for _, probe := range answers {
		// The first report counts. A member's report is outdated unless the member has applied the last Recount.
		if r := probe.Reply; len(recount.Wrong) == 0 && r.AppliedIndex >= view.CountedAt() {
			recount.Node = r.Node
			recount.Wrong = r.Miscounted
		}
	}
	if len(recount.Wrong) == 0 {
		return
	}
	outcome, err := ld.writer.CommitLeaderCommand(term, &fsmpb.Body{Kind: &fsmpb.Body_Recount{Recount: recount}})
	switch {
	case err != nil:
		ld.core.Log.Warn("the recount failed; will retry", "reason", err)
	case outcome.Refusal != nil:
		ld.core.Log.Error("the recount was rejected; this is a bug, please report it",
			"reason", refusals.Detail(outcome.Refusal))
	default:
		ld.core.Log.Info("recount completed", "found_by", recount.Node, "index", outcome.Index)
	}
}
