package audit

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/trail"
)

// FindSetbacks finds where the cluster's clock was set back, in a directory or an exported file. It reads all entries,
// so callers that have a view of the state should ask the view instead.
func FindSetbacks(path string) (list base.ClockSetbacks, err error) {
	err = Walk(path, 0, func(entry *trail.Write, _ *Hash) bool {
		if setback := entry.ClockSetback(); setback != nil {
			list = append(list, setback)
		}
		return true
	})
	return list, err
}

// WithCorrectedTime returns an entry with its corrected time, which never goes back (rule D5). An entry whose time
// was corrected does not fit the chain, so it must not be written anywhere.
func WithCorrectedTime(entry *trail.Write, setbacks base.ClockSetbacks) *trail.Write {
	ms := setbacks.CorrectedMs(entry.Seq, entry.WallMs)
	if ms == entry.WallMs {
		return entry
	}
	corrected := *entry
	corrected.WallMs = ms
	return &corrected
}
