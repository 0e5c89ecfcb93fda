package fsm_test

import (
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// shaped lists the messages that use the generated decoder.
var shaped = []struct {
	name  string
	shape *fsm.Shape
	empty func() fsm.FastMessage
}{
	{"entry", fsm.EntryShape(), func() fsm.FastMessage { return new(fsm.EntryDecoder) }},
	{"body", fsm.BodyShape(), func() fsm.FastMessage { return new(fsmpb.Body) }},
	{"record", fsm.RecordShape(), func() fsm.FastMessage { return new(fsmpb.Record) }},
	{"header", fsm.HeaderShape(), func() fsm.FastMessage { return new(fsmpb.SnapshotHeader) }},
}

// byReflection is the reference for decodeStrictly. It decodes with the protobuf library, and reports
// whether all bytes were understood.
func byReflection(data []byte, m proto.Message) (whole bool, err error) {
	err = (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(data, m)
	return proto.Size(m) == len(data), err
}

// FuzzDecode compares the generated decoder with the protobuf library's.
func FuzzDecode(f *testing.F) {
	for n, g := range goldenLog(f) {
		c := MustCommand(f, g.name(n), g.body)
		f.Add(c.Body)
		f.Add(MustEntry(f, 1, Epoch, c))
	}
	_, rows := records(f, SnapshotBytes(f, busy(f).State.View()))
	for _, row := range rows {
		f.Add(row[8:])
	}
	f.Fuzz(checkDecoded)
}

func checkDecoded(t *testing.T, data []byte) {
	for _, x := range shaped {
		want, got := x.empty(), x.empty()
		whole, wantErr := byReflection(data, want)
		err := fsm.DecodeKnown(data, got, x.shape)
		switch {
		case (err == nil) != (wantErr == nil && whole):
			t.Fatalf("%s: decoded with %v, by reflection with %v, whole %t", x.name, err, wantErr, whole)
		case err == nil && !proto.Equal(got, want):
			t.Fatalf("%s: decoded\n%v\nby reflection\n%v", x.name, got, want)
		}
	}
}

// Invalid UTF-8 and unknown fields are detected at any depth, and valid commands take the fast
// path.
func TestShapeOfEveryField(t *testing.T) {
	for _, x := range shaped {
		if x.name != "record" {
			visitFields(t, x.shape, x.empty, nil, x.empty().ProtoReflect().Descriptor(), map[protoreflect.FullName]bool{})
		}
	}
}

// visitFields tests each field of message m. path holds the field numbers that lead to m from the
// outer message.
func visitFields(
	t *testing.T, s *fsm.Shape, empty func() fsm.FastMessage, path []protowire.Number, m protoreflect.MessageDescriptor,
	seen map[protoreflect.FullName]bool,
) {
	if seen[m.FullName()] {
		return
	}
	seen[m.FullName()] = true
	within := func(data []byte) []byte {
		for i := len(path) - 1; i >= 0; i-- {
			data = protowire.AppendBytes(protowire.AppendTag(nil, path[i], protowire.BytesType), data)
		}
		return data
	}
	newest := protowire.Number(0)
	for i := range m.Fields().Len() {
		field := m.Fields().Get(i)
		number := field.Number()
		newest = max(newest, number)
		value := protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), []byte("a"))
		switch {
		case field.Message() != nil:
			value = protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), nil)
			visitFields(t, s, empty, append(path[:len(path):len(path)], number), field.Message(), seen)
		case field.Kind() == protoreflect.StringKind:
			bad := within(protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), []byte("a\xff")))
			if s.Fits(bad, fsm.MaxNesting) || fsm.DecodeKnown(bad, empty(), s) == nil {
				t.Errorf("%s takes text that is not UTF-8", field.FullName())
			}
		case field.IsPacked():
			// Packed numbers fall back to the protobuf library.
			value = protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), protowire.AppendVarint(nil, 300))
			if whole := within(value); s.Fits(whole, fsm.MaxNesting) || fsm.DecodeKnown(whole, empty(), s) != nil {
				t.Errorf("%s is not read", field.FullName())
			}
			continue
		case field.Kind() != protoreflect.BytesKind:
			value = protowire.AppendVarint(protowire.AppendTag(nil, number, protowire.VarintType), 1)
		}
		if whole := within(value); !s.Fits(whole, fsm.MaxNesting) || fsm.DecodeKnown(whole, empty(), s) != nil {
			t.Errorf("%s is not read by generated code", field.FullName())
		}
	}
	unknown := protowire.AppendVarint(protowire.AppendTag(nil, newest+1, protowire.VarintType), 1)
	if s.Fits(within(unknown), fsm.MaxNesting) {
		t.Errorf("%s: an unknown field is not seen", m.FullName())
	}
}

// Very deeply nested messages fall back to the protobuf library.
func TestShapeOfNestedBulks(t *testing.T) {
	var data []byte
	for range 6_000 {
		data = protowire.AppendBytes([]byte{0x0a}, data)       // items
		data = protowire.AppendBytes([]byte{0xa2, 0x03}, data) // bulk
	}
	if fsm.BodyShape().Fits(data, fsm.MaxNesting) {
		t.Error("looked through to the end")
	}
	checkDecoded(t, data)
}

// A field that the hand-written decoder misses would send each entry that has it through the slow decoder.
func TestEntryDecoderReadsEveryField(t *testing.T) {
	command := &fsmpb.Command{
		Actor: "a", RequestId: "r", Body: []byte{1}, ActorName: "n", Ip: "i", Groups: []string{"g"}, Expected: 1,
		Anchor: "h", Proof: true, TrustedKeys: []string{"k"}, Away: true, Customer: "c", Site: "s", MayRecall: true,
		Attempt: 1,
	}
	entry := &fsmpb.Entry{Format: 1, Term: 2, WallMs: 3, PauseMs: 4, Commands: []*fsmpb.Command{command}}
	for _, m := range []protoreflect.Message{entry.ProtoReflect(), command.ProtoReflect()} {
		fields := m.Descriptor().Fields()
		for i := range fields.Len() {
			if !m.Has(fields.Get(i)) {
				t.Errorf("this test must set %s", fields.Get(i).FullName())
			}
		}
	}
	data, err := proto.Marshal(entry)
	if err != nil {
		t.Fatal(err)
	}
	var got fsm.EntryDecoder
	if err := got.UnmarshalVT(data); err != nil || !proto.Equal(&got.Entry, entry) {
		t.Errorf("decoded %v (%v), want %v", &got.Entry, err, entry)
	}
}
