package cluster

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/licet/licet/cluster/internal/history"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/report"
)

// openHistory opens the audit trail, and starts to write it.
func (n *Node) openHistory() (err error) {
	o := n.core.Options
	n.keeper, err = history.Start(audit.Options{
		Dir: audit.Directory(o.DataDir), Node: o.ID, FileBytes: o.TrailFileBytes, TotalBytes: o.TrailTotalBytes,
		Key: n.keys.HeldSigningKey, Removed: func(upTo uint64) {
			n.core.Log.Warn("the oldest history was deleted for want of room; raise audit.total_bytes to keep more", "up_to_row", upTo, "total_bytes", o.TrailTotalBytes)
		},
	}, n.core.Log.Named("trail"), n.core.Fail, n.signTrail)
	return err
}

// keepHistory runs the upkeep of the audit trail until the node stops.
func (n *Node) keepHistory() {
	n.keeper.Maintain(n.core.Ctx, history.Node{Log: n.core.Log, View: n.core.View, Pacer: n.core.Pacer(), EraseLog: n.eraseLog, Stopping: n.core.Stopping.Load})
}

// Trail returns up to limit audit rows that follow row number after.
func (n *Node) Trail(ctx context.Context, v *fsm.View, after uint64, limit int) ([]*fsm.Write, error) {
	return n.keeper.Rows(ctx, v, after, limit)
}

// History waits until the audit files hold all rows of a view, and returns their directory.
func (n *Node) History(ctx context.Context, v *fsm.View) (string, error) {
	return n.keeper.Dir(ctx, v)
}

// TrailIndex returns the index that lets a search skip blocks of audit rows.
func (n *Node) TrailIndex() *audit.Index { return n.keeper.Index() }

// Figures returns the hourly figures that reports of usage are made of.
func (n *Node) Figures() *report.Figures { return n.keeper.Figures() }

// Reach says how far back this node's audit trail goes, and how far it should.
type Reach struct {
	audit.Reach
	// Wanted is retention_days, or a year if there is no age limit.
	Wanted time.Duration
}

// reach returns how far back the audit trail goes, or nil while the node starts.
func (n *Node) reach() *Reach {
	measured := n.keeper.Reach()
	if measured == nil {
		return nil
	}
	days := n.core.View().Settings().RetentionDays
	if days == 0 || days == fsm.ForEver {
		days = 365
	}
	return &Reach{*measured, time.Duration(days) * 24 * time.Hour}
}

// Erased returns the index of the last erasure completed on this node's disk, or 0.
func (n *Node) Erased() uint64 { return n.keeper.Erased() }

// signTrail signs a checkpoint of the audit trail. It returns "" if the node has no signing key
// yet.
func (n *Node) signTrail(end history.End) (string, error) {
	cluster, _ := n.core.Identity.Cluster()
	key := n.keys.HeldSigningKey(n.core.View())
	if cluster == "" || key == nil {
		return "", nil
	}
	c := &signed.Checkpoint{
		Cluster: cluster, Node: n.core.Options.ID, Issued: n.core.Clock.Wall().UTC().Truncate(time.Second),
		Index: end.Index, Row: end.Row, Chain: hex.EncodeToString(end.Chain[:]), Cut: end.Cut, Kept: hex.EncodeToString(end.Kept),
	}
	return c.Sign(key)
}

// eraseLog replaces all log entries and snapshots before index with a new snapshot.
func (n *Node) eraseLog(index uint64) error {
	list, err := n.core.Snapshots.List()
	if err == nil && (len(list) == 0 || list[0].Index < index) {
		err = n.core.Raft.Snapshot().Error()
	}
	if err != nil {
		return err
	}
	for _, x := range list {
		if x.Index < index {
			err = errors.Join(err, os.RemoveAll(filepath.Join(n.core.Options.DataDir, raftstore.SnapshotDir, x.ID)))
		}
	}
	first, unread := n.core.Logs.FirstIndex()
	if err = cmp.Or(err, unread); err == nil && first != 0 && first < index {
		err = n.core.Logs.DeleteRange(first, index-1)
	}
	if err != nil {
		return err
	}
	return n.core.Store.Rewrite()
}
