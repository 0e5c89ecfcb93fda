package scim

import (
	"strings"

	"github.com/licet/licet/internal/input/names"
)

// This file splits a SCIM filter, such as `userName eq "ann"`, into tokens, and lets the parser step through them.

// newFilterParser splits text into tokens: words, quoted strings and brackets.
func newFilterParser(scimType, field, text string) (*filterParser, error) {
	p := &filterParser{errorType: scimType, inputName: field}
	if len(text) > maxFilterBytes {
		return nil, p.errorf("%d bytes exceed the limit of %d", len(text), maxFilterBytes)
	}
	for text = strings.TrimLeft(text, " "); text != ""; text = strings.TrimLeft(text, " ") {
		tokenLength := firstTokenLength(text)
		if tokenLength == 0 {
			return nil, p.errorf("a quotation mark is not closed: %.40q", text)
		}
		p.tokens = append(p.tokens, text[:tokenLength])
		text = text[tokenLength:]
	}
	return p, nil
}

// firstTokenLength is the length of the token at the start of a text, or 0 for a quoted string that is not closed.
func firstTokenLength(text string) int {
	switch text[0] {
	case '"':
		return quotedLength(text)
	case '(', ')', '[', ']':
		return 1
	}
	if wordEnd := strings.IndexAny(text, ` "()[]`); wordEnd >= 0 {
		return wordEnd
	}
	return len(text)
}

// quotedLength is the length of the quoted string at the start of a text, or 0 if it is not closed.
func quotedLength(text string) int {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return 0
}

// peek returns the next token, or "" at the end.
func (p *filterParser) peek() string {
	if len(p.tokens) == 0 {
		return ""
	}
	return p.tokens[0]
}

// accept consumes the next token if it is this one, in upper or lower case.
func (p *filterParser) accept(token string) bool {
	if names.LowerASCII(p.peek()) != token {
		return false
	}
	p.tokens = p.tokens[1:]
	return true
}

func (p *filterParser) unexpectedToken(wanted string) error {
	if len(p.tokens) == 0 {
		return p.errorf("it ends where %s is expected", wanted)
	}
	return p.errorf("found %.40q where %s is expected", p.tokens[0], wanted)
}
