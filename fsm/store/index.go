package store

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"hash/fnv"
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/tidwall/btree"

	"github.com/licet/licet/fsm/internal/lists"
)

// Index is a secondary index: an ordered set of keys that finds a table's rows by something other than their primary
// key. For example, an Index[OwnedID] lists the ids of each contract's instances. The code that changes the table also
// updates the index.
type Index[T any] struct {
	Keys sortedSet[T]
	Less func(a, b T) bool
	// hint speeds up changes by remembering where in the tree the last key was added or removed. The next key is
	// usually nearby, because ids and deadlines ascend.
	hint btree.PathHint
}

// Direction says whether a row is being added or removed, so that one function can handle both.
type Direction int64

// The two directions. Their values are the sign of the change to a count.
const (
	Add    Direction = 1
	Remove Direction = -1
)

// AddIf returns Add if wanted is true, and otherwise Remove.
func AddIf(wanted bool) Direction {
	if wanted {
		return Add
	}
	return Remove
}

// Ascend is x.Keys.Ascend without allocations, because it calls the tree directly, as LookUp does.
func Ascend[T any](x Index[T], from T, visit func(T) bool) {
	x.Keys.(*btree.BTreeG[T]).Ascend(from, visit)
}

// FirstFrom returns the first key that is not before the given one.
func FirstFrom[T any](x Index[T], key T) (first T, ok bool) {
	Ascend(x, key, func(k T) bool {
		first = k
		ok = true
		return false
	})
	return first, ok
}

// CountBetween returns the number of keys that are before to, but not before from, without visiting them.
func CountBetween[T any](x Index[T], from, to T) uint64 {
	rank := func(key T, limit int) int {
		isPast := func(i int) bool {
			at, _ := x.Keys.GetAt(i)
			return !x.Less(at, key)
		}
		if limit == 0 || isPast(0) {
			return 0
		}
		if !isPast(limit - 1) {
			return limit
		}
		return sort.Search(limit, isPast) // the tree finds a key by its rank, but not the reverse
	}

	end := rank(to, x.Keys.Len())
	return uint64(end - rank(from, end)) //nolint:gosec // G115: a count is not negative
}

// AddSigned adds a difference, which may be negative, to an unsigned count.
func AddSigned(n *uint64, by int64) {
	*n = uint64(int64(*n) + by) //nolint:gosec // G115: the sum is meant to be modulo 2^64
}

// OwnedID is an index key that lists row ids by the name of their owner.
type OwnedID struct {
	Owner string
	ID    uint64
}

// Less orders keys by owner, then by id.
func (a OwnedID) Less(b OwnedID) bool {
	if a.Owner != b.Owner {
		return a.Owner < b.Owner
	}
	return a.ID < b.ID
}

// RowsOwned returns up to limit rows of some owners in id order, starting after the given id.
func RowsOwned[R Row](t Table[uint64, R], x Index[OwnedID], owners []string, after uint64, limit int) (list []R) {
	// Any one owner may have all of the lowest ids. So take up to limit ids from each, and keep the lowest of them all.
	var found []OwnedID
	for _, owner := range owners {
		keys := KeysWhile(x, OwnedID{Owner: owner, ID: after + 1}, func(k OwnedID) bool { return k.Owner == owner })
		found = append(found, lists.UpTo(limit, keys)...)
	}
	slices.SortFunc(found, func(a, b OwnedID) int { return cmp.Compare(a.ID, b.ID) })
	for _, k := range lists.UpTo(limit, slices.Values(found)) {
		r, _ := t.Get(k.ID)
		list = append(list, r)
	}
	return list
}

// OwnedName is an index key that lists names by their owner.
type OwnedName struct{ Owner, Name string }

// Less orders keys by owner, then by name.
func (a OwnedName) Less(b OwnedName) bool {
	if a.Owner != b.Owner {
		return a.Owner < b.Owner
	}
	return a.Name < b.Name
}

// NamesOwnedBy returns an owner's names, sorted.
func NamesOwnedBy(x Index[OwnedName], owner string) (list []string) {
	for k := range KeysWhile(x, OwnedName{Owner: owner}, func(k OwnedName) bool { return k.Owner == owner }) {
		list = append(list, k.Name)
	}
	return list
}

// NameKey joins two names with a NUL, which names can't contain. A string key compares twice as fast as a struct.
func NameKey(owner, name string) string { return owner + "\x00" + name }

// Hash64 hashes a string for use in index keys, because numbers compare faster and need no extra
// memory. Hashes can collide, so a lookup must also compare the row.
func Hash64(text string) uint64 {
	hash := sha256.Sum256([]byte(text))
	return binary.LittleEndian.Uint64(hash[:])
}

// QuickHash is cheaper than Hash64, but anybody can find names that collide. Its highest bits are the best.
func QuickHash(text string) uint64 {
	const goldenRatio = 0x9e3779b97f4a7c15 // FNV alone would keep the last letter out of the highest bits
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(text)) // it never fails
	return hash.Sum64() * goldenRatio
}

// Ordered is a map that is sorted by key, for reading. A state has a *btree.Map, or a Wrapper of one.
//
// The interface exists to keep builds fast. With the concrete type, each importing package would compile the generic
// tree again for every key and value type. A wrapper struct would make the compiler generate thousands of methods.
type Ordered[K cmp.Ordered, V any] interface {
	Get(k K) (V, bool)
	Len() int
	Min() (K, V, bool)
	Max() (K, V, bool)
	Scan(f func(K, V) bool)
	Ascend(k K, f func(K, V) bool)
	Keys() []K
	Values() []V
}

// Map is an Ordered that can be changed.
type Map[K cmp.Ordered, V any] interface {
	Ordered[K, V]
	Set(k K, v V) (V, bool)
	Delete(k K) (V, bool)
}

// sortedSet has the queries of a btree.BTreeG. It exists for the same reason as Ordered.
type sortedSet[T any] interface {
	Get(k T) (T, bool)
	Len() int
	Min() (T, bool)
	GetAt(i int) (T, bool)
	Scan(f func(T) bool)
	Ascend(k T, f func(T) bool)
	Items() []T
}

// degree is half the number of items that fit into a tree node. Readers hold copy-on-write copies of the trees, so
// each log entry has to copy the nodes that it changes. With larger nodes, that copying would cost more than the
// shallower tree saves.
const degree = 16

// LeafKeys is how many keys a tree's leaf is left with if keys are added in order. Such a leaf keeps the memory for
// twice as many until it is copied. So storing every LeafKeys-th key again, after a view was taken, halves the tree.
const LeafKeys = degree - 1

// NewMap returns an empty map.
func NewMap[K cmp.Ordered, V any]() Map[K, V] { return btree.NewMap[K, V](degree) }

// Wrapper is a map that is built on those of NewMap, and can take their place in a state.
type Wrapper[K cmp.Ordered, V any] interface {
	// Copy is CopyOf for the wrapper.
	Copy() Map[K, V]
}

// CopyOf returns a copy-on-write copy of x, in constant time.
func CopyOf[K cmp.Ordered, V any](x Ordered[K, V]) Map[K, V] {
	if tree, ok := x.(*btree.Map[K, V]); ok {
		return tree.Copy()
	}
	return x.(Wrapper[K, V]).Copy()
}

// LookUp is like x.Get, but can save an allocation. An argument of an interface method escapes to the heap. LookUp
// calls the tree directly, so a key such as a+b can stay on the caller's stack.
func LookUp[V any](x Ordered[string, V], key string) (V, bool) {
	if tree, ok := x.(*btree.Map[string, V]); ok {
		return tree.Get(key)
	}
	return x.Get(strings.Clone(key))
}

// LastKeyUpTo returns the highest key of some counts that is at most limit, or 0.
func LastKeyUpTo(counts Ordered[uint64, uint64], limit uint64) (last uint64) {
	counts.(*btree.Map[uint64, uint64]).Descend(limit, func(key, _ uint64) bool {
		last = key
		return false
	})
	return last
}

// Overlay returns a map that keeps its changes to itself, and never writes to x. It suits a few changes, because it
// searches them one by one. Only Get sees them, and x must not change meanwhile.
func Overlay[K cmp.Ordered, V any](x Ordered[K, V]) Ordered[K, V] {
	if lower, ok := x.(*overlay[K, V]); ok {
		return &overlay[K, V]{lower.Ordered, slices.Clone(lower.changes)}
	}
	return &overlay[K, V]{Ordered: x}
}

type overlay[K cmp.Ordered, V any] struct {
	Ordered[K, V]
	changes []change[K, V]
}

type change[K cmp.Ordered, V any] struct {
	key    K
	value  V
	exists bool
}

func (x *overlay[K, V]) Get(k K) (V, bool) {
	if i := slices.IndexFunc(x.changes, func(c change[K, V]) bool { return c.key == k }); i >= 0 {
		return x.changes[i].value, x.changes[i].exists
	}
	return x.Ordered.Get(k)
}

func (x *overlay[K, V]) Set(k K, v V) (V, bool) { return x.apply(change[K, V]{k, v, true}) }

func (x *overlay[K, V]) Delete(k K) (V, bool) { return x.apply(change[K, V]{key: k}) }

func (x *overlay[K, V]) apply(next change[K, V]) (old V, existed bool) {
	old, existed = x.Get(next.key)
	x.changes = append(slices.DeleteFunc(x.changes, func(c change[K, V]) bool { return c.key == next.key }), next)
	return old, existed
}

// Without returns an index for reading with Ascend, which skips one key of x.
func Without[T comparable](x Index[T], key T) Index[T] {
	x.Keys = withoutKey[T]{x.Keys, key}
	return x
}

type withoutKey[T comparable] struct {
	sortedSet[T]
	key T
}

func (x withoutKey[T]) Ascend(from T, visit func(T) bool) {
	x.sortedSet.Ascend(from, func(k T) bool { return k == x.key || visit(k) })
}

// These functions walk parts of tables and indexes. A loop must not change the collection that it walks. To
// change entries, collect them first.

// NewIndex returns an empty index that belongs to no table.
func NewIndex[T any](less func(a, b T) bool) Index[T] {
	x := Index[T]{Less: less}
	(*indexCollection[T])(&x).Clear()
	return x
}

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
		t.Rows.Scan(func(_ K, r R) bool { return !passes(r) || yield(r) })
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

// KeysAfter returns in order what follows a prefix in the keys that have it.
func KeysAfter[V any](x Ordered[string, V], prefix string) (list []string) {
	x.Ascend(prefix, func(key string, _ V) bool {
		rest, ok := strings.CutPrefix(key, prefix)
		if ok {
			list = append(list, rest)
		}
		return ok
	})
	return list
}
