package config

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
)

// Settings is a partial configuration. It maps key names to their values as text: the items of a list, or else a
// single element.
type Settings map[string][]string

// Set applies an override, section.key=value. The value is not validated until [Load] reads it from a file.
func (s Settings) Set(override string) error {
	name, text, ok := strings.Cut(override, "=")
	k := allKeys.named(name)
	switch section, _, _ := strings.Cut(name, "."); {
	case !ok:
		return fmt.Errorf("%.80q is not KEY=VALUE", name)
	case k == nil:
		return fmt.Errorf("%.80q: %s", name, unknownKeyMessage(section))
	}
	s[name] = k.splitItems(text)
	return nil
}

// Get returns the value of a key that is not a list, or "".
func (s Settings) Get(name string) string { return strings.Join(s[name], "") }

// YAML returns a configuration file that contains only these keys.
func (s Settings) YAML() string {
	var b strings.Builder
	section := ""
	for _, k := range allKeys {
		if texts := s[k.name]; len(texts) > 0 {
			if k.section() != section {
				section = k.section()
				fmt.Fprintf(&b, "%s:\n", section)
			}
			fmt.Fprintf(&b, "  %s: %s\n", k.shortName(), k.formatYAML(texts))
		}
	}
	return b.String()
}

// NodeSettings returns the per-node settings that differ from the defaults, such as the node's name and addresses.
func (c Config) NodeSettings() Settings { return c.nonDefaultSettings(true) }

func (c Config) nonDefaultSettings(perNode bool) Settings {
	s := Settings{}
	defaults := new(Defaults()).keys()
	for i, k := range c.keys() {
		if k.perNode == perNode && !slices.Equal(k.getTexts(), defaults[i].getTexts()) {
			s[k.name] = k.getTexts()
		}
	}
	return s
}

// Shared is the configuration that all nodes of a cluster have in common, which a joining node receives. It
// contains secrets.
type Shared struct {
	// Settings holds the values that differ from the defaults, except file names.
	Settings Settings `json:"settings"`
	// Files maps a key to the contents of the file that it names.
	Files map[string][]byte `json:"files"`
}

// Shared returns the cluster-wide part of the configuration, with the contents of the files that it names.
func (c Config) Shared() (Shared, error) {
	s := Shared{Settings: c.nonDefaultSettings(false), Files: map[string][]byte{}}
	for name, texts := range s.Settings {
		if allKeys.named(name).fileKind == notAFile {
			continue
		}
		contents, err := os.ReadFile(texts[0])
		if err != nil {
			return Shared{}, fmt.Errorf("%s: %w", name, err)
		}
		s.Files[name] = contents
		delete(s.Settings, name)
	}
	return s, nil
}

// standardFileNames are the names of files that the manual mentions. Other files are named after their keys.
var standardFileNames = map[string]string{
	"http.console_cert":        "console.pem",
	"http.console_key":         "console-key.pem",
	"tls.ca":                   "ca.pem",
	"tls.ca_key":               "ca-key.pem",
	"gossip.key_file":          "gossip.key",
	"auth.operator_token_file": "token",
	"auth.metrics_token_file":  "metrics.token",
}

// Unpack returns the settings for a new node, and the files that they name, by name. It refuses a
// key that this build does not know.
func (s Shared) Unpack() (Settings, map[string][]byte, error) {
	settings := Settings{}
	files := map[string][]byte{}
	maps.Copy(settings, s.Settings)
	for name, contents := range s.Files {
		file := standardFileNames[name]
		if file == "" {
			file = strings.NewReplacer("_file", "", ".", "-", "_", "-").Replace(name)
		}
		settings[name] = []string{file}
		files[file] = contents
	}
	for name := range settings {
		if allKeys.named(name) == nil {
			return nil, nil, fmt.Errorf("the cluster has the setting %.80q, which this version of licet does not know",
				name)
		}
	}
	return settings, files, nil
}
