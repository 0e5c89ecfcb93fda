package store

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"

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
	hint pathHint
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

// UpdateIndex adds a key to an index or removes it.
func UpdateIndex[T any](x *Index[T], d Direction, key T) {
	if d == Add {
		x.Keys.SetHint(key, &x.hint)
	} else {
		x.Keys.DeleteHint(key, &x.hint)
	}
}

// SetOrDelete stores an entry if it is wanted, and otherwise deletes it.
func SetOrDelete[K cmp.Ordered, V any](wanted bool, entries Ordered[K, V], key K, value V) {
	if wanted {
		entries.Set(key, value)
	} else {
		entries.Delete(key)
	}
}

// FirstFrom returns the first key that is not before the given one.
func (x Index[T]) FirstFrom(key T) (first T, ok bool) {
	x.Keys.Ascend(key, func(k T) bool {
		first = k
		ok = true
		return false
	})
	return first, ok
}

// UpdateCount raises or lowers the count of a key, and returns the new count. It deletes the entry at zero.
func UpdateCount[K cmp.Ordered](counts Ordered[K, uint64], d Direction, key K, by uint64) uint64 {
	n, _ := counts.Get(key)
	sign := int64(d)
	AddSigned(&n, sign*int64(by)) //nolint:gosec // G115: a quantity is far below 2^63
	SetOrDelete(n != 0, counts, key, n)
	return n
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
		first := OwnedID{Owner: owner, ID: after + 1}
		keys := KeysWhile(x, first, func(k OwnedID) bool { return k.Owner == owner })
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
	sameOwner := func(k OwnedName) bool { return k.Owner == owner }
	for k := range KeysWhile(x, OwnedName{Owner: owner}, sameOwner) {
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
