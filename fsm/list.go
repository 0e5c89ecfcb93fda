package fsm

import (
	"cmp"
	"iter"
	"slices"
)

// mapped returns what f makes of each item, or nil if there are none.
func mapped[T, U any](items []T, f func(T) U) []U {
	list := slices.Grow([]U(nil), len(items))
	for _, x := range items {
		list = append(list, f(x))
	}
	return list
}

// addUp returns the sum of a number of each item.
func addUp[T any](items []T, number func(T) uint64) (sum uint64) {
	for _, x := range items {
		sum += number(x)
	}
	return sum
}

// addOnce appends an item to a short list, unless the list has it already.
func addOnce[T comparable](list *[]T, x T) {
	if !slices.Contains(*list, x) {
		*list = append(*list, x)
	}
}

// sortedSet sorts a list in place, and drops what appears twice.
func sortedSet[T cmp.Ordered](list []T) []T {
	slices.Sort(list)
	return slices.Compact(list)
}

// firstOf returns the first item, or the zero value if there is none.
func firstOf[T any](items iter.Seq[T]) (none T) {
	for x := range items {
		return x
	}
	return none
}

// where yields the items that pass a test.
func where[T any](items iter.Seq[T], passes func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) { items(func(x T) bool { return !passes(x) || yield(x) }) }
}

// upTo collects the first items, and asks for no more than limit.
func upTo[T any](limit int, items iter.Seq[T]) (list []T) {
	if limit > 0 {
		items(func(x T) bool {
			list = append(list, x)
			return len(list) < limit
		})
	}
	return list
}
