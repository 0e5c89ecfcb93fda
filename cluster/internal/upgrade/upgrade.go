// Package upgrade knows which commands and formats the members can read. It holds newer ones back,
// keeps a node from serving the rules of older releases (old_rules.go), and says whether the last upgrade can be
// undone.
package upgrade

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/feature"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/system/pace"
)

// Upgrade is the part of a node that keeps two versions in one cluster working. It is safe for concurrent use.
type Upgrade struct {
	core *core.Core

	// Features records which commands and formats the members can read.
	Features *feature.Members

	scanMu sync.Mutex
	// scannedUpTo is how far the log was searched for an entry that the previous version can't read.
	scannedUpTo uint64

	// Only Watch uses these. snapshotIndex is an index that a snapshot is known to cover.
	snapshotIndex    uint64
	reportedOldRules bool
}

// New returns an Upgrade. Set Features before any other call.
func New(core *core.Core) *Upgrade { return &Upgrade{core: core} }

// Gate returns the gate for the current voters. It is nil if no voter lacks a feature.
func (u *Upgrade) Gate() feature.Gate { return u.gateOf(u.core.Voters()) }

func (u *Upgrade) gateOf(members []raft.Server) feature.Gate {
	revision := u.core.View().Rules()
	if revision < rules.OldestServed {
		revision = rules.Newest // the leader is about to adopt it, without waiting for all members
	}
	return u.Features.Gate(core.IDs(members), revision)
}

// RulesForNewCluster returns the revision that a new cluster starts with. It has no older version to roll back to, so
// that is the newest one, unless some voter is not known to support it.
func (u *Upgrade) RulesForNewCluster() uint32 {
	if u.Features.Gate(core.IDs(u.core.Voters()), rules.OldestServed) != nil {
		return rules.OldestServed
	}
	return rules.Newest
}

// Admit returns an error if a command must wait for an upgrade. It must while a voter can't read it, and while it would
// end the possibility of a rollback, which only finalising does (rule D7).
func (u *Upgrade) Admit(gate feature.Gate, v *fsm.View, body *fsmpb.Body) *failure.Error {
	if body.GetAdoptRules() != nil {
		return u.gateOf(u.core.Members()).Check(body) // a replica must know the rules too
	}
	if fault := gate.Check(body); fault != nil || v.Rules() == rules.Newest {
		return fault
	}

	previous := u.Features.PreviousVersion()
	endsRollback := previous != nil && previous.RollbackBlocker == "" && previous.MissingFeature(body) != ""
	if endsRollback || fsm.RulesFor(body) > v.Rules() {
		return failure.Errorf(failure.Unsupported,
			"This change uses a feature of the new release, so it must wait until the upgrade is finalised. "+
				"Nothing was done.")
	}
	return nil
}

// CheckSnapshotFormat returns an error while a member could not read a snapshot of this build.
func (u *Upgrade) CheckSnapshotFormat() error {
	return u.Features.CheckSnapshotFormat(core.IDs(u.core.Members()))
}

// IsReadyToFinalise reports whether all members support a newer revision of the state machine's rules than the cluster
// uses, so that the upgrade can be finalised.
func (u *Upgrade) IsReadyToFinalise(v *fsm.View) bool {
	return v.Rules() != rules.Newest && u.gateOf(u.core.Members()) == nil
}

// watchInterval is short enough that the log still has all entries since the last search for one that prevents a
// rollback.
const watchInterval = 2 * time.Second

// Watch does the background work of an upgrade until the node stops, so that applying an entry costs no extra time.
func (u *Upgrade) Watch() {
	for pace.SleepUntilBeat(u.core.Ctx, watchInterval) {
		u.UpdateRollbackStatus()
		u.reportOldRules()
		u.snapshotNewRules()
	}
}

// UpdateRollbackStatus searches the new log entries for anything that the previous version can't read, saves what it
// finds, and returns whether the last upgrade can still be rolled back. If it can't, ClosedBy gives the reason. The
// result is nil if the node knows of no upgrade, or has old rules, which the next election may replace.
func (u *Upgrade) UpdateRollbackStatus() *clusterpb.Rollback {
	u.scanMu.Lock()
	defer u.scanMu.Unlock()
	previous := u.Features.PreviousVersion()
	if previous == nil || HasOldRules(u.core.View()) {
		return nil
	}
	if previous.RollbackBlocker == "" {
		if reason, wallMs := u.findRollbackBlocker(previous); reason != "" {
			u.core.Log.Warn("the upgrade can no longer be rolled back",
				"former_version", previous.Version, "reason", DisplayReason(reason), "detail", reason)
			if err := u.Features.BlockRollback(reason, wallMs); err != nil {
				u.core.Log.Warn("failed to record that the upgrade can no longer be rolled back", "reason", err)
			}
			previous = u.Features.PreviousVersion()
		}
	}
	return &clusterpb.Rollback{
		Version: previous.Version, ClosedBy: previous.RollbackBlocker, ClosedMs: previous.RollbackBlockedAtMs,
	}
}

// findRollbackBlocker returns the first thing that keeps the previous version from running, and when it happened.
// The reason is "" if there is none. It continues the search of the log at u.scannedUpTo, which it advances.
func (u *Upgrade) findRollbackBlocker(previous *feature.PreviousVersion) (reason string, wallMs int64) {
	view := u.core.View()
	first, _ := u.core.Store.FirstIndex() // after an error first is 0, and missing entries are skipped below
	for index := max(first, u.scannedUpTo+1); index <= view.Index(); index++ {
		var log raft.Log
		var entry fsmpb.Entry
		err := u.core.Store.GetLog(index, &log)
		if err != nil || log.Type != raft.LogCommand || entry.UnmarshalVT(log.Data) != nil {
			continue
		}
		for _, c := range entry.Commands {
			if reason := unreadableReason(previous, c); reason != "" {
				return reason, entry.WallMs
			}
		}
	}
	u.scannedUpTo = view.Index()

	if previous.LacksRules(view.Rules()) {
		// The upgrade was finalised, but this node learnt that from a snapshot and not from the log.
		return finalisedReason(view.Rules()), view.Clock().WallMs
	}
	return "", 0
}

// unreadableReason says why the previous version can't read a command, or returns "" if it can.
func unreadableReason(previous *feature.PreviousVersion, c *fsmpb.Command) string {
	body, err := fsm.DecodeBody(c.Body)
	if err != nil {
		return ""
	}
	switch missingFeature := previous.MissingFeature(body); {
	case missingFeature == "":
		return ""
	case body.GetAdoptRules() != nil:
		return finalisedReason(body.GetAdoptRules().Rules)
	default:
		return fmt.Sprintf("a command %s used %s, which that version does not know",
			core.CommandKind(body), missingFeature)
	}
}

// finalisedReasonFormat is stored in the data directory and sent to other nodes. DisplayReason turns it into what users
// see.
const finalisedReasonFormat = "the cluster adopted revision %d of the rules"

func finalisedReason(rules uint32) string { return fmt.Sprintf(finalisedReasonFormat, rules) }

// DisplayReason returns the text that users see for a stored reason why an upgrade can't be rolled back.
func DisplayReason(closedBy string) string {
	var kind string
	if _, err := fmt.Sscanf(closedBy, "a command %s used", &kind); err == nil {
		// The rest names a field of the log, which only helps developers.
		return "a change (" + strings.ReplaceAll(kind, "_", " ") + ") used a feature that the older version lacks"
	}

	var rules uint32
	if _, err := fmt.Sscanf(closedBy, finalisedReasonFormat, &rules); err != nil {
		return closedBy
	}
	return fmt.Sprintf("the upgrade was finalised (rules revision %d)", rules)
}
