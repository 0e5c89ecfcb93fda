package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/history"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// importWait is how long a restore waits for its history to be checked and put in place.
	importWait = 30 * time.Second
	// exportWait is how long a backup waits for an erasure to reach the node's files.
	exportWait, exportPoll = 5 * time.Second, 100 * time.Millisecond

	howToImport = "`licet cluster restore --history-only` takes what is missing later, also from another copy."
)

// History returns the history that belongs into a backup of a view. With closedOnly, it leaves out the files that still
// grow. It returns nil while nodes of 0.9.0 may have to read the backup. Errors are *failure.Error.
func (a *Archive) History(ctx context.Context, v *fsm.View, closedOnly bool) (backup.History, error) {
	if !v.HasRule(rules.RebuildsContinueTheTrail) {
		return nil, nil
	}
	for deadline := time.Now().Add(exportWait); !a.Trail.IsExportable(v); {
		if time.Now().After(deadline) || !pace.Sleep(ctx, exportPoll) {
			fault := failure.Errorf(failure.NotReady, "No backup was written, because %v.", history.ErrNotReady)
			fault.Advice = "Try again in a few minutes, or leave out the history."
			return nil, fault
		}
	}
	return a.Trail.Export(ctx, v, closedOnly, a.core.Pacer().Job(ctx)), nil
}

// receiveHistory stores the history of a backup. Errors are *failure.Error or come from source.
func (a *Archive) receiveHistory(source io.Reader) (*history.Incoming, error) {
	o := a.core.Options
	incoming, err := a.Trail.Receive(backup.ReadHistory(source).WhileRoomIn(o.DataDir, o.FreeSpace))
	_, isLocal := errors.AsType[*fs.PathError](err)
	switch {
	case errors.Is(err, backup.ErrDamaged):
		return nil, invalidBackup(err)
	case isLocal:
		fault := failure.Errorf(failure.StorageFailed, "Nothing was changed: the history was not stored: %v.", err)
		fault.Advice = "Free some space on the leader's disk, or use `licet cluster restore --without-history`."
		return nil, fault
	}
	return incoming, err
}

// importHistory takes the history of a restored backup, and returns a warning for the operator or "".
func (a *Archive) importHistory(ctx context.Context, incoming *history.Incoming, past *fsm.Past) string {
	view := a.core.View()
	if !view.HasRule(rules.RebuildsContinueTheTrail) {
		incoming.Discard()
		return "The backup's history was left out, because the upgrade is not finalised. " + howToImport
	}
	select {
	case err := <-a.Trail.Import(incoming, past):
		if err != nil {
			return fmt.Sprintf("Some of the backup's history was not restored: %.1000v. %s", err, howToImport)
		}
	case <-ctx.Done():
	case <-a.core.Ctx.Done():
		return "The node has stopped before it had the history. " + howToImport
	case <-time.After(importWait):
		return fmt.Sprintf("Node %s is still checking the backup's history, and logs when it has finished. "+
			"A restart interrupts that. %s", a.core.Options.ID, howToImport)
	}
	if eraser, _ := view.EraserForHistoryOf(past); eraser == nil {
		return "The cluster keeps its own audit trail, and has taken only the statistics from the backup. " +
			"Only a new cluster continues another cluster's audit trail."
	}
	return ""
}
