package config

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

// key describes one configuration setting. Parsing, defaults and documentation are all derived from it.
type key struct {
	name           string // section.key
	doc            string // description for the example file and the manual
	defaultText    string // with commas between a list's items; empty for a mandatory key
	derivedFrom    string // describes the default if it is derived from other keys
	mandatory      bool
	alternativeKey string // another key that makes this mandatory key optional when it is set
	perNode        bool   // the value differs between nodes; see Shared
	reloadable     bool   // a running node takes a new value at SIGHUP
	example        string // value for the example file, if the default isn't suitable there
	kind                  // how to read, check, write and describe the value
}

// sections gives the order and meaning of the sections. Names hold no underscore, so that LICET_<SECTION>_<KEY>
// can be read in one way only.
var sections = []struct{ name, doc string }{
	{"node", "This node's name and data directory, and the TLS port on which other nodes connect to it."},
	{"http", "The HTTP API, which clients, the command line and the console use."},
	{
		"gossip",
		"Gossip lets nodes discover each other and see which are alive. " +
			"It uses one port, for both UDP and TCP, and never adds a node to the cluster.",
	},
	{"tls", "The certificates with which nodes authenticate each other (mutual TLS 1.3). Every node needs them."},
	{"cluster", "How nodes find each other, and how they create the cluster when they first start."},
	{"autopilot", "How the leader manages members automatically. Use the same values on all nodes."},
	{"auth", "API tokens that the node reads from files."},
	{
		"oidc",
		"Sign-in with company accounts through an OpenID Connect identity provider. " +
			"Use the same values on all nodes. Sign-in is off unless oidc.issuer is set.",
	},
	{
		"raft",
		"Raft, the consensus protocol that replicates writes. The defaults suit sites up to 600 ms apart. " +
			"For longer distances, raise the heartbeat timeout.",
	},
	{
		"limits",
		"Limits for this node. When a limit is reached, the node rejects requests immediately instead of slowing " +
			"down.",
	},
	{
		"audit",
		"This node's audit trail files, which are in node.data_dir. They keep older audit entries that the " +
			"replicated state no longer holds.",
	},
	{
		"backup",
		"Automatic backups. The node verifies each backup after writing it, and keeps the 3 newest, one for each of " +
			"the last 7 days, and one for each of the last 5 weeks.",
	},
	{
		"mail",
		"The mail server for notifications. The leader sends them, and any node can become the leader, so set this " +
			"on all nodes. No mail is sent unless mail.server is set.",
	},
	{"webhooks", "How the node connects to the webhooks that you add with `licet settings webhook create`."},
	{"log", "The node's log, which goes to standard error."},
	{
		"tracing",
		"Request tracing across nodes, sent to an OpenTelemetry collector. " +
			"Tracing is off unless tracing.endpoint is set.",
	},
}

// keyTable lists settings, in the order in which Example prints them.
type keyTable []*key

// keys returns all settings. They read and write the fields of c.
func (c *Config) keys() keyTable { return slices.Concat(c.nodeKeys(), c.serviceKeys(), c.outputKeys()) }

// allKeys describes the settings where their values don't matter. Nobody may set them.
var allKeys = new(Config).keys()

// named returns the key with this name, or nil.
func (keys keyTable) named(name string) *key {
	for _, k := range keys {
		if k.name == name {
			return k
		}
	}
	return nil
}

// isRequired reports whether k must have a value, given the values of the other keys.
func (keys keyTable) isRequired(k *key) bool {
	return k.mandatory && (k.alternativeKey == "" || keys.named(k.alternativeKey).getTexts()[0] == "")
}

func (k *key) section() string {
	s, _, _ := strings.Cut(k.name, ".")
	return s
}

func (k *key) shortName() string {
	_, s, _ := strings.Cut(k.name, ".")
	return s
}

// envName is the variable that overrides the key.
func (k *key) envName() string {
	return envPrefix + strings.ToUpper(strings.ReplaceAll(k.name, ".", "_"))
}

// splitItems splits a value from the environment or an override into its items. An empty list has none.
func (k *key) splitItems(text string) []string {
	if !k.isList {
		return []string{text}
	}
	if strings.TrimSpace(text) == "" {
		return nil
	}
	items := strings.Split(text, ",")
	for i := range items {
		items[i] = strings.TrimSpace(items[i])
	}
	return items
}

func keyNamesIn(section string) string {
	var names []string
	for _, k := range allKeys {
		if k.section() == section {
			names = append(names, k.shortName())
		}
	}
	return strings.Join(names, ", ")
}

func sectionNames() string {
	var names []string
	for _, s := range sections {
		names = append(names, s.name)
	}
	return strings.Join(names, ", ")
}

// unknownKeyMessage returns the error text for an unknown key in a section, with the names that are allowed.
func unknownKeyMessage(section string) string {
	if names := keyNamesIn(section); names != "" {
		return fmt.Sprintf("unknown key; allowed in %s: %s", section, names)
	}
	return "unknown section; allowed: " + sectionNames()
}

// parseNetwork reads a network such as 10.0.0.0/8, or a single address. It rejects an IPv4 network in IPv6 notation.
func parseNetwork(text string) (netip.Prefix, bool) {
	if ip, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(ip.Unmap(), ip.Unmap().BitLen()), true
	}
	network, err := netip.ParsePrefix(text)
	return network.Masked(), err == nil && !network.Addr().Is4In6()
}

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
	return exampleHead + allKeys.yaml(true, func(k *key) []string {
		return k.splitItems(cmp.Or(k.example, k.defaultText))
	})
}

// YAML writes the configuration as a file that [Load] reads back to the same value, given that file names are
// absolute or the file is put into the working directory.
func (c Config) YAML() string {
	return strings.TrimPrefix(c.keys().yaml(false, func(k *key) []string { return k.getTexts() }), "\n")
}

// yaml writes every key with the given value, and optionally with its documentation.
func (keys keyTable) yaml(comments bool, value func(*key) []string) string {
	b := new(strings.Builder)
	for _, s := range sections {
		b.WriteString("\n")
		if comments {
			writeComment(b, "", s.doc)
		}
		fmt.Fprintf(b, "%s:\n", s.name)
		gap := ""
		for _, k := range keys {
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
	return b.String()
}

func (k *key) describeDefault() string {
	switch {
	case k.alternativeKey != "":
		return "Mandatory unless " + k.alternativeKey + " is set."
	case k.mandatory:
		return "Mandatory."
	case k.derivedFrom != "":
		return "Default: " + k.derivedFrom + "."
	}
	return "Default: " + cmp.Or(k.defaultText, "empty") + "."
}

func (k *key) describeReload() string {
	if k.reloadable {
		return " Reloaded on SIGHUP, without a restart."
	}
	return ""
}

const commentWidth = 110

func writeComment(b *strings.Builder, indent, text string) {
	line := indent + "#"
	for word := range strings.FieldsSeq(text) {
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
