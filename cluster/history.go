package cluster

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/pace"
	"github.com/licet/licet/trail"
)

const (
	// historyTick is how often the node looks after its history, historyRetry the pause after that has failed.
	historyTick, historyRetry = time.Second, 10 * time.Second
	// saveEvery is after how many rows the seats are saved at the soonest. With more leases than that, it is after as
	// many rows as there are leases, so that saving costs the same for each row.
	saveEvery = 10_000
)

// history is what the node keeps beside the rows of the audit trail, so that questions cost what their answers do.
type history struct {
	index trail.Index
	// broken is the last row at which earlier rows stopped to tell who has seats; saved is the row of the newest save.
	broken, saved atomic.Uint64
	// savedMs is the time of that save, or of the first row.
	savedMs int64
	// erased is the index of the last erasure that is done on this node's disk.
	erased atomic.Uint64
}

// keepHistory saves seats, indexes rows and erases until the node stops. The node serves without any of it, so a
// failure is tried again.
func (n *Node) keepHistory() {
	if saves := trail.Saves(n.keeper.dir); len(saves) > 0 {
		n.history.saved.Store(saves[len(saves)-1].Row)
		n.history.savedMs = saves[len(saves)-1].WallMs
	}
	n.history.erased.Store(n.readErased().Index)
	for pause(n.ctx, historyTick) {
		v, yield := n.View(), n.Pacer().Job(n.ctx)
		err := errors.Join(n.erase(v, yield), n.saveSeats(v, yield), n.history.index.Update(n.keeper.dir, n.keeper.last(), yield))
		if err != nil && n.ctx.Err() == nil && !n.stopping.Load() {
			n.log.Warn("history could not be saved or erased yet", "reason", err)
			pause(n.ctx, historyRetry)
		}
	}
}

// saveSeats saves them after many rows, after a day, and where the rows alone don't tell them.
func (n *Node) saveSeats(v *fsm.View, yield func() error) error {
	h := &n.history
	last, _, _ := v.Chain()
	saved := h.saved.Load()
	if last <= saved {
		return nil
	}
	h.savedMs = cmp.Or(h.savedMs, v.Clock().WallMs)
	many := last-saved >= uint64(max(saveEvery, v.LeaseCount()))
	if !many && h.broken.Load() <= saved && v.Clock().WallMs-h.savedMs < (24*time.Hour).Milliseconds() {
		return nil
	}
	x, err := trail.SaveSeats(n.keeper.dir, v, yield)
	if err == nil {
		h.saved.Store(x.Row)
		h.savedMs = x.WallMs
	}
	return err
}

// History returns the directory of the audit trail, once it has all rows of a view.
func (n *Node) History(ctx context.Context, v *fsm.View) (string, error) {
	last, _, _ := v.Chain()
	return n.keeper.dir, n.keeper.await(ctx, last)
}

// TrailIndex says which rows a search can pass over.
func (n *Node) TrailIndex() *trail.Index { return &n.history.index }

// Pacer has long work yield to this node's writes.
func (n *Node) Pacer() *pace.Pacer { return &n.replica.pacer }
