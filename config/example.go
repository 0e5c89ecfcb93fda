package config

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

const exampleHead = `# Configuration of a licet node. This file lists every key with its default.
# Mandatory keys, the two lists of addresses and the vendor keys have no default, and show an example instead.
#
# An environment variable LICET_<SECTION>_<KEY>, such as LICET_RAFT_TRAILING_LOGS, overrides this file, and
# --set section.key=value overrides both. In both, separate the items of a list with commas.
#
# Relative paths are resolved against this file's directory. Unknown keys are errors.
# Run "licet cluster config check FILE" to validate a file.
`

// Example returns a complete configuration file with comments: every key, its meaning, bounds and default.
func Example() string {
	var b strings.Builder
	b.WriteString(exampleHead)
	writeYAML(&b, true, func(k *key) []string {
		if k.example != "" {
			return k.splitItems(k.example)
		}
		return k.splitItems(k.defaultText)
	})
	return b.String()
}

// YAML writes the configuration as a file that [Load] reads back to the same value, given that file names are
// absolute or the file is put into the working directory.
func (c Config) YAML() string {
	var b strings.Builder
	writeYAML(&b, false, func(k *key) []string { return k.getTexts(&c) })
	return strings.TrimPrefix(b.String(), "\n")
}

// writeYAML writes every key with the given value, and optionally with its documentation.
func writeYAML(b *strings.Builder, comments bool, value func(*key) []string) {
	for _, s := range sections {
		b.WriteString("\n")
		if comments {
			writeComment(b, "", s.doc)
		}
		fmt.Fprintf(b, "%s:\n", s.name)
		gap := ""
		for i := range allKeys {
			k := &allKeys[i]
			if k.section() != s.name {
				continue
			}
			if comments {
				b.WriteString(gap)
				gap = "\n"
				writeComment(b, "  ", k.doc)
				writeComment(b, "  ", k.describeDefault()+" Allowed: "+k.allowedText+"."+k.describeReload())
			}
			fmt.Fprintf(b, "  %s: %s\n", k.shortName(), k.formatYAML(value(k)))
		}
	}
}

// describeDefault returns a sentence with the key's default, or says that the key is mandatory.
func (k *key) describeDefault() string {
	switch {
	case k.alternativeKey != "":
		return "Mandatory unless " + k.alternativeKey + " is set."
	case k.mandatory:
		return "Mandatory."
	case k.derivedFrom != "":
		return "Default: " + k.derivedFrom + "."
	case k.defaultText == "":
		return "Default: empty."
	}
	return "Default: " + k.defaultText + "."
}

// describeReload returns a sentence for a key that a running node can reload, and "" for other keys.
func (k *key) describeReload() string {
	if k.reloadable {
		return " Reloaded on SIGHUP, without a restart."
	}
	return ""
}

const commentWidth = 110

// writeComment writes text as a YAML comment, wrapped at commentWidth.
func writeComment(b *strings.Builder, indent, text string) {
	line := indent + "#"
	for _, word := range strings.Fields(text) {
		if len(line)+1+len(word) > commentWidth {
			b.WriteString(line + "\n")
			line = indent + "#"
		}
		line += " " + word
	}
	b.WriteString(line + "\n")
}

// needsNoQuotes matches the values that every YAML parser reads correctly without quotes.
var needsNoQuotes = lazy.Regexp(`^[A-Za-z0-9/][A-Za-z0-9/._-]*(:[0-9]+)?( [KMG]?i?B)?$`)

// formatYAML formats a key's value. It quotes with JSON, because a JSON string is also a valid YAML string.
func (k *key) formatYAML(texts []string) string {
	written := make([]string, len(texts))
	for i, text := range texts {
		written[i] = text
		if !needsNoQuotes().MatchString(text) || strings.EqualFold(text, "null") {
			quoted, _ := json.Marshal(text)
			written[i] = string(quoted)
		}
	}
	if k.isList {
		return "[" + strings.Join(written, ", ") + "]"
	}
	return written[0]
}
