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
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"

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
	lines := bytes.Split(data, []byte("\n"))
	for i, line := range lines {
		if !utf8.Valid(line) || bytes.IndexByte(line, 0) >= 0 {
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
	var yamlErr yaml.Error
	if !errors.As(err, &yamlErr) || yamlErr.GetToken() == nil || yamlErr.GetToken().Position == nil {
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
