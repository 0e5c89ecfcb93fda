package config

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// maxProblems bounds an [Error]: nobody reads more, and a wrong file can have thousands.
const maxProblems = 20

// Error lists the problems of a configuration: first the file's by line, then the environment's by name, then
// the overrides' in order, and finally missing or contradictory keys. It never contains a secret.
type Error struct {
	Problems []Problem // 1 to 20
	Omitted  int       // problems beyond those
}

// Problem is one mistake in a configuration.
type Problem struct {
	// Place is "file:line: section.key", "environment NAME" or "--set section.key".
	Place string
	// Key is section.key, or empty if the problem concerns no known key.
	Key string
	// Text says what was found and what is allowed.
	Text string
}

// String formats the problem on one line.
func (p Problem) String() string { return p.Place + ": " + p.Text }

// Error has one line for each problem.
func (e *Error) Error() string {
	lines := make([]string, 0, len(e.Problems)+1)
	for _, p := range e.Problems {
		lines = append(lines, p.String())
	}
	if e.Omitted > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", e.Omitted))
	}
	return strings.Join(lines, "\n")
}

// addProblem records a problem and marks key as invalid. key may be empty.
func (l *loader) addProblem(place, key, format string, args ...any) {
	l.invalidKeys[key] = true
	if len(l.problems) == maxProblems {
		l.omittedProblems++
		return
	}
	l.problems = append(l.problems, Problem{Place: place, Key: key, Text: fmt.Sprintf(format, args...)})
}

// hiddenValue replaces a value that may contain a secret: the value of a setting that names a secret file, a URL
// with user information, or a pasted PEM block.
const hiddenValue = "a hidden value (it may be a secret)"

// displayValue quotes a value for an error.
func (k *key) displayValue(text string) string {
	if text == "" {
		return `""`
	}
	if k.fileKind == secretFile || strings.Contains(text, "@") || strings.Contains(text, "-----BEGIN") {
		return hiddenValue
	}
	return quoteTruncated(text)
}

// quoteTruncated quotes text on one line, and shortens it at a character boundary if it is long.
func quoteTruncated(text string) string {
	const maxBytes = 64
	if len(text) <= maxBytes {
		return fmt.Sprintf("%q", text)
	}
	cut := maxBytes
	for !utf8.RuneStart(text[cut]) && cut > maxBytes-utf8.UTFMax {
		cut--
	}
	return fmt.Sprintf("%q and %d more bytes", text[:cut], len(text)-cut)
}
