package noun

import (
	"time"

	"github.com/licet/licet/fsm/signed"
)

// The days of a contract are those of UTC, so they are the same for every reader.
const (
	dayLayout        = "2 Jan 2006"
	dayAndTimeLayout = "2 Jan 2006, 15:04 MST"
)

// Midnight reports whether a day begins at t, in t's zone.
func Midnight(t time.Time) bool {
	hour, minute, second := t.Clock()
	return hour+minute+second+t.Nanosecond() == 0
}

// FirstDay is the day that a contract names for a start. If it names a time of day, that is in UTC.
func FirstDay(start time.Time) string {
	return start.UTC().Format(either(Midnight(start.UTC()), dayLayout, dayAndTimeLayout))
}

// LastDay is the day that a contract names for an end. A contract that is written to run until 10
// January ends when 11 January begins.
func LastDay(end time.Time) string {
	end = end.UTC()
	switch {
	case !end.Before(signed.Never):
		return "further notice"
	case Midnight(end):
		return end.AddDate(0, 0, -1).Format(dayLayout)
	}
	return end.Format(dayAndTimeLayout)
}

// WithGrace is the last day of a contract, and that of its grace if it has any.
func WithGrace(expiry, ends time.Time) string {
	if ends.After(expiry) && expiry.Before(signed.Never) {
		return LastDay(expiry) + ", with a grace period until " + LastDay(ends)
	}
	return LastDay(ends)
}
