package config

import (
	"fmt"
	"strings"

	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/input/yamlfile"
)

// loadFile applies the keys of the YAML file, and reports whether the file could be parsed.
func (l *loader) loadFile(data []byte) bool {
	if len(text.Decode(data)) > maxFileBytes {
		l.addProblem(l.fileLabel(), "", "the file has more than %d bytes", maxFileBytes)
		return false
	}
	root, fault := yamlfile.Parse(data)
	switch {
	case fault != nil:
		// Drop the part of the message that quotes the file, because it may contain a password.
		message, _, _ := strings.Cut(fault.Text, `"`)
		l.addProblem(l.originAt(fault.Line).source, "", "%s", strings.TrimSpace(message))
		return false
	case root == nil:
		// The file is empty.
	case root.Kind != yamlfile.Mapping:
		l.addProblem(l.originAt(root.Line).source, "",
			"found %s; allowed: sections (%s)", describeNode(root), sectionNames())
		return false
	default:
		l.eachPair(root, "", l.loadSection)
	}
	return true
}

func (l *loader) originAt(line int) origin {
	if line == 0 {
		return origin{source: l.fileLabel(), inFile: true}
	}
	return origin{source: fmt.Sprintf("%s:%d", l.fileLabel(), line), inFile: true}
}

// eachPair calls f for each key of a mapping, and reports malformed and duplicate keys. section is empty at the
// top level.
func (l *loader) eachPair(
	mapping *yamlfile.Node,
	section string,
	f func(name string, from origin, value *yamlfile.Node),
) {
	for _, pair := range mapping.Pairs {
		from := l.originAt(pair.Key.Line)
		name := pair.Key.Text
		if pair.Key.Kind != yamlfile.Text {
			l.addProblem(from.source, "", "found %s as a key; allowed: a plain word", describeNode(pair.Key))
			continue
		}
		if section != "" {
			name = section + "." + name
		}
		if pair.FirstLine != 0 {
			place := from.placeOf(quoteIfNeeded(name))
			l.addProblem(place, knownKeyOrEmpty(name), "duplicate key, first set on line %d", pair.FirstLine)
			// A duplicate section is still read, so that its keys are not also reported as missing.
			if section != "" {
				continue
			}
		}
		f(name, from, pair.Value)
	}
}

func (l *loader) loadSection(section string, from origin, value *yamlfile.Node) {
	if keyNamesIn(section) == "" {
		l.addProblem(from.placeOf(quoteIfNeeded(section)), "", "unknown section; allowed: %s", sectionNames())
		return
	}
	// A section whose keys are all commented out is an empty one.
	if value.Kind == yamlfile.Nothing {
		return
	}
	if value.Kind != yamlfile.Mapping {
		l.addProblem(from.placeOf(section), "",
			"found %s; allowed: the keys %s", describeNode(value), keyNamesIn(section))
		return
	}
	l.eachPair(value, section, func(name string, from origin, value *yamlfile.Node) {
		k := keyNamed(name)
		if k == nil {
			l.addProblem(from.placeOf(quoteIfNeeded(name)), "", "%s", unknownKeyMessage(section))
			return
		}
		l.loadValue(k, from, value)
	})
}

// loadValue applies one key's value: a scalar, or a sequence of scalars for a list.
func (l *loader) loadValue(k *key, from origin, value *yamlfile.Node) {
	nodes := []*yamlfile.Node{value}
	if k.isList {
		// A list whose items are all commented out is an empty one.
		if value.Kind != yamlfile.List && value.Kind != yamlfile.Nothing {
			l.addProblem(from.placeOf(k.name), k.name, "found %s; allowed: %s", describeNode(value), k.allowedText)
			return
		}
		nodes = value.Items
	}
	var items []rawValue
	for _, node := range nodes {
		if !node.Kind.Scalar() {
			place := l.originAt(node.Line).placeOf(k.name)
			l.addProblem(place, k.name, "found %s; allowed: %s", describeNode(node), k.allowedText)
			continue
		}
		items = append(items, rawValue{text: node.Text, origin: l.originAt(node.Line)})
	}
	l.assign(k, items, from)
}

// describeNode names the type of a YAML node for an error message, without its contents.
func describeNode(node *yamlfile.Node) string {
	switch node.Kind {
	case yamlfile.Nothing:
		return `nothing (write "" for an empty value, or leave the key out)`
	case yamlfile.Mapping:
		// The YAML library wrongly parses host:1 as a mapping in {key: [host:1]}.
		return "a mapping (in a list inside { }, put quotes around values that contain a colon)"
	}
	return node.Kind.String()
}
