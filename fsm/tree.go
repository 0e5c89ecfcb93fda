package fsm

import (
	"cmp"

	"github.com/tidwall/btree"
)

// ordered is a btree.Map and sorted a btree.BTreeG. As interfaces they spare each package that imports fsm
// the compilation of all their instances.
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
	copy() ordered[K, V]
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
	copy() sorted[T]
}

// tree and treeG implement them. If they embedded the trees, or had methods by value, the compiler would write thousands
// of methods that nobody calls.
type (
	tree[K cmp.Ordered, V any] btree.Map[K, V]
	treeG[T any]               btree.BTreeG[T]
)

func newTree[K cmp.Ordered, V any]() ordered[K, V] { return new(tree[K, V]) }

func (t *tree[K, V]) m() *btree.Map[K, V]           { return (*btree.Map[K, V])(t) }
func (t *tree[K, V]) Get(k K) (V, bool)             { return t.m().Get(k) }
func (t *tree[K, V]) Set(k K, v V) (V, bool)        { return t.m().Set(k, v) }
func (t *tree[K, V]) Delete(k K) (V, bool)          { return t.m().Delete(k) }
func (t *tree[K, V]) Len() int                      { return t.m().Len() }
func (t *tree[K, V]) Min() (K, V, bool)             { return t.m().Min() }
func (t *tree[K, V]) Max() (K, V, bool)             { return t.m().Max() }
func (t *tree[K, V]) Scan(f func(K, V) bool)        { t.m().Scan(f) }
func (t *tree[K, V]) Ascend(k K, f func(K, V) bool) { t.m().Ascend(k, f) }
func (t *tree[K, V]) Keys() []K                     { return t.m().Keys() }
func (t *tree[K, V]) Values() []V                   { return t.m().Values() }
func (t *tree[K, V]) copy() ordered[K, V]           { return (*tree[K, V])(t.m().Copy()) }

func newTreeG[T any](less func(a, b T) bool) sorted[T] {
	return (*treeG[T])(btree.NewBTreeGOptions(less, btree.Options{NoLocks: true}))
}

func (t *treeG[T]) m() *btree.BTreeG[T]        { return (*btree.BTreeG[T])(t) }
func (t *treeG[T]) Get(k T) (T, bool)          { return t.m().Get(k) }
func (t *treeG[T]) Set(k T) (T, bool)          { return t.m().Set(k) }
func (t *treeG[T]) Delete(k T) (T, bool)       { return t.m().Delete(k) }
func (t *treeG[T]) Len() int                   { return t.m().Len() }
func (t *treeG[T]) Min() (T, bool)             { return t.m().Min() }
func (t *treeG[T]) PopMin() (T, bool)          { return t.m().PopMin() }
func (t *treeG[T]) GetAt(i int) (T, bool)      { return t.m().GetAt(i) }
func (t *treeG[T]) Scan(f func(T) bool)        { t.m().Scan(f) }
func (t *treeG[T]) Ascend(k T, f func(T) bool) { t.m().Ascend(k, f) }
func (t *treeG[T]) Items() []T                 { return t.m().Items() }
func (t *treeG[T]) copy() sorted[T]            { return (*treeG[T])(t.m().Copy()) }
