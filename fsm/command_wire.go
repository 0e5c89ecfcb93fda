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
	// text is true for a string, which must be UTF-8.
	text bool
	// message is the shape of a nested message, or nil for other fields.
	message *shape
}

// unsupportedWire matches no real wire type.
const unsupportedWire protowire.Type = -1

// shapeCache caches the shapes of messages by their full name.
type shapeCache map[protoreflect.FullName]*shape

// of returns the shape of a message. It caches the shape before it fills it in, because messages can be recursive.
func (all shapeCache) of(m protoreflect.MessageDescriptor) *shape {
	if s := all[m.FullName()]; s != nil {
		return s
	}
	s := new(shape)
	all[m.FullName()] = s
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		for len(s.fields) <= int(f.Number()) {
			s.fields = append(s.fields, shapeField{wire: unsupportedWire})
		}
		s.fields[f.Number()] = all.field(f)
	}
	return s
}

func (all shapeCache) field(f protoreflect.FieldDescriptor) shapeField {
	if f.IsMap() || f.IsPacked() {
		return shapeField{wire: unsupportedWire}
	}
	switch f.Kind() {
	case protoreflect.MessageKind:
		return shapeField{wire: protowire.BytesType, message: all.of(f.Message())}
	case protoreflect.StringKind:
		return shapeField{wire: protowire.BytesType, text: true}
	case protoreflect.BytesKind:
		return shapeField{wire: protowire.BytesType}
	case protoreflect.BoolKind, protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.Int64Kind:
		return shapeField{wire: protowire.VarintType}
	}
	return shapeField{wire: unsupportedWire}
}

// fits reports whether all fields are known and have the right wire type, and all strings are
// UTF-8. False does not prove the data invalid; the caller must then use the slower check.
func (s *shape) fits(data []byte, nesting int) bool {
	if nesting == 0 {
		return false
	}
	for len(data) > 0 {
		number, wire, n := protowire.ConsumeTag(data)
		if n < 0 || int(number) >= len(s.fields) || s.fields[number].wire != wire {
			return false
		}
		f := &s.fields[number]
		rest := data[n:]
		if wire == protowire.VarintType {
			_, n = protowire.ConsumeVarint(rest)
		} else {
			var content []byte
			content, n = protowire.ConsumeBytes(rest)
			if f.text && !utf8.Valid(content) {
				return false
			}
			if f.message != nil && n >= 0 && !f.message.fits(content, nesting-1) {
				return false
			}
		}
		if n < 0 {
			return false
		}
		data = rest[n:]
	}
	return true
}

// maxMessages limits the messages in one snapshot record, and so its memory. The longest command
// can't hold more.
const maxMessages = MaxBody / 2

// countMessages counts the messages that decoding would allocate. Like the decoder, it skips unknown
// fields and stops at corrupt data.
func (s *shape) countMessages(data []byte, nesting int) (count int) {
	if nesting == 0 {
		return len(data) / 2
	}
	for len(data) > 0 {
		number, wire, n := protowire.ConsumeField(data)
		if n < 0 {
			break
		}
		if wire == protowire.BytesType && int(number) < len(s.fields) && s.fields[number].message != nil {
			_, _, tag := protowire.ConsumeTag(data)
			content, _ := protowire.ConsumeBytes(data[tag:])
			count += 1 + s.fields[number].message.countMessages(content, nesting-1)
		}
		data = data[n:]
	}
	return count
}
