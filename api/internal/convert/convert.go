// Package convert turns the state machine's records and outcomes into the JSON types of package apiv1. Most
// functions are named after what they return. They know nothing of HTTP, and never change the state.
package convert

import (
	"slices"
	"time"
)

// OptionalTime converts Unix milliseconds to a time. It returns nil for 0.
func OptionalTime(ms int64) *time.Time {
	if ms == 0 {
		return nil
	}
	at := time.UnixMilli(ms).UTC()
	return &at
}

// List converts each item of a list. It never returns nil, which JSON would write as null.
func List[T, U any](list []T, convert func(T) U) []U {
	out := make([]U, len(list))
	for i, x := range list {
		out[i] = convert(x)
	}
	return out
}

// SortedSet returns a sorted copy of a list without duplicates.
func SortedSet(list []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(list)))
}
