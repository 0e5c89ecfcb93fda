package fsm

import "cmp"

// index is an ordered set of composite keys, derived from primary tables.
type index[T any] struct {
	keys sorted[T]
	less func(a, b T) bool
}

// direction says whether a row comes or goes, so that one function does both.
type direction int64

const (
	comes direction = 1
	goes  direction = -1
)

// follow puts the key of a row into an index, or takes it out.
func follow[T any](x index[T], d direction, key T) {
	if d == comes {
		x.keys.Set(key)
	} else {
		x.keys.Delete(key)
	}
}

// tally counts a row in or out, and keeps no zeros.
func tally[K cmp.Ordered](counts ordered[K, uint64], d direction, key K) {
	n, _ := counts.Get(key)
	if add(&n, int64(d)); n == 0 {
		counts.Delete(key)
	} else {
		counts.Set(key, n)
	}
}

// owned is the key of a numbered row that belongs to something with a name.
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

// ownedBy visits the numbers of an owner's rows, from the one after a number on.
func ownedBy(x index[owned], owner string, after uint64, visit func(id uint64) bool) {
	x.keys.Ascend(owned{owner, after + 1}, func(k owned) bool { return k.owner == owner && visit(k.id) })
}
