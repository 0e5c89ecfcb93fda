package history

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// historyTick is the interval between rounds of history upkeep. historyRetry is the pause after
	// a failed round.
	historyTick, historyRetry = time.Second, 10 * time.Second
	// For a second after a round with busyOutcomes, new rows are counted and indexed each busyTick,
	// so that their outcomes don't pile up in memory.
	busyOutcomes, busyTick = 300, 100 * time.Millisecond
	// Between two routine saves of the seats there are at least saveEvery rows, and rowsPerSaved for
	// each lease, so that saving costs a row little however many leases there are.
	saveEvery, rowsPerSaved = 10_000, 4
	// measureEvery is how often the node works out how far back its history will reach.
	measureEvery = 2 * time.Second
)

// history tracks the index, the saved seats and the hourly figures that accompany the audit trail.
// They let a query avoid reading the whole trail.
type history struct {
	// outcomes spare the index and the figures decoding the newest rows.
	outcomes audit.Outcomes
	index    audit.Index
	packer   audit.Packer
	figures  *report.Figures
	// sheets says when the daily sheets of seat hours were last brought up to date.
	sheets sheetsDue
	// tidied is the last row at the end of the last round of packing and indexing. reach was worked
	// out at the time measured.
	tidied   uint64
	reach    atomic.Pointer[audit.Reach]
	measured time.Time
	// broken is the last row at which the seats can't be derived from earlier rows, such as the end
	// of a gap. saved is the row of the newest save.
	broken, saved atomic.Uint64
	// savedMs is the time of the newest save, or of the first row if there is no save.
	savedMs int64
	// erased is the index of the last erasure completed on this node's disk.
	erased atomic.Uint64
}

// Node is what the upkeep needs from its node.
type Node struct {
	Log hclog.Logger
	// View returns the current state.
	View func() *fsm.View
	// Pacer makes the upkeep yield to writes.
	Pacer *pace.Pacer
	// EraseLog removes Raft's entries and snapshots before an index.
	EraseLog func(index uint64) error
	// Stopping reports whether the node is about to stop, in which case failures are expected.
	Stopping func() bool
}

// Maintain counts, saves, indexes and erases until the node stops. The node serves without any of
// it, so a failure is tried again.
func (k *Keeper) Maintain(ctx context.Context, node Node) {
	if saves := audit.Saves(k.dir); len(saves) > 0 {
		k.history.saved.Store(saves[len(saves)-1].Row)
		k.history.savedMs = saves[len(saves)-1].WallMs
	}
	k.history.erased.Store(k.readErased().Index)
	_ = k.measure(node.View()) // the next round reports what fails
	var tended, busy time.Time
	for pause := historyTick; pace.Beat(ctx, pause); {
		h := k.history
		v := node.View()
		yield := node.Pacer.Job(ctx)
		last, _, _ := v.Chain()
		if k.await(ctx, last) != nil {
			return // the node stops
		}
		// Rows are counted first, because the figures must outlive them.
		err := h.figures.Update(v, last, v.ClockSetbacks(), yield)
		if pause == busyTick && time.Since(tended) < historyTick {
			err = errors.Join(err, h.index.Update(k.dir, v, last, yield))
		} else {
			tended = time.Now()
			err = errors.Join(err, k.erase(ctx, node, v, yield), k.saveSeats(v, yield), k.tidy(v, yield))
			err = errors.Join(err, h.index.Recall(k.dir, v.Clock().WallMs, yield), k.keepSheets(node, v, yield))
		}
		if h.outcomes.Forget(v.Index()) >= busyOutcomes {
			busy = time.Now()
		}
		pause = historyTick
		if time.Since(busy) < historyTick {
			pause = busyTick
		}
		if err != nil && ctx.Err() == nil && !node.Stopping() {
			node.Log.Warn("audit trail maintenance (statistics, compaction or erasure) failed; will retry",
				"reason", err)
			pace.Sleep(ctx, historyRetry)
		}
	}
}

// lacksSave reports whether the rows since the newest save can't reproduce the seats.
func (h *history) lacksSave() bool {
	return max(h.broken.Load(), h.figures.NeedsSave()) > h.saved.Load()
}

// tidy packs and indexes the files. It does not touch the disk of an idle node.
func (k *Keeper) tidy(v *fsm.View, yield func() error) error {
	h := k.history
	last, _, _ := v.Chain()
	if last == h.tidied {
		return nil
	}
	err := errors.Join(h.packer.Pack(v.Clock().WallMs, yield), h.index.Update(k.dir, v, last, yield))
	if err != nil || time.Since(h.measured) < measureEvery {
		return err
	}
	h.tidied = last
	return k.measure(v)
}

// measure works out how far back the history will reach.
func (k *Keeper) measure(v *fsm.View) error {
	h := k.history
	h.measured = time.Now()
	reach, err := h.index.Reach(h.packer.Options, v.Clock().WallMs)
	if err == nil {
		h.reach.Store(&reach)
	}
	return err
}

// saveSeats saves the current seats if many rows or a day have passed since the last save, or if
// the rows alone can't reproduce them.
func (k *Keeper) saveSeats(v *fsm.View, yield func() error) error {
	h := k.history
	last, _, _ := v.Chain()
	saved := h.saved.Load()
	if last <= saved {
		return nil
	}
	h.savedMs = cmp.Or(h.savedMs, v.Clock().WallMs)
	many := last-saved >= uint64(max(saveEvery, rowsPerSaved*v.LeaseCount()))
	if !many && !h.lacksSave() && v.Clock().WallMs-v.ClockSetbacks().CorrectedMs(saved, h.savedMs) < (24*time.Hour).Milliseconds() {
		return nil
	}
	x, err := audit.SaveSeats(k.dir, v, yield)
	if err == nil {
		h.saved.Store(x.Row)
		h.savedMs = x.WallMs
	}
	return err
}
