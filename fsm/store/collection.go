package store

import (
	"cmp"
	"slices"

	"github.com/tidwall/btree"
	"google.golang.org/protobuf/proto"
)

// Visitor receives the tables and indexes of a state. Each package declares its own once, by calling the methods below
// in a method Declare. Creating, copying, saving, loading and checking a state then need no further code.
type Visitor func(Named)

// Named is a collection with the name of its field.
type Named struct {
	Name string
	Collection
}

// Collection is a table or an index of any type.
//
// The adapter types in this file implement it. If Table and Index had these methods themselves, a view would have them
// too, and every importing package would compile them and the underlying B-trees again.
type Collection interface {
	// Clear makes the collection empty. A new collection must be cleared before its first use.
	Clear()
	// Detach is called on a collection that shares its data with a copy that was made by assignment. Afterwards,
	// changes to one don't affect the other.
	Detach()
}

// Stored is a collection that is written to snapshots.
type Stored interface {
	Collection
	Kind() RecordKind
	Len() int
	// Scan visits the rows in order, until visit returns false.
	Scan(visit func(Row) bool)
	// Load adds the row of a record of the table's kind.
	Load(record proto.Message) error
}

// Derived is a collection that can be rebuilt from the primary tables. Snapshots don't hold it.
type Derived interface {
	Collection
	// Entries returns all entries, for showing a difference.
	Entries() any
	// Equal reports whether the same collection of another state has the same entries.
	Equal(other Derived) bool
}

// Table declares a table of rows. load adds a row from a snapshot, and updates all that is derived from it.
func (v Visitor) Table[K cmp.Ordered, R Row, M proto.Message](
	name string, kind RecordKind, t *Table[K, R], load func(M) error,
) {
	t.kind = kind
	v(Named{name, &tableCollection[K, R]{t, loader[M](load)}})
}

// Unchecked turns a function that accepts every record into one that Visitor.Table takes.
func Unchecked[M any](set func(M)) func(M) error {
	return func(record M) error {
		set(record)
		return nil
	}
}

type loader[M proto.Message] func(M) error

func (load loader[M]) Load(record proto.Message) error { return load(record.(M)) }

type recordLoader interface {
	Load(record proto.Message) error
}

type tableCollection[K cmp.Ordered, R Row] struct {
	target *Table[K, R]
	recordLoader
}

func (x *tableCollection[K, R]) Clear() { x.target.Rows = NewMap[K, R]() }

func (x *tableCollection[K, R]) Detach() { x.target.Rows = CopyOf(x.target.Rows) }

func (x *tableCollection[K, R]) Kind() RecordKind { return x.target.kind }

func (x *tableCollection[K, R]) Len() int { return x.target.Len() }

func (x *tableCollection[K, R]) Scan(visit func(Row) bool) {
	x.target.Rows.Scan(func(_ K, r R) bool { return visit(r) })
}

// Index declares a derived index, and sets its order.
func (v Visitor) Index[T any](name string, x *Index[T], less func(a, b T) bool) {
	x.Less = less
	v(Named{name, (*indexCollection[T])(x)})
}

type indexCollection[T any] Index[T]

func (x *indexCollection[T]) Clear() {
	x.Keys = btree.NewBTreeGOptions(x.Less, btree.Options{NoLocks: true, Degree: degree})
}

func (x *indexCollection[T]) Detach() { x.Keys = x.Keys.(*btree.BTreeG[T]).Copy() }

func (x *indexCollection[T]) Equal(other Derived) bool {
	return sameEntries(x.Keys.Items(), other.(*indexCollection[T]).Keys.Items())
}

func (x *indexCollection[T]) Entries() any { return x.Keys.Items() }

// sameEntries compares entries with their method Equal, or else with ==.
func sameEntries[T any](a, b []T) bool {
	return slices.EqualFunc(a, b, func(x, y T) bool {
		if own, ok := any(x).(interface{ Equal(other T) bool }); ok {
			return own.Equal(y)
		}
		return any(x) == any(y)
	})
}

// Map declares a derived map.
func (v Visitor) Map[K cmp.Ordered, V any](name string, target *Ordered[K, V]) {
	v(Named{name, mapCollection[K, V]{target}})
}

type mapCollection[K cmp.Ordered, V any] struct{ target *Ordered[K, V] }

func (x mapCollection[K, V]) Clear() { *x.target = NewMap[K, V]() }

func (x mapCollection[K, V]) Detach() { *x.target = CopyOf(*x.target) }

func (x mapCollection[K, V]) Equal(other Derived) bool {
	a, b := *x.target, *other.(mapCollection[K, V]).target
	return slices.Equal(a.Keys(), b.Keys()) && sameEntries(a.Values(), b.Values())
}

func (x mapCollection[K, V]) Entries() any { return []any{(*x.target).Keys(), (*x.target).Values()} }

// Value declares derived data that is a plain value, such as a count.
func (v Visitor) Value[T comparable](name string, target *T) {
	v(Named{name, totalCollection[T]{target}})
}

type totalCollection[T comparable] struct{ target *T }

func (x totalCollection[T]) Clear() { *x.target = *new(T) }

func (x totalCollection[T]) Detach() {}

func (x totalCollection[T]) Equal(other Derived) bool {
	return *x.target == *other.(totalCollection[T]).target
}

func (x totalCollection[T]) Entries() any { return *x.target }
