package request

import (
	"maps"
	"slices"
	"strconv"

	"github.com/licet/licet/fsm/signed"
)

// This file reads the objects and arrays within a request body.

// ParseObject reads a nested object with a form of its own, and adds that form's faults to f.
// field is the field of f that contains the object, such as "products". path names the object in messages, such as
// "products.cad".
func (f *Form) ParseObject(field, path string, value any, read func(*Form)) {
	object, isObject := value.(Object)
	if !isObject {
		f.Rejectf(field, "%s: it is %s instead of an object", path, TypeName(value))
		return
	}
	inner := NewForm(object)
	read(inner)
	inner.rejectUnknown()
	for _, fault := range inner.Faults {
		f.Rejectf(field, "%s: %s", path, fault.Message)
	}
}

// Object reads an optional object.
func (f *Form) Object(name string, read func(*Form)) {
	if value, ok := f.Value(name); ok {
		f.ParseObject(name, name, value, read)
	}
}

// readObjectMap reads a required map from names to objects. It visits them in sorted order, so that equal
// requests have equal fingerprints.
func (f *Form) readObjectMap(name string, maximum int, read func(key string, inner *Form)) {
	value, ok := f.Value(name)
	entries, isObject := value.(Object)
	switch {
	case !ok:
		f.Rejectf(name, "%s: the value is missing", name)
		return
	case !isObject:
		f.Rejectf(name, "%s: it is %s instead of an object", name, TypeName(value))
		return
	case len(entries) == 0:
		f.Rejectf(name, "%s: it is empty", name)
	case len(entries) > maximum:
		f.Rejectf(name, "%s: %d entries exceed the limit of %d", name, len(entries), maximum)
		return
	}
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		if err := signed.CheckName(name, key); err != nil {
			f.Rejectf(name, "%.200s", err.Error())
			continue
		}
		f.ParseObject(name, name+"."+key, entries[key], func(inner *Form) { read(key, inner) })
	}
}

// Array reads an optional array with up to maximum elements, and calls read for each.
func (f *Form) Array(name string, maximum int, read func(path string, value any)) {
	value, ok := f.Value(name)
	list, isArray := value.([]any)
	switch {
	case !ok: // the array is optional
	case !isArray:
		f.Rejectf(name, "%s: it is %s instead of an array", name, TypeName(value))
	case len(list) > maximum:
		f.Rejectf(name, "%s: %d entries exceed the limit of %d", name, len(list), maximum)
	default:
		for i, item := range list {
			read(name+"["+strconv.Itoa(i)+"]", item)
		}
	}
}

// Texts reads an optional array of strings.
func (f *Form) Texts(name string, maximum int, check func(field, text string) error) (list []string) {
	f.Array(name, maximum, func(path string, value any) {
		text, isText := value.(string)
		if !isText {
			f.Rejectf(name, "%s: it is %s instead of a string", path, TypeName(value))
			return
		}
		if err := check(path, text); err != nil {
			f.Rejectf(name, "%.200s", err.Error())
		}
		list = append(list, text)
	})
	return list
}
