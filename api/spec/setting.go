package main

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// This program generates code from the API's YAML description. This file reads and validates the pool settings in that
// description. It uses two helpers for untyped YAML: get returns the value of a key, or nil, and as[T] returns a value
// as a T, or zero if it has another type.

// setting is a plain setting of a pool: a number with fixed bounds, or a boolean. Its exported fields are the keys
// below `setting` in a property of the schema PoolDefinition. All but `replay` are required.
//
// A number or boolean that isn't plain says `setting: custom`, and hand-written code takes care of it.
type setting struct {
	// SinceRevision is the revision of the rules that a cluster needs for a value other than 0 or false.
	SinceRevision *uint32 `yaml:"since"`
	// Show is the line in `licet pool show`. With `show: none`, no line is generated.
	Show *showLine `yaml:"show"`
	// Example is the line in the file that `licet pool example` prints.
	Example exampleLine `yaml:"example"`
	// TestValues lists the values from which randomised tests choose, the most ordinary one first. A value that is
	// listed twice is chosen more often. With `draw: none`, no such choice is generated.
	TestValues []any `yaml:"draw"`
	// ReplayMode says how reports treat the setting when they replay recorded requests with another number of seats.
	// Without it, the state machine applies the pool's own value. The constants below are the alternatives.
	ReplayMode string `yaml:"replay"`

	name string
	// minimum and maximum are the property's bounds. A boolean counts as 0 or 1.
	minimum, maximum uint64
	// goName and goType describe the field of [fsmpb.Pool].
	goName, goType string
}

const (
	// replayNeutral is for a setting that can't change a replay's result, or that the report's fast path implements.
	replayNeutral = "neutral"
	// replayZero turns the setting off in a replay.
	replayZero = "zero"
	// replayMaximum gives the setting its maximum. It is for a limit that was already checked when the requests were
	// recorded, and must not deny them in a replay.
	replayMaximum = "maximum"
)

type showLine struct {
	Name string `yaml:"name"`
	// Text follows the name. For a number, it has %d in place of the value.
	Text string `yaml:"text"`
	// Always shows the line even if the value is 0. A new setting can't use it, because scripts parse the output.
	Always bool `yaml:"always"`
}

type exampleLine struct {
	Value   any    `yaml:"value"`
	Comment string `yaml:"comment"`
	// Enabled is false if the line is commented out.
	Enabled bool `yaml:"enabled"`
}

// poolSettings returns the plain settings in the order of their properties.
func (s *source) poolSettings() ([]setting, error) {
	var all []setting
	schema := as[object](get(s.Schemas, "PoolDefinition"))
	for _, e := range as[object](get(schema, "properties")) {
		property := as[object](e.Value)
		kind := get(property, "type")
		declaration := get(property, "setting")
		needsSetting := declaration != nil || kind == "integer" || kind == "boolean"
		if declaration == "custom" || !needsSetting {
			continue
		}
		parsed, err := readSetting(as[string](e.Key), property)
		if err != nil {
			return nil, fmt.Errorf("PoolDefinition.%s: %w; see \"Add a pool setting\" in CONTRIBUTING.md", e.Key, err)
		}
		all = append(all, parsed)
	}
	return all, nil
}

// readSetting reads and validates the key `setting` of a property.
func readSetting(name string, property object) (setting, error) {
	result := setting{
		name:    name,
		minimum: as[uint64](get(property, "minimum")),
		maximum: as[uint64](get(property, "maximum")),
		goType:  as[string](get(property, "format")),
	}
	if get(property, "type") == "boolean" {
		result.goType = "bool"
		result.maximum = 1
	}
	if err := cmp.Or(requireKeys(property, "words", "setting"), result.resolveGoName()); err != nil {
		return result, err
	}
	keys := as[object](get(property, "setting"))
	if err := requireKeys(keys, "since", "show", "example", "draw"); err != nil {
		return result, err
	}
	// Decode the keys into the struct by way of YAML. The value "none" leaves a field unset.
	keys = slices.DeleteFunc(slices.Clone(keys), func(e yaml.MapItem) bool { return e.Value == "none" })
	text, err := yaml.Marshal(keys)
	if err != nil {
		return result, err
	}
	if err := yaml.UnmarshalWithOptions(text, &result, yaml.Strict()); err != nil {
		return result, err
	}
	return result, cmp.Or(result.check(), result.checkShow(), result.checkTestValues())
}

func requireKeys(o object, keys ...string) error {
	for _, key := range keys {
		if get(o, key) == nil {
			return fmt.Errorf("it needs the key `%s`", key)
		}
	}
	return nil
}

// resolveGoName finds the setting's field in the protobuf message fsmpb.Pool, and sets s.goName. The compiler would not
// notice a missing field, because the generated code names fields only in strings. (Otherwise, outdated generated code
// could keep this generator from compiling.)
func (s *setting) resolveGoName() error {
	if !slices.Contains([]string{"bool", "uint32", "uint64"}, s.goType) {
		return errors.New("a plain setting is a boolean, or an integer with the format uint32 or uint64")
	}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[fsmpb.Pool]()) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name == s.name && field.Type.String() == s.goType {
			s.goName = field.Name
			return nil
		}
	}
	return fmt.Errorf("the message Pool in fsm/fsmpb/pool.proto needs the field `%s %s`", s.goType, s.name)
}

func (s *setting) check() error {
	switch {
	case s.SinceRevision == nil || *s.SinceRevision > rules.Newest:
		return fmt.Errorf("`since` must be a revision of the rules, and the newest is %d", rules.Newest)
	case s.Example.Value == nil || s.Example.Comment == "":
		return errors.New("`example` needs a value and a comment")
	case !slices.Contains([]string{"", replayNeutral, replayZero, replayMaximum}, s.ReplayMode):
		return errors.New("`replay` must be neutral, zero or maximum, or be left out")
	}
	return nil
}

func (s *setting) checkShow() error {
	if s.Show == nil {
		return nil
	}
	hasPlaceholder := strings.Contains(s.Show.Text, "%d")
	isNumber := s.goType != "bool"
	switch {
	case s.Show.Name == "" || s.Show.Text == "":
		return errors.New("`show` needs a name and a text")
	case hasPlaceholder != isNumber:
		return errors.New("the text of `show` needs %d for a number, and can't have it for a boolean")
	}
	return nil
}

func (s *setting) checkTestValues() error {
	turnsOn := false
	for _, value := range s.TestValues {
		if !s.allowsValue(value) {
			return fmt.Errorf("`draw` has %v, which is not a value of the setting", value)
		}
		turnsOn = turnsOn || as[uint64](value) != 0 || as[bool](value)
	}
	if s.TestValues != nil && !turnsOn {
		return errors.New("`draw` needs a value that turns the setting on")
	}
	return nil
}

// allowsValue reports whether a YAML value has the setting's type and is within its bounds.
func (s *setting) allowsValue(value any) bool {
	if s.goType == "bool" {
		_, isBool := value.(bool)
		return isBool
	}
	n, isNumber := value.(uint64)
	return isNumber && s.minimum <= n && n <= s.maximum
}
