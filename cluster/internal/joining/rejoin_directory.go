package joining

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/homenode"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/inspection"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/timekeeper"
)

// This file reads and clears the data directory of a node that must rejoin its cluster, because the directory is a copy
// or belongs to a former member (see Rejoin).

// inspectCopy reads a copy's log. If that fails, the result has no members.
func inspectCopy(o core.Options) *inspection.Inspection {
	// A copy may lack the lock file, which an inspection needs and locking creates.
	if own, err := identity.Lock(o.DataDir, o.ID); err == nil {
		_ = own.Close() // the caller locks it again and reports any error
	}
	log, err := inspection.Read(o, 0)
	if err == nil {
		return log
	}
	if _, err := os.Stat(filepath.Join(o.DataDir, raftstore.File)); errors.Is(err, fs.ErrNotExist) {
		return new(inspection.Inspection)
	}
	return &inspection.Inspection{LogEnd: unreadableLogEnd}
}

// unreadableLogEnd stands for the end of a log that exists but can't be read.
var unreadableLogEnd = identity.LogPosition{Index: 1}

// deleteFormerMemberFiles deletes the log and the other files of the old membership. It deletes the identity last, so
// that an interrupted start repeats this step.
func deleteFormerMemberFiles(dataDir string) error {
	files := []string{
		raftstore.File, raftstore.SnapshotDir, guard.ProgressFile, timekeeper.StopwatchFile,
		homenode.File, identity.File,
	}
	for _, name := range files {
		if err := os.RemoveAll(filepath.Join(dataDir, name)); err != nil {
			return err
		}
	}
	return nil
}
