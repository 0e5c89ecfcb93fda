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

// List never returns nil, which JSON would write as null.
func List[T, U any](list []T, convert func(T) U) []U {
	out := make([]U, len(list))
	for i, x := range list {
		out[i] = convert(x)
	}
	return out
}

func SortedSet(list []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(list)))
}
