// Package core has the types that all stages of a report share: what the report is about, its errors, and remarks
// about flaws in the history.
package core

import (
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

// ContainsTime reports whether a time is in the span's period.
func (s Span) ContainsTime(at time.Time) bool {
	return !at.Before(s.From) && (s.To.IsZero() || at.Before(s.To))
}

// RecentWeeks is the length of the last part of a period, which must meet the target by itself. Otherwise quiet
// months long ago would make up for a shortage today.
const RecentWeeks = 13
