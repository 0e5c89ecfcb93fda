package command

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/input/yamlfile"
)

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
	for _, kind := range kinds {
		if value.Kind == kind {
			return true
		}
	}
	hint := invisibleCharacterHint(value.Text)
	needsQuotes := value.Kind == yamlfile.Bool || value.Kind == yamlfile.Reference
	wantsText := kinds[0] == yamlfile.Text
	if wantsText && needsQuotes {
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

// forEachItem calls visit for each item of a YAML list.
func (d *yamlDecoder) forEachItem(path string, value *yamlfile.Node, visit func(path string, value *yamlfile.Node)) {
	if !d.expectKind(path, value, "a list", yamlfile.List) {
		return
	}
	for i, item := range value.Items {
		itemPath := fmt.Sprintf("%s[%d]", path, i)
		d.lines[itemPath] = item.Line
		visit(itemPath, item)
	}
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
	input := value.Text
	fieldName := ""
	if field != nil {
		fieldName = field.Name
	}
	if scale, hasUnit := noun.Scales[fieldName]; hasUnit && value.Kind == yamlfile.Text {
		n, err := scale.Parse(input, field.Min, field.Max)
		if err != nil {
			d.addProblem(value.Line, "%.80s: %v%s", path, err, invisibleCharacterHint(input))
		}
		return n
	}
	n, err := humanize.ParseUint(input, 0, humanize.MaxSafeInteger)
	// ParseUint accepts thousands separators, so such a number is valid although YAML reads it as text.
	hasSeparators := humanize.StripSeparators(input) != input
	switch {
	// YAML reads 1.000 as the fraction 1.0, although the user may mean a thousand.
	case value.Kind == yamlfile.Fraction, hasSeparators && err != nil:
		d.addProblem(value.Line, "%.80s: %.40s is not a whole number; write only digits, such as 1000", path, input)
	case !hasSeparators && value.Kind != yamlfile.Integer:
		d.expectKind(path, value, "a whole number", yamlfile.Integer) // records the problem
	case err != nil:
		field = cmp.Or(field, &noun.Field{Max: humanize.MaxSafeInteger})
		d.addProblem(value.Line, "%.80s: %.40s is not a whole number from %d to %d", path, input, field.Min, field.Max)
	default:
		return n
	}
	return 0
}
