package command

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/input/yamlfile"
)

// MaxYAMLSize is the size limit of a file with a pool, a contract or groups. The largest Raft command has that size.
const MaxYAMLSize = 8 << 20

// YAMLFormat describes a kind of YAML file that users edit, such as a pool file, and maps it to the struct T.
type YAMLFormat[T any] struct {
	// Description names the content in error messages, with its article, such as "a pool".
	Description string
	// Fields has the limits of each field, if the API defines the object.
	Fields noun.Fields
	// RejectBlanks makes an optional field without a value an error. Otherwise, such a field counts as omitted.
	RejectBlanks bool
	// Defaults has the values of the fields that a file leaves out. It must have no lists or maps.
	Defaults T
	// MayOmit reports whether a file may leave out a required field, given its other fields. It may be nil.
	MayOmit func(file *T, field string) bool
	// Validate runs additional checks, and may be nil. Each line of its error begins with a field's path and a colon.
	Validate func(*T) error
}

// Read reads a file of one mapping into a struct. The error lists every mistake on a line of its
// own, with the file's name and a line number.
//
// A field's name comes from its yaml tag, or else its json tag. A field is required unless the tag has the option
// "omitempty". A date means the end of that day, unless the tag has "begins". A time may be the word never if the tag
// has "never".
func (format YAMLFormat[T]) Read(name string, text []byte) (*T, error) {
	result, _, err := format.ReadWithLines(name, text)
	return result, err
}

// Lines has the line of each field in a file, by its path, such as products.cad.cap.
type Lines map[string]int

// Of returns the line of a field, or else that of the nearest enclosing field, or 0.
func (l Lines) Of(path string) int {
	for l[path] == 0 && strings.Contains(path, ".") {
		path, _, _ = strings.CutLast(path, ".")
	}
	return l[path]
}

// ReadWithLines is Read for a caller that may find more mistakes later.
func (format YAMLFormat[T]) ReadWithLines(name string, text []byte) (*T, Lines, error) {
	d := &yamlDecoder{
		fileName: name,
		noBlanks: format.RejectBlanks,
		lines:    Lines{},
		missing:  map[string]bool{},
	}
	result := new(format.Defaults)
	d.mayOmit = func(field string) bool { return format.MayOmit != nil && format.MayOmit(result, field) }
	switch root, syntaxErr := yamlfile.Parse(text); {
	case syntaxErr != nil:
		d.addProblem(syntaxErr.Line, "%s", syntaxErr.Text)
	case root == nil:
		d.addProblem(0, "the file is empty")
	case root.Kind != yamlfile.Mapping:
		d.addProblem(root.Line, "expected %s's fields, but found %s", format.Description, root.Kind)
	default:
		d.decodeObject(root.Pairs, "", reflect.ValueOf(result).Elem(), format.Fields)
		if format.Validate != nil {
			d.addValidationErrors(format.Validate(result))
		}
	}
	if len(d.problems) > 0 {
		return nil, nil, d.joinProblems()
	}
	return result, d.lines, nil
}

// yamlDecoder holds the state of one Read. It collects problems instead of stopping at the first.
type yamlDecoder struct {
	fileName string
	noBlanks bool
	mayOmit  func(field string) bool
	// lines has each field's line number, and missing has the required fields that are absent. The keys are field
	// paths, such as products.cad.cap.
	lines    Lines
	missing  map[string]bool
	problems []problem
}

// problem is one mistake in a file. line is 0 if the mistake is not on any line.
type problem struct {
	line int
	text string
}

// addValidationErrors records each line of err at the line of its field, or of the nearest enclosing field. It skips
// lines that already have a problem.
func (d *yamlDecoder) addValidationErrors(err error) {
	if err == nil {
		return
	}
	hasProblem := map[int]bool{}
	for _, p := range d.problems {
		hasProblem[p.line] = true
	}
	for text := range strings.SplitSeq(err.Error(), "\n") {
		field, _, _ := strings.Cut(text, ":")
		if d.missing[field] {
			continue
		}
		if line := d.lines.Of(field); line == 0 || !hasProblem[line] {
			d.addProblem(line, "%s", text)
		}
	}
}

func (d *yamlDecoder) addProblem(line int, format string, args ...any) {
	d.problems = append(d.problems, problem{line, fmt.Sprintf(format, args...)})
}

// joinProblems returns the problems as one error, in line order.
func (d *yamlDecoder) joinProblems() error {
	// Problems without a line sort last.
	position := func(p problem) int { return cmp.Or(p.line, math.MaxInt) }
	slices.SortStableFunc(d.problems, func(a, b problem) int { return cmp.Compare(position(a), position(b)) })
	const maxShown = 20
	var errs []error
	for i, p := range d.problems {
		switch {
		case i == maxShown:
			errs = append(errs, fmt.Errorf("and %d more", len(d.problems)-maxShown))
			return errors.Join(errs...)
		case p.line > 0:
			errs = append(errs, fmt.Errorf("%s:%d: %s", d.fileName, p.line, p.text))
		default:
			errs = append(errs, fmt.Errorf("%s: %s", d.fileName, p.text))
		}
	}
	return errors.Join(errs...)
}

// forEachField calls visit for each field of a YAML mapping, and records a problem for each invalid key. path is the
// mapping's path with a trailing dot, or "" at the top level.
func (d *yamlDecoder) forEachField(
	pairs []yamlfile.Pair, path string, visit func(path, name string, value *yamlfile.Node),
) {
	for i, pair := range pairs {
		line := pair.Key.Line
		name := pair.Key.Text
		switch {
		case pair.Key.Kind == yamlfile.Merge:
			d.addProblem(line, "merging (<<) is not supported")
		case i > 0 && isSplitNumber(pairs[i-1].Value, name, pair.Value):
			d.addProblem(line, "%.80s: the number %s,%s has a comma; leave it out",
				strings.TrimSuffix(path, "."), pairs[i-1].Value.Text, name)
		case pair.FirstLine != 0:
			d.addProblem(line, "%.80s: the field is set twice, first in line %d", path+name, pair.FirstLine)
		default:
			d.lines[path+name] = line
			visit(path+name, name, pair.Value)
		}
	}
}

// isSplitNumber reports whether a field is really the end of the previous field's number. Inside braces, YAML reads
// "size: 1,000" as a size of 1 followed by an empty field named 000.
func isSplitNumber(previous *yamlfile.Node, name string, value *yamlfile.Node) bool {
	return previous.Kind == yamlfile.Integer && value.Kind == yamlfile.Nothing && isDigitGroup(name)
}

// expectKind reports whether a value has one of the kinds, and records a problem if not.
func (d *yamlDecoder) expectKind(path string, value *yamlfile.Node, wanted string, kinds ...yamlfile.Kind) bool {
	if slices.Contains(kinds, value.Kind) {
		return true
	}
	hint := invisibleCharacterHint(value.Text)
	if kinds[0] == yamlfile.Text && (value.Kind == yamlfile.Bool || value.Kind == yamlfile.Reference) {
		hint = "; put the text in quotes"
	}
	d.addProblem(value.Line, "%.80s: expected %s, but found %s%s", path, wanted, value.Kind, hint)
	return false
}

// invisibleCharacterHint returns a suffix for an error message if the input contains an invisible character or an
// unusual space, as pasted text often does. Otherwise it returns "".
func invisibleCharacterHint(input string) string {
	for _, r := range input {
		if r != '\t' && text.NormaliseSpaces(string(r)) != string(r) {
			return fmt.Sprintf("; it contains the character %U, which is invisible or looks like a space", r)
		}
	}
	return ""
}

func (d *yamlDecoder) decodeString(path string, value *yamlfile.Node) string {
	if !d.expectKind(path, value, "text", yamlfile.Text, yamlfile.Integer, yamlfile.Fraction) {
		return ""
	}
	// A block scalar (| or >) ends with a newline.
	return strings.TrimSuffix(value.Text, "\n")
}

// decodeNumber reads a whole number. field may be nil. It supplies the unit for values such as 5m, and the range that
// error messages name.
func (d *yamlDecoder) decodeNumber(path string, value *yamlfile.Node, field *noun.Field) uint64 {
	input := strings.Trim(value.Text, " ")
	field = cmp.Or(field, &noun.Field{Max: humanize.MaxSafeInteger})
	if scale, hasUnit := noun.Scales[field.Name]; hasUnit && value.Kind == yamlfile.Text {
		n, err := scale.Parse(input, field.Min, field.Max)
		if err != nil {
			d.addProblem(value.Line, "%.80s: %v%s", path, err, invisibleCharacterHint(input))
		}
		return n
	}
	n, err := humanize.ParseUint(input, 0, humanize.MaxSafeInteger)
	// A number with quotes or thousands separators is valid, although YAML reads it as text.
	isNumber := value.Kind == yamlfile.Integer || value.Kind == yamlfile.Text && humanize.IsDigits(input)
	hasSeparators := humanize.StripSeparators(input) != input
	switch {
	// YAML reads 1.000 as the fraction 1.0, although the user may mean a thousand.
	case value.Kind == yamlfile.Fraction, hasSeparators && err != nil:
		d.addProblem(value.Line, "%.80s: %.40s is not a whole number; write only digits, such as 1000", path, input)
	case !hasSeparators && !isNumber:
		d.expectKind(path, value, "a whole number", yamlfile.Integer) // records the problem
	case err != nil && humanize.IsDigits(input) && input[0] == '0':
		d.addProblem(value.Line, "%.80s: %.40s has a leading zero; remove it", path, input)
	case err != nil:
		d.addProblem(value.Line, "%.80s: %.40s is not a whole number from %d to %d", path, input, field.Min, field.Max)
	default:
		return n
	}
	return 0
}

// This part decodes YAML nodes into Go values by reflection. Its functions share these parameters:
//   - path names the value in messages, such as products.cad.cap. d.lines has the line of each path that was read.
//   - into is the Go value to fill, and tagOptions are the options in its struct tag, such as omitempty.
//   - schema describes the valid values, such as a number's range. It is nil if there are no such limits.

type structField struct {
	name    string
	options []string
	index   []int
}

func (f structField) isOptional() bool {
	return slices.Contains(f.options, "omitempty") || slices.Contains(f.options, "omitzero")
}

// taggedFields returns the fields of a struct that have a name in a yaml or json tag.
func taggedFields(t reflect.Type) (list []structField) {
	for _, field := range reflect.VisibleFields(t) {
		tag := cmp.Or(field.Tag.Get("yaml"), field.Tag.Get("json"))
		parts := strings.Split(tag, ",")
		if name := parts[0]; tag != "" && name != "-" {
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
		if into.Type() == timeType {
			into.Set(reflect.ValueOf(d.decodeTime(path, node, tagOptions)))
		} else if d.expectKind(path, node, "names with values", yamlfile.Mapping) {
			d.decodeObject(node.Pairs, path, into, schemaOrEmpty.Fields)
		}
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
	if !d.expectKind(path, node, "a list", yamlfile.List) {
		return
	}
	for i, itemNode := range node.Items {
		itemPath := fmt.Sprintf("%s[%d]", path, i)
		d.lines[itemPath] = itemNode.Line
		into.Set(reflect.Append(into, reflect.Zero(into.Type().Elem())))
		d.decodeValue(itemPath, itemNode, into.Index(into.Len()-1), tagOptions, itemSchema)
	}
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
		if item.Kind() == reflect.Struct && item.Type() != timeType && itemNode.Kind == yamlfile.Nothing {
			// Read a key without a value as an empty mapping, which is valid if all fields are optional.
			d.decodeObject(nil, itemPath, item, nil)
		} else {
			d.decodeValue(itemPath, itemNode, item, tagOptions, itemSchema)
		}
		into.SetMapIndex(reflect.ValueOf(name), item)
	})
}

var timeType = reflect.TypeFor[time.Time]()

// decodeTime reads a time or a date. The tag option "never" also allows that word. With the option "begins", a date
// means the start of the day instead of its end.
func (d *yamlDecoder) decodeTime(path string, node *yamlfile.Node, tagOptions []string) time.Time {
	text := d.decodeString(path, node)
	allowsNever := slices.Contains(tagOptions, "never")
	switch {
	case text == "":
		return time.Time{}
	case strings.EqualFold(text, humanize.Never) && allowsNever:
		return signed.Never
	}
	endOfDay := !slices.Contains(tagOptions, "begins")
	at, err := humanize.ParseTime(text, endOfDay)
	if err != nil && allowsNever && !strings.ContainsAny(text, "0123456789") {
		err = fmt.Errorf("%w; if there is no end, write never", err)
	}
	if err != nil {
		d.addProblem(node.Line, "%.80s: %v", path, err)
	}
	return at
}

var booleans = map[string]bool{"true": true, "yes": true, "on": true, "false": false, "no": false, "off": false}

// decodeScalar reads a boolean, a string or an unsigned number. It checks the value against its schema, and stores a
// string's normalised form.
func (d *yamlDecoder) decodeScalar(path string, node *yamlfile.Node, into reflect.Value, schema *noun.Field) {
	problemsBefore := len(d.problems)
	switch into.Kind() {
	case reflect.Bool:
		value, isKnown := booleans[strings.ToLower(node.Text)]
		if !isKnown || !node.Kind.Scalar() {
			d.expectKind(path, node, "true or false", yamlfile.Bool) // records the problem
		}
		into.SetBool(value)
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
	if len(d.problems) > problemsBefore || schema == nil || into.IsZero() && !schema.Required { // zero is the default
		return
	}
	parsed, err := schema.Parse(fmt.Sprintf("%.80s", path), fmt.Sprint(into))
	if err != nil {
		d.addProblem(node.Line, "%v%s", err, invisibleCharacterHint(node.Text))
		return
	}
	if normalised, ok := parsed.(string); ok {
		into.SetString(normalised)
	}
}

// Write encodes a value as YAML that Read can decode again. Fields appear in the order of format.Fields. Empty fields
// are omitted, unless they are named in always.
func (format YAMLFormat[T]) Write(value *T, always ...string) []byte {
	lines := objectLines(reflect.ValueOf(value), format.Fields, always)
	return []byte(strings.Join(lines, "\n") + "\n")
}

func objectLines(pointer reflect.Value, fields noun.Fields, always []string) (lines []string) {
	for _, f := range fields {
		field := f.ValueIn(pointer.Interface())
		value := reflect.Indirect(field)
		isCollection := f.Kind == noun.KindList || f.Kind == noun.KindMap
		// A number is a pointer if its 0 differs from its default.
		empty := !value.IsValid() || value.IsZero() && (f.Kind != noun.KindNumber || field.Kind() != reflect.Pointer)
		if isCollection && !empty {
			empty = value.Len() == 0
		}
		if !empty || slices.Contains(always, f.Name) {
			lines = append(lines, pairLines(f.Name, value, &f)...)
		}
	}
	return lines
}

// pairLines writes a key with its value, on the same line or indented below it. For a map or a list, field.Of
// describes the elements.
func pairLines(key string, value reflect.Value, field *noun.Field) []string {
	const maxLineWidth = 80
	var nested []string
	switch field.Kind {
	case noun.KindObject:
		nested = objectLines(pointerTo(value), field.Fields, nil)
	case noun.KindMap:
		entries := map[string]reflect.Value{}
		for name, entry := range value.Seq2() {
			entries[name.String()] = entry
		}
		for _, name := range slices.Sorted(maps.Keys(entries)) {
			nested = append(nested, pairLines(quoteIfNeeded(name), entries[name], field.Of)...)
		}
	case noun.KindList:
		var items []string
		for _, item := range value.Seq2() {
			if field.Of.Kind == noun.KindObject {
				nested = append(nested, indentLines("- ", objectLines(pointerTo(item), field.Of.Fields, nil))...)
				continue
			}
			items = append(items, scalarText(item, field.Of))
			nested = append(nested, "- "+scalarText(item, field.Of))
		}
		// A short list of scalars fits on the key's line.
		if line := key + ": [" + strings.Join(items, ", ") + "]"; items != nil && len(line) <= maxLineWidth {
			return []string{line}
		}
	default:
		return []string{key + ": " + scalarText(value, field)}
	}
	if nested == nil {
		return []string{key + ": {}"}
	}
	return append([]string{key + ":"}, indentLines("  ", nested)...)
}

// pointerTo points to a copy, because the entries of a map have no address.
func pointerTo(value reflect.Value) reflect.Value {
	pointer := reflect.New(value.Type())
	pointer.Elem().Set(value)
	return pointer
}

// indentLines puts prefix before the first line, and two spaces before the others.
func indentLines(prefix string, lines []string) []string {
	for i := range lines {
		lines[i] = prefix + lines[i]
		prefix = "  "
	}
	return lines
}

// scalarText formats a time, a string, a number or a boolean. A duration gets its unit, as in 5m.
func scalarText(value reflect.Value, f *noun.Field) string {
	scale, hasUnit := noun.Scales[f.Name]
	switch {
	case f.Kind == noun.KindTime:
		return value.Interface().(time.Time).UTC().Format(time.RFC3339Nano)
	case value.Kind() == reflect.String:
		return quoteIfNeeded(value.String())
	case hasUnit && !value.IsZero():
		return scale.Format(value.Uint(), f.Max)
	}
	return fmt.Sprint(value)
}

// quoteIfNeeded quotes a string unless every YAML parser would read it as a string without quotes.
func quoteIfNeeded(text string) string {
	const letters = "abcdefghijklmnopqrstuvwxyz"
	lower := strings.ToLower(text)
	startsWithLetter := strings.IndexAny(lower, letters) == 0
	onlySafeCharacters := strings.Trim(lower, letters+"0123456789._@/-") == ""
	keywords := []string{"true", "false", "null", "yes", "no", "on", "off", "y", "n"}
	if startsWithLetter && onlySafeCharacters && !slices.Contains(keywords, lower) {
		return text
	}
	return strconv.Quote(text)
}
