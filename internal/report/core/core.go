// Package core has the types that all stages of a report share: what the report is about, its errors, and remarks
// about flaws in the history.
package core

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/internal/report/internal/calc"
)

// YearBefore returns the default start of the period that a recommendation is based on.
func YearBefore(end time.Time) time.Time { return end.UTC().AddDate(-1, 0, 0).Truncate(calc.Day) }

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
const RecentTime = RecentWeeks * calc.Week

// CustomerPools has the sorted names of a hosted customer's pools, so that their reports can skip all other pools
// before doing any work (rule M1). nil stands for all pools. It only saves work: report.Source.MaySeePool decides what
// the customer sees.
type CustomerPools []string

// Contains reports whether a pool is in the set. The name is a byte slice, so that reading a file's index doesn't
// allocate.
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
	return !calc.Later(r.To, r.AppliesUntil).Before(from) && (to.IsZero() || r.From.Before(to))
}

// MaxNotes is how many gaps or names a report lists individually.
const MaxNotes = 5
