// Package calc has the arithmetic on times and seat counts that the stages of a report share.
package calc

import "time"

// Mask48 keeps the low 48 bits of a number. Any real time or quantity fits, and the result converts safely to int64.
const Mask48 = 1<<48 - 1

// OneIf returns 1 if a condition is true, and 0 otherwise.
func OneIf(condition bool) uint64 {
	if condition {
		return 1
	}
	return 0
}

// Entry returns the value of a key in a map, and first adds a zero value if there is none. The map may be nil.
func Entry[K comparable, V any](m *map[K]*V, key K) *V {
	value := (*m)[key]
	if value == nil {
		if *m == nil {
			*m = map[K]*V{}
		}
		value = new(V)
		(*m)[key] = value
	}
	return value
}

// SignedDiff returns a-b, which may be negative.
func SignedDiff(a, b uint64) int64 { return int64(a&Mask48) - int64(b&Mask48) }

// SubOrZero returns a-b, or 0 if b is greater.
func SubOrZero(a, b uint64) uint64 { return a - min(a, b) }

const (
	// Day is the length of a day in UTC.
	Day = 24 * time.Hour
	// DaysPerWeek is the length of a week in days.
	DaysPerWeek = 7
	// Week is the length of a week.
	Week = DaysPerWeek * Day
)

// HourMs is an hour in milliseconds.
const HourMs = int64(time.Hour / time.Millisecond)

// CeilHour rounds a time up to a whole hour.
func CeilHour(at time.Time) time.Time { return at.Add(time.Hour - 1).Truncate(time.Hour) }

// CeilDay rounds a time up to a midnight of UTC.
func CeilDay(at time.Time) time.Time { return at.Add(Day - 1).Truncate(Day) }

// EndOfTimeMs is the end of the year 9900 in Unix milliseconds. No audit entry is later, so it also stands for
// "never".
const EndOfTimeMs = 250_271_596_800_000

// TimeFromMs converts Unix milliseconds to a time in UTC.
func TimeFromMs(ms int64) time.Time { return time.UnixMilli(ms).UTC() }

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
