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

// ProtoFieldName returns the name of the protobuf field that stores a noun's field.
func ProtoFieldName(x *noun.Field) string {
	if x.Kind == noun.KindTime {
		return x.Name + "_ms"
	}
	return x.Name
}

// Fill reads a noun's fields from the body into a command. Absent fields stay unset.
func (f *Form) Fill(fields noun.Fields, into proto.Message) {
	for i := range fields {
		switch x := &fields[i]; {
		case x.Name == "size" && f.leavesSizeToContracts():
		case f.Has(x.Name):
			f.fillField(x, into.ProtoReflect())
		case x.Required:
			f.Rejectf(x.Name, "%s: the value is missing", x.Name)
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

func (f *Form) fillField(x *noun.Field, m protoreflect.Message) {
	d := m.Descriptor().Fields().ByName(protoreflect.Name(ProtoFieldName(x)))
	switch x.Kind {
	case noun.KindBool:
		m.Set(d, protoreflect.ValueOfBool(f.Bool(x.Name)))
	case noun.KindNumber:
		n := f.Number(x.Name, x.Min, x.Max)
		if d.Kind() == protoreflect.Uint32Kind {
			m.Set(d, protoreflect.ValueOfUint32(uint32(n))) //nolint:gosec // G115: at most x.Max, which fits the field
			return
		}
		m.Set(d, protoreflect.ValueOfUint64(n))
	case noun.KindTime:
		m.Set(d, protoreflect.ValueOfInt64(f.EndMillis(x.Name)))
	case noun.KindObject:
		f.Object(x.Name, func(inner *Form) { inner.Fill(x.Fields, m.Mutable(d).Message().Interface()) })
	case noun.KindList, noun.KindMap:
		f.fillList(x, m.Mutable(d).List())
	default:
		text := ""
		read := f.Text
		if x.Kind == noun.KindNote {
			read = f.Note
		}
		// If the schema allows an empty string, it clears the field.
		if x.Min > 0 || f.Fields[x.Name] != "" {
			text = read(x.Name, x.Check)
		}
		m.Set(d, protoreflect.ValueOfString(text))
	}
}

// fillList reads a list or a map. The state stores a map as a list of named items.
func (f *Form) fillList(x *noun.Field, list protoreflect.List) {
	most := int(x.Max) //nolint:gosec // G115: a small number of the document
	switch {
	case x.Kind == noun.KindMap && x.Of.Kind == noun.KindNumber:
		for _, q := range f.Quantities(x.Name, int(x.Min)) { //nolint:gosec // G115: as above
			if q.N > x.Of.Max {
				f.Rejectf(x.Name, "%s.%s: %d exceeds the limit of %d", x.Name, q.Name, q.N, x.Of.Max)
			}
			list.Append(protoreflect.ValueOfMessage(q.ProtoReflect()))
		}
	case x.Kind == noun.KindMap && x.Of.Kind == noun.KindNote:
		f.Object(x.Name, func(inner *Form) {
			if len(inner.Fields) > most {
				inner.Rejectf(x.Name, "%d entries exceed the limit of %d", len(inner.Fields), most)
			}
			for _, name := range slices.Sorted(maps.Keys(inner.Fields)) {
				value := &fsmpb.SeatValue{Name: name, Value: inner.Text(name, x.Of.Check)}
				list.Append(protoreflect.ValueOfMessage(value.ProtoReflect()))
			}
		})
	case x.Kind == noun.KindMap:
		f.readObjectMap(x.Name, most, func(name string, inner *Form) {
			item := list.AppendMutable().Message()
			item.Set(item.Descriptor().Fields().ByName("name"), protoreflect.ValueOfString(name))
			inner.Fill(x.Of.Fields, item.Interface())
		})
	case x.Of.Kind == noun.KindObject:
		f.Array(x.Name, most, func(path string, value any) {
			f.ParseObject(x.Name, path, value, func(inner *Form) {
				item := list.AppendMutable().Message()
				inner.Fill(x.Of.Fields, item.Interface())
			})
		})
	default:
		for _, text := range f.Texts(x.Name, most, x.Of.Check) {
			list.Append(protoreflect.ValueOfString(text))
		}
	}
}
