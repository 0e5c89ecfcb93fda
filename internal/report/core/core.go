// Package core has what all stages of a report share: what the report is about, its errors, remarks about flaws in the
// history, and arithmetic on times and seat counts.
package core

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"
)

// YearBefore returns the default start of the period that a recommendation is based on.
func YearBefore(end time.Time) time.Time { return end.UTC().AddDate(-1, 0, 0).Truncate(Day) }

// Span selects the pool, the product and the period of a report. An empty field selects everything.
type Span struct {
	Pool, Product string
	// From is inclusive, and To is exclusive.
	From, To time.Time
}

// Matches reports whether the span selects a pool and a product.
func (s Span) Matches(pool, product string) bool {
	return (s.Pool == "" || s.Pool == pool) && (s.Product == "" || s.Product == product)
}

// RecentWeeks is the length of the last part of a period, which must meet the target by itself. Otherwise quiet
// months long ago would make up for a shortage today.
const RecentWeeks = 13

// RecentTime is the length of the RecentWeeks.
const RecentTime = RecentWeeks * Week

// CustomerPools has the sorted names of a hosted customer's pools, or of a vendor's own, so that a report can skip all
// other pools before doing any work (rule M1). nil stands for all pools. It only saves work: report.Source.MaySeePool
// decides what the user sees.
type CustomerPools []string

// Contains reports whether a pool is in the set. It takes bytes, so that reading a file's index doesn't allocate.
func (pools CustomerPools) Contains(pool []byte) bool {
	return pools == nil || slices.ContainsFunc(pools, func(name string) bool { return name == string(pool) })
}

// OnlyPools yields the entries of a map by pool name that belong to a customer's pools.
func OnlyPools[T any](pools CustomerPools, all map[string]T) iter.Seq2[string, T] {
	if pools == nil {
		return maps.All(all)
	}
	return func(yield func(string, T) bool) {
		for _, name := range pools {
			if value, known := all[name]; known && !yield(name, value) {
				return
			}
		}
	}
}

// The codes of faults.
const (
	NoEntries  = "no_rows"    // the audit trail or log has no entries for the period
	NoPool     = "no_pool"    // the audit trail has no record of the pool
	TooLong    = "too_long"   // the report would have too many lines, or replay too many requests
	NoReplay   = "no_replay"  // the demand could not be simulated
	Unreadable = "unreadable" // the audit trail could not be read
)

// Fault says why a report could not be made.
type Fault struct {
	Code   string `json:"code"`
	Detail string `json:"detail"`
}

func (f *Fault) Error() string { return f.Detail }

// Faultf returns a Fault with a formatted detail.
func Faultf(code, format string, args ...any) *Fault {
	return &Fault{code, fmt.Sprintf(format, args...)}
}

// IsNoEntries reports whether an error says that the audit trail has no entries for the period.
func IsNoEntries(err error) bool {
	failure, ok := errors.AsType[*Fault](err)
	return ok && failure.Code == NoEntries
}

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
	return !Later(r.To, r.AppliesUntil).Before(from) && (to.IsZero() || r.From.Before(to))
}

// MaxNotes is how many gaps or names a report lists individually.
const MaxNotes = 5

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

// Lengths of time in UTC.
const (
	Day         = 24 * time.Hour
	DaysPerWeek = 7
	Week        = DaysPerWeek * Day
	HourMs      = int64(time.Hour / time.Millisecond)
)

// CeilHour rounds a time up to a whole hour.
func CeilHour(at time.Time) time.Time { return at.Add(time.Hour - 1).Truncate(time.Hour) }

// CeilDay rounds a time up to a midnight of UTC.
func CeilDay(at time.Time) time.Time { return at.Add(Day - 1).Truncate(Day) }

// EndOfTimeMs is the end of the year 9900 in Unix milliseconds. No audit entry is later, so it also means "never".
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
