package history

import (
	"errors"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/report"
)

// dailyInputs changes whenever the daily sheets may need work.
type dailyInputs struct {
	hour         int64
	erased       uint64
	setbacks     int
	hasCustomers bool
}

var errErasurePending = errors.New("an erasure waits")

// saveDailyRecords stores the sheet of each day that has ended. Earlier releases would not erase the
// names in them, so it waits for rules that rule out a rollback.
func (k *Keeper) saveDailyRecords(node Node, view *fsm.View, yield func() error) error {
	last, _, _ := view.Chain()
	now := time.UnixMilli(view.Clock().WallMs)
	inputs := dailyInputs{now.Unix() / 3600, view.Erased(), len(view.ClockSetbacks()), view.HostsSeveralCustomers()}
	if !view.Follows(rules.HistoryIsPacked) || k.Last() < last || k.Erased() != view.Erased() {
		return nil
	}
	source := report.Source{Path: k.dir, Last: last, Now: now, Setbacks: view.ClockSetbacks(), Yield: func(int) error {
		// A year takes a while. The days that are done stay, and a later round does the rest.
		if node.View().Erased() != inputs.erased {
			return errErasurePending
		}
		return yield()
	}}
	if inputs == k.maintenance.daily {
		if inputs.hasCustomers {
			k.maintenance.stats.KeepToday(source)
		}
		return nil
	}
	err := report.KeepSheets(source)
	if errors.Is(err, errErasurePending) {
		return nil
	}
	if inputs.hour/24 != k.maintenance.daily.hour/24 {
		k.maintenance.stats.Release()
	}
	if err != nil {
		return err
	}
	before := k.maintenance.daily
	k.maintenance.daily = inputs
	if inputs.hasCustomers && (!before.hasCustomers || inputs.hour/24 != before.hour/24 || inputs.erased != before.erased) {
		k.maintenance.stats.Prepare(source, view)
	}
	return nil
}
