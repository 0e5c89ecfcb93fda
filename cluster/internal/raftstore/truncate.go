package raftstore

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// errLogConflict explains why a node must restart before it can use the leader's snapshot.
var errLogConflict = errors.New("the log had uncommitted entries that conflict with the leader's snapshot; " +
	"they have been removed, so start the node again")

// truncateAtSnapshots removes the log entries that conflict with the newest snapshot, now and after
// each new one.
func (s *Snapshots) truncateAtSnapshots(logs raft.LogStore) error {
	s.onPersisted = func(index, term uint64) error {
		needsRestart, err := truncateConflicts(logs, index, term)
		if err == nil && needsRestart {
			err = errLogConflict
		}
		if err != nil {
			s.stopNode(err)
		}
		return err
	}
	list, err := s.List()
	if err != nil || len(list) == 0 {
		return err
	}
	_, err = truncateConflicts(logs, list[0].Index, list[0].Term)
	return err
}

// truncateConflicts removes the log entries that conflict with a snapshot ending at index and term.
// The Raft paper requires this when a snapshot is installed (figure 13, InstallSnapshot, steps 6
// and 7), but hashicorp/raft v1.7.3 keeps them. The node then rejects the entries after the
// snapshot, so the leader resends the snapshot for ever (#697). If the node led later, it would
// also send the stale entries to others.
//
// needsRestart reports whether the removed entries reached the snapshot's end. A running Raft remembers the old end
// of its log, so it must be restarted in that case.
func truncateConflicts(logs raft.LogStore, index, term uint64) (needsRestart bool, err error) {
	first, firstErr := logs.FirstIndex()
	last, lastErr := logs.LastIndex()
	if err := errors.Join(firstErr, lastErr); err != nil {
		return false, err
	}
	if last == 0 || first > index {
		return false, nil // the log is empty, or starts after the snapshot
	}
	var entry raft.Log
	deleteUpTo := min(last, index)
	switch err := logs.GetLog(index, &entry); {
	case errors.Is(err, raft.ErrLogNotFound):
		// The log ends before index, or an earlier snapshot left a gap here. Entries after the gap
		// follow the snapshot, and stay. They may have arrived since first was read.
	case err != nil:
		return false, err
	case entry.Term == term:
		return false, nil
	default:
		// The terms differ at the snapshot's end, so the whole log must go.
		deleteUpTo = last
		needsRestart = true
	}
	if err := logs.DeleteRange(first, deleteUpTo); err != nil {
		return false, fmt.Errorf("drop entries %d to %d: %w", first, deleteUpTo, err)
	}
	return needsRestart, nil
}
