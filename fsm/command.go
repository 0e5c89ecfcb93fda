package fsm

import (
	"encoding/binary"
	"fmt"
	"sync"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This part encodes and decodes Raft log entries. An entry holds commands, and each command has an encoded body.
//
// The generated protobuf methods (those ending in VT) are fast, but accept unknown fields and invalid UTF-8. So the
// bytes are also compared with the message's shape, a description of its wire format. If they
// don't fit the shape, the slower package proto decides whether they are valid.

// entryFormat is the log entry format that this build writes, and the newest that it reads.
const entryFormat = 1

// The maximum sizes of a command body, in bytes. MaxBodyFor says which one applies.
const (
	MaxBody      = 512 << 10
	maxPoolBody  = 1 << 20
	MaxLargeBody = 8 << 20
)

// MaxBodyFor returns the maximum size of a command's body. Only a whole contract, pool, group or configuration may
// exceed MaxBody.
func (v *View) MaxBodyFor(body *fsmpb.Body) int {
	switch body.Kind.(type) {
	case *fsmpb.Body_PutPool, *fsmpb.Body_PutPools:
		return v.RaisedLimit(MaxBody, maxPoolBody)
	case *fsmpb.Body_PutContract, *fsmpb.Body_ChangeGroup, *fsmpb.Body_Configure:
		return v.RaisedLimit(MaxBody, MaxLargeBody)
	}
	return MaxBody
}

// KnownCommandKinds returns the field numbers of fsmpb.Body, which are the kinds of command that this build can apply.
func KnownCommandKinds() []int32 {
	fields := (&fsmpb.Body{}).ProtoReflect().Descriptor().Fields()
	kinds := make([]int32, 0, fields.Len())
	for i := range fields.Len() {
		kinds = append(kinds, int32(fields.Get(i).Number()))
	}
	return kinds
}

// bodyFields has the field of a body for each kind of command.
var bodyFields = sync.OnceValue(func() map[protoreflect.FullName]protoreflect.FieldDescriptor {
	fields := map[protoreflect.FullName]protoreflect.FieldDescriptor{}
	kinds := new(fsmpb.Body).ProtoReflect().Descriptor().Oneofs().ByName("kind").Fields()
	for i := range kinds.Len() {
		fields[kinds.Get(i).Message().FullName()] = kinds.Get(i)
	}
	return fields
})

// BodyOf wraps a command, such as a *fsmpb.PutPool, in a body, and panics on any other message. It uses reflection,
// so the frequent requests, which are about seats, logins and activations, build their bodies themselves.
func BodyOf(command proto.Message) *fsmpb.Body {
	body := new(fsmpb.Body)
	message := command.ProtoReflect()
	body.ProtoReflect().Set(bodyFields()[message.Descriptor().FullName()], protoreflect.ValueOfMessage(message))
	return body
}

var marshal = proto.MarshalOptions{Deterministic: true}

// NewCommand builds a command for actor. The request id may be empty only for the leader's own commands.
func NewCommand(actor, requestID string, body *fsmpb.Body) (*fsmpb.Command, error) {
	size := body.SizeVT()
	encoded := store.AppendSized(make([]byte, 0, size), body, size)
	if !bodyShape().fits(encoded, maxNesting) {
		// The body may have invalid UTF-8. Encode it again with package proto, which reports that as an error.
		var err error
		if encoded, err = marshal.Marshal(body); err != nil {
			return nil, fmt.Errorf("encode command: %w", err)
		}
	}
	return &fsmpb.Command{Actor: actor, RequestId: requestID, Body: encoded}, nil
}

// EncodeEntry encodes a Raft log entry. It rejects invalid UTF-8, which no replica could decode.
func EncodeEntry(e *fsmpb.Entry) ([]byte, error) {
	for i, c := range e.Commands {
		if !utf8.ValidString(c.GetActor()) || !utf8.ValidString(c.GetRequestId()) {
			return nil, fmt.Errorf("encode entry: actor or request id of command %d is not UTF-8", i)
		}
	}
	e.Format = entryFormat
	size := e.SizeVT()
	return store.AppendSized(make([]byte, 0, size), e, size), nil
}

// DecodeEntry decodes a Raft log entry. The command bodies point into data, so the caller must not
// change data afterwards. The error wraps store.ErrUnknown if a newer build wrote the entry.
func DecodeEntry(data []byte) (*fsmpb.Entry, error) {
	e := new(entryDecoder) // an Entry whose UnmarshalVT doesn't copy the bodies
	if err := decodeStrictly(data, e, entryShape()); err != nil {
		return nil, fmt.Errorf("entry: %w", err)
	}
	if e.Format == 0 || e.Format > entryFormat {
		return nil, fmt.Errorf("the entry has format %d, but this version reads 1 to %d: %w",
			e.Format, entryFormat, store.ErrUnknown)
	}
	return &e.Entry, nil
}

// DecodeBody decodes a command body. The error wraps store.ErrUnknown if a newer build wrote it.
func DecodeBody(data []byte) (*fsmpb.Body, error) {
	b := new(fsmpb.Body)
	if err := decodeStrictly(data, b, bodyShape()); err != nil {
		return nil, fmt.Errorf("command: %w", err)
	}
	if b.Kind == nil {
		return nil, fmt.Errorf("command without a kind: %w", store.ErrUnknown)
	}
	if revision := RulesFor(b); revision > rules.Newest {
		return nil, fmt.Errorf("rules revision %d: %w", revision, store.ErrUnknown)
	}
	return b, nil
}

// fastMessage is a message that also has a generated decoder. Decoding by reflection takes five times as long.
type fastMessage interface {
	store.Message
	UnmarshalVT(b []byte) error
}

// The shapes are computed at their first use, because most subcommands of licet never decode these messages.
var (
	entryShape  = lazyShape(&fsmpb.Entry{})
	bodyShape   = lazyShape(&fsmpb.Body{})
	recordShape = lazyShape(&fsmpb.Record{})
	headerShape = lazyShape(&fsmpb.SnapshotHeader{})
)

func lazyShape(m proto.Message) func() *shape {
	return sync.OnceValue(func() *shape { return shapeCache{}.shapeOf(m.ProtoReflect().Descriptor()) })
}

// decodeStrictly decodes data into m, and rejects unknown fields.
func decodeStrictly(data []byte, m fastMessage, s *shape) error {
	if s.fits(data, maxNesting) {
		// Accept the fast decoder's result if it accounts for every byte.
		if err := m.UnmarshalVT(data); err == nil && m.SizeVT() == len(data) {
			return nil
		}
	}
	// Decode without the unknown fields. If there were any, the message is then smaller than data.
	if err := (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(data, m); err != nil {
		return err
	}
	if size := m.SizeVT(); size != len(data) {
		return fmt.Errorf("%d of %d bytes understood: %w", size, len(data), store.ErrUnknown)
	}
	return nil
}

// commandsField is the protobuf field number of Entry.Commands.
const commandsField = 5

// entryDecoder decodes an Entry without an allocation for each string and body. All strings share one copy of the
// input. The bodies point into the input, which must not change afterwards. It checks nothing, so the data must fit
// entryShape. The numbers in its cases are the protobuf field numbers.
type entryDecoder struct{ fsmpb.Entry }

// UnmarshalVT decodes data. It overrides the generated method of fsmpb.Entry.
func (e *entryDecoder) UnmarshalVT(data []byte) error {
	text := string(data)
	count := countCommands(data)
	e.Commands = make([]*fsmpb.Command, 0, count)
	storage := make([]fsmpb.Command, count) // one allocation for all commands
	for offset := 0; offset < len(data); {
		number, varint, from, to := nextField(data, offset)
		switch number {
		case 1:
			e.Format = uint32(varint) //nolint:gosec // G115: its bits are kept, as protobuf keeps them
		case 2:
			e.Term = varint
		case 3:
			e.WallMs = int64(varint) //nolint:gosec // G115: its bits are kept, as protobuf keeps them
		case 4:
			e.PauseMs = int64(varint) //nolint:gosec // G115: its bits are kept, as protobuf keeps them
		case commandsField:
			c := &storage[len(e.Commands)] // the first unused element
			readCommand(c, data[from:to:to], text[from:to])
			e.Commands = append(e.Commands, c)
		}
		offset = to
	}
	return nil
}

// readCommand decodes a Command. data and text must hold the same bytes.
//
//nolint:cyclop // one case for each field
func readCommand(c *fsmpb.Command, data []byte, text string) {
	for offset := 0; offset < len(data); {
		number, varint, from, to := nextField(data, offset)
		switch number {
		case 1:
			c.Actor = text[from:to]
		case 2:
			c.RequestId = text[from:to]
		case 3:
			c.Body = data[from:to:to]
		case 4:
			c.ActorName = text[from:to]
		case 5:
			c.Ip = text[from:to]
		case 6:
			c.Groups = append(c.Groups, text[from:to])
		case 7:
			c.Anchor = text[from:to]
		case 8:
			c.Proof = varint != 0
		case 9:
			c.TrustedKeys = append(c.TrustedKeys, text[from:to])
		case 10:
			c.Away = varint != 0
		case 11:
			c.Customer = text[from:to]
		case 12:
			c.Site = text[from:to]
		case 13:
			c.MayRecall = varint != 0
		case 14:
			c.Attempt = varint
		case 15:
			c.Expected = varint
		}
		offset = to
	}
}

func countCommands(data []byte) (count int) {
	for offset := 0; offset < len(data); {
		number, _, _, to := nextField(data, offset)
		if number == commandsField {
			count++
		}
		offset = to
	}
	return count
}

// nextField decodes the field at the given offset. A numeric value is in varint, and any other value is
// data[from:to]. The next field starts at index to.
func nextField(data []byte, offset int) (number protowire.Number, varint uint64, from, to int) {
	number, wire, size := protowire.ConsumeTag(data[offset:])
	offset += size
	varint, size = protowire.ConsumeVarint(data[offset:])
	from = offset + size
	if wire == protowire.VarintType {
		return number, varint, from, from
	}
	// In a string or a nested message, the number after the tag is the length of the value.
	length := int(varint) //nolint:gosec // G115: shape.fits has checked the length
	return number, 0, from, from + length
}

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
		// Unlike protowire's functions, Uvarint is inlined.
		tag, tagSize := binary.Uvarint(data)
		number, wire := protowire.DecodeTag(tag)
		if tagSize <= 0 || number < 0 || int(number) >= len(s.fields) || s.fields[number].wire != wire {
			return false
		}
		n, size := binary.Uvarint(data[tagSize:]) // the value, or its length
		if size <= 0 {
			return false
		}
		data = data[tagSize+size:]
		if wire == protowire.VarintType {
			continue
		}
		if n > uint64(len(data)) || !s.fields[number].contentFits(data[:n], depthLeft) {
			return false
		}
		data = data[n:]
	}
	return true
}

func (f *shapeField) contentFits(content []byte, depthLeft int) bool {
	if f.message != nil {
		return f.message.fits(content, depthLeft-1)
	}
	return !f.isString || utf8.Valid(content)
}

// maxMessages limits the nested messages in one snapshot record, and so the memory that decoding it takes. The limit is
// the number of messages that fit into the longest definition of a pool.
const maxMessages = maxPoolBody / minMessageBytes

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
