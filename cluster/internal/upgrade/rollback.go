package upgrade

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/feature"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/system/pace"
)

// rollbackEvery is how often the log is searched for entries that prevent a rollback. It is short enough that the
// log still has all entries since the last search.
const rollbackEvery = 2 * time.Second

// rollbackScan remembers how far the log was searched for an entry that the previous version can't read.
type rollbackScan struct {
	mu        sync.Mutex
	lastIndex uint64
}

// WatchRollback searches the log in the background, so that applying an entry costs no extra time.
func (u *Upgrade) WatchRollback() {
	for pace.Beat(u.core.Ctx, rollbackEvery) {
		if u.Rollback().GetClosedBy() != "" {
			return
		}
	}
}

// Rollback says whether the last upgrade can be undone. It is nil if the node knows of none.
func (u *Upgrade) Rollback() *clusterpb.Rollback {
	u.scan.mu.Lock()
	defer u.scan.mu.Unlock()
	previous := u.Features.PreviousVersion()
	if previous == nil {
		return nil
	}
	if previous.ClosedBy == "" {
		if reason, wallMs := u.findRollbackBlocker(previous); reason != "" {
			u.core.Log.Warn("the upgrade can no longer be rolled back",
				"former_version", previous.Version, "reason", DisplayReason(reason))
			if err := u.Features.BlockRollback(reason, wallMs); err != nil {
				u.core.Log.Warn("failed to record that the upgrade can no longer be rolled back", "reason", err)
			}
			previous = u.Features.PreviousVersion()
		}
	}
	return &clusterpb.Rollback{Version: previous.Version, ClosedBy: previous.ClosedBy, ClosedMs: previous.ClosedMs}
}

// findRollbackBlocker returns the first thing that keeps the previous version from running, or "".
func (u *Upgrade) findRollbackBlocker(previous *feature.PreviousVersion) (reason string, wallMs int64) {
	v := u.core.View()
	first, _ := u.core.Store.FirstIndex() // without it, the missing entries are skipped below
	for index := max(first, u.scan.lastIndex+1); index <= v.Index(); index++ {
		var log raft.Log
		var entry fsmpb.Entry
		if u.core.Store.GetLog(index, &log) != nil || log.Type != raft.LogCommand ||
			entry.UnmarshalVT(log.Data) != nil {
			continue
		}
		for _, c := range entry.Commands {
			if reason := unreadableReason(previous, c); reason != "" {
				return reason, entry.WallMs
			}
		}
	}
	u.scan.lastIndex = v.Index()
	hasAdmission := func(m raft.Server) bool { return u.core.AdmissionOf(string(m.ID)) != 0 }
	switch {
	case previous.LacksRules(v.Rules()): // it came with a snapshot
		return adoptionReason(v.Rules()), v.Clock().WallMs
	case !previous.Admissions && slices.ContainsFunc(u.core.Members(), hasAdmission):
		return "a node joined or was replaced", u.core.Clock.Wall().UnixMilli()
	case previous.LacksRules(rules.OfCounts) && u.core.Options.Certificates.HasFormerAuthority():
		// Support for former CAs came with the same release as those rules.
		return "`licet cluster revoke-node` replaced the CA, and that version would lock out the clients that " +
			"trust the old one", u.core.Clock.Wall().UnixMilli()
	}
	return "", 0
}

// unreadableReason says why the previous version can't read a command, or returns "" if it can.
func unreadableReason(previous *feature.PreviousVersion, c *fsmpb.Command) string {
	body, err := fsm.DecodeBody(c.Body)
	if err != nil {
		return ""
	}
	switch name := previous.MissingFeature(c, body); {
	case name == "":
		return ""
	case body.GetAdoptRules() != nil:
		return adoptionReason(body.GetAdoptRules().Rules)
	default:
		return fmt.Sprintf("a command %s used %s, which that version does not know", core.KindOf(body), name)
	}
}

// adoptedText is stored in the data directory and sent to other nodes. DisplayReason turns it into what users see.
const adoptedText = "the cluster adopted revision %d of the rules"

func adoptionReason(rules uint32) string { return fmt.Sprintf(adoptedText, rules) }

// DisplayReason returns the text that users see for a stored reason why an upgrade can't be rolled back.
func DisplayReason(closedBy string) string {
	var rules uint32
	if _, err := fmt.Sscanf(closedBy, adoptedText, &rules); err != nil {
		return closedBy
	}
	return fmt.Sprintf("the upgrade was finalised (rules revision %d)", rules)
}
