package config

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// maxFileBytes limits the size of the configuration file, because the YAML parser takes quadratic time on
// hostile input. The commented example is far smaller.
const maxFileBytes = 64 << 10

// Load builds a configuration from three sources, each of which overrides the one before:
//
//  1. The file at path, unless path is empty.
//  2. The variables in environ that begin with LICET_. They have the form "NAME=value", as in [os.Environ].
//  3. The overrides, which have the form "section.key=value". Commas separate the items of a list.
//
// Relative file names from any source are resolved against the file's directory, or against the working directory if
// there is no file.
//
// The files that the configuration names are not touched: see [Config.CheckFiles].
//
// An error about the contents is an [*Error] holding all that is wrong, each with its file and line, variable or
// override. A file that cannot be read gives the operating system's error, wrapped. The Config is zero then.
func Load(path string, environ, overrides []string) (Config, error) {
	var data []byte
	if path != "" {
		var err error
		if data, err = readConfigFile(path); err != nil {
			return Config{}, err
		}
	}
	return load(path, data, environ, overrides)
}

func readConfigFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("configuration: %w", err)
	}
	// The file may be in UTF-16, with two bytes for each character and for the byte order mark. Read one character more
	// than the limit, so that loadFile, which checks the size after decoding, notices a file that is too large.
	const byteOrderMarkBytes = 2
	const maxEncodedBytes = byteOrderMarkBytes + 2*(maxFileBytes+1)
	data, err := io.ReadAll(io.LimitReader(f, maxEncodedBytes))
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("configuration %s: %w", path, err)
	}
	return data, nil
}

// load is like Load, but takes the file's contents.
func load(path string, data []byte, environ, overrides []string) (Config, error) {
	l := &loader{path: path, config: Defaults(), originByKey: map[string]origin{}, invalidKeys: map[string]bool{}}
	parsed := l.loadFile(data)
	l.loadEnvironment(environ)
	l.loadOverrides(overrides)
	// If the file can't be parsed, its keys are unknown, so don't report any as missing or contradictory.
	if parsed {
		l.checkMandatory()
		l.deriveValues()
		l.checkContradictions()
	}
	if len(l.problems) > 0 {
		return Config{}, &Error{Problems: l.problems, Omitted: l.omittedProblems}
	}
	return l.config, nil
}

// loader is the state of one Load.
type loader struct {
	path            string
	config          Config
	originByKey     map[string]origin // no entry for a default
	invalidKeys     map[string]bool   // checks that depend on these keys are skipped
	problems        []Problem
	omittedProblems int
}

// origin is where a value comes from: a line of the file, a variable or an override.
type origin struct {
	source string // "licet.yaml:12", "environment LICET_NODE_ID", "--set"
	inFile bool
}

// placeOf returns the text that tells the user where a key was set, such as "licet.yaml:12: node.id".
func (o origin) placeOf(key string) string {
	switch {
	case o.inFile:
		return o.source + ": " + key
	case o.source == overrideSource:
		return o.source + " " + key
	}
	return o.source // the name of an environment variable already includes the key
}

// rawValue is one value as it was written.
type rawValue struct {
	text   string
	origin origin
}

// assign checks the items and sets the key to them.
func (l *loader) assign(k *key, items []rawValue, from origin) {
	l.originByKey[k.name] = from
	if k.isList && len(items) > k.maxItems {
		l.addProblem(from.placeOf(k.name), k.name, "found %d items; allowed: %s", len(items), k.allowedText)
		return
	}
	texts := make([]string, 0, len(items))
	for _, value := range items {
		canonical, ok := k.normalise(value.text)
		switch {
		case !ok:
			shown := k.displayValue(value.text)
			l.addProblem(value.origin.placeOf(k.name), k.name, "found %s; allowed: %s", shown, k.allowedText)
		case slices.Contains(texts, canonical):
			l.addProblem(value.origin.placeOf(k.name), k.name, "found %s twice", k.displayValue(value.text))
		default:
			texts = append(texts, canonical)
		}
	}
	if !l.invalidKeys[k.name] {
		k.setTexts(&l.config, texts)
	}
}

// checkMandatory reports the mandatory keys that nobody set.
func (l *loader) checkMandatory() {
	for i := range allKeys {
		k := &allKeys[i]
		empty := strings.Join(k.getTexts(&l.config), "") == ""
		hasValue := l.isSet(k.name) && !empty
		alternativeInvalid := k.alternativeKey != "" && l.invalidKeys[k.alternativeKey]
		alreadyReported := l.invalidKeys[k.name] || alternativeInvalid
		if !k.isRequired(&l.config) || alreadyReported || hasValue {
			continue
		}
		place := l.fileLabel() + ": " + k.name
		if l.isSet(k.name) {
			place = l.originByKey[k.name].placeOf(k.name)
		}
		l.addProblem(place, k.name, "missing; set it in the file, as %s or with --set %s=...; allowed: %s",
			k.envName(), k.name, k.allowedText)
	}
}

func (l *loader) isSet(key string) bool {
	_, ok := l.originByKey[key]
	return ok
}

// fileLabel names the file in errors that have no line number.
func (l *loader) fileLabel() string {
	if l.path == "" {
		return "configuration"
	}
	return l.path
}

// deriveValues fills in the defaults that depend on other keys, and resolves file names.
func (l *loader) deriveValues() {
	c := &l.config
	if c.Node.Site == "" {
		c.Node.Site = c.Node.ID
	}
	l.deriveAdvertise("node", c.Node.Listen, &c.Node.Advertise)
	l.deriveAdvertise("gossip", c.Gossip.Listen, &c.Gossip.Advertise)
	if c.HTTP.Advertise == "" {
		var host HostPort
		l.deriveAdvertise("http", c.HTTP.Listen, &host)
		scheme := "http://"
		if c.apiEncrypted() {
			scheme = "https://"
		}
		c.HTTP.Advertise = scheme + string(host)
	}
	l.resolvePaths(filepath.Dir(l.path)) // "." without a file
}

// resolvePaths resolves relative file names against dir.
func (l *loader) resolvePaths(dir string) {
	c := &l.config
	for i := range allKeys {
		k := &allKeys[i]
		if k.fileKind == notAFile || l.invalidKeys[k.name] {
			continue
		}
		texts := k.getTexts(c)
		for j, name := range texts {
			if name != "" && !filepath.IsAbs(name) {
				texts[j] = filepath.Join(dir, name)
			}
		}
		k.setTexts(c, texts)
	}
}

// deriveAdvertise defaults a section's advertised address to its listening address, which must then be a
// specific address.
func (l *loader) deriveAdvertise(section string, listen HostPort, advertise *HostPort) {
	listenKey := section + ".listen"
	key := section + ".advertise"
	if l.invalidKeys[listenKey] {
		// There is nothing to derive the address from, so skip the checks that need it.
		l.invalidKeys[key] = true
	}
	if *advertise != "" || l.invalidKeys[key] {
		return
	}
	if listen.isUnspecified() {
		l.addProblem(l.originByKey[listenKey].placeOf(listenKey), key,
			"listens on all addresses (%s), so set %s to the address at which others reach this node", listen, key)
		return
	}
	*advertise = listen
}
