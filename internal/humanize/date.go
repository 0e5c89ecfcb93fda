package humanize

import (
	"time"

	"github.com/licet/licet/fsm/signed"
)

// The dates of a contract are shown in UTC, so they are the same for every reader.
const (
	dayLayout        = "2 Jan 2006"
	dayAndTimeLayout = "2 Jan 2006, 15:04 MST"
)

// IsMidnight reports whether a day begins at t, in t's zone.
func IsMidnight(t time.Time) bool {
	hour, minute, second := t.Clock()
	return hour+minute+second+t.Nanosecond() == 0
}

// FirstDay formats the start of a contract as a date. It adds the time of day, unless that is midnight
// UTC.
func FirstDay(start time.Time) string {
	start = start.UTC()
	if IsMidnight(start) {
		return start.Format(dayLayout)
	}
	return start.Format(dayAndTimeLayout)
}

// LastDay formats the end of a contract as its last valid day, to follow the word "until". A contract
// that runs until 10 January ends when 11 January begins.
func LastDay(end time.Time) string {
	end = end.UTC()
	switch {
	case !end.Before(signed.Never):
		return "further notice"
	case IsMidnight(end):
		return end.AddDate(0, 0, -1).Format(dayLayout)
	}
	return end.Format(dayAndTimeLayout)
}

// LastDayWithGrace formats the last day of a contract, and the last day of its grace period if it has one.
func LastDayWithGrace(expiry, ends time.Time) string {
	if ends.After(expiry) && expiry.Before(signed.Never) {
		return LastDay(expiry) + ", with a grace period until " + LastDay(ends)
	}
	return LastDay(ends)
}
