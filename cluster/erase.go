package cluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/trail"
)

const erasedFile = "erased.json"

// erased is how far this node's disk has followed the state's erasures.
type erased struct {
	Index uint64 `json:"index"`
	// Row is the last write whose person is gone from the files.
	Row uint64 `json:"row"`
}

// readErased takes a damaged file for none: erasing twice does no harm.
func (n *Node) readErased() (done erased) {
	text, err := os.ReadFile(filepath.Join(n.keeper.dir, erasedFile))
	if err != nil || json.Unmarshal(text, &done) != nil {
		return erased{}
	}
	return done
}

// Erased is the index of the last erasure that is done on this node's disk; 0 if none is.
func (n *Node) Erased() uint64 { return n.history.erased.Load() }

// erase takes off the disk what the state has erased (rules R3, R4): out of the audit trail, snapshots and Raft's log.
func (n *Node) erase(v *fsm.View, yield func() error) error {
	index, key := v.Erased(), n.heldSigningKey(v)
	if index == 0 || index == n.Erased() || key == nil {
		return nil
	}
	last, _, _ := v.Chain()
	if err := n.keeper.newFile(n.ctx, last); err != nil {
		return err
	}
	before := n.readErased()
	names := v.Eraser(before.Row)
	cut, err := trail.Erase(n.keeper.dir, trail.Erasure{
		BeforeMs: v.RetainedFrom(), Names: names, Key: key, Keys: v.SigningKeys(), Yield: yield,
		SignCut: func(w *fsm.Write) (string, error) { return n.signTrail(trailEnd{w.Seq, w.Index, w.Chain, true}) },
	})
	if err := cmp.Or(err, n.history.index.Trim(n.keeper.dir), n.eraseLog(index)); err != nil {
		return err
	}
	if cut > 0 {
		// The saves may have gone with the rows.
		n.history.broken.Store(last)
	}
	text, err := json.Marshal(erased{index, max(before.Row, names.Last())})
	if err == nil {
		err = renameio.WriteFile(filepath.Join(n.keeper.dir, erasedFile), text, 0o600)
	}
	if err != nil {
		return err
	}
	n.history.erased.Store(index)
	n.log.Info("old history and forgotten names are erased from this node", "index", index, "deleted_up_to_row", cut)
	return nil
}

// eraseLog puts a new snapshot in the place of all entries and snapshots before an index.
func (n *Node) eraseLog(index uint64) error {
	list, err := n.snapshots.List()
	if err == nil && (len(list) == 0 || list[0].Index < index) {
		err = n.raft.Snapshot().Error()
	}
	if err != nil {
		return err
	}
	for _, x := range list {
		if x.Index < index {
			err = errors.Join(err, os.RemoveAll(filepath.Join(n.options.DataDir, snapshotDir, x.ID)))
		}
	}
	first, unread := n.logs.FirstIndex()
	if err = cmp.Or(err, unread); err == nil && first != 0 && first < index {
		err = n.logs.DeleteRange(first, index-1)
	}
	if file, ok := n.store.bolt.(*boltFile); ok && err == nil {
		return n.store.do("write its file anew", file.rewrite)
	}
	return err
}
