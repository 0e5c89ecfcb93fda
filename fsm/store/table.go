package store

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
)

// Table holds rows of the replicated state by key. Only a Writer can change it.
type Table[K cmp.Ordered, R Row] struct {
	Rows Ordered[K, R]
	kind RecordKind
}

// Len returns the number of rows.
func (t Table[K, R]) Len() int { return t.Rows.Len() }

// Get returns the row with the given key, and whether it exists.
func (t Table[K, R]) Get(k K) (R, bool) { return t.Rows.Get(k) }

// Row is Get for a row that exists, or may be nil.
func (t Table[K, R]) Row(k K) R {
	row, _ := t.Rows.Get(k)
	return row
}

// Values returns all rows in order.
func (t Table[K, R]) Values() []R { return t.Rows.Values() }

// Scan yields all keys and rows in order.
func (t Table[K, R]) Scan(yield func(K, R) bool) { t.Rows.Scan(yield) }

// Row is an entry of a primary table. A stored row is immutable, so a change replaces it.
type Row interface {
	// Message returns the row's protobuf message.
	Message(e *Encoder) Message
	// RowHash returns the row's hash, as SetRowHash has stored it.
	RowHash() Lanes
	// SetRowHash stores the row's hash. Embed Hashed to get both methods.
	SetRowHash(hash Lanes)
}

// Hashed is embedded in rows to cache their hash, so that removing a row from the digest needs no hashing.
type Hashed struct{ lanes Lanes }

// RowHash implements Row.
func (h *Hashed) RowHash() Lanes { return h.lanes }

// SetRowHash implements Row. It doesn't write to an unchanged row that is stored again, because other goroutines may
// be reading that row through a view.
func (h *Hashed) SetRowHash(hash Lanes) {
	if h.lanes != hash {
		h.lanes = hash
	}
}

// Edit returns a shallow copy of a row for changing. Stored rows must not change, because views share them.
func Edit[T any](row *T) *T {
	next := *row
	return &next
}

// Clone returns a deep copy of a message, so that later changes can't reach a stored one.
func Clone[M proto.Message](m M) M { return proto.Clone(m).(M) }

// ShallowCopy copies a message, but shares its lists and nested messages.
func ShallowCopy[M proto.Message](m M) M { return shallowCopy(m.ProtoReflect()).Interface().(M) }

func shallowCopy(m protoreflect.Message) protoreflect.Message {
	copied := m.New()
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		copied.Set(f, v)
		return true
	})
	return copied
}

// RecordKind says which type of row a record of a snapshot holds. It is a field number of fsmpb.Record.
// Snapshots and digests contain the numbers, so they never change.
type RecordKind = protowire.Number

// An object's revision works like an HTTP ETag: a command that replaces the object can name the revision that it
// expects, and is refused if the object has changed since (rule E4). A pool stores its revision. For all other
// objects, the revision is a checksum of the fields that operators can change, so it takes no room in the state.
// All nodes must compute the same checksums, so a change to their input needs a new rules.Change.

// AbsentRevision is the revision of a group, quota or webhook that does not exist.
const AbsentRevision = 1

// AsRevision turns a hash into a number of 12 digits, which JSON keeps exact and people can copy.
func AsRevision(hash uint64) uint64 {
	const smallest, largest = 100_000_000_000, 999_999_999_999
	return smallest + hash%(largest-smallest+1)
}

// RevisionOf returns a revision that is a checksum of m.
func RevisionOf(m Message) uint64 {
	const kind RecordKind = 1 // arbitrary, but part of the checksum
	sum := sha256.Sum256(AppendRecord(nil, kind, m))
	return AsRevision(binary.LittleEndian.Uint64(sum[:]))
}

// Difference shows what a command has changed in an object. A Version holds the object's fields, and Difference
// returns both versions with only the fields that differ. They share their lists with the originals. Both are nil if
// after is nil or equals before.
func Difference(before, after *fsmpb.Version) (oldFields, newFields *fsmpb.Version) {
	if before == nil || after == nil {
		return nil, Clone(after)
	}
	oldFields, newFields = ShallowCopy(before), ShallowCopy(after)
	if clearEqual(oldFields.ProtoReflect(), newFields.ProtoReflect()) {
		return nil, nil
	}
	return oldFields, newFields
}

// clearEqual clears the fields that are equal in a and b, and reports whether all were. It does the same in copies of
// their nested messages.
func clearEqual(a, b protoreflect.Message) (allEqual bool) {
	allEqual = true
	fields := a.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		var equal bool
		switch {
		case !a.Has(f) || !b.Has(f):
			equal = a.Has(f) == b.Has(f)
		case f.Message() == nil:
			equal = a.Get(f).Equal(b.Get(f))
		case f.IsList():
			equal = sameMessages(a.Get(f).List(), b.Get(f).List())
		default:
			x, y := shallowCopy(a.Get(f).Message()), shallowCopy(b.Get(f).Message())
			equal = clearEqual(x, y)
			a.Set(f, protoreflect.ValueOfMessage(x))
			b.Set(f, protoreflect.ValueOfMessage(y))
		}
		if equal {
			a.Clear(f)
			b.Clear(f)
		}
		allEqual = allEqual && equal
	}
	return allEqual
}

// sameMessages is quick for the elements that two lists share, because proto.Equal compares pointers first.
func sameMessages(a, b protoreflect.List) bool {
	for i := range min(a.Len(), b.Len()) {
		if !proto.Equal(a.Get(i).Message().Interface(), b.Get(i).Message().Interface()) {
			return false
		}
	}
	return a.Len() == b.Len()
}

// ErrUnknown means that an entry uses a format, command kind or field that this build does not
// know. The replica must then stop, because it can't compute the same state as the others.
var ErrUnknown = errors.New("the log has a command that this version of licet does not know; " +
	"install the cluster's version on this node")

// The errors of reading a snapshot. They are returned wrapped, with details.
var (
	// ErrSnapshotVersion means that a newer build wrote the snapshot.
	ErrSnapshotVersion = errors.New("the snapshot was written by a newer version of licet; upgrade this node")
	// ErrSnapshotDamaged means that the input is truncated, corrupt or not a snapshot.
	ErrSnapshotDamaged = errors.New("the snapshot is damaged")
)

// Damaged wraps err in ErrSnapshotDamaged.
func Damaged(err error) error { return fmt.Errorf("%w: %w", ErrSnapshotDamaged, err) }
