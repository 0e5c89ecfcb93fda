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

// This file decodes YAML nodes into Go values by reflection, and collects all problems instead of stopping at the
// first. Its functions share these parameters:
//   - path names the value in messages, such as products.cad.cap. d.lines has the line of each path that was read.
//   - into is the Go value to fill, and tagOptions are the options in its struct tag, such as omitempty.
//   - schema describes the valid values, such as a number's range. It is nil if there are no such limits.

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
		tag := cmp.Or(field.Tag.Get("yaml"), field.Tag.Get("json"))
		if tag == "" {
			continue
		}
		parts := strings.Split(tag, ",")
		if name := parts[0]; name != "-" {
			list = append(list, structField{name: name, options: parts[1:], index: field.Index})
		}
	}
	return list
}

// decodeObject reads the YAML mapping at path into a struct, and records unknown and missing fields.
func (d *yamlDecoder) decodeObject(pairs []yamlfile.Pair, path string, into reflect.Value, schemas noun.Fields) {
	fields := taggedFields(into.Type())
	prefix := strings.TrimPrefix(path+".", ".") // empty at the top level
	d.forEachField(pairs, prefix, func(fieldPath, name string, value *yamlfile.Node) {
		i := slices.IndexFunc(fields, func(field structField) bool { return field.name == name })
		switch {
		case i < 0:
			d.addProblem(d.lines[fieldPath], "%.80s: there is no such field%s",
				fieldPath, cmp.Or(invisibleCharacterHint(name), validFieldsHint(path, fields)))
		case value.Kind == yamlfile.Nothing && !d.noBlanks && fields[i].isOptional():
			// An optional field without a value counts as omitted, unless this decoder forbids blank values.
		default:
			d.decodeValue(fieldPath, value, into.FieldByIndex(fields[i].index), fields[i].options, schemas.Named(name))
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

// decodeValue reads a YAML node into a Go value of any supported type.
func (d *yamlDecoder) decodeValue(
	path string, node *yamlfile.Node, into reflect.Value, tagOptions []string, schema *noun.Field,
) {
	schemaOrEmpty := cmp.Or(schema, new(noun.Field))
	itemSchema := schemaOrEmpty.Of
	switch into.Kind() {
	case reflect.Pointer:
		into.Set(reflect.New(into.Type().Elem()))
		d.decodeValue(path, node, into.Elem(), tagOptions, schema)
		if schemaOrEmpty.Kind == noun.KindTime && node.Text == "" {
			into.SetZero() // an empty time becomes nil instead of a pointer to the zero time
		}
	case reflect.Struct:
		d.decodeStruct(path, node, into, tagOptions, schemaOrEmpty.Fields)
	case reflect.Slice:
		d.decodeSliceItems(path, node, into, tagOptions, itemSchema)
	case reflect.Map:
		d.decodeMapItems(path, node, into, tagOptions, itemSchema)
	default:
		d.decodeScalar(path, node, into, schema)
	}
	isCollection := schemaOrEmpty.Kind == noun.KindList || schemaOrEmpty.Kind == noun.KindMap
	if isCollection && uint64(into.Len()) > schema.Max { //nolint:gosec // G115: a length
		d.addProblem(d.lines[path], "%.80s: %d entries exceed the limit of %d", path, into.Len(), schema.Max)
	}
}

func (d *yamlDecoder) decodeSliceItems(
	path string, node *yamlfile.Node, into reflect.Value, tagOptions []string, itemSchema *noun.Field,
) {
	d.forEachItem(path, node, func(itemPath string, itemNode *yamlfile.Node) {
		into.Set(reflect.Append(into, reflect.Zero(into.Type().Elem())))
		item := into.Index(into.Len() - 1)
		d.decodeValue(itemPath, itemNode, item, tagOptions, itemSchema)
	})
}

func (d *yamlDecoder) decodeMapItems(
	path string, node *yamlfile.Node, into reflect.Value, tagOptions []string, itemSchema *noun.Field,
) {
	into.Set(reflect.MakeMap(into.Type()))
	if !d.expectKind(path, node, "names with values", yamlfile.Mapping) {
		return
	}
	d.forEachField(node.Pairs, path+".", func(itemPath, name string, itemNode *yamlfile.Node) {
		item := reflect.New(into.Type().Elem()).Elem()
		isObject := item.Kind() == reflect.Struct && item.Type() != timeType
		if isObject && itemNode.Kind == yamlfile.Nothing {
			// Read a key without a value as an empty mapping, which is valid if all fields are optional.
			d.decodeObject(nil, itemPath, item, nil)
		} else {
			d.decodeValue(itemPath, itemNode, item, tagOptions, itemSchema)
		}
		into.SetMapIndex(reflect.ValueOf(name), item)
	})
}

var timeType = reflect.TypeFor[time.Time]()

func (d *yamlDecoder) decodeStruct(
	path string, node *yamlfile.Node, into reflect.Value, tagOptions []string, schemas noun.Fields,
) {
	if into.Type() == timeType {
		into.Set(reflect.ValueOf(d.decodeTime(path, node, tagOptions)))
	} else if d.expectKind(path, node, "names with values", yamlfile.Mapping) {
		d.decodeObject(node.Pairs, path, into, schemas)
	}
}

// decodeTime reads a time or a date. The tag option "never" also allows that word. With the option "begins", a date
// means the start of the day instead of its end.
func (d *yamlDecoder) decodeTime(path string, node *yamlfile.Node, tagOptions []string) time.Time {
	text := d.decodeString(path, node)
	switch {
	case text == "":
		return time.Time{}
	case text == humanize.Never && slices.Contains(tagOptions, "never"):
		return signed.Never
	}
	endOfDay := !slices.Contains(tagOptions, "begins")
	at, err := humanize.ParseTime(text, endOfDay)
	if err != nil {
		d.addProblem(node.Line, "%.80s: %v", path, err)
	}
	return at
}

// decodeScalar reads a boolean, a string or an unsigned number.
func (d *yamlDecoder) decodeScalar(path string, node *yamlfile.Node, into reflect.Value, schema *noun.Field) {
	problemsBefore := len(d.problems)
	switch into.Kind() {
	case reflect.Bool:
		isBool := d.expectKind(path, node, "true or false", yamlfile.Bool)
		into.SetBool(isBool && strings.EqualFold(node.Text, "true"))
		return
	case reflect.String:
		into.SetString(d.decodeString(path, node))
	default:
		n := d.decodeNumber(path, node, schema)
		if into.OverflowUint(n) {
			d.addProblem(node.Line, "%.80s: %d is too large", path, n)
		}
		into.SetUint(n)
	}
	decoded := len(d.problems) == problemsBefore
	if decoded && schema != nil {
		d.checkAndNormaliseScalar(path, node, into, schema)
	}
}

// checkAndNormaliseScalar checks a decoded string or number against its schema, and stores a string's normalised form.
func (d *yamlDecoder) checkAndNormaliseScalar(
	path string, node *yamlfile.Node, into reflect.Value, schema *noun.Field,
) {
	if into.IsZero() && !schema.Required {
		return // 0 and "" select the default
	}
	nameInErrors := fmt.Sprintf("%.80s", path)
	valueAsText := fmt.Sprint(into)
	parsed, err := schema.Parse(nameInErrors, valueAsText)
	if err != nil {
		d.addProblem(node.Line, "%v%s", err, invisibleCharacterHint(node.Text))
		return
	}
	if normalised, ok := parsed.(string); ok {
		into.SetString(normalised)
	}
}
