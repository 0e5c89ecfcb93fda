package seats

import (
	"cmp"
	"math/bits"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file corrects the monthly usage statistics of contracts after a backup is restored, or the clock is set back.
//
// A line of a contract is a product, whose seats are counted, or an area, whose named users (accounts) are counted. A
// Meter called row holds one line's statistics for one month, whereas a Meter called meter only identifies the line.

// MergeMeters merges the meters of present, the state that a restore replaces, into the restored backup s, because
// the use since the backup must still be billed. backupMs is when the backup was taken.
func (s *State) MergeMeters(present *Tables, backupMs int64) {
	if s.Follows(rules.MetersFollowContracts) {
		// The restore has applied newer contract revisions, for which FreezePastOverdrafts may have added rows for the
		// months since the backup. Those rows wrongly assume that the backup's use went on.
		backupMonth := base.MonthOf(time.UnixMilli(backupMs))
		store.DeleteRows(&s.Checksum, s.MeterTable, func(row *Meter) bool { return row.Month > backupMonth })
	}
	for _, presentRow := range present.MeterTable.Rows.Values() {
		next := store.Edit(presentRow)
		if old, ok := s.MeterTable.Get(next.Key()); ok {
			next.Peak = max(next.Peak, old.Peak)
			next.Overdraft = max(next.Overdraft, old.Overdraft)
			next.SeatMs = max(next.SeatMs, old.SeatMs)
			next.CountedMs = max(next.CountedMs, old.CountedMs)
			next.EarlyReturns = max(next.EarlyReturns, old.EarlyReturns)
			next.ReturnedSeconds = max(next.ReturnedSeconds, old.ReturnedSeconds)
			next.FreedSiteDown = max(next.FreedSiteDown, old.FreedSiteDown)
		}
		s.MeterTable.Set(&s.Checksum, next.Key(), next)
	}
	if s.Follows(rules.MetersHaveDetails) {
		s.meterSwitchToBackup(present)
	}
}

// meterSwitchToBackup records the restore itself as a change of each line's use, from the use in present to the use
// in the backup.
func (s *State) meterSwitchToBackup(present *Tables) {
	for _, c := range slices.Concat(present.ContractTable.Rows.Values(), s.ContractTable.Rows.Values()) {
		lines := grantedLines(c)
		if s.Follows(rules.MetersFollowContracts) {
			lines = s.meteredLines(c)
		}
		for _, meter := range lines {
			if oldUse, newUse := present.meteredUse(meter), s.meteredUse(meter); oldUse != newUse {
				s.updateMeter(meter, oldUse, newUse)
			}
		}
	}
	s.MeterRevised(nil) // records any overdraft under the contract revisions that the restore has applied
}

// RewindMeter returns a corrected copy of a row whose seat hours were counted beyond the present, by a clock that ran
// ahead. The row doesn't say when its seats were used, so the hours are scaled: if 20 days were counted but only 10
// have passed, half of the hours remain.
func (s *State) RewindMeter(row *Meter) *Meter {
	next := store.Edit(row)
	from := s.seatTimeStartMs(row.Month)
	next.SeatMs = 0
	next.CountedMs = s.Now.WallMs
	if from < s.Now.WallMs {
		passedMs := uint64(s.Now.WallMs - from)   //nolint:gosec // G115: it is positive
		countedMs := uint64(row.CountedMs - from) //nolint:gosec // G115: it is larger still
		// Compute SeatMs * passedMs / countedMs. The multiplication needs 128 bits.
		high, low := bits.Mul64(row.SeatMs, passedMs)
		next.SeatMs, _ = bits.Div64(high, low, countedMs)
	}
	return next
}

// EarlierTime returns the earlier of two times, where 0 stands for the present.
func (s *State) EarlierTime(a, b int64) int64 {
	return min(cmp.Or(a, s.Now.WallMs), cmp.Or(b, s.Now.WallMs))
}
