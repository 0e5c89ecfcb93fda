package yamlfile

import (
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"github.com/licet/licet/internal/input/text"
)

// Kind is the type of a YAML value.
type Kind uint8

// The kinds.
const (
	Nothing Kind = iota
	Text
	Integer
	Fraction
	Bool
	List
	Mapping
	// Merge is the key <<.
	Merge
	// Reference is an anchor, an alias or a tag.
	Reference
)

// String names the kind in a message.
func (k Kind) String() string {
	return [...]string{
		"nothing", "text", "a number", "a number", "true or false", "a list", "a mapping", "a merge key (<<)",
		"an anchor, alias or tag",
	}[k]
}

// Scalar reports whether the kind is a single value.
func (k Kind) Scalar() bool { return Text <= k && k <= Bool }

// Node is a value or a key.
type Node struct {
	Kind Kind
	Line int
	// Text is a scalar as it was written, without quotes.
	Text  string
	Items []*Node
	Pairs []Pair
}

// Pair is one entry of a mapping.
type Pair struct {
	Key, Value *Node
	// FirstLine is the line of the key's first occurrence if this pair is a duplicate, and otherwise 0.
	FirstLine int
}

// convertNode converts the YAML library's syntax tree to a Node.
func convertNode(source ast.Node) *Node {
	node := &Node{Kind: Reference, Line: lineOf(source), Text: source.GetToken().Value}
	switch x := source.(type) {
	case *ast.NullNode:
		node.Kind = Nothing
	case *ast.StringNode:
		node.Kind = Text
		node.Text = x.Value
		if x.Token.Type == token.StringType {
			// The library drops a tab between two words.
			if written := strings.TrimSpace(x.Token.Origin); strings.ReplaceAll(written, "\t", "") == x.Value {
				node.Text = strings.ReplaceAll(written, "\t", " ")
			}
			node.trimSpaces()
		}
	case *ast.LiteralNode:
		node.Kind = Text
		node.Text = x.Value.Value
	case *ast.IntegerNode:
		node.Kind = Integer
	case *ast.FloatNode, *ast.InfinityNode, *ast.NanNode:
		node.Kind = Fraction
	case *ast.BoolNode:
		node.Kind = Bool
	case *ast.MergeKeyNode:
		node.Kind = Merge
	case *ast.SequenceNode:
		node.Kind = List
		node.Text = ""
		for _, item := range x.Values {
			node.Items = append(node.Items, convertNode(item))
		}
	case ast.MapNode:
		node.Kind = Mapping
		node.Text = ""
		node.Pairs = convertPairs(x)
	}
	return node
}

func convertPairs(m ast.MapNode) (pairs []Pair) {
	firstLine := map[string]int{}
	for it := m.MapRange(); it.Next(); {
		key := convertNode(it.Key())
		pairs = append(pairs, Pair{key, convertNode(it.Value()), firstLine[key.Text]})
		if firstLine[key.Text] == 0 {
			firstLine[key.Text] = key.Line
		}
	}
	return pairs
}

// trimSpaces removes typographic spaces around an unquoted value, and detects the value's kind again.
func (n *Node) trimSpaces() {
	trimmed := text.Trim(n.Text)
	if trimmed == n.Text {
		return
	}
	n.Text = trimmed
	switch kind := token.New(trimmed, trimmed, new(token.Position)).Type; {
	case trimmed == "":
		n.Kind = Nothing
	case kind == token.IntegerType:
		n.Kind = Integer
	case kind == token.BoolType:
		n.Kind = Bool
	}
}

func lineOf(node ast.Node) int {
	if t := node.GetToken(); t != nil && t.Position != nil {
		return t.Position.Line
	}
	return 0
}
