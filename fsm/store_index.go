package fsm

import (
	"cmp"
	"slices"
)

// index is an ordered set of composite keys, derived from primary tables.
type index[T any] struct {
	keys sorted[T]
	less func(a, b T) bool
	// hint is where the last key went in or out. The next one is mostly beside it, because ids and deadlines ascend.
	hint pathHint
}

// direction says whether a row is being added or removed, so that one function can handle both.
type direction int64

const (
	comes direction = 1
	goes  direction = -1
)

func comesIf(wanted bool) direction {
	if wanted {
		return comes
	}
	return goes
}

// updateIndex adds a key to an index or removes it.
func updateIndex[T any](x *index[T], d direction, key T) {
	if d == comes {
		x.keys.SetHint(key, &x.hint)
	} else {
		x.keys.DeleteHint(key, &x.hint)
	}
}

// keepIf stores an entry if it is wanted, and otherwise deletes it.
func keepIf[K cmp.Ordered, V any](wanted bool, entries ordered[K, V], key K, value V) {
	if wanted {
		entries.Set(key, value)
	} else {
		entries.Delete(key)
	}
}

// from returns the first key that is not before the given one.
func (x index[T]) from(key T) (first T, ok bool) {
	x.keys.Ascend(key, func(k T) bool {
		first, ok = k, true
		return false
	})
	return first, ok
}

// tally adds to a count or takes from it, and returns the new count. It deletes the entry at zero.
func tally[K cmp.Ordered](counts ordered[K, uint64], d direction, key K, by uint64) uint64 {
	n, _ := counts.Get(key)
	add(&n, int64(d)*int64(by)) //nolint:gosec // G115: a quantity is far below 2^63
	keepIf(n != 0, counts, key, n)
	return n
}

// owned is an index key that lists row ids by the name of their owner.
type owned struct {
	owner string
	id    uint64
}

func (a owned) less(b owned) bool {
	if a.owner != b.owner {
		return a.owner < b.owner
	}
	return a.id < b.id
}

// rowsOwned returns up to limit rows of some owners in id order, starting after the given id.
func rowsOwned[R row](t table[uint64, R], x index[owned], owners []string, after uint64, limit int) (list []R) {
	var found []owned
	for _, owner := range owners {
		found = append(found, upTo(limit, keysWhile(x, owned{owner, after + 1}, func(k owned) bool { return k.owner == owner }))...)
	}
	slices.SortFunc(found, func(a, b owned) int { return cmp.Compare(a.id, b.id) })
	for _, k := range upTo(limit, slices.Values(found)) {
		r, _ := t.get(k.id)
		list = append(list, r)
	}
	return list
}

// ownedName is an index key that lists names by their owner.
type ownedName struct{ owner, name string }

func (a ownedName) less(b ownedName) bool {
	if a.owner != b.owner {
		return a.owner < b.owner
	}
	return a.name < b.name
}

// namesIn returns an owner's names, sorted.
func namesIn(x index[ownedName], owner string) (list []string) {
	for k := range keysWhile(x, ownedName{owner, ""}, func(k ownedName) bool { return k.owner == owner }) {
		list = append(list, k.name)
	}
	return list
}
