package store

import (
	"cmp"

	"github.com/tidwall/btree"
)

// Ordered is a map that is sorted by key. Its only implementation is *btree.Map, so the type assertions below are safe.
//
// The interface exists to keep builds fast. With the concrete type, each importing package would compile the generic
// tree again for every key and value type. A wrapper struct would make the compiler generate thousands of methods.
type Ordered[K cmp.Ordered, V any] interface {
	Get(k K) (V, bool)
	Set(k K, v V) (V, bool)
	Delete(k K) (V, bool)
	Len() int
	Min() (K, V, bool)
	Max() (K, V, bool)
	Scan(f func(K, V) bool)
	Ascend(k K, f func(K, V) bool)
	Keys() []K
	Values() []V
}

// sortedSet is the interface of a btree.BTreeG. It exists for the same reason as Ordered.
type sortedSet[T any] interface {
	Get(k T) (T, bool)
	Set(k T) (T, bool)
	SetHint(k T, hint *pathHint) (T, bool)
	Delete(k T) (T, bool)
	DeleteHint(k T, hint *pathHint) (T, bool)
	Len() int
	Min() (T, bool)
	PopMin() (T, bool)
	GetAt(i int) (T, bool)
	Scan(f func(T) bool)
	Ascend(k T, f func(T) bool)
	Items() []T
}

// pathHint tells a tree where to begin its search. It has no effect on what the tree holds.
type pathHint = btree.PathHint

// degree is half the number of items that fit into a tree node. Readers hold copy-on-write copies of the trees, so
// each log entry has to copy the nodes that it changes. With larger nodes, that copying would cost more than the
// shallower tree saves.
const degree = 16

// NewOrdered returns an empty map.
func NewOrdered[K cmp.Ordered, V any]() Ordered[K, V] { return btree.NewMap[K, V](degree) }

// copyOrdered returns a copy-on-write copy of x, in constant time.
func copyOrdered[K cmp.Ordered, V any](x Ordered[K, V]) Ordered[K, V] {
	return x.(*btree.Map[K, V]).Copy()
}

// LookUp is like x.Get, but can save an allocation. An argument of an interface method escapes to the heap. LookUp
// calls the tree directly, so a key such as a+b can stay on the caller's stack.
func LookUp[V any](x Ordered[string, V], key string) (V, bool) {
	return x.(*btree.Map[string, V]).Get(key)
}

func newSorted[T any](less func(a, b T) bool) sortedSet[T] {
	return btree.NewBTreeGOptions(less, btree.Options{NoLocks: true, Degree: degree})
}

// copySorted returns a copy-on-write copy of x, in constant time.
func copySorted[T any](x sortedSet[T]) sortedSet[T] { return x.(*btree.BTreeG[T]).Copy() }
