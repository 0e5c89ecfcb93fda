package core

import (
	"slices"
	"time"

	"github.com/licet/licet/internal/report/internal/calc"
)

// Gaps are the periods for which audit entries are missing, each as its start and its end.
type Gaps [][2]time.Time

// Overlap reports whether any gap overlaps a period.
func (g Gaps) Overlap(from, to time.Time) bool {
	return slices.ContainsFunc(g, func(gap [2]time.Time) bool { return to.After(gap[0]) && !from.After(gap[1]) })
}

// Remark is a note about a flaw in the history, such as a gap or a restored backup. Every report that overlaps its
// period shows it. The hourly statistics store remarks as JSON.
type Remark struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	Text string    `json:"text"`
	// IsGap means that reports leave the time out.
	IsGap bool `json:"gap,omitempty"`
	// AppliesUntil is until when the note applies, if that is after To.
	AppliesUntil time.Time `json:"lasts,omitzero"`
}

// Overlaps reports whether the remark applies to a period. A zero to means that the period has no end.
func (r Remark) Overlaps(from, to time.Time) bool {
	return !calc.Later(r.To, r.AppliesUntil).Before(from) && (to.IsZero() || r.From.Before(to))
}

// MaxNotes is how many gaps or names a report lists individually.
const MaxNotes = 5
