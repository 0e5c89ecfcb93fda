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
// A line of a contract is a product, whose seats are counted, or an area, whose named users are counted. MeterTable has
// a row (a Meter) for each line and month. An overdraft is use beyond what the contract grants.

// MergeMeters keeps the use since a backup, which must still be billed. Suppose that a backup from 10 March (backupMs)
// is restored in May. s is the backup, and replaced is May's state. April and May are copied from replaced, and the two
// rows for March are merged.
//
// Each s.HasRule in this file is true today, and false only for log entries from older versions.
func (s *State) MergeMeters(replaced *Tables, backupMs int64) {
	if s.HasRule(rules.MetersFollowContracts) {
		// An earlier step of the restore has applied May's contract revisions to s, which may have added rows for April
		// and May. Those rows wrongly assume that the use of 10 March went on.
		backupMonth := base.MonthOf(time.UnixMilli(backupMs))
		store.DeleteRows(&s.Checksum, s.MeterTable, func(row *Meter) bool { return row.Month > backupMonth })
	}
	for _, replacedRow := range replaced.MeterTable.Rows.Values() {
		next := store.Edit(replacedRow)
		if backupRow, ok := s.MeterTable.Get(next.Key()); ok {
			// Both rows include 1 to 10 March, so a sum would count those days twice. Take the higher of each
			// statistic.
			next.Peak = max(next.Peak, backupRow.Peak)
			next.Overdraft = max(next.Overdraft, backupRow.Overdraft)
			next.SeatMs = max(next.SeatMs, backupRow.SeatMs)
			next.CountedMs = max(next.CountedMs, backupRow.CountedMs)
			next.EarlyReturns = max(next.EarlyReturns, backupRow.EarlyReturns)
			next.ReturnedSeconds = max(next.ReturnedSeconds, backupRow.ReturnedSeconds)
			next.FreedSiteDown = max(next.FreedSiteDown, backupRow.FreedSiteDown)
		}
		s.MeterTable.Set(&s.Checksum, next.Key(), next)
	}
	if s.HasRule(rules.MetersHaveDetails) {
		s.meterSwitchToBackup(replaced)
	}
}

// meterSwitchToBackup records the restore itself as a change of use: from 8 seats in May's state, say, to 5 in the
// backup. A contract that both states have is visited twice. That is harmless, because updateMeter only raises peaks
// and counts the time up to now.
func (s *State) meterSwitchToBackup(replaced *Tables) {
	for _, c := range slices.Concat(replaced.ContractTable.Rows.Values(), s.ContractTable.Rows.Values()) {
		lines := grantedLines(c)
		if s.HasRule(rules.MetersFollowContracts) {
			lines = s.meteredLines(c) // also the lines that a revision has dropped, but that still have rows
		}
		for _, line := range lines {
			if oldUse, newUse := replaced.meteredUse(line), s.meteredUse(line); oldUse != newUse {
				s.updateMeter(line, oldUse, newUse)
			}
		}
	}
	// May's revisions may grant less than the backup uses, so record any overdraft. nil adds no further contracts.
	s.MeterRevised(nil)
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

// EarlierTime returns the earlier of two times, where 0 stands for now.
func (s *State) EarlierTime(a, b int64) int64 {
	return min(cmp.Or(a, s.Now.WallMs), cmp.Or(b, s.Now.WallMs))
}
