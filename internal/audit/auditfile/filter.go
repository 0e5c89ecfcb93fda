package auditfile

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strconv"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

// Filter is a Bloom filter over the search terms of a block of entries. It has two bytes for each term, and about one
// false positive in 2,000. Packed files store it, so its hashing must not change.
type Filter []byte

// Probe is the hash of a term: the positions of its eight bits in a Filter.
type Probe [8]uint32

// ProbeOf hashes a term for the filters of packed files.
func ProbeOf(term string) (p Probe) {
	sum := sha256.Sum256([]byte(names.Key(term)))
	for i := range p {
		p[i] = binary.LittleEndian.Uint32(sum[4*i:])
	}
	return p
}

// NewFilter returns an empty filter with room for a number of terms.
func NewFilter(termCount int) Filter {
	const minBytes, bytesPerTerm = 8, 2
	return make(Filter, minBytes+bytesPerTerm*termCount)
}

// Add sets the bits of a term.
func (f Filter) Add(p Probe) {
	for _, bit := range &p {
		*f.byteOf(bit) |= 1 << (bit % 8)
	}
}

// byteOf returns the byte that holds a bit. Positions beyond the end of the filter wrap around.
func (f Filter) byteOf(bit uint32) *byte {
	return &f[bit/8%uint32(len(f))] //nolint:gosec // G115: a filter has some megabytes at most
}

// LacksAll reports whether the block certainly has none of the terms. An empty filter rules nothing out.
func (f Filter) LacksAll(probes []Probe) bool {
	return len(f) > 0 && !slices.ContainsFunc(probes, func(p Probe) bool { return !f.lacksTerm(p) })
}

func (f Filter) lacksTerm(p Probe) bool {
	for _, bit := range &p {
		if *f.byteOf(bit)&(1<<(bit%8)) == 0 {
			return true
		}
	}
	return false
}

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
		name := descriptor.Name()
		namesLease := name == "id" || name == "lease" || name == "leases"
		field := termField{
			isText:    descriptor.Kind() == protoreflect.StringKind && !slices.Contains(unindexedFields, name),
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
		// Unlike protowire's functions, Uvarint is inlined.
		tag, tagSize := binary.Uvarint(b)
		number, wireType := protowire.DecodeTag(tag)
		if tagSize <= 0 || number < protowire.MinValidNumber {
			return
		}
		b = b[tagSize:]
		n, end := binary.Uvarint(b) // the value, or its length
		start := 0
		switch {
		case wireType == protowire.VarintType:
		case wireType == protowire.BytesType && end > 0 && n <= uint64(len(b[end:])):
			start = end
			end += int(n) //nolint:gosec // G115: it is at most len(b)
		default:
			end = protowire.ConsumeFieldValue(number, wireType, b)
		}
		if end <= 0 {
			return
		}
		value := b[start:end]
		b = b[end:]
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
