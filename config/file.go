package config

import (
	"fmt"
	"strings"

	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/input/yamlfile"
)

// file takes the keys of the YAML file and reports whether it could be read to its end.
func (l *loader) file(data []byte) bool {
	if len(text.Decode(data)) > maxFileBytes {
		l.problem(l.source(), "", "the file has more than %d bytes", maxFileBytes)
		return false
	}
	switch root, fault := yamlfile.Parse(data); {
	case fault != nil:
		// What the message quotes from the file may be a password.
		message, _, _ := strings.Cut(fault.Text, `"`)
		l.problem(l.at(fault.Line).source, "", "%s", strings.TrimSpace(message))
		return false
	case root == nil:
	case root.Kind != yamlfile.Mapping:
		l.problem(l.at(root.Line).source, "", "found %s; allowed: sections (%s)", describe(root), sectionNames())
		return false
	default:
		l.eachPair(root, "", l.fileSection)
	}
	return true
}

func (l *loader) at(line int) origin {
	if line == 0 {
		return origin{source: l.source(), inFile: true}
	}
	return origin{source: fmt.Sprintf("%s:%d", l.source(), line), inFile: true}
}

// eachPair calls f for each key of a mapping, and reports what cannot be a key and what stands there twice.
func (l *loader) eachPair(m *yamlfile.Node, section string, f func(name string, from origin, value *yamlfile.Node)) {
	for _, pair := range m.Pairs {
		from := l.at(pair.Key.Line)
		name := pair.Key.Text
		if pair.Key.Kind != yamlfile.Text {
			l.problem(from.source, "", "found %s as a key; allowed: a plain word", describe(pair.Key))
			continue
		}
		if section != "" {
			name = section + "." + name
		}
		if pair.FirstLine != 0 {
			l.problem(from.place(plain(name)), knownOrNone(name), "duplicate key, first set on line %d", pair.FirstLine)
			// A section's second half is read all the same, lest its keys be called missing.
			if section != "" {
				continue
			}
		}
		f(name, from, pair.Value)
	}
}

func (l *loader) fileSection(section string, from origin, value *yamlfile.Node) {
	if within(section) == "" {
		l.problem(from.place(plain(section)), "", "unknown section; allowed: %s", sectionNames())
		return
	}
	// A section whose keys are all commented out is an empty one.
	if value.Kind == yamlfile.Nothing {
		return
	}
	if value.Kind != yamlfile.Mapping {
		l.problem(from.place(section), "", "found %s; allowed: the keys %s", describe(value), within(section))
		return
	}
	l.eachPair(value, section, func(name string, from origin, value *yamlfile.Node) {
		k := keyNamed(name)
		if k == nil {
			l.problem(from.place(plain(name)), "", "%s", unknown(section))
			return
		}
		l.fileValue(k, from, value)
	})
}

// fileValue takes one key's value: a scalar, or a sequence of scalars for a list.
func (l *loader) fileValue(k *key, from origin, value *yamlfile.Node) {
	nodes := []*yamlfile.Node{value}
	if k.list {
		// A list whose items are all commented out is an empty one.
		if value.Kind != yamlfile.List && value.Kind != yamlfile.Nothing {
			l.problem(from.place(k.name), k.name, "found %s; allowed: %s", describe(value), k.allowed)
			return
		}
		nodes = value.Items
	}
	var items []item
	for _, node := range nodes {
		if !node.Kind.Scalar() {
			l.problem(l.at(node.Line).place(k.name), k.name, "found %s; allowed: %s", describe(node), k.allowed)
			continue
		}
		items = append(items, item{text: node.Text, from: l.at(node.Line)})
	}
	l.assign(k, items, from)
}

// describe names what a node is, without its contents.
func describe(node *yamlfile.Node) string {
	switch node.Kind {
	case yamlfile.Nothing:
		return `nothing (write "" for an empty value, or leave the key out)`
	case yamlfile.Mapping:
		// The library takes h:1 for a mapping when it stands in [ ] inside { }, against YAML's rules.
		return "a mapping (in a list inside { }, put quotes around values that contain a colon)"
	}
	return node.Kind.String()
}
