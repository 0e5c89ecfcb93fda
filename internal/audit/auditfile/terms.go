package auditfile

import (
	"slices"
	"strconv"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
)

// This file extracts the search terms of an audit entry, such as the names of users and pools. The terms go into a
// Bloom filter for each block of entries, so that a search can skip the blocks that lack a term.

// VisitTerms visits the terms by which a search can find an entry: its request id, actor, kind and outcome, lease ids,
// and all strings in its command and outcome except unindexedFields. Including all strings keeps stored filters valid
// when a later release searches more fields. A term is valid only during its visit.
func VisitTerms(entry *trail.Write, visit func([]byte)) {
	t := termScanner{visit: visit, buffer: make([]byte, 0, 64)}
	for _, term := range [...]string{entry.RequestID(), entry.Actor(), kindName(entry), OutcomeCode(entry)} {
		visit(append(t.buffer, term...))
	}
	t.scanMessage(entry.Body(), *bodyFields(), maxDepth)
	t.scanMessage(entry.Outcome(), *outcomeFields(), maxDepth)
}

// maxDepth bounds the nesting of messages. Only a forged entry can reach it.
const maxDepth = 16

// LeaseTerm is the term under which a search finds the entries of a lease.
func LeaseTerm(lease uint64) string { return strconv.FormatUint(lease, 10) }

// unindexedFields are common fields that no search uses. Filters are stored in the compacted files, so a future search
// for one of these fields would have to read all blocks.
var unindexedFields = []protoreflect.Name{"product", "client", "contract", "machine", "job"}

// termFields says, by field number, which fields of a protobuf message hold search terms. It is computed once, because
// the descriptors are too slow to consult for each entry.
type termFields []termField

type termField struct {
	isText, isLeaseID bool
	message           *termFields
}

var (
	bodyFields    = lazyFields(&fsmpb.Body{})
	outcomeFields = lazyFields(&fsmpb.Outcome{})
)

func lazyFields(m protoreflect.ProtoMessage) func() *termFields {
	return sync.OnceValue(func() *termFields {
		return findTermFields(m.ProtoReflect().Descriptor(), map[protoreflect.FullName]*termFields{})
	})
}

// findTermFields builds the table for a message type. known has the tables so far, because types can be recursive.
func findTermFields(message protoreflect.MessageDescriptor, known map[protoreflect.FullName]*termFields) *termFields {
	if known[message.FullName()] != nil {
		return known[message.FullName()]
	}
	fields := new(termFields)
	known[message.FullName()] = fields
	for i := range message.Fields().Len() {
		descriptor := message.Fields().Get(i)
		namesLease := descriptor.Name() == "id" || descriptor.Name() == "lease" || descriptor.Name() == "leases"
		field := termField{
			isText: descriptor.Kind() == protoreflect.StringKind &&
				!slices.Contains(unindexedFields, descriptor.Name()),
			isLeaseID: descriptor.Kind() == protoreflect.Uint64Kind && namesLease,
		}
		if descriptor.Kind() == protoreflect.MessageKind {
			field.message = findTermFields(descriptor.Message(), known)
		}
		for len(*fields) <= int(descriptor.Number()) {
			*fields = append(*fields, termField{})
		}
		(*fields)[descriptor.Number()] = field
	}
	return fields
}

type termScanner struct {
	visit  func([]byte)
	buffer []byte
	// lastLease is the lease id that was visited last. An outcome often repeats its lease's id.
	lastLease uint64
}

// scanMessage reads the wire format, which is several times faster than reflection on a decoded entry.
func (t *termScanner) scanMessage(b []byte, fields termFields, depth int) {
	for len(b) > 0 && depth > 0 {
		number, wireType, tagSize := protowire.ConsumeTag(b)
		if tagSize < 0 {
			return
		}
		var value []byte
		var size int
		if wireType == protowire.BytesType {
			value, size = protowire.ConsumeBytes(b[tagSize:])
		} else {
			size = protowire.ConsumeFieldValue(number, wireType, b[tagSize:])
			value = b[tagSize : tagSize+max(size, 0)]
		}
		if size < 0 {
			return
		}
		b = b[tagSize+size:]
		if int(number) >= len(fields) {
			continue
		}
		switch f := fields[number]; {
		case f.message != nil:
			t.scanMessage(value, *f.message, depth-1)
		case f.isText:
			t.visit(value)
		case f.isLeaseID:
			t.scanLeaseIDs(value)
		}
	}
}

// scanLeaseIDs visits the lease ids in a field's value, which is one varint or a list of them.
func (t *termScanner) scanLeaseIDs(b []byte) {
	for id, size := protowire.ConsumeVarint(b); size > 0; id, size = protowire.ConsumeVarint(b) {
		b = b[size:]
		if id != t.lastLease {
			t.lastLease = id
			t.visit(strconv.AppendUint(t.buffer, id, 10))
		}
	}
}
