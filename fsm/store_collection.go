package fsm

import (
	"cmp"
	"slices"
)

// collection holds the operations common to all tables and indexes. Separate adapter types
// implement it. If the field types did, every importing package would compile their methods and the
// B-trees too.
type collection interface {
	clear()
	// detach makes a shallow copy independent of its original.
	detach()
}

// stored is a collection that is written to snapshots.
type stored interface {
	collection
	len() int
	// scan visits the rows in order, until visit returns false.
	scan(visit func(row) bool)
}

// derived is a collection that follows from the primary tables. Snapshots don't hold it.
type derived interface {
	collection
	// equal reports whether the same collection of another state has the same entries.
	equal(other derived) bool
}

// named gives a derived collection the name of its field, for the report of a difference.
type named struct {
	name string
	derived
}

// sameEntries compares entries with their method equal, or else with ==.
func sameEntries[T any](a, b []T) bool {
	return slices.EqualFunc(a, b, func(x, y T) bool {
		if own, ok := any(x).(interface{ equal(other T) bool }); ok {
			return own.equal(y)
		}
		return any(x) == any(y)
	})
}

type rowsOf[K cmp.Ordered, R row] table[K, R]

func rows[K cmp.Ordered, R row](t *table[K, R]) stored { return (*rowsOf[K, R])(t) }

func (x *rowsOf[K, R]) clear() { x.rows = newOrdered[K, R]() }

func (x *rowsOf[K, R]) detach() { x.rows = copyOrdered(x.rows) }

func (x *rowsOf[K, R]) len() int { return x.rows.Len() }

func (x *rowsOf[K, R]) scan(visit func(row) bool) {
	x.rows.Scan(func(_ K, r R) bool { return visit(r) })
}

type keysOf[T any] index[T]

func keys[T any](name string, x *index[T], less func(a, b T) bool) named {
	x.less = less
	return named{name, (*keysOf[T])(x)}
}

func (x *keysOf[T]) clear() { x.keys = newSorted(x.less) }

func (x *keysOf[T]) detach() { x.keys = copySorted(x.keys) }

func (x *keysOf[T]) equal(other derived) bool {
	return sameEntries(x.keys.Items(), other.(*keysOf[T]).keys.Items())
}

type valuesOf[K cmp.Ordered, V any] struct{ of *ordered[K, V] }

func values[K cmp.Ordered, V any](name string, of *ordered[K, V]) named {
	return named{name, valuesOf[K, V]{of}}
}

func (x valuesOf[K, V]) clear() { *x.of = newOrdered[K, V]() }

func (x valuesOf[K, V]) detach() { *x.of = copyOrdered(*x.of) }

func (x valuesOf[K, V]) equal(other derived) bool {
	a, b := *x.of, *other.(valuesOf[K, V]).of
	return slices.Equal(a.Keys(), b.Keys()) && sameEntries(a.Values(), b.Values())
}
