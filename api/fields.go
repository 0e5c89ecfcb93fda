package api

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/display/noun"
)

// stateName returns the name of the protobuf field that stores a noun's field.
func stateName(x *noun.Field) string {
	if x.Kind == noun.KindTime {
		return x.Name + "_ms"
	}
	return x.Name
}

// fill reads a noun's fields from the body into a command. Absent fields stay unset.
func (f *form) fill(fields noun.Fields, into proto.Message) {
	for i := range fields {
		switch x := &fields[i]; {
		case x.Name == "size" && f.leavesSizeToContracts():
		case f.has(x.Name):
			f.fillOne(x, into.ProtoReflect())
		case x.Required:
			f.fault(x.Name, "%s: the value is missing", x.Name)
		}
	}
}

// leavesSizeToContracts reports whether a pool's definition asks to follow its contracts, and has no size (rule P11).
// Generated clients can't leave the size out, so they send 0.
func (f *form) leavesSizeToContracts() bool {
	if follow, _ := f.fields["follow"].(bool); !follow {
		return false
	}
	size, given := f.take("size")
	return !given || fmt.Sprint(size) == "0"
}

func (f *form) fillOne(x *noun.Field, m protoreflect.Message) {
	d := m.Descriptor().Fields().ByName(protoreflect.Name(stateName(x)))
	switch x.Kind {
	case noun.KindBool:
		m.Set(d, protoreflect.ValueOfBool(f.flag(x.Name)))
	case noun.KindNumber:
		n := f.number(x.Name, x.Min, x.Max)
		if d.Kind() == protoreflect.Uint32Kind {
			m.Set(d, protoreflect.ValueOfUint32(uint32(n))) //nolint:gosec // G115: at most x.Max, which fits the field
			return
		}
		m.Set(d, protoreflect.ValueOfUint64(n))
	case noun.KindTime:
		m.Set(d, protoreflect.ValueOfInt64(f.endMillis(x.Name)))
	case noun.KindObject:
		f.inner(x.Name, func(inner *form) { inner.fill(x.Fields, m.Mutable(d).Message().Interface()) })
	case noun.KindList, noun.KindMap:
		f.fillList(x, m.Mutable(d).List())
	default:
		text := ""
		read := f.checked
		if x.Kind == noun.KindNote {
			read = f.pastedNote
		}
		// If the schema allows an empty string, it clears the field.
		if x.Min > 0 || f.fields[x.Name] != "" {
			text = read(x.Name, x.Check)
		}
		m.Set(d, protoreflect.ValueOfString(text))
	}
}

// fillList reads a list or a map. The state stores a map as a list of named items.
func (f *form) fillList(x *noun.Field, list protoreflect.List) {
	most := int(x.Max) //nolint:gosec // G115: a small number of the document
	switch {
	case x.Kind == noun.KindMap && x.Of.Kind == noun.KindNumber:
		for _, q := range f.quantities(x.Name, int(x.Min)) { //nolint:gosec // G115: as above
			if q.N > x.Of.Max {
				f.fault(x.Name, "%s.%s: %d exceeds the limit of %d", x.Name, q.Name, q.N, x.Of.Max)
			}
			list.Append(protoreflect.ValueOfMessage(q.ProtoReflect()))
		}
	case x.Kind == noun.KindMap && x.Of.Kind == noun.KindNote:
		f.inner(x.Name, func(inner *form) {
			if len(inner.fields) > most {
				inner.fault(x.Name, "%d entries exceed the limit of %d", len(inner.fields), most)
			}
			for _, name := range slices.Sorted(maps.Keys(inner.fields)) {
				value := &fsmpb.SeatValue{Name: name, Value: inner.checked(name, x.Of.Check)}
				list.Append(protoreflect.ValueOfMessage(value.ProtoReflect()))
			}
		})
	case x.Kind == noun.KindMap:
		f.named(x.Name, most, func(name string, inner *form) {
			item := list.AppendMutable().Message()
			item.Set(item.Descriptor().Fields().ByName("name"), protoreflect.ValueOfString(name))
			inner.fill(x.Of.Fields, item.Interface())
		})
	case x.Of.Kind == noun.KindObject:
		f.items(x.Name, most, func(path string, value any) {
			f.nested(x.Name, path, value, func(inner *form) {
				item := list.AppendMutable().Message()
				inner.fill(x.Of.Fields, item.Interface())
			})
		})
	default:
		for _, text := range f.texts(x.Name, most, x.Of.Check) {
			list.Append(protoreflect.ValueOfString(text))
		}
	}
}

// converter is the reverse of fill. It copies a value of the state into its place in package apiv1.
type converter func(from, to reflect.Value)

// converterOf returns the shower of a noun's field. It looks up all names once, because that takes far
// longer than the copying.
func converterOf(x *noun.Field, from, to reflect.Type) converter {
	switch {
	case from.Kind() == reflect.Pointer:
		show := converterOf(x, from.Elem(), to)
		return func(from, to reflect.Value) { show(from.Elem(), to) }
	case to.Kind() == reflect.Pointer:
		show := converterOf(x, from, to.Elem())
		return func(from, to reflect.Value) {
			to.Set(reflect.New(to.Type().Elem()))
			show(from, to.Elem())
		}
	case from == reflect.TypeFor[fsmpb.Quantity]():
		n := fieldNamed(from, "n").Index[0]
		return func(from, to reflect.Value) { to.SetUint(from.Field(n).Uint()) }
	case from == reflect.TypeFor[fsmpb.SeatValue]():
		value := fieldNamed(from, "value").Index[0]
		return func(from, to reflect.Value) { to.SetString(from.Field(value).String()) }
	}
	switch x.Kind {
	case noun.KindObject:
		return objectConverter(x.Fields, from, to)
	case noun.KindList:
		return listConverter(converterOf(x.Of, from.Elem(), to.Elem()))
	case noun.KindMap:
		return mapConverter(converterOf(x.Of, from.Elem(), to.Elem()), fieldNamed(from.Elem().Elem(), "name").Index[0])
	case noun.KindTime:
		return func(from, to reflect.Value) { to.Set(reflect.ValueOf(time.UnixMilli(from.Int()).UTC())) }
	case noun.KindNumber:
		return func(from, to reflect.Value) { to.SetUint(from.Uint()) }
	case noun.KindBool:
		return func(from, to reflect.Value) { to.SetBool(from.Bool()) }
	}
	return func(from, to reflect.Value) { to.SetString(from.String()) }
}

// objectConverter leaves out the fields that are not set, except maps.
func objectConverter(fields noun.Fields, from, to reflect.Type) converter {
	type place struct {
		from, to int
		always   bool
		show     converter
	}
	places := make([]place, len(fields))
	for i := range fields {
		x := &fields[i]
		kept := fieldNamed(from, stateName(x))
		shown := fieldNamed(to, x.Name)
		places[i] = place{kept.Index[0], shown.Index[0], x.Kind == noun.KindMap, converterOf(x, kept.Type, shown.Type)}
	}
	return func(from, to reflect.Value) {
		for _, p := range places {
			if value := from.Field(p.from); p.always || !value.IsZero() {
				p.show(value, to.Field(p.to))
			}
		}
	}
}

func listConverter(show converter) converter {
	return func(from, to reflect.Value) {
		to.Grow(from.Len())
		to.SetLen(from.Len())
		for i := range from.Len() {
			show(from.Index(i), to.Index(i))
		}
	}
}

// mapConverter converts a list to a map. name is the index of the field that holds an item's key.
func mapConverter(show converter, name int) converter {
	return func(from, to reflect.Value) {
		to.Set(reflect.MakeMapWithSize(to.Type(), from.Len()))
		for i := range from.Len() {
			item := reflect.New(to.Type().Elem()).Elem()
			show(from.Index(i), item)
			to.SetMapIndex(from.Index(i).Elem().Field(name), item)
		}
	}
}

// fieldNamed finds a struct field by its JSON name, which in a message equals its protobuf name. It
// panics if there is no such field.
func fieldNamed(of reflect.Type, name string) reflect.StructField {
	for field := range of.Fields() {
		if tagged, _, _ := strings.Cut(field.Tag.Get("json"), ","); tagged == name {
			return field
		}
	}
	panic(of.String() + " has no field " + name)
}
