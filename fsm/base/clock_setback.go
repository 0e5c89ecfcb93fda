package base

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// MaxClockSetbacks is how many setbacks the state remembers.
const MaxClockSetbacks = 100

// ClockSetbacks lists the times that the wall clock was set back, oldest first. It is immutable. In each setback, the
// clock went from the wrong time FromMs back to ToMs, and Row is the number of the audit row that records this.
type ClockSetbacks []*fsmpb.ClockSetback

// ClockSetbacks returns the most recent setbacks of the wall clock (rule D5).
func (t *Tables) ClockSetbacks() ClockSetbacks { return t.Meta.ClockSetbacks }

// RecordClockSetback records a setback under the number of the next audit row. If the list is full, it drops
// the oldest setback.
func (s *State) RecordClockSetback(setback *fsmpb.ClockSetback) {
	setback.Row = s.Counters.LastAuditRow + 1
	m := store.Edit(s.Meta)
	excess := max(0, len(m.ClockSetbacks)+1-MaxClockSetbacks)
	m.ClockSetbacks = append(slices.Clone(m.ClockSetbacks[excess:]), setback)
	s.SetMeta(m)
}

// CorrectedMs returns the corrected time of the audit row with the given number and timestamp. For example, if the row
// is stamped 15:00 and the clock was later set back to 12:00, the result is 12:00. Stored rows keep their wrong
// timestamps, but corrected times never decrease from one row to the next.
func (l ClockSetbacks) CorrectedMs(row uint64, ms int64) int64 {
	// Only the setbacks that came after the row affect it.
	for i := len(l) - 1; i >= 0 && l[i].Row > row; i-- {
		ms = min(ms, l[i].ToMs)
	}
	return ms
}

// InMonth returns the setbacks that may have changed the peak usage that is recorded for a month (see MonthOf).
func (l ClockSetbacks) InMonth(month int64) (found ClockSetbacks) {
	for _, setback := range l {
		if setbackAffectsMonth(setback, month) {
			found = append(found, setback)
		}
	}
	return found
}

func setbackAffectsMonth(setback *fsmpb.ClockSetback, month int64) bool {
	wrongMonth := MonthOf(Clock{WallMs: setback.FromMs}.Wall())
	correctMonth := MonthOf(Clock{WallMs: setback.ToMs}.Wall())
	if month == wrongMonth || month == correctMonth {
		return true
	}
	// Usage is kept for MeteredMonths. While the clock was ahead, a past month may have looked old enough to delete.
	lookedTooOld := month <= wrongMonth-MeteredMonths
	if month <= correctMonth && lookedTooOld {
		return true
	}
	// Months lists the future months whose peaks the setback has moved into the correct month.
	return slices.Contains(setback.Months, month)
}
