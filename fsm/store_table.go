package fsm

import (
	"cmp"
	"iter"
	"slices"
	"strings"
)

// table is a primary table. It holds rows by key, and set and delete keep the digest up to date.
type table[K cmp.Ordered, R row] struct {
	rows ordered[K, R]
}

func (t table[K, R]) len() int { return t.rows.Len() }

func (t table[K, R]) get(k K) (R, bool) { return t.rows.Get(k) }

func (t table[K, R]) set(d *digest, k K, r R) (old R) {
	old, ok := t.rows.Set(k, r)
	if ok {
		d.remove(old)
	}
	d.add(r)
	return old
}

func (t table[K, R]) delete(d *digest, k K) {
	if old, ok := t.rows.Delete(k); ok {
		d.remove(old)
	}
}

// rowsAfter returns up to limit rows in id order, starting after the given id.
func rowsAfter[R row](t table[uint64, R], after uint64, limit int) []R {
	return upTo(limit, func(yield func(R) bool) {
		t.rows.Ascend(after+1, func(_ uint64, r R) bool { return yield(r) })
	})
}

// rowsUnder yields the rows whose keys begin with a prefix, in order. The table must not change meanwhile.
func rowsUnder[R row](t table[string, R], prefix string) iter.Seq[R] {
	return func(yield func(R) bool) {
		t.rows.Ascend(prefix, func(key string, r R) bool { return strings.HasPrefix(key, prefix) && yield(r) })
	}
}

// deleteRows deletes the rows for which gone is true. It reads the whole table.
func deleteRows[K cmp.Ordered, R row](d *digest, t table[K, R], gone func(R) bool) {
	for _, k := range t.rows.Keys() {
		if r, _ := t.get(k); gone(r) {
			t.delete(d, k)
		}
	}
}

// deleteWithPrefix deletes the rows whose keys begin with a prefix.
func deleteWithPrefix[R row](d *digest, t table[string, R], prefix string) {
	keys := slices.Collect(func(yield func(string) bool) {
		t.rows.Ascend(prefix, func(key string, _ R) bool { return strings.HasPrefix(key, prefix) && yield(key) })
	})
	for _, key := range keys {
		t.delete(d, key)
	}
}

// makeRoom drops the row with the lowest id if the table is full.
func makeRoom[R row](d *digest, t table[uint64, R], most int) {
	if first, _, _ := t.rows.Min(); t.len() >= most {
		t.delete(d, first)
	}
}

// replaceRows replaces all rows of t with the rows of from.
func replaceRows[R row](d *digest, t, from table[uint64, R]) {
	deleteRows(d, t, func(R) bool { return true })
	for k, r := range from.rows.Scan {
		t.rows.Set(k, r)
		d.count(r)
	}
}
