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
type structField struct {
	name    string
	options []string
	index   []int
}

func (f structField) isOptional() bool { return slices.Contains(f.options, "omitempty") }

// taggedFields returns the fields of a struct that have a name in a yaml or json tag.
func taggedFields(t reflect.Type) (list []structField) {
	for _, field := range reflect.VisibleFields(t) {
		tag := strings.Split(cmp.Or(field.Tag.Get("yaml"), field.Tag.Get("json"), "-"), ",")
		if tag[0] != "-" {
			list = append(list, structField{tag[0], tag[1:], field.Index})
		}
	}
	return list
}

// decodeObject reads the YAML mapping at path into a struct, and records unknown and missing fields.
func (d *yamlDecoder) decodeObject(pairs []yamlfile.Pair, path string, into reflect.Value, limits noun.Fields) {
	fields := taggedFields(into.Type())
	prefix := strings.TrimPrefix(path+".", ".") // empty at the top level
	d.forEachField(pairs, prefix, func(fieldPath, name string, value *yamlfile.Node) {
		i := slices.IndexFunc(fields, func(field structField) bool { return field.name == name })
		switch {
		case i < 0:
			d.addProblem(d.lines[fieldPath], "%.80s: there is no such field%s",
				fieldPath, cmp.Or(invisibleCharacterHint(name), validFieldsHint(path, fields)))
		case value.Kind == yamlfile.Nothing && !d.noBlanks && fields[i].isOptional():
		// An optional field without a value counts as omitted.
		default:
			d.decodeValue(fieldPath, value, into.FieldByIndex(fields[i].index), fields[i].options, limits.Named(name))
		}
	})
	for _, field := range fields {
		_, present := d.lines[prefix+field.name]
		if !present && !field.isOptional() && !d.mayOmit(prefix+field.name) {
			d.missing[prefix+field.name] = true
			d.addProblem(d.lines[path], "%.80s: the value is missing", prefix+field.name)
		}
	}
}

// validFieldsHint lists the fields of a nested mapping for an error message. The top level has too many to list.
func validFieldsHint(path string, fields []structField) string {
	if path == "" {
		return ""
	}
	var names []string
	for _, x := range fields {
		names = append(names, x.name)
	}
	return "; the valid fields are " + strings.Join(names, ", ")
}

// decodeValue reads a YAML node into a Go value of any supported type. field has the value's limits, or is nil.
func (d *yamlDecoder) decodeValue(
	path string, node *yamlfile.Node, into reflect.Value, options []string, field *noun.Field,
) {
	limits := cmp.Or(field, new(noun.Field))
	switch into.Kind() {
	case reflect.Pointer:
		into.Set(reflect.New(into.Type().Elem()))
		d.decodeValue(path, node, into.Elem(), options, field)
		if limits.Kind == noun.KindTime && node.Text == "" {
			into.SetZero() // an empty time becomes nil instead of a pointer to the zero time
		}
	case reflect.Struct:
		d.decodeStruct(path, node, into, options, limits.Fields)
	case reflect.Slice:
		d.forEachItem(path, node, func(path string, node *yamlfile.Node) {
			into.Set(reflect.Append(into, reflect.Zero(into.Type().Elem())))
			d.decodeValue(path, node, into.Index(into.Len()-1), options, limits.Of)
		})
	case reflect.Map:
		into.Set(reflect.MakeMap(into.Type()))
		if !d.expectKind(path, node, "names with values", yamlfile.Mapping) {
			return
		}
		d.forEachField(node.Pairs, path+".", func(path, name string, node *yamlfile.Node) {
			item := reflect.New(into.Type().Elem()).Elem()
			// A key without a value is valid for a struct whose fields are all optional.
			if node.Kind == yamlfile.Nothing && item.Kind() == reflect.Struct && item.Type() != timeType {
				d.decodeObject(nil, path, item, nil)
			} else {
				d.decodeValue(path, node, item, options, limits.Of)
			}
			into.SetMapIndex(reflect.ValueOf(name), item)
		})
	default:
		d.decodeScalar(path, node, into, field)
	}
	isCollection := limits.Kind == noun.KindList || limits.Kind == noun.KindMap
	if isCollection && uint64(into.Len()) > limits.Max { //nolint:gosec // G115: a length
		d.addProblem(d.lines[path], "%.80s: %d entries exceed the limit of %d", path, into.Len(), limits.Max)
	}
}

var timeType = reflect.TypeFor[time.Time]()

func (d *yamlDecoder) decodeStruct(
	path string, node *yamlfile.Node, into reflect.Value, options []string, limits noun.Fields,
) {
	if into.Type() == timeType {
		into.Set(reflect.ValueOf(d.decodeTime(path, node, options)))
	} else if d.expectKind(path, node, "names with values", yamlfile.Mapping) {
		d.decodeObject(node.Pairs, path, into, limits)
	}
}

// decodeTime reads a time or a date. The tag option "never" also allows that word. With the option "begins", a date
// means the start of the day instead of its end.
func (d *yamlDecoder) decodeTime(path string, node *yamlfile.Node, options []string) time.Time {
	text := d.decodeString(path, node)
	switch {
	case text == "":
		return time.Time{}
	case text == humanize.Never && slices.Contains(options, "never"):
		return signed.Never
	}
	endOfDay := !slices.Contains(options, "begins")
	at, err := humanize.ParseTime(text, endOfDay)
	if err != nil {
		d.addProblem(node.Line, "%.80s: %v", path, err)
	}
	return at
}

// decodeScalar reads a string, a number or a boolean. In an optional field, 0 and "" select the default, so they are
// not checked against the limits.
func (d *yamlDecoder) decodeScalar(path string, node *yamlfile.Node, into reflect.Value, field *noun.Field) {
	problemsBefore := len(d.problems)
	switch into.Kind() {
	case reflect.Bool:
		isBool := d.expectKind(path, node, "true or false", yamlfile.Bool)
		into.SetBool(isBool && strings.EqualFold(node.Text, "true"))
		return
	case reflect.String:
		into.SetString(d.decodeString(path, node))
	default:
		n := d.decodeNumber(path, node, field)
		if into.OverflowUint(n) {
			d.addProblem(node.Line, "%.80s: %d is too large", path, n)
		}
		into.SetUint(n)
	}
	if field == nil || len(d.problems) > problemsBefore {
		return
	}
	if into.IsZero() && !field.Required {
		return
	}
	value, err := field.Parse(fmt.Sprintf("%.80s", path), fmt.Sprint(into))
	if err != nil {
		d.addProblem(node.Line, "%v%s", err, invisibleCharacterHint(node.Text))
	} else if parsed, ok := value.(string); ok {
		into.SetString(parsed)
	}
}
