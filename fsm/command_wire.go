package fsm

import (
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// maxNesting limits how deep shape.fits descends into nested messages. Commands nest 4 deep.
const maxNesting = 16

// shape describes the wire format of a protobuf message, so that encoded data can be checked without decoding it. The
// generated decoder is faster than proto.Unmarshal, but can't discard unknown fields and accepts invalid UTF-8. It is
// therefore safe only for data that fits the shape.
type shape struct {
	// fields is indexed by field number. Unknown and unsupported fields have the wire type unsupportedWire.
	fields []shapeField
}

type shapeField struct {
	wire protowire.Type
	// isString is true for a string, which must be UTF-8.
	isString bool
	// message is the shape of a nested message, or nil for other fields.
	message *shape
}

// unsupportedWire matches no real wire type.
const unsupportedWire protowire.Type = -1

// shapeCache caches the shapes of messages by their full name.
type shapeCache map[protoreflect.FullName]*shape

// shapeOf returns the shape of a message. It caches the shape before it fills it in, because messages can be recursive.
func (cache shapeCache) shapeOf(m protoreflect.MessageDescriptor) *shape {
	if s := cache[m.FullName()]; s != nil {
		return s
	}
	s := new(shape)
	cache[m.FullName()] = s
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		for len(s.fields) <= int(f.Number()) {
			s.fields = append(s.fields, shapeField{wire: unsupportedWire})
		}
		s.fields[f.Number()] = cache.field(f)
	}
	return s
}

func (cache shapeCache) field(f protoreflect.FieldDescriptor) shapeField {
	if f.IsMap() || f.IsPacked() {
		return shapeField{wire: unsupportedWire}
	}
	switch f.Kind() {
	case protoreflect.MessageKind:
		return shapeField{wire: protowire.BytesType, message: cache.shapeOf(f.Message())}
	case protoreflect.StringKind:
		return shapeField{wire: protowire.BytesType, isString: true}
	case protoreflect.BytesKind:
		return shapeField{wire: protowire.BytesType}
	case protoreflect.BoolKind, protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.Int64Kind:
		return shapeField{wire: protowire.VarintType}
	}
	return shapeField{wire: unsupportedWire}
}

// fits reports whether all fields are known and have the right wire type, and all strings are
// UTF-8. False does not prove the data invalid; the caller must then use the slower check.
func (s *shape) fits(data []byte, depthLeft int) bool {
	if depthLeft == 0 {
		return false
	}
	for len(data) > 0 {
		number, wire, tagSize := protowire.ConsumeTag(data)
		if tagSize < 0 || int(number) >= len(s.fields) || s.fields[number].wire != wire {
			return false
		}
		valueSize, ok := s.fields[number].valueFits(data[tagSize:], depthLeft)
		if !ok {
			return false
		}
		data = data[tagSize+valueSize:]
	}
	return true
}

// valueFits checks the field's value at the start of data, and returns its encoded size.
func (f *shapeField) valueFits(data []byte, depthLeft int) (size int, ok bool) {
	if f.wire == protowire.VarintType {
		_, size = protowire.ConsumeVarint(data)
		return size, size >= 0
	}
	content, size := protowire.ConsumeBytes(data)
	switch {
	case size < 0:
		return 0, false
	case f.isString:
		return size, utf8.Valid(content)
	case f.message != nil:
		return size, f.message.fits(content, depthLeft-1)
	}
	return size, true
}

// maxMessages limits the nested messages in one snapshot record, and so the memory that decoding it takes. The limit is
// the number of messages that fit into the longest command.
const maxMessages = MaxBody / minMessageBytes

// minMessageBytes is the size of an empty nested message: one byte each for its tag and its length.
const minMessageBytes = 2

// countMessages counts the messages that decoding would allocate. Like the decoder, it skips unknown
// fields and stops at corrupt data.
func (s *shape) countMessages(data []byte, depthLeft int) (count int) {
	if depthLeft == 0 {
		return len(data) / minMessageBytes // too deep to count, so assume the worst
	}
	for len(data) > 0 {
		number, wire, size := protowire.ConsumeField(data)
		if size < 0 {
			break
		}
		if wire == protowire.BytesType && int(number) < len(s.fields) && s.fields[number].message != nil {
			_, _, tagSize := protowire.ConsumeTag(data)
			content, _ := protowire.ConsumeBytes(data[tagSize:])
			count += 1 + s.fields[number].message.countMessages(content, depthLeft-1)
		}
		data = data[size:]
	}
	return count
}
