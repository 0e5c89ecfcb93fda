package fsm

import (
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// maxNesting is the deepest message nesting that fits checks. Commands nest 4 deep.
const maxNesting = 16

// shape describes a message's wire format, to check whether the generated decoder is safe for some
// bytes. Unlike proto.Unmarshal, that decoder can't discard unknown fields and accepts invalid
// UTF-8.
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
		number, wire, size := protowire.ConsumeTag(data)
		if size < 0 || int(number) >= len(s.fields) || s.fields[number].wire != wire {
			return false
		}
		field := &s.fields[number]
		rest := data[size:]
		if wire == protowire.VarintType {
			_, size = protowire.ConsumeVarint(rest)
		} else {
			var content []byte
			content, size = protowire.ConsumeBytes(rest)
			if field.isString && !utf8.Valid(content) {
				return false
			}
			if field.message != nil && size >= 0 && !field.message.fits(content, depthLeft-1) {
				return false
			}
		}
		if size < 0 {
			return false
		}
		data = rest[size:]
	}
	return true
}

// maxMessages limits the messages in one snapshot record, and so its memory. The longest command
// can't hold more.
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
