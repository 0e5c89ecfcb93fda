package store

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
)

// Message is a protobuf message with a generated encoder. Encoding by reflection takes three times
// as long.
type Message interface {
	proto.Message
	SizeVT() int
	MarshalToSizedBufferVTStrict(b []byte) (int, error)
}

// Encoder encodes one row at a time. It has reusable messages for the most common rows, so that
// encoding them does not allocate.
type Encoder struct {
	Bytes          []byte
	LeaseRecord    fsmpb.LeaseRecord
	TicketRecord   fsmpb.TicketRecord
	WriteRecord    fsmpb.WriteRecord
	InstanceRecord fsmpb.InstanceRecord
	UsageRecord    fsmpb.UsageRecord
	MeterRecord    fsmpb.MeterRecord
	// quantities holds reusable messages too. quantitiesUsed counts those that the current row uses.
	quantities     []*fsmpb.Quantity
	quantitiesUsed int
}

// Record encodes a row for a snapshot or the digest. The result is valid until the next call.
func (e *Encoder) Record(r Row) []byte {
	e.quantitiesUsed = 0
	kind, m := r.Message(e)
	e.Bytes = AppendRecord(e.Bytes[:0], kind, m)
	return e.Bytes
}

// Marshal encodes a message by itself. The result is valid until the next call.
func (e *Encoder) Marshal(m Message) []byte {
	e.Bytes = AppendSized(e.Bytes[:0], m, m.SizeVT())
	return e.Bytes
}

// NextQuantities returns n reusable messages. They are valid until the next row.
func (e *Encoder) NextQuantities(n int) []*fsmpb.Quantity {
	from := e.quantitiesUsed
	e.quantitiesUsed += n
	for len(e.quantities) < e.quantitiesUsed {
		e.quantities = append(e.quantities, new(fsmpb.Quantity))
	}
	return e.quantities[from:e.quantitiesUsed:e.quantitiesUsed]
}

// AppendRecord appends the encoding of a Record that holds m.
func AppendRecord(b []byte, kind RecordKind, m Message) []byte {
	b = protowire.AppendTag(b, kind, protowire.BytesType)
	size := m.SizeVT()
	b = protowire.AppendVarint(b, uint64(size)) //nolint:gosec // G115: a count or a length is not negative
	return AppendSized(b, m, size)
}

// AppendSized appends the encoding of m, without a tag or a length. size must be m.SizeVT().
func AppendSized(b []byte, m Message, size int) []byte {
	start := len(b)
	if end := start + size; end <= cap(b) {
		b = b[:end]
	} else {
		b = append(b, make([]byte, size)...)
	}
	if _, err := m.MarshalToSizedBufferVTStrict(b[start:]); err != nil {
		// Generated code returns no error for messages without required fields.
		panic("fsm: a message cannot be encoded: " + err.Error())
	}
	return b
}
