// Package yamlfile reads the YAML files that people write, such as configurations and pools.
//
// It returns a tree of values with their lines, and keeps each scalar as it was written. The caller
// decides what a value means, so 010 never becomes 8, and it can report every mistake at once.
// Anchors, aliases and tags are not resolved.
package yamlfile

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"

	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/lazy"
)

// Fault says why a file can't be read at all.
type Fault struct {
	// Line counts from 1. It is 0 if the fault is in no single line.
	Line int
	// Text describes the fault. Any excerpt from the file comes after a double quote.
	Text string
}

// Parse returns the file's only document, or nil if the file is empty. The caller bounds its size.
func Parse(content []byte) (root *Node, fault *Fault) {
	plainSpaces := func(spaces []byte) []byte { return []byte(text.NormaliseSpaces(string(spaces))) }
	data := structuralSpaces().ReplaceAllFunc(text.Decode(content), plainSpaces)
	if line := text.LineWithNUL(data); line > 0 {
		return nil, &Fault{line, text.ErrNUL.Error()}
	}
	lines := bytes.Split(data, []byte("\n"))
	for i, line := range lines {
		if !utf8.Valid(line) {
			return nil, &Fault{i + 1, "the file is not UTF-8 text; save it as UTF-8"}
		}
	}
	// A bug in the library must not stop a node.
	defer func() {
		if recover() != nil {
			root = nil
			fault = &Fault{0, "the file can't be parsed as YAML"}
		}
	}()
	tokens := lexer.Tokenize(string(data))
	if fault := checkBounds(tokens); fault != nil {
		return nil, fault
	}
	tree, err := parser.Parse(tokens, 0, parser.AllowDuplicateMapKey())
	if err != nil {
		return nil, syntaxFault(err, lines)
	}
	var body ast.Node
	for _, document := range tree.Docs {
		switch {
		case document.Body == nil:
		case body != nil:
			return nil, &Fault{lineOf(document.Body), "a second YAML document begins here, " +
				"but the file may have only one"}
		default:
			body = document.Body
		}
	}
	if body == nil {
		return nil, nil
	}
	return convertNode(body), nil
}

// structuralSpaces matches the places where YAML needs plain spaces, but pasted text may have typographic ones: at the
// beginning of a line, and after its key.
var structuralSpaces = lazy.Regexp(`(?m)^[\p{Zs}\x{200b}-]*(?:[\w.-]+:\p{Zs}+)?`)

// syntaxFault takes line and message from the library's error, without the lines around it.
func syntaxFault(err error, lines [][]byte) *Fault {
	yamlErr, ok := errors.AsType[yaml.Error](err)
	if !ok || yamlErr.GetToken() == nil || yamlErr.GetToken().Position == nil {
		return &Fault{0, fmt.Sprintf("invalid YAML: %.200q", err)}
	}
	lineNumber := yamlErr.GetToken().Position.Line
	var line string
	if 0 < lineNumber && lineNumber <= len(lines) {
		line = string(lines[lineNumber-1])
	}
	message := strings.ReplaceAll(strings.TrimSpace(yamlErr.GetMessage()), "\t", `\t`)
	switch {
	case strings.HasPrefix(strings.TrimLeft(line, " "), "\t"):
		message = "the line is indented with a tab; use spaces"
	case strings.HasPrefix(message, "mapping value is not allowed") && strings.Count(line+" ", ": ") > 1:
		message = "the line has a second colon; put quotes around a value that contains a colon"
	}
	return &Fault{lineNumber, "invalid YAML: " + message}
}

// These limit the structure of a YAML file, because the parser's time grows with the square of each quantity. No valid
// file reaches them: the longest mapping is that of a contract's 4,000 products. Long lists cost little time.
const (
	maxDepth     = 32
	maxKeys      = 5000
	maxKeyBytes  = 1024
	maxDocuments = 2000
)

// maxPathBytes bounds the parser's memory. It stores the whole path with each value, such as
// $.oidc.roles[3].pools[7], so a long list under long keys would take gigabytes.
const maxPathBytes = 64 << 20

// pathEstimate estimates the memory of the parser's paths, as if each key were the longest so far.
type pathEstimate struct{ bytes, longestKey, previousTokenBytes int }

func (p *pathEstimate) add(t *token.Token, depth int) {
	switch t.Type {
	case token.CommentType:
		return
	case token.MappingValueType: // a colon, so the previous token was a key
		p.longestKey = max(p.longestKey, p.previousTokenBytes)
		p.bytes += depth * p.longestKey
	case token.SequenceEntryType, token.CollectEntryType: // a dash or a comma
		p.bytes += depth * p.longestKey
	}
	p.previousTokenBytes = len(t.Value)
}

// openBlocks has the indented mappings and lists that enclose the current token. It maps the column in which each
// begins to its number of keys so far.
type openBlocks map[int]int

// enter closes the blocks that are indented further than column, and opens one at column if there is none.
func (b openBlocks) enter(column int) {
	maps.DeleteFunc(b, func(inner, _ int) bool { return inner > column })
	if _, isOpen := b[column]; !isOpen {
		b[column] = 0
	}
}

// addKey counts a key of the mapping at column, and returns that mapping's number of keys.
func (b openBlocks) addKey(column int) int {
	b.enter(column)
	b[column]++
	return b[column]
}

// checkBounds rejects a file that would take the YAML parser minutes, or too much memory.
func checkBounds(tokens token.Tokens) *Fault {
	var brackets, documents int
	var estimate pathEstimate
	blocks := openBlocks{}
	for _, t := range tokens {
		var keys, keyBytes int
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			brackets++
		case token.SequenceEndType, token.MappingEndType:
			brackets = max(0, brackets-1)
		case token.DocumentHeaderType, token.DocumentEndType:
			documents++
		case token.SequenceEntryType: // a dash
			blocks.enter(t.Position.Column)
		case token.MappingKeyType: // a question mark, which introduces a key
			keys = blocks.addKey(t.Position.Column)
		case token.MappingValueType: // a colon, which follows a key
			if t.Prev == nil {
				continue
			}
			keyBytes = len(t.Prev.Value)
			if brackets == 0 {
				keys = blocks.addKey(t.Prev.Position.Column)
			}
		}
		depth := brackets + len(blocks)
		if text := describeExceededLimit(depth, keys, keyBytes, documents); text != "" {
			return &Fault{t.Position.Line, text}
		}
		estimate.add(t, depth)
		if estimate.bytes > maxPathBytes {
			return &Fault{t.Position.Line, "the file has too many values under long keys"}
		}
	}
	return nil
}

func describeExceededLimit(depth, keys, keyBytes, documents int) string {
	switch {
	case depth > maxDepth:
		return fmt.Sprintf("lists and mappings are nested more than %d deep; check for an unclosed bracket", maxDepth)
	case keys > maxKeys:
		return fmt.Sprintf("a mapping has more than %d keys", maxKeys)
	case keyBytes > maxKeyBytes:
		return fmt.Sprintf("a key is longer than %d bytes", maxKeyBytes)
	case documents > maxDocuments:
		return fmt.Sprintf("the file has more than %d documents", maxDocuments)
	}
	return ""
}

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
	Text string
	// Unquoted is true for a text without quotes.
	Unquoted bool
	Items    []*Node
	Pairs    []Pair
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
			node.Unquoted = true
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
