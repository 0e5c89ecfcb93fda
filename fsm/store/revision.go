package store

import (
	"crypto/sha256"
	"encoding/binary"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
)

// An object's revision works like an HTTP ETag: a command that replaces the object can name the revision that it
// expects, and is refused if the object has changed since (rule E4). A pool stores its revision. For all other
// objects, the revision is a checksum of the fields that operators can change, so it takes no room in the state.
// All nodes must compute the same checksums, so a change to their input needs a new rules.Change.

// AbsentRevision is the revision of a group, quota or webhook that does not exist.
const AbsentRevision = 1

// AsRevision turns a hash into a number of 12 digits, which JSON keeps exact and people can copy.
func AsRevision(hash uint64) uint64 {
	const smallest = 100_000_000_000
	const largest = 999_999_999_999
	return smallest + hash%(largest-smallest+1)
}

// RevisionOf returns a revision that is a checksum of m.
func RevisionOf(m Message) uint64 {
	const kind RecordKind = 1 // arbitrary, but part of the checksum
	sum := sha256.Sum256(AppendRecord(nil, kind, m))
	return AsRevision(binary.LittleEndian.Uint64(sum[:]))
}

// Difference shows what a command has changed in an object. A Version holds the object's fields, and Difference
// returns copies of both versions with only the fields that differ. Both are nil if after is nil or equals before.
func Difference(before, after *fsmpb.Version) (oldFields, newFields *fsmpb.Version) {
	if after == nil || proto.Equal(before, after) {
		return nil, nil
	}
	before, after = Clone(before), Clone(after)
	clearEqual(before.ProtoReflect(), after.ProtoReflect())
	return before, after
}

// clearEqual clears the fields that are equal in a and b, including those of nested messages.
func clearEqual(a, b protoreflect.Message) {
	fields := a.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if !a.Has(f) || !b.Has(f) {
			continue
		}
		switch {
		case a.Get(f).Equal(b.Get(f)):
			a.Clear(f)
			b.Clear(f)
		case f.Message() != nil && !f.IsList():
			clearEqual(a.Mutable(f).Message(), b.Mutable(f).Message())
		}
	}
}
