package store

import (
	"cmp"
	"strings"
)

// Table holds rows of the replicated state by key. The functions that change it also update sum, the checksum of
// all rows in the state.
type Table[K cmp.Ordered, R Row] struct {
	Rows Ordered[K, R]
}

// Len returns the number of rows.
func (t Table[K, R]) Len() int { return t.Rows.Len() }

// Get returns the row with the given key, and whether it exists.
func (t Table[K, R]) Get(k K) (R, bool) { return t.Rows.Get(k) }

// Set stores a row, which must not change afterwards. It returns the row that it replaced, or the zero value.
func (t Table[K, R]) Set(sum *Checksum, k K, r R) (old R) {
	old, ok := t.Rows.Set(k, r)
	if ok {
		sum.Remove(old)
	}
	sum.Add(r)
	return old
}

// Delete removes the row with the given key, if there is one.
func (t Table[K, R]) Delete(sum *Checksum, k K) {
	if old, ok := t.Rows.Delete(k); ok {
		sum.Remove(old)
	}
}

// DeleteRows deletes the rows for which matches is true. It reads the whole table.
func DeleteRows[K cmp.Ordered, R Row](sum *Checksum, t Table[K, R], matches func(R) bool) {
	for _, k := range t.Rows.Keys() {
		if r, _ := t.Get(k); matches(r) {
			t.Delete(sum, k)
		}
	}
}

// DeleteWithPrefix deletes the rows whose keys begin with a prefix.
func DeleteWithPrefix[R Row](sum *Checksum, t Table[string, R], prefix string) {
	// Collect the keys first, because the table must not change during the scan.
	var keys []string
	t.Rows.Ascend(prefix, func(key string, _ R) bool {
		if !strings.HasPrefix(key, prefix) {
			return false
		}
		keys = append(keys, key)
		return true
	})
	for _, key := range keys {
		t.Delete(sum, key)
	}
}

// DropOldestIfFull drops the row with the lowest id if the table has limit rows or more.
func DropOldestIfFull[R Row](sum *Checksum, t Table[uint64, R], limit int) {
	if t.Len() >= limit {
		first, _, _ := t.Rows.Min()
		t.Delete(sum, first)
	}
}

// ReplaceRows replaces all rows of t with the rows of from.
func ReplaceRows[R Row](sum *Checksum, t, from Table[uint64, R]) {
	DeleteRows(sum, t, func(R) bool { return true })
	for k, r := range from.Rows.Scan {
		t.Rows.Set(k, r)
		sum.AddHashed(r) // unlike t.Set, this reuses the hash that the row already has
	}
}
