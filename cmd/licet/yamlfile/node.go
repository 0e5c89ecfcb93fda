package yamlfile

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"github.com/licet/licet/noun"
)

// fields calls set for each field of a mapping; path is the mapping's own, with a dot.
func (f *file) fields(m ast.MapNode, path string, set func(path, name string, value ast.Node)) {
	var before ast.Node
	for it := m.MapRange(); it.Next(); before = it.Value() {
		line := lineOf(it.Key())
		if _, merge := it.Key().(*ast.MergeKeyNode); merge {
			f.fault(line, "merging (<<) is not supported")
			continue
		}
		name := it.Key().GetToken().Value
		full := path + name
		// Where there are braces, a comma ends a number.
		_, counted := before.(*ast.IntegerNode)
		if _, nothing := it.Value().(*ast.NullNode); nothing && counted && len(name) == 3 && noun.IsDigits(name) {
			f.fault(line, "%.80s: a number stands there with a comma, %s,%s; write it without", strings.TrimSuffix(path, "."), before.GetToken().Value, name)
			continue
		}
		if first, twice := f.lines[full]; twice {
			f.fault(line, "%.80s: it is given twice, first in line %d", full, first)
			continue
		}
		f.lines[full] = line
		set(full, name, it.Value())
	}
}

func (f *file) mapping(path string, value ast.Node, set func(path, name string, value ast.Node)) {
	m, ok := value.(ast.MapNode)
	if !ok {
		f.fault(lineOf(value), "%.80s: %s instead of names with values", path, kindOfNode(value))
		return
	}
	f.fields(m, path+".", set)
}

func (f *file) list(path string, value ast.Node, item func(path string, value ast.Node)) {
	v, ok := value.(*ast.SequenceNode)
	if !ok {
		f.fault(lineOf(value), "%.80s: %s instead of a list", path, kindOfNode(value))
		return
	}
	for i, x := range v.Values {
		full := fmt.Sprintf("%s[%d]", path, i)
		f.lines[full] = lineOf(x)
		item(full, x)
	}
}

func (f *file) text(path string, value ast.Node) string {
	switch v := value.(type) {
	case *ast.StringNode:
		return v.Value
	case *ast.LiteralNode:
		return strings.TrimSuffix(v.Value.Value, "\n")
	case *ast.IntegerNode, *ast.FloatNode:
		return v.GetToken().Value
	}
	f.fault(lineOf(value), "%.80s: %s instead of a text", path, kindOfNode(value))
	return ""
}

// number reads any whole number. The field, which may be nil, only words the fault.
func (f *file) number(path string, value ast.Node, field *noun.Field) uint64 {
	if v, ok := value.(*ast.IntegerNode); ok {
		if n, err := noun.Whole(v.GetToken().Value, 0, noun.MaxExact); err == nil {
			return n
		}
		field = cmp.Or(field, &noun.Field{Max: noun.MaxExact})
		f.fault(lineOf(value), "%.80s: %.40s is not a whole number from %d to %d", path, v.GetToken().Value, field.Min, field.Max)
		return 0
	}
	_, fraction := value.(*ast.FloatNode)
	if typed := value.GetToken().Value; fraction || noun.Ungrouped(typed) != typed {
		n, err := noun.Whole(typed, 0, noun.MaxExact)
		// For YAML, 1.000 is 1.
		if err == nil && !fraction {
			return n
		}
		f.fault(lineOf(value), "%.80s: %.40s is not a whole number; write only digits, such as 1000", path, typed)
		return 0
	}
	f.fault(lineOf(value), "%.80s: %s instead of a whole number", path, kindOfNode(value))
	return 0
}

func (f *file) flag(path string, value ast.Node) bool {
	v, ok := value.(*ast.BoolNode)
	if !ok {
		f.fault(lineOf(value), "%.80s: %s instead of true or false", path, kindOfNode(value))
		return false
	}
	return v.Value
}

func lineOf(node ast.Node) int {
	if t := node.GetToken(); t != nil && t.Position != nil {
		return t.Position.Line
	}
	return 0
}

func kindOfNode(node ast.Node) string {
	switch node.(type) {
	case *ast.NullNode:
		return "nothing"
	case *ast.StringNode, *ast.LiteralNode:
		return "a text"
	case *ast.IntegerNode, *ast.FloatNode, *ast.InfinityNode, *ast.NanNode:
		return "a number"
	case *ast.BoolNode:
		return "true or false"
	case *ast.SequenceNode:
		return "a list"
	case *ast.MappingNode, *ast.MappingValueNode:
		return "a mapping"
	case *ast.AnchorNode, *ast.AliasNode, *ast.TagNode:
		return "an anchor, alias or tag"
	}
	return "something else"
}
