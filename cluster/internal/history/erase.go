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

// erased records which of the state's erasures have been carried out on this node's disk.
type erased struct {
	Index uint64 `json:"index"`
	// Row is the last "forget person" row that has been applied to the files.
	Row uint64 `json:"row"`
}

// readErased treats a damaged file as missing, because erasing twice does no harm.
func (k *Keeper) readErased() (done erased) {
	text, err := os.ReadFile(filepath.Join(k.dir, erasedFile))
	if err != nil || json.Unmarshal(text, &done) != nil {
		return erased{}
	}
	return done
}

// erase removes the data that the state has erased from the audit files, the snapshots and Raft's
// log (rules R3, R4).
func (k *Keeper) erase(ctx context.Context, node Node, v *fsm.View, yield func() error) error {
	index := v.Erased()
	key := k.key(v)
	if index == 0 || index == k.Erased() || key == nil {
		return nil
	}
	last, _, _ := v.Chain()
	if err := k.newFile(ctx, last); err != nil {
		return err
	}
	k.history.index.ForgetAskers()
	before := k.readErased()
	names := v.Eraser(before.Row)
	cut, err := audit.Erase(k.dir, audit.Erasure{
		BeforeMs: v.RetainedFrom(), Setbacks: v.ClockSetbacks(), Names: names, Key: key, Keys: v.SigningKeys(), Yield: yield,
		SignCut: func(w *trail.Write) (string, error) {
			return k.sign(End{Row: w.Seq, Index: w.Index, Chain: w.Chain, Cut: true})
		},
	})
	// Every step runs, even if an earlier one has failed.
	sheetsErr := report.EraseSheets(k.dir, names, v.RetainedFrom(), yield)
	indexErr := k.history.index.Trim(k.dir)
	logErr := node.EraseLog(index)
	if err := cmp.Or(err, sheetsErr, indexErr, logErr); err != nil {
		return err
	}
	k.history.figures.Release()
	if cut > 0 {
		// Saved seats may have been deleted with the rows, so force a new save.
		k.history.broken.Store(last)
	}
	text, err := json.Marshal(erased{index, max(before.Row, names.Last())})
	if err == nil {
		err = atomicfile.Write(filepath.Join(k.dir, erasedFile), text)
	}
	if err != nil {
		return err
	}
	k.history.erased.Store(index)
	node.Log.Info("erased expired history and the data of erased people from this node",
		"index", index, "deleted_up_to_row", cut)
	return nil
}
