package history

import (
	"errors"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/report"
)

// dailyInputs holds the values on which the daily records depend. The records need work only when these change.
type dailyInputs struct {
	hour              int64 // hours since the Unix epoch
	lastErasureIndex  uint64
	clockSetbackCount int
	hasCustomers      bool // whether the cluster hosts several customers
}

const secondsPerHour = 3600

func (d dailyInputs) day() int64 { return d.hour / 24 }

// errErasurePending interrupts the work on the records, so that an erasure doesn't have to wait for it.
var errErasurePending = errors.New("an erasure waits")

// saveDailyRecords stores a record of the seat hours of each day that has ended, so that reports needn't read that
// day's audit entries. Earlier releases would not erase the names in the records, so it does nothing until the
// upgrade is finalised.
func (k *Keeper) saveDailyRecords(node Node, view *fsm.View, yield func() error) error {
	lastEntry := lastAuditEntryOf(view)
	now := time.UnixMilli(view.Clock().WallMs)
	inputs := dailyInputs{
		hour:              now.Unix() / secondsPerHour,
		lastErasureIndex:  view.LastErasureIndex(),
		clockSetbackCount: len(view.ClockSetbacks()),
		hasCustomers:      view.HostsSeveralCustomers(),
	}
	if !view.HasRule(rules.HistoryIsPacked) {
		return nil // the upgrade is not finalised
	}
	filesAreBehind := k.LastWrittenEntry() < lastEntry || k.LastErasureIndex() != view.LastErasureIndex()
	if filesAreBehind {
		return nil
	}
	yieldOrStop := func(int) error {
		// Processing a year of entries takes a while. The days that are done stay, and a later round does the rest.
		if node.View().LastErasureIndex() != inputs.lastErasureIndex {
			return errErasurePending
		}
		return yield()
	}
	source := report.Source{
		Path:          k.dir,
		LastSeq:       lastEntry,
		Now:           now,
		ClockSetbacks: view.ClockSetbacks(),
		OnProgress:    yieldOrStop,
	}
	if inputs == k.maintenance.lastDailyInputs {
		// The stored records are up to date. Only today's record, which is in memory, can be behind.
		if inputs.hasCustomers {
			k.maintenance.stats.UpdateToday(source)
		}
		return nil
	}
	return k.updateRecordsAndCaches(source, view, inputs)
}

// updateRecordsAndCaches brings the daily records up to date after their inputs have changed. It clears the caches of
// reports on each new day, and fills them again if the cluster hosts customers.
func (k *Keeper) updateRecordsAndCaches(source report.Source, view *fsm.View, inputs dailyInputs) error {
	err := report.UpdateDayRecords(source)
	if errors.Is(err, errErasurePending) {
		return nil
	}
	// The caches contain people's names, so clear them even if the update has failed.
	if inputs.day() != k.maintenance.lastDailyInputs.day() {
		k.maintenance.stats.ClearCaches()
	}
	if err != nil {
		return err
	}
	before := k.maintenance.lastDailyInputs
	k.maintenance.lastDailyInputs = inputs
	hasNewErasure := inputs.lastErasureIndex != before.lastErasureIndex
	cachesAreCold := !before.hasCustomers || inputs.day() != before.day() || hasNewErasure
	if inputs.hasCustomers && cachesAreCold {
		k.maintenance.stats.WarmCaches(source, view)
	}
	return nil
}
