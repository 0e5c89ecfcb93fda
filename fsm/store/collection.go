package store

import (
	"cmp"
	"slices"
)

// Collection lets the state create, copy and check all of its tables and indexes in one loop, whatever their types.
//
// The adapter types in this file implement it. If Table and Index had these generic methods themselves, every
// importing package would compile the methods and the underlying B-trees again.
type Collection interface {
	// Clear makes the collection empty. A new collection must be cleared before its first use.
	Clear()
	// Detach is called on a collection that was copied by assignment, and so still shares its data with the original.
	// Afterwards, changes to one don't affect the other.
	Detach()
}

// Stored is a collection that is written to snapshots.
type Stored interface {
	Collection
	Len() int
	// Scan visits the rows in order, until visit returns false.
	Scan(visit func(Row) bool)
}

// Derived is a collection that can be rebuilt from the primary tables. Snapshots don't hold it.
type Derived interface {
	Collection
	// Entries returns all entries, for showing a difference.
	Entries() any
	// Equal reports whether the same collection of another state has the same entries.
	Equal(other Derived) bool
}

// Named is a collection with the name of its field. Each package lists its collections once, in a method Each,
// which is used to create, copy and check them. The functions below build the entries of that list.
type Named struct {
	Name string
	Collection
}

// PrimaryTable returns the Named entry for a table of rows. Its collection implements Stored.
func PrimaryTable[K cmp.Ordered, R Row](name string, t *Table[K, R]) Named {
	return Named{name, Rows(t)}
}

// sameEntries compares entries with their method Equal, or else with ==.
func sameEntries[T any](a, b []T) bool {
	return slices.EqualFunc(a, b, func(x, y T) bool {
		if own, ok := any(x).(interface{ Equal(other T) bool }); ok {
			return own.Equal(y)
		}
		return any(x) == any(y)
	})
}

// tableCollection adapts a Table to Stored.
type tableCollection[K cmp.Ordered, R Row] Table[K, R]

// Rows returns a table as a collection.
func Rows[K cmp.Ordered, R Row](t *Table[K, R]) Stored { return (*tableCollection[K, R])(t) }

func (x *tableCollection[K, R]) Clear() { x.Rows = NewOrdered[K, R]() }

func (x *tableCollection[K, R]) Detach() { x.Rows = copyOrdered(x.Rows) }

func (x *tableCollection[K, R]) Len() int { return x.Rows.Len() }

func (x *tableCollection[K, R]) Scan(visit func(Row) bool) {
	x.Rows.Scan(func(_ K, r R) bool { return visit(r) })
}

// indexCollection adapts an Index to Derived.
type indexCollection[T any] Index[T]

// DerivedIndex sets the order of an index, and returns the Named entry for it. Its collection implements Derived.
func DerivedIndex[T any](name string, x *Index[T], less func(a, b T) bool) Named {
	x.Less = less
	return Named{name, (*indexCollection[T])(x)}
}

func (x *indexCollection[T]) Clear() { x.Keys = newSorted(x.Less) }

func (x *indexCollection[T]) Detach() { x.Keys = copySorted(x.Keys) }

func (x *indexCollection[T]) Equal(other Derived) bool {
	return sameEntries(x.Keys.Items(), other.(*indexCollection[T]).Keys.Items())
}

func (x *indexCollection[T]) Entries() any { return x.Keys.Items() }

// mapCollection adapts an Ordered map to Derived.
type mapCollection[K cmp.Ordered, V any] struct{ target *Ordered[K, V] }

// DerivedMap returns the Named entry for a map of derived data. Its collection implements Derived.
func DerivedMap[K cmp.Ordered, V any](name string, target *Ordered[K, V]) Named {
	return Named{name, mapCollection[K, V]{target}}
}

func (x mapCollection[K, V]) Clear() { *x.target = NewOrdered[K, V]() }

func (x mapCollection[K, V]) Detach() { *x.target = copyOrdered(*x.target) }

func (x mapCollection[K, V]) Equal(other Derived) bool {
	a, b := *x.target, *other.(mapCollection[K, V]).target
	return slices.Equal(a.Keys(), b.Keys()) && sameEntries(a.Values(), b.Values())
}

func (x mapCollection[K, V]) Entries() any { return []any{(*x.target).Keys(), (*x.target).Values()} }

// totalCollection adapts a plain value to Derived.
type totalCollection[T comparable] struct{ target *T }

// DerivedValue returns the Named entry for derived data that is a plain value, such as a count.
func DerivedValue[T comparable](name string, target *T) Named {
	return Named{name, totalCollection[T]{target}}
}

func (x totalCollection[T]) Clear() { *x.target = *new(T) }

func (x totalCollection[T]) Detach() {}

func (x totalCollection[T]) Equal(other Derived) bool {
	return *x.target == *other.(totalCollection[T]).target
}

func (x totalCollection[T]) Entries() any { return *x.target }
