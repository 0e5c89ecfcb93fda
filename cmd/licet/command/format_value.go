package command

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/yamlfile"
)

// structField is a field of a Go struct, with the name and the options from its yaml or json tag.
type member struct {
	name    string
	options []string
	index   []int
}

func membersOf(t reflect.Type) (list []member) {
	for _, x := range reflect.VisibleFields(t) {
		tag := strings.Split(cmp.Or(x.Tag.Get("yaml"), x.Tag.Get("json"), "-"), ",")
		if tag[0] != "-" {
			list = append(list, member{tag[0], tag[1:], x.Index})
		}
	}
	return list
}

// decodeObject reads the YAML mapping at path into a struct, and records unknown and missing fields.
func (f *reading) object(pairs []yamlfile.Pair, path string, into reflect.Value, limits noun.Fields) {
	members := membersOf(into.Type())
	prefix := strings.TrimPrefix(path+".", ".")
	f.fields(pairs, prefix, func(full, name string, value *yamlfile.Node) {
		i := slices.IndexFunc(members, func(x member) bool { return x.name == name })
		switch {
		case i < 0:
			f.fault(f.lines[full], "%.80s: there is no such field%s", full, cmp.Or(pasted(name), choice(path, members)))
		case value.Kind != yamlfile.Nothing || f.noBlanks || !slices.Contains(members[i].options, "omitempty"):
			f.value(full, value, into.FieldByIndex(members[i].index), members[i].options, limits.Named(name))
		}
	})
	for _, x := range members {
		_, there := f.lines[prefix+x.name]
		if !there && !slices.Contains(x.options, "omitempty") && !f.waives(prefix+x.name) {
			f.missing[prefix+x.name] = true
			f.fault(f.lines[path], "%.80s: the value is missing", prefix+x.name)
		}
	}
}

// validFieldsHint lists the fields of a nested mapping for an error message. The top level has too many to list.
func choice(path string, members []member) string {
	if path == "" {
		return ""
	}
	var names []string
	for _, x := range members {
		names = append(names, x.name)
	}
	return "; the valid fields are " + strings.Join(names, ", ")
}

// decodeValue reads a YAML node into a Go value of any supported type. field has the value's limits, or is nil.
func (f *reading) value(path string, node *yamlfile.Node, into reflect.Value, options []string, field *noun.Field) {
	inner := cmp.Or(field, new(noun.Field))
	switch into.Kind() {
	case reflect.Pointer:
		into.Set(reflect.New(into.Type().Elem()))
		f.value(path, node, into.Elem(), options, field)
		if inner.Kind == noun.KindTime && node.Text == "" {
			into.SetZero()
		}
	case reflect.Struct:
		f.structure(path, node, into, options, inner.Fields)
	case reflect.Slice:
		f.list(path, node, func(path string, node *yamlfile.Node) {
			into.Set(reflect.Append(into, reflect.Zero(into.Type().Elem())))
			f.value(path, node, into.Index(into.Len()-1), options, inner.Of)
		})
	case reflect.Map:
		into.Set(reflect.MakeMap(into.Type()))
		if !f.is(path, node, "names with values", yamlfile.Mapping) {
			return
		}
		f.fields(node.Pairs, path+".", func(path, name string, node *yamlfile.Node) {
			item := reflect.New(into.Type().Elem()).Elem()
			// A key without a value is valid for a struct whose fields are all optional.
			if node.Kind == yamlfile.Nothing && item.Kind() == reflect.Struct && item.Type() != timeType {
				f.object(nil, path, item, nil)
			} else {
				f.value(path, node, item, options, inner.Of)
			}
			into.SetMapIndex(reflect.ValueOf(name), item)
		})
	default:
		f.scalar(path, node, into, field)
	}
	isCollection := inner.Kind == noun.KindList || inner.Kind == noun.KindMap
	if isCollection && uint64(into.Len()) > inner.Max { //nolint:gosec // G115: a length
		f.fault(f.lines[path], "%.80s: %d entries exceed the limit of %d", path, into.Len(), inner.Max)
	}
}

var timeType = reflect.TypeFor[time.Time]()

func (f *reading) structure(path string, node *yamlfile.Node, into reflect.Value, options []string, limits noun.Fields) {
	if into.Type() == timeType {
		into.Set(reflect.ValueOf(f.time(path, node, options)))
	} else if f.is(path, node, "names with values", yamlfile.Mapping) {
		f.object(node.Pairs, path, into, limits)
	}
}

func (f *reading) time(path string, node *yamlfile.Node, options []string) time.Time {
	text := f.text(path, node)
	switch {
	case text == "":
		return time.Time{}
	case text == humanize.Never && slices.Contains(options, "never"):
		return signed.Never
	}
	at, err := humanize.ParseTime(text, !slices.Contains(options, "begins"))
	if err != nil {
		f.fault(node.Line, "%.80s: %v", path, err)
	}
	return at
}

// decodeScalar reads a string, a number or a boolean. In an optional field, 0 and "" select the default, so they are
// not checked against the limits.
func (f *reading) scalar(path string, node *yamlfile.Node, into reflect.Value, field *noun.Field) {
	before := len(f.faults)
	switch into.Kind() {
	case reflect.Bool:
		into.SetBool(f.is(path, node, "true or false", yamlfile.Bool) && strings.EqualFold(node.Text, "true"))
		return
	case reflect.String:
		into.SetString(f.text(path, node))
	default:
		n := f.number(path, node, field)
		if into.OverflowUint(n) {
			f.fault(node.Line, "%.80s: %d is too large", path, n)
		}
		into.SetUint(n)
	}
	if field == nil || len(f.faults) > before || into.IsZero() && !field.Required {
		return
	}
	value, err := field.Parse(fmt.Sprintf("%.80s", path), fmt.Sprint(into))
	if err != nil {
		f.fault(node.Line, "%v%s", err, pasted(node.Text))
	} else if parsed, ok := value.(string); ok {
		into.SetString(parsed)
	}
}
