package upgrade

import (
	"context"
	"fmt"
	"strings"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/rules"
)

// A node replays the rules of all releases, but serves only those of the latest release and newer ones (rule D7). So
// a cluster with older data is upgraded with all nodes stopped, and its first leader adopts the newest rules.

// HasOldRules reports whether a view has a cluster's data under rules that no node of this version serves.
func HasOldRules(v *fsm.View) bool { return v.Rules() < rules.OldestServed && v.ClusterID() != "" }

// CheckServes returns an error if a view has old rules.
func (u *Upgrade) CheckServes(v *fsm.View) *failure.Error {
	if !HasOldRules(v) {
		return nil
	}
	// The status and the console show only this text, and not the advice.
	fault := failure.Errorf(failure.NotReady,
		"Node %s serves no requests, because the cluster's data is from a release that can't be upgraded one node at "+
			"a time (revision %d of the rules, not %d). Don't upgrade another node by itself. "+
			"Stop all nodes, copy their data directories, upgrade them, and start them again.",
		u.core.Options.ID, v.Rules(), rules.OldestServed)
	fault.Advice = "docs/upgrade.md has the steps. The copies are the only way back. If you have taken the steps, " +
		"the cluster serves as soon as a quorum of the nodes has started."

	var outdated []string
	for _, m := range u.core.OtherMembers() {
		if a := u.Features.Announcement(string(m.ID)); a.LacksRules(rules.Newest) {
			outdated = append(outdated, fmt.Sprintf("%s (version %s)", m.ID, a.Version))
		}
	}
	if outdated != nil {
		fault.Advice += " Nodes with an older version: " + strings.Join(outdated, ", ") + "."
	}
	return fault
}

// HasUpgradedQuorum asks the voters for their versions, and reports whether a quorum is running one with the newest
// rules. If not, olderVoter is the id of a running voter that lacks them, or "".
func (u *Upgrade) HasUpgradedQuorum(ctx context.Context) (ok bool, olderVoter string) {
	missing := len(u.core.Voters()) / 2 // this node is one of the quorum
	if missing == 0 {
		return true, ""
	}
	// Each reply has updated u.Features before it arrives here.
	for _, probe := range u.core.MemberReplies(ctx, u.core.NewProbeRequest()) {
		id := probe.Reply.Node
		if _, fault := u.core.FindVoter(id); fault != nil {
			continue
		}
		if u.Features.Announcement(id).LacksRules(rules.Newest) {
			olderVoter = id
			continue
		}
		missing--
		if missing == 0 {
			return true, ""
		}
	}
	return false, olderVoter
}

// reportOldRules logs once why a node that has caught up doesn't serve. Until then, it may just be replaying its log.
func (u *Upgrade) reportOldRules() {
	if u.reportedOldRules || !u.core.Leader.IsCaughtUp() {
		return
	}
	if fault := u.CheckServes(u.core.View()); fault != nil {
		u.reportedOldRules = true
		u.core.Log.Warn("this node can't serve until the other nodes are upgraded",
			"reason", fault, "next", fault.Next())
	}
}

// snapshotNewRules takes a snapshot once the cluster has adopted new rules. A restarted node then begins with a state
// that it may serve, and later releases needn't replay the older entries. After a failure, the next call tries again.
func (u *Upgrade) snapshotNewRules() {
	adoptedAt := u.core.Replica.RulesAdoptedAt()
	if adoptedAt <= u.snapshotIndex || HasOldRules(u.core.View()) {
		return
	}
	if u.core.NewestSnapshot().Index < adoptedAt && u.core.AwaitFuture(u.core.Raft.Snapshot()) != nil {
		return // Raft has logged the reason
	}
	u.snapshotIndex = adoptedAt
}
