package request

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/display/noun"
)

// This file copies a request body into a protobuf command, following the generated field lists of package noun. A
// noun is a kind of object, such as a pool. For a list or a map, Field.Of describes the items.

// ProtoFieldName returns the name of the protobuf field that stores a noun's field.
func ProtoFieldName(field *noun.Field) string {
	if field.Kind == noun.KindTime {
		return field.Name + "_ms"
	}
	return field.Name
}

// FillMessage reads a noun's fields from the body into a command. Absent fields stay unset.
func (f *Form) FillMessage(fields noun.Fields, into proto.Message) {
	for i := range fields {
		field := &fields[i]
		switch {
		case field.Name == "size" && f.leavesSizeToContracts():
			// The size stays unset, although it is normally required.
		case f.Has(field.Name):
			f.fillField(field, into.ProtoReflect())
		case field.Required:
			f.Rejectf(field.Name, "%s: the value is missing", field.Name)
		}
	}
}

// leavesSizeToContracts reports whether a pool's definition asks to follow its contracts, and has no size (rule P11).
// Generated clients can't leave the size out, so they send 0.
func (f *Form) leavesSizeToContracts() bool {
	if follow, _ := f.Fields["follow"].(bool); !follow {
		return false
	}
	size, given := f.Value("size")
	return !given || fmt.Sprint(size) == "0"
}

// fillField reads one field into the message's field of the same name.
func (f *Form) fillField(field *noun.Field, message protoreflect.Message) {
	descriptor := message.Descriptor().Fields().ByName(protoreflect.Name(ProtoFieldName(field)))
	switch field.Kind {
	case noun.KindBool:
		message.Set(descriptor, protoreflect.ValueOfBool(f.Bool(field.Name)))
	case noun.KindNumber:
		n := f.Number(field.Name, field.Min, field.Max)
		if descriptor.Kind() == protoreflect.Uint32Kind {
			message.Set(descriptor, protoreflect.ValueOfUint32(uint32(n))) //nolint:gosec // G115: at most x.Max, which fits the field
			return
		}
		message.Set(descriptor, protoreflect.ValueOfUint64(n))
	case noun.KindTime:
		message.Set(descriptor, protoreflect.ValueOfInt64(f.OptionalEndMillis(field.Name)))
	case noun.KindObject:
		f.Object(field.Name, func(inner *Form) {
			inner.FillMessage(field.Fields, message.Mutable(descriptor).Message().Interface())
		})
	case noun.KindList, noun.KindMap:
		f.fillList(field, message.Mutable(descriptor).List())
	default:
		text := ""
		read := f.Text
		if field.Kind == noun.KindNote {
			read = f.Note
		}
		// If the schema allows an empty string, it clears the field.
		if field.Min > 0 || f.Fields[field.Name] != "" {
			text = read(field.Name, field.Check)
		}
		message.Set(descriptor, protoreflect.ValueOfString(text))
	}
}

// fillList reads a list or a map. The state stores a map as a list of named items.
func (f *Form) fillList(field *noun.Field, list protoreflect.List) {
	maximum := int(field.Max) //nolint:gosec // G115: the limits in the API's schema are small
	switch {
	case field.Kind == noun.KindMap && field.Of.Kind == noun.KindNumber:
		for _, q := range f.Quantities(field.Name, int(field.Min)) { //nolint:gosec // G115: as above
			if q.N > field.Of.Max {
				f.Rejectf(field.Name, "%s.%s: %d exceeds the limit of %d", field.Name, q.Name, q.N, field.Of.Max)
			}
			list.Append(protoreflect.ValueOfMessage(q.ProtoReflect()))
		}
	case field.Kind == noun.KindMap && field.Of.Kind == noun.KindNote:
		f.Object(field.Name, func(inner *Form) {
			if len(inner.Fields) > maximum {
				inner.Rejectf(field.Name, "%d entries exceed the limit of %d", len(inner.Fields), maximum)
			}
			for _, name := range slices.Sorted(maps.Keys(inner.Fields)) {
				value := &fsmpb.SeatValue{Name: name, Value: inner.Text(name, field.Of.Check)}
				list.Append(protoreflect.ValueOfMessage(value.ProtoReflect()))
			}
		})
	case field.Kind == noun.KindMap:
		f.readObjectMap(field.Name, maximum, func(name string, inner *Form) {
			item := list.AppendMutable().Message()
			item.Set(item.Descriptor().Fields().ByName("name"), protoreflect.ValueOfString(name))
			inner.FillMessage(field.Of.Fields, item.Interface())
		})
	case field.Of.Kind == noun.KindObject:
		f.Array(field.Name, maximum, func(path string, value any) {
			f.ParseObject(field.Name, path, value, func(inner *Form) {
				item := list.AppendMutable().Message()
				inner.FillMessage(field.Of.Fields, item.Interface())
			})
		})
	default:
		for _, text := range f.Texts(field.Name, maximum, field.Of.Check) {
			list.Append(protoreflect.ValueOfString(text))
		}
	}
}
