package members

import (
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/internal/system/pace"
)

const (
	diskCheckInterval = time.Second
	// minFreeBytes is the free space below which a disk counts as almost full. It covers a few minutes
	// of writes and a snapshot of a medium-sized state.
	minFreeBytes = 64 << 20
)

// WatchDiskSpace transfers leadership when the disk is almost full, before it fills up and stops the
// node. It does so once per shortage, so that nodes with full disks don't pass leadership round for
// ever.
func (mgr *Manager) WatchDiskSpace() {
	almostFull := false
	transferred := false
	for pace.SleepUntilBeat(mgr.core.Ctx, diskCheckInterval) {
		free, err := mgr.core.Options.FreeSpace(mgr.core.Options.DataDir)
		switch {
		case err != nil:
			mgr.core.Log.Debug("can't measure the free disk space", "reason", err)
			continue
		case free < minFreeBytes && !almostFull:
			mgr.core.Log.Error("the disk is almost full; free up space, or the node will stop",
				"free_bytes", free, "directory", filepath.Clean(mgr.core.Options.DataDir))
		case free >= minFreeBytes && almostFull:
			mgr.core.Log.Info("the disk has enough free space again", "free_bytes", free)
		}
		almostFull = free < minFreeBytes
		if !almostFull {
			transferred = false
			continue
		}
		if transferred || mgr.core.Raft.State() != raft.Leader {
			continue
		}
		transferred = true
		handover := Handover{NodeActor(mgr.core.Options.ID), "its disk is almost full"}
		if err := mgr.TransferAsLeader("", handover); err != nil {
			mgr.core.Log.Warn("failed to transfer leadership", "reason", err)
		}
	}
}
