package fsm

import (
	"cmp"

	"github.com/tidwall/btree"
)

// ordered is a btree.Map and sorted a btree.BTreeG. As interfaces they spare each package that imports fsm
// the compilation of all their instances. The trees implement them as they are: for a wrapper, the compiler would
// write thousands of methods.
type ordered[K cmp.Ordered, V any] interface {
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

type sorted[T any] interface {
	Get(k T) (T, bool)
	Set(k T) (T, bool)
	Delete(k T) (T, bool)
	Len() int
	Min() (T, bool)
	PopMin() (T, bool)
	GetAt(i int) (T, bool)
	Scan(f func(T) bool)
	Ascend(k T, f func(T) bool)
	Items() []T
}

func newOrdered[K cmp.Ordered, V any]() ordered[K, V] { return new(btree.Map[K, V]) }

// copyOrdered costs nothing until the copy or the original changes.
func copyOrdered[K cmp.Ordered, V any](x ordered[K, V]) ordered[K, V] {
	return x.(*btree.Map[K, V]).Copy()
}

func newSorted[T any](less func(a, b T) bool) sorted[T] {
	return btree.NewBTreeGOptions(less, btree.Options{NoLocks: true})
}

func copySorted[T any](x sorted[T]) sorted[T] { return x.(*btree.BTreeG[T]).Copy() }
