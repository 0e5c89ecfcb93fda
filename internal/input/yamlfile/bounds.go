package yamlfile

import (
	"fmt"
	"maps"

	"github.com/goccy/go-yaml/token"
)

// These limit the structure of a YAML file, because the parser's time grows with the square of each quantity. No valid
// file comes near them: the longest mapping is that of a contract's 1,000 products. Long lists cost little time.
const (
	maxDepth     = 32
	maxKeys      = 2000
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
