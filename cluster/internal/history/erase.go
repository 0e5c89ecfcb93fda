package history

import (
	"cmp"
	"context"
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/report"
)

const erasedFile = "erased.json"

// erasureProgress records which erasures have been carried out on this node's disk. An erasure removes expired
// history or a person's name, first from the replicated state and then from each node's files.
type erasureProgress struct {
	// Index is the Raft log index of the last completed erasure.
	Index uint64 `json:"index"`
	// LastPersonEntry is the number of the last "forget person" audit entry that has been applied to the files.
	LastPersonEntry uint64 `json:"row"`
}

// readErasureProgress reads erasedFile. It treats a damaged file as missing, because erasing twice does no harm.
func (k *Keeper) readErasureProgress() (done erasureProgress) {
	text, err := os.ReadFile(filepath.Join(k.dir, erasedFile))
	if err != nil || json.Unmarshal(text, &done) != nil {
		return erasureProgress{}
	}
	return done
}

func (k *Keeper) writeErasureProgress(done erasureProgress) error {
	text, err := json.Marshal(done)
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(k.dir, erasedFile), text)
}

// eraseFromDisk removes the data that the state has erased from the audit files, the snapshots and Raft's
// log (rules R3, R4). The changed files must be signed, so it does nothing while this node lacks the signing key.
func (k *Keeper) eraseFromDisk(ctx context.Context, node Node, view *fsm.View, yield func() error) error {
	index := view.LastErasureIndex() // the Raft log index of the state's last erasure, or 0
	signingKey := k.signingKey(view)
	upToDate := index == 0 || index == k.LastErasureIndex()
	if upToDate || signingKey == nil {
		return nil
	}
	lastEntry := lastAuditEntryOf(view)
	if err := k.rotateAfter(ctx, lastEntry); err != nil {
		return err
	}
	k.maintenance.index.ForgetRequesters()
	progress := k.readErasureProgress()
	nameEraser := view.Eraser(progress.LastPersonEntry)
	// Each of the next four steps runs, even if an earlier one has failed.
	lastDeleted, auditErr := audit.Erase(k.dir, audit.Erasure{
		DeleteBeforeMs: view.RetainedFromMs(),
		Setbacks:       view.ClockSetbacks(),
		NameEraser:     nameEraser,
		SigningKey:     signingKey,
		TrustedKeys:    view.SigningKeys(),
		Yield:          yield,
		SignDeletion: func(w *trail.Write) (string, error) {
			return k.sign(Checkpoint{Entry: w.Seq, Index: w.Index, Chain: w.Chain, DeletedUpToHere: true})
		},
	})
	dayRecordsErr := report.EraseDayRecords(k.dir, nameEraser, view.RetainedFromMs(), yield)
	indexErr := k.maintenance.index.Trim(k.dir)
	logErr := node.EraseRaftDataBefore(index)
	if err := cmp.Or(auditErr, dayRecordsErr, indexErr, logErr); err != nil {
		return err
	}
	k.maintenance.stats.ClearCaches()
	if lastDeleted > 0 {
		// Reports start from a snapshot of the seats in use. The snapshots may have been deleted with the entries, so
		// ask for a new one.
		k.maintenance.seatSnapshotNeededAt.Store(lastEntry)
	}
	done := erasureProgress{Index: index, LastPersonEntry: max(progress.LastPersonEntry, nameEraser.Last())}
	if err := k.writeErasureProgress(done); err != nil {
		return err
	}
	k.maintenance.lastErasureIndex.Store(index)
	node.Log.Info("erased expired history and the data of erased people from this node",
		"index", index, "deleted_up_to_row", lastDeleted)
	return nil
}
