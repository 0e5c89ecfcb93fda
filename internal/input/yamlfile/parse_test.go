package yamlfile

import (
	"strings"
	"testing"
)

func TestBounds(t *testing.T) {
	for want, file := range map[string]func(beyond int) string{
		"nested more than 32 deep; check": func(n int) string { return strings.Repeat("[", maxDepth+n) + strings.Repeat("]", maxDepth+n) },
		"nested more than 32":             func(n int) string { return strings.Repeat("- ", maxDepth+n) + "a" },
		"more than 5000 keys":             func(n int) string { return strings.Repeat("a:\n  - b: 1\n", maxKeys+n) },
		"longer than 1024 bytes":          func(n int) string { return strings.Repeat("a", maxKeyBytes+n) + ": 1" },
		"more than 2000 documents":        func(n int) string { return strings.Repeat("---\n", maxDocuments+n) },
	} {
		if _, fault := Parse([]byte(file(0))); fault != nil {
			t.Errorf("at the limit of %q: %+v", want, fault)
		}
		if _, fault := Parse([]byte(file(1))); fault == nil || !strings.Contains(fault.Text, want) {
			t.Errorf("%+v, want %q", fault, want)
		}
	}
	// Only the keys of one mapping count, and comments and texts have no brackets.
	if _, fault := Parse([]byte(strings.Repeat("- a: '[' # {\n  b: [c]\n", 2*maxKeys))); fault != nil {
		t.Errorf("a long list of small mappings was rejected: %+v", fault)
	}
}

func TestScalarsStayAsWritten(t *testing.T) {
	root, fault := Parse([]byte("a: 010\r\n\u00a0\nb:\u00a0c\u00a0d\nq: ' e\u00a0'\na: 1.0\u00a0\nz:\n"))
	if fault != nil {
		t.Fatalf("a valid file was rejected: %+v", fault)
	}
	for i, want := range []struct {
		kind        Kind
		text        string
		line, first int
	}{{Integer, "010", 1, 0}, {Text, "c\u00a0d", 3, 0}, {Text, " e\u00a0", 4, 0}, {Text, "1.0", 5, 1}} {
		p := root.Pairs[i]
		if p.Value.Kind != want.kind || p.Value.Text != want.text ||
			p.Key.Line != want.line || p.FirstLine != want.first {
			t.Errorf("%+v, first in %d; want %+v", p.Value, p.FirstLine, want)
		}
	}
}
