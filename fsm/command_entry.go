package fsm

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/fsmpb"
)

// This file is a hand-written, fast decoder for an entry of the Raft log, which holds a batch of commands. It checks
// nothing. The caller must first call entryShape().fits, which verifies that the data is well-formed protobuf with
// only known fields.

// The protobuf field numbers of fsmpb.Entry.
const (
	entryFieldFormat   = 1
	entryFieldTerm     = 2
	entryFieldWallMs   = 3
	entryFieldPauseMs  = 4
	entryFieldCommands = 5
)

// The protobuf field numbers of fsmpb.Command.
const (
	commandFieldActor       = 1
	commandFieldRequestID   = 2
	commandFieldBody        = 3
	commandFieldActorName   = 4
	commandFieldIP          = 5
	commandFieldGroups      = 6
	commandFieldAnchor      = 7
	commandFieldProof       = 8
	commandFieldTrustedKeys = 9
	commandFieldAway        = 10
	commandFieldCustomer    = 11
	commandFieldSite        = 12
	commandFieldExpected    = 15
)

// entryDecoder decodes an Entry without an allocation for each string and body. All strings share one copy
// of the input. The bodies point into the input, which must not change afterwards.
type entryDecoder struct{ fsmpb.Entry }

// UnmarshalVT decodes data. It overrides the generated method of fsmpb.Entry.
func (e *entryDecoder) UnmarshalVT(data []byte) error {
	text := string(data)
	count := countField(data, entryFieldCommands)
	e.Commands = make([]*fsmpb.Command, 0, count)
	storage := make([]fsmpb.Command, count) // one allocation for all commands
	for offset := 0; offset < len(data); {
		number, varint, from, to := nextField(data, offset)
		switch number {
		case entryFieldFormat:
			e.Format = uint32(varint) //nolint:gosec // G115: its bits are kept, as protobuf keeps them
		case entryFieldTerm:
			e.Term = varint
		case entryFieldWallMs:
			e.WallMs = int64(varint) //nolint:gosec // G115: its bits are kept, as protobuf keeps them
		case entryFieldPauseMs:
			e.PauseMs = int64(varint) //nolint:gosec // G115: its bits are kept, as protobuf keeps them
		case entryFieldCommands:
			c := &storage[len(e.Commands)] // the first unused element
			readCommand(c, data[from:to:to], text[from:to])
			e.Commands = append(e.Commands, c)
		}
		offset = to
	}
	return nil
}

// readCommand decodes a Command. data and text must hold the same bytes.
func readCommand(c *fsmpb.Command, data []byte, text string) {
	for offset := 0; offset < len(data); {
		number, varint, from, to := nextField(data, offset)
		switch number {
		case commandFieldActor:
			c.Actor = text[from:to]
		case commandFieldRequestID:
			c.RequestId = text[from:to]
		case commandFieldBody:
			c.Body = data[from:to:to]
		case commandFieldActorName:
			c.ActorName = text[from:to]
		case commandFieldIP:
			c.Ip = text[from:to]
		case commandFieldGroups:
			c.Groups = append(c.Groups, text[from:to])
		case commandFieldAnchor:
			c.Anchor = text[from:to]
		case commandFieldProof:
			c.Proof = varint != 0
		case commandFieldTrustedKeys:
			c.TrustedKeys = append(c.TrustedKeys, text[from:to])
		case commandFieldAway:
			c.Away = varint != 0
		case commandFieldCustomer:
			c.Customer = text[from:to]
		case commandFieldSite:
			c.Site = text[from:to]
		case commandFieldExpected:
			c.Expected = varint
		}
		offset = to
	}
}

// countField returns how often a field occurs in a message.
func countField(data []byte, wanted protowire.Number) (count int) {
	for offset := 0; offset < len(data); {
		number, _, _, to := nextField(data, offset)
		if number == wanted {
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
