package command

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// isControl reports whether a character can control a terminal, or reorder the text that it shows.
func isControl(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) }

// Sanitise replaces control characters with '?', so that untrusted text can't control the terminal.
func Sanitise(text string) string { return sanitiseExcept(text, "") }

func sanitiseExcept(text, kept string) string {
	return strings.Map(func(r rune) rune {
		if isControl(r) && !strings.ContainsRune(kept, r) || r == unicode.ReplacementChar {
			return '?'
		}
		return r
	}, text)
}

// Escaped returns a writer that replaces control characters, except tabs and line ends, with escapes such as \u009b.
// JSON has the same escapes, so it keeps its meaning. A character may be split between two writes.
func Escaped(w io.Writer) io.Writer { return &escaper{w: w} }

// EscapeIfTerminal wraps w to escape control characters if w is a terminal. Files and pipes get the exact bytes.
func EscapeIfTerminal(w io.Writer) io.Writer {
	if isTerminal(w) {
		return Escaped(w)
	}
	return w
}

// escaper is a writer that escapes control characters and invalid UTF-8.
type escaper struct {
	w io.Writer
	// coloured lets licet's own colours pass.
	coloured bool
	// partialRune is the start of a character whose rest comes with the next write.
	partialRune []byte
}

func (e *escaper) Write(p []byte) (int, error) {
	rest := append(e.partialRune, p...) //nolint:gocritic // partialRune is replaced below
	out := make([]byte, 0, len(rest))
	for len(rest) > 0 && utf8.FullRune(rest) {
		r, size := utf8.DecodeRune(rest)
		invalidUTF8 := r == utf8.RuneError && size == 1
		if e.mustEscape(r, rest) || invalidUTF8 {
			out = fmt.Appendf(out, `\u%04x`, r)
		} else {
			out = append(out, rest[:size]...)
		}
		rest = rest[size:]
	}
	e.partialRune = bytes.Clone(rest)
	if _, err := e.w.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}

// mustEscape reports whether r, the first character of text, has to be escaped.
func (e *escaper) mustEscape(r rune, text []byte) bool {
	if r == '\n' || r == '\t' || !isControl(r) || bytes.HasPrefix(text, []byte("\r\n")) {
		return false
	}
	startsWith := func(colour string) bool { return bytes.HasPrefix(text, []byte(colour)) }
	return !e.coloured || !slices.ContainsFunc(colours, startsWith)
}
