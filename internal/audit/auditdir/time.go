package auditdir

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditfile"
)

// LastEntryBefore returns the last entry before the time ms, among the entries numbered up to upTo, or nil if there is
// none. It corrects the entries' times for the occasions on which the cluster's clock was set back. The corrected times
// never decrease, which allows a binary search.
func LastEntryBefore(
	ms int64, upTo uint64, setbacks base.ClockSetbacks, read func(after uint64, limit int) ([]*trail.Write, error),
) (last *trail.Write, err error) {
	// The entries that remain to be searched have numbers above low, up to and including high.
	for low, high := uint64(0), upTo; low < high; {
		middle := low + (high-low)/2
		entries, err := read(middle, 1)
		if err != nil {
			return nil, err
		}
		// Numbers can be missing from the trail, so the next entry after middle may lie beyond high.
		inRange := len(entries) > 0 && entries[0].Seq <= high
		if inRange && WithCorrectedTime(entries[0], setbacks).WallMs < ms {
			last = entries[0]
			low = last.Seq
		} else {
			high = middle
		}
	}
	return last, nil
}

// FindSetbacks finds where the cluster's clock was set back, in a directory or an exported file. It reads all entries,
// so callers that have a view of the state should ask the view instead.
func FindSetbacks(path string) (list base.ClockSetbacks, err error) {
	err = Walk(path, 0, func(entry *trail.Write, _ *auditfile.Hash) bool {
		if setback := entry.ClockSetback(); setback != nil {
			list = append(list, setback)
		}
		return true
	})
	return list, err
}

// WithCorrectedTime returns an entry with its corrected time, which never goes back (rule D5). An entry whose time
// was corrected does not fit the trail's hash chain, so it must not be written anywhere.
func WithCorrectedTime(entry *trail.Write, setbacks base.ClockSetbacks) *trail.Write {
	ms := setbacks.CorrectedMs(entry.Seq, entry.WallMs)
	if ms == entry.WallMs {
		return entry
	}
	corrected := *entry
	corrected.WallMs = ms
	return &corrected
}
