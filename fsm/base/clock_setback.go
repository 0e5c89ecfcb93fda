package base

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// MaxClockSetbacks is how many setbacks the state remembers.
const MaxClockSetbacks = 100

// ClockSetbacks lists the times that the wall clock was set back, oldest first. It is immutable.
type ClockSetbacks []*fsmpb.ClockSetback

// ClockSetbacks returns the most recent setbacks of the wall clock (rule D5).
func (t *Tables) ClockSetbacks() ClockSetbacks { return t.Meta.ClockSetbacks }

// RecordClockSetback records a setback under the number of the next audit row. If the list is full, it drops
// the oldest setback.
func (s *State) RecordClockSetback(setback *fsmpb.ClockSetback) {
	setback.Row = s.Counters.LastWrite + 1
	m := store.Edit(s.Meta)
	excess := max(0, len(m.ClockSetbacks)+1-MaxClockSetbacks)
	m.ClockSetbacks = append(slices.Clone(m.ClockSetbacks[excess:]), setback)
	s.SetMeta(m)
}

// CorrectedMs returns the corrected time of the audit row with the given number and timestamp. For example, if the row
// is stamped 15:00 and the clock was later set back to 12:00, the result is 12:00. Stored rows keep their wrong
// timestamps, but corrected times never decrease from one row to the next.
func (l ClockSetbacks) CorrectedMs(row uint64, ms int64) int64 {
	for i := len(l) - 1; i >= 0 && l[i].Row > row; i-- {
		ms = min(ms, l[i].ToMs)
	}
	return ms
}

// InMonth returns the setbacks that may have changed the peak usage that is recorded for a month (see MonthOf).
func (l ClockSetbacks) InMonth(month int64) (found ClockSetbacks) {
	for _, setback := range l {
		from := MonthOf(Clock{WallMs: setback.FromMs}.Wall())
		to := MonthOf(Clock{WallMs: setback.ToMs}.Wall())
		// While the clock was ahead, the month may have looked so old that its usage was deleted.
		dropped := month <= min(to, from-MeteredMonths)
		if month == from || month == to || dropped || slices.Contains(setback.Months, month) {
			found = append(found, setback)
		}
	}
	return found
}
