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

// rollbackEvery is short enough that the log still has the entries since the last look.
const rollbackEvery = 2 * time.Second

// wayBack remembers how far the log was searched for an entry that the former version can't read.
type wayBack struct {
	mu       sync.Mutex
	searched uint64
}

// WatchRollback searches the log in the background, so that applying an entry pays nothing for it.
func (u *Upgrade) WatchRollback() {
	for pace.Beat(u.core.Ctx, rollbackEvery) {
		if u.Rollback().GetClosedBy() != "" {
			return
		}
	}
}

// Rollback says whether the last upgrade can be undone. It is nil if the node knows of none.
func (u *Upgrade) Rollback() *clusterpb.Rollback {
	u.wayBack.mu.Lock()
	defer u.wayBack.mu.Unlock()
	f := u.Features.Former()
	if f == nil {
		return nil
	}
	if f.ClosedBy == "" {
		if by, wallMs := u.closedWayBack(f); by != "" {
			u.core.Log.Warn("the upgrade can no longer be rolled back", "former_version", f.Version, "reason", Reword(by))
			if err := u.Features.CloseWayBack(by, wallMs); err != nil {
				u.core.Log.Warn("failed to record that the upgrade can no longer be rolled back", "reason", err)
			}
			f = u.Features.Former()
		}
	}
	return &clusterpb.Rollback{Version: f.Version, ClosedBy: f.ClosedBy, ClosedMs: f.ClosedMs}
}

// closedWayBack returns the first thing that keeps the former version from running, or "".
func (u *Upgrade) closedWayBack(f *feature.Former) (by string, wallMs int64) {
	v := u.core.View()
	first, _ := u.core.Store.FirstIndex() // without it, the missing entries are skipped below
	for index := max(first, u.wayBack.searched+1); index <= v.Index(); index++ {
		var log raft.Log
		var entry fsmpb.Entry
		if u.core.Store.GetLog(index, &log) != nil || log.Type != raft.LogCommand || entry.UnmarshalVT(log.Data) != nil {
			continue
		}
		for _, c := range entry.Commands {
			if by := unreadableBy(f, c); by != "" {
				return by, entry.WallMs
			}
		}
	}
	u.wayBack.searched = v.Index()
	admitted := func(m raft.Server) bool { return u.core.AdmissionOf(string(m.ID)) != 0 }
	switch {
	case f.LacksRules(v.Rules()): // it came with a snapshot
		return adopted(v.Rules()), v.Clock().WallMs
	case !f.Admissions && slices.ContainsFunc(u.core.Members(), admitted):
		return "a node joined or was replaced", u.core.Clock.Wall().UnixMilli()
	case f.LacksRules(rules.OfCounts) && u.core.Options.Certificates.HasFormerAuthority():
		// Support for former authorities came with the same release as those rules.
		return "`licet cluster revoke-node` replaced the CA, and that version would lock out the clients that " +
			"trust the old one", u.core.Clock.Wall().UnixMilli()
	}
	return "", 0
}

func unreadableBy(f *feature.Former, c *fsmpb.Command) string {
	body, err := fsm.DecodeBody(c.Body)
	if err != nil {
		return ""
	}
	switch name := f.Unreadable(c, body); {
	case name == "":
		return ""
	case body.GetAdoptRules() != nil:
		return adopted(body.GetAdoptRules().Rules)
	default:
		return fmt.Sprintf("a command %s used %s, which that version does not know", core.KindOf(body), name)
	}
}

// adoptedText is stored in the data directory and sent to other nodes. Reword turns it into what users see.
const adoptedText = "the cluster adopted revision %d of the rules"

func adopted(rules uint32) string { return fmt.Sprintf(adoptedText, rules) }

// Reword returns the text that users see for a stored reason why an upgrade can't be rolled back.
func Reword(closedBy string) string {
	var rules uint32
	if _, err := fmt.Sscanf(closedBy, adoptedText, &rules); err != nil {
		return closedBy
	}
	return fmt.Sprintf("the upgrade was finalised (rules revision %d)", rules)
}
