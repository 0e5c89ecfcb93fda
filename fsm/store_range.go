package fsm

import (
	"cmp"
	"iter"
)

// These functions walk parts of tables and indexes. A loop must not change the collection that it walks, so
// those that do collect its entries first.

// keysWhile yields the keys of an index from one on, for as long as they are inside a range.
func keysWhile[T any](x index[T], from T, inside func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) { x.keys.Ascend(from, func(k T) bool { return inside(k) && yield(k) }) }
}

// rowsWhile is like keysWhile for the rows of a table.
func rowsWhile[K cmp.Ordered, R row](t table[K, R], from K, inside func(R) bool) iter.Seq[R] {
	return func(yield func(R) bool) { t.rows.Ascend(from, func(_ K, r R) bool { return inside(r) && yield(r) }) }
}

// rowsWhere yields the rows of a whole table that pass a test.
func rowsWhere[K cmp.Ordered, R row](t table[K, R], passes func(R) bool) iter.Seq[R] {
	return func(yield func(R) bool) { t.rows.Scan(func(_ K, r R) bool { return !passes(r) || yield(r) }) }
}

// rowsBy yields the rows that an index leads to from one key on. rowOf returns a key's row, and whether the key is
// still inside the range.
func rowsBy[T any, K cmp.Ordered, R row](t table[K, R], x index[T], from T, rowOf func(T) (K, bool)) iter.Seq[R] {
	return func(yield func(R) bool) {
		x.keys.Ascend(from, func(k T) bool {
			key, inside := rowOf(k)
			r, _ := t.get(key)
			return inside && yield(r)
		})
	}
}
