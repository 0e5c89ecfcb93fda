package fsm

import (
	"fmt"
	"sync"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file encodes and decodes Raft log entries. An entry holds commands, and each command has an encoded body.
//
// The generated protobuf methods (those ending in VT) are fast, but accept unknown fields and invalid UTF-8. So the
// bytes are also compared with the message's shape, a description of its wire format (see command_wire.go). If they
// don't fit the shape, the slower package proto decides whether they are valid.

// entryFormat is the log entry format that this build writes, and the newest that it reads.
const entryFormat = 1

// MaxBody is the maximum size of a command body, in bytes.
const MaxBody = 512 << 10

// KnownCommandKinds returns the command kinds that this build can apply, as the protobuf field numbers of Body, in the
// order of their declaration.
func KnownCommandKinds() []int32 {
	fields := (&fsmpb.Body{}).ProtoReflect().Descriptor().Fields()
	kinds := make([]int32, 0, fields.Len())
	for i := range fields.Len() {
		kinds = append(kinds, int32(fields.Get(i).Number()))
	}
	return kinds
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
