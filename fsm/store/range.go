package store

import (
	"cmp"
	"iter"
	"strings"

	"github.com/licet/licet/fsm/internal/lists"
)

// These functions walk parts of tables and indexes. A loop must not change the collection that it walks. To
// change entries, collect them first.

// KeysWhile yields the keys of an index in order, starting at from, until inRange returns false.
func KeysWhile[T any](index Index[T], from T, inRange func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		index.Keys.Ascend(from, func(k T) bool { return inRange(k) && yield(k) })
	}
}

// RowsWhile is like KeysWhile for the rows of a table.
func RowsWhile[K cmp.Ordered, R Row](t Table[K, R], from K, inRange func(R) bool) iter.Seq[R] {
	return func(yield func(R) bool) {
		t.Rows.Ascend(from, func(_ K, r R) bool { return inRange(r) && yield(r) })
	}
}

// RowsWhere yields the rows of a whole table that pass a test.
func RowsWhere[K cmp.Ordered, R Row](t Table[K, R], passes func(R) bool) iter.Seq[R] {
	return func(yield func(R) bool) {
		t.Rows.Scan(func(_ K, r R) bool {
			if !passes(r) {
				return true // skip the row
			}
			return yield(r)
		})
	}
}

// RowsAfter returns up to limit rows in id order, starting after the given id.
func RowsAfter[R Row](t Table[uint64, R], after uint64, limit int) []R {
	return lists.UpTo(limit, func(yield func(R) bool) {
		t.Rows.Ascend(after+1, func(_ uint64, r R) bool { return yield(r) })
	})
}

// RowsWithPrefix yields the rows whose keys begin with a prefix, in order.
func RowsWithPrefix[R Row](t Table[string, R], prefix string) iter.Seq[R] {
	return func(yield func(R) bool) {
		t.Rows.Ascend(prefix, func(key string, r R) bool { return strings.HasPrefix(key, prefix) && yield(r) })
	}
}

// RowsBy yields rows of t in the order of an index, starting at from. For each index key, rowKeyOf returns the
// row's key in t, and false once the index key is outside the range.
func RowsBy[T any, K cmp.Ordered, R Row](
	t Table[K, R], index Index[T], from T, rowKeyOf func(T) (K, bool),
) iter.Seq[R] {
	return func(yield func(R) bool) {
		index.Keys.Ascend(from, func(k T) bool {
			key, inRange := rowKeyOf(k)
			if !inRange {
				return false
			}
			r, _ := t.Get(key)
			return yield(r)
		})
	}
}
