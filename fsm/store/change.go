package store

import (
	"cmp"
	"iter"

	"github.com/licet/licet/fsm/internal/lists"
)

// tracked is a map that remembers which keys have changed lately, so that a Follower needn't compare all entries.
// That memory is not replicated, and no command reads it.
type tracked[K cmp.Ordered, V any] struct {
	Map[K, V]
	latest *changedKey[K]
	length int // of the list that begins at latest
}

// changedKey is an entry of an immutable list, which the copies of a map share.
type changedKey[K any] struct {
	key     K
	earlier *changedKey[K]
}

// minTracked is the size below which comparing a map's entries is cheaper than recording its changes.
const minTracked = 32

// Track makes a map and its later copies cheap to follow. It leaves a small map alone, so call it before each copy.
func Track[K cmp.Ordered, V any](x *Ordered[K, V]) {
	if _, done := (*x).(*tracked[K, V]); !done && (*x).Len() >= minTracked {
		*x = &tracked[K, V]{Map: (*x).(Map[K, V]), latest: new(changedKey[K])}
	}
}

func (x *tracked[K, V]) Copy() Map[K, V] { return &tracked[K, V]{CopyOf(x.Map), x.latest, x.length} }

func (x *tracked[K, V]) Set(k K, v V) (V, bool) {
	x.record(k)
	return x.Map.Set(k, v)
}

func (x *tracked[K, V]) Delete(k K) (V, bool) {
	x.record(k)
	return x.Map.Delete(k)
}

// record starts a new list once it is half as long as the map. Followers then compare all entries, which on average
// adds a constant cost to each change.
func (x *tracked[K, V]) record(k K) {
	if x.length > x.Len()/2 {
		x.latest, x.length = nil, 0
	}
	x.latest = &changedKey[K]{k, x.latest}
	x.length++
}

// Follower finds out how a map differs from one view to the next. The views may come in any order, and from different
// states. The zero value has seen an empty map. It is not safe for concurrent use.
type Follower[K cmp.Ordered, V any] struct {
	// Same compares two values. If it is nil, == does, which suits pointers to immutable rows.
	Same func(a, b V) bool
	seen Ordered[K, V]
}

// Changes yields the entries that differ since the last call, in order: one that was added or deleted once, and one
// that was replaced with its old and then its new value. current must never change.
func (f *Follower[K, V]) Changes(current Ordered[K, V]) iter.Seq2[K, V] {
	before := f.seen
	if before == nil {
		before = NewMap[K, V]()
	}
	f.seen = current

	return func(yield func(K, V) bool) {
		for _, k := range lists.SortedSet(keysToCompare(before, current)) {
			old, existed := before.Get(k)
			next, exists := current.Get(k)
			if existed && exists && f.same(old, next) {
				continue
			}
			if existed && !yield(k, old) || exists && !yield(k, next) {
				return
			}
		}
	}
}

func (f *Follower[K, V]) same(a, b V) bool {
	if f.Same != nil {
		return f.Same(a, b)
	}
	return any(a) == any(b)
}

func keysToCompare[K cmp.Ordered, V any](before, after Ordered[K, V]) (keys []K) {
	if before == after {
		return nil
	}
	from, _ := before.(*tracked[K, V])
	to, _ := after.(*tracked[K, V])
	if from != nil && to != nil {
		for c := to.latest; c != nil; c = c.earlier {
			if c == from.latest {
				return keys
			}
			keys = append(keys, c.key)
		}
	}
	return append(before.Keys(), after.Keys()...)
}
