// Package archive keeps a node's audit trail, and writes and restores backups.
package archive

import (
	"cmp"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/history"
	"github.com/licet/licet/cluster/internal/keys"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/cluster/internal/writer"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditindex"
)

// Archive is the part of a node that maintains the audit trail, and writes and restores backups. It is safe for
// concurrent use.
type Archive struct {
	core       *core.Core
	upgrade    *upgrade.Upgrade
	timekeeper *timekeeper.Timekeeper
	writer     *writer.Writer
	keys       *keys.Keys

	// Trail writes the audit trail to this node's disk.
	Trail     *history.Keeper
	restoreMu sync.Mutex
}

// New returns an Archive. Call OpenTrail before anything else.
func New(
	core *core.Core,
	upgrade *upgrade.Upgrade,
	timekeeper *timekeeper.Timekeeper,
	writer *writer.Writer,
	keys *keys.Keys,
) *Archive {
	return &Archive{core: core, upgrade: upgrade, timekeeper: timekeeper, writer: writer, keys: keys}
}

// OpenTrail opens the audit trail, and starts to write it.
func (a *Archive) OpenTrail() (err error) {
	o := a.core.Options
	a.Trail, err = history.Start(auditdir.Options{
		Dir:           auditdir.Directory(o.DataDir),
		Node:          o.ID,
		MaxFileBytes:  o.TrailFileBytes,
		MaxTotalBytes: o.TrailTotalBytes,
		ErasureKey:    a.keys.SigningKeyOrNil,
		OnDeleted: func(upTo uint64) {
			a.core.Log.Warn("deleted the oldest audit entries because the audit trail reached its size limit; "+
				"raise audit.total_bytes to keep more", "up_to_row", upTo, "total_bytes", o.TrailTotalBytes)
		},
	}, a.core.Log.Named("trail"), a.core.Fail, a.signCheckpoint)
	return err
}

// MaintainTrail runs the maintenance of the audit trail until the node stops.
func (a *Archive) MaintainTrail() {
	a.Trail.Maintain(a.core.Ctx, history.Node{
		Log:                 a.core.Log,
		View:                a.core.View,
		Pacer:               a.core.Pacer(),
		EraseRaftDataBefore: a.eraseRaftDataBefore,
		Stopping:            a.core.Stopping.Load,
	})
}

const daysPerYear = 365

// TrailRetention says how far back this node's audit trail goes, and how far it should.
type TrailRetention struct {
	auditindex.Retention
	// Wanted is retention_days, or a year if there is no age limit.
	Wanted time.Duration
}

// Retention returns how far back the audit trail goes, or nil while the node starts.
func (a *Archive) Retention() *TrailRetention {
	measured := a.Trail.Retention()
	if measured == nil {
		return nil
	}
	days := a.core.View().Settings().RetentionDays
	if days == 0 || days == base.ForEver {
		days = daysPerYear
	}
	return &TrailRetention{*measured, time.Duration(days) * 24 * time.Hour}
}

// signCheckpoint signs a checkpoint: the number and the chain hash of an audit entry, which can later prove that the
// entries up to that one are unchanged. It returns "" if the node has no cluster or no signing key yet.
func (a *Archive) signCheckpoint(end history.Checkpoint) (string, error) {
	cluster, _ := a.core.Identity.Cluster()
	key := a.keys.SigningKeyOrNil(a.core.View())
	if cluster == "" || key == nil {
		return "", nil
	}
	c := &signed.Checkpoint{
		Cluster: cluster,
		Node:    a.core.Options.ID,
		Issued:  a.core.Clock.Wall().UTC().Truncate(time.Second),
		Index:   end.Index,
		Row:     end.Entry,
		Chain:   hex.EncodeToString(end.Chain[:]),
		Cut:     end.DeletedUpToHere,
		Kept:    hex.EncodeToString(end.KeptEntriesHash),
	}
	return c.Sign(key)
}

// eraseRaftDataBefore replaces all log entries and snapshots before index with a new snapshot. Raft's files would
// otherwise still contain the personal data that has been erased from the state.
func (a *Archive) eraseRaftDataBefore(index uint64) error {
	snapshots, err := a.core.Snapshots.List()
	if err != nil {
		return err
	}
	hasCleanSnapshot := len(snapshots) > 0 && snapshots[0].Index >= index // the newest comes first
	if !hasCleanSnapshot {
		if err := a.core.Raft.Snapshot().Error(); err != nil {
			return err
		}
	}
	removeErr := a.removeSnapshotsBefore(index, snapshots)
	firstIndex, indexErr := a.core.Logs.FirstIndex()
	if err := cmp.Or(removeErr, indexErr); err != nil {
		return err
	}
	logIsEmpty := firstIndex == 0
	if !logIsEmpty && firstIndex < index {
		if err := a.core.Logs.DeleteRange(firstIndex, index-1); err != nil {
			return err
		}
	}
	return a.core.Store.Rewrite() // deleted entries stay in the database's file until it is rewritten
}

// removeSnapshotsBefore deletes those of the snapshots that are older than index. It continues after an error.
func (a *Archive) removeSnapshotsBefore(index uint64, snapshots []*raft.SnapshotMeta) error {
	var removeErr error
	for _, snapshot := range snapshots {
		if snapshot.Index < index {
			path := filepath.Join(a.core.Options.DataDir, raftstore.SnapshotDir, snapshot.ID)
			removeErr = errors.Join(removeErr, os.RemoveAll(path))
		}
	}
	return removeErr
}
