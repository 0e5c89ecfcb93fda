// Package lists has the generic helpers for slices and iterators that the state machine needs, and that the
// standard package slices lacks.
//
// [Map], [Sum], [AddOnce] and [SortedSet] work on slices. [Where], [First] and [UpTo] work on iterators, such as
// those of package store, and read only as far as they must. A query for one page of a large table combines them:
//
//	page := lists.UpTo(limit, lists.Where(rows, isVisible))
//
// [ValueOr] reads an optional protobuf field.
package lists

import (
	"cmp"
	"iter"
	"slices"
)

// Map returns the result of f for each item, or nil if there are no items.
func Map[T, U any](items []T, f func(T) U) []U {
	list := slices.Grow([]U(nil), len(items)) // unlike make, this stays nil for no items
	for _, x := range items {
		list = append(list, f(x))
	}
	return list
}

// Sum returns the sum of number(item) over all items.
func Sum[T any](items []T, number func(T) uint64) (sum uint64) {
	for _, x := range items {
		sum += number(x)
	}
	return sum
}

// AddOnce appends an item to a short list, unless the list has it already.
func AddOnce[T comparable](list *[]T, x T) {
	if !slices.Contains(*list, x) {
		*list = append(*list, x)
	}
}

// SortedSet sorts a list in place, and returns it without duplicates.
func SortedSet[T cmp.Ordered](list []T) []T {
	slices.Sort(list)
	return slices.Compact(list)
}

// Set returns a map in which the items are true.
func Set[T comparable](items []T) map[T]bool {
	set := make(map[T]bool, len(items))
	for _, x := range items {
		set[x] = true
	}
	return set
}

// Union merges two sorted sets. It compares few items if more is short, and may return set itself.
func Union(set, more []string) []string {
	if len(more) == 0 {
		return set
	}
	union := make([]string, 0, len(set)+len(more))
	for _, x := range more {
		i, found := slices.BinarySearch(set, x)
		union, set = append(union, set[:i]...), set[i:]
		if !found {
			union = append(union, x)
		}
	}
	return append(union, set...)
}

// Difference subtracts one sorted set from another. It compares few items if either is short, and may return set.
func Difference(set, less []string) []string {
	if len(less) == 0 {
		return set
	}
	kept := make([]string, 0, len(set))
	for len(set) > 0 && len(less) > 0 {
		switch cmp.Compare(set[0], less[0]) {
		case 0:
			set, less = set[1:], less[1:]
		case -1:
			i, _ := slices.BinarySearch(set, less[0])
			kept, set = append(kept, set[:i]...), set[i:]
		default:
			i, _ := slices.BinarySearch(less, set[0])
			less = less[i:]
		}
	}
	return append(kept, set...)
}

// First returns the first item, or the zero value if there is none.
func First[T any](items iter.Seq[T]) T {
	for x := range items {
		return x
	}
	var zero T
	return zero
}

// Where yields the items that pass a test.
func Where[T any](items iter.Seq[T], passes func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		items(func(x T) bool { return !passes(x) || yield(x) })
	}
}

// UpTo collects the first limit items, and reads no further.
func UpTo[T any](limit int, items iter.Seq[T]) (list []T) {
	if limit <= 0 {
		return nil
	}
	items(func(x T) bool {
		list = append(list, x)
		return len(list) < limit
	})
	return list
}

// ValueOr returns *given, or fallback if given is nil.
func ValueOr[T any](given *T, fallback T) T {
	if given == nil {
		return fallback
	}
	return *given
}

// Distinct drops each item that has occurred before. It changes the list.
func Distinct[T comparable](list []T) []T {
	seen := map[T]bool{}
	return slices.DeleteFunc(list, func(x T) bool {
		repeats := seen[x]
		seen[x] = true
		return repeats
	})
}

// CompareFlags orders false before true.
func CompareFlags(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// Fullest returns the name and the count of the row whose count is highest.
func Fullest[R interface{ GetName() string }](rows []R, count func(R) int) (name string, most int) {
	for _, row := range rows {
		if n := count(row); n > most {
			name, most = row.GetName(), n
		}
	}
	return name, most
}
