package main

import (
	"cmp"
	"errors"
	"fmt"
	"go/format"
	"io/fs"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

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
	// Plain is the released name of a line that was renamed. The output for scripts keeps it.
	Plain string `yaml:"plain"`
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
	for _, e := range propertiesOfSchema(get(s.Schemas, "PoolDefinition")) {
		property := as[object](e.Value)
		kind := get(property, "type")
		declaration := get(property, "setting")
		needsSetting := declaration != nil || kind == "integer" || kind == "boolean"
		if declaration == "custom" || !needsSetting {
			continue
		}
		parsed, err := readSetting(as[string](e.Key), property)
		if err != nil {
			return nil, fmt.Errorf("PoolDefinition.%s: %w; see docs/internals/recipes.md#add-a-pool-setting", e.Key, err)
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
	nameKey := "words"
	if get(property, "label") != nil {
		nameKey = "label"
	}
	if err := cmp.Or(requireKeys(property, nameKey, "setting"), result.resolveGoName()); err != nil {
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
	return result, cmp.Or(result.check(), result.checkTestValues())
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
	case s.Show == nil:
	case s.Show.Name == "" || s.Show.Text == "":
		return errors.New("`show` needs a name and a text")
	case strings.Contains(s.Show.Text, "%d") == (s.goType == "bool"):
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

// exampleTemplate is the hand-written part of the example pool file. A line {{NAME}} stands for a plain setting. The
// plain settings that it doesn't name follow at the end.
const exampleTemplate = "pool_example.txt"

// settingFiles generates the files that follow from the plain settings of pools, keyed by their path.
func (s *source) settingFiles(files fs.FS) (map[string][]byte, error) {
	settings, err := s.poolSettings()
	if err != nil {
		return nil, err
	}
	template, err := fs.ReadFile(files, exampleTemplate)
	if err != nil {
		return nil, err
	}
	example := generatedYAMLHeader + string(template)
	for _, item := range settings {
		if placeholder := "{{" + item.name + "}}\n"; strings.Contains(example, placeholder) {
			example = strings.Replace(example, placeholder, item.exampleLine(), 1)
		} else {
			example += item.exampleLine()
		}
	}
	outputs := map[string][]byte{"cmd/licet/offline/poolfile/pool.gen.yaml": []byte(example)}
	generators := map[string]func([]setting) string{
		"fsm/pools/fields.gen.go":                     stateMachineTable,
		"internal/display/noun/pool_setting.gen.go":   poolShowTable,
		"internal/report/replay/settings.gen.go":      replayFunctions,
		"internal/testsupport/seatmix/setting.gen.go": workloadSettings,
	}
	for path, generate := range generators {
		outputs[path], err = format.Source([]byte(generatedGoHeader + generate(settings)))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return outputs, nil
}

// releasedCheckOrder is the order in which releases have checked these settings. A command with several invalid
// values is refused for the first one, and an old log must replay with the same refusals. New settings need no
// entry.
var releasedCheckOrder = []string{
	"linger", "ride_out", "queue_limit", "queue_limit_each", "order", "pass_for", "max_head_start", "offer_ttl",
	"ticket_ttl",
}

// inCheckOrder returns the settings in the order in which the state machine checks them.
func inCheckOrder(settings []setting) []setting {
	position := func(x setting) int {
		if i := slices.Index(releasedCheckOrder, x.name); i >= 0 {
			return i
		}
		return len(releasedCheckOrder)
	}
	return slices.SortedStableFunc(slices.Values(settings), func(a, b setting) int {
		return cmp.Compare(position(a), position(b))
	})
}

// stateMachineTable generates the table of bounds with which the state machine validates a pool.
func stateMachineTable(settings []setting) string {
	text := "package pools\n\n" +
		"// poolFields are the plain settings of a pool, in the order in which they are checked.\n" +
		"var poolFields = []poolField{\n"
	for _, x := range inCheckOrder(settings) {
		text += fmt.Sprintf("{name: %q, least: %d, most: %d, since: %d},\n",
			x.name, x.minimum, x.maximum, *x.SinceRevision)
	}
	return text + "}\n"
}

// poolShowTable generates the table from which `licet pool show` prints the settings.
func poolShowTable(settings []setting) string {
	text := "package noun\n\n// settingLines are the lines of `licet pool show` for plain settings.\n" +
		"var settingLines = []settingLine{\n"
	for _, x := range settings {
		if line := x.Show; line != nil {
			text += fmt.Sprintf("{field: %q, name: %q, plain: %q, text: %q, always: %t},\n",
				x.name, line.Name, line.Plain, line.Text, line.Always)
		}
	}
	return text + "}\n"
}

// exampleLine returns the setting as YAML, in the form "name: value   # comment". All lines of the comment start in
// the same column. A setting that the example doesn't enable is commented out.
func (s setting) exampleLine() string {
	const commentColumn = 32
	assignment := fmt.Sprintf("%s: %v", s.name, s.Example.Value)
	if !s.Example.Enabled {
		assignment = "#" + assignment
	}
	indent := strings.Repeat(" ", commentColumn)
	comment := strings.ReplaceAll(s.Example.Comment, "\n", "\n"+indent+"# ")
	return fmt.Sprintf("%-*s # %s\n", commentColumn-1, assignment, comment)
}

const fsmpbImport = "import \"github.com/licet/licet/fsm/fsmpb\"\n\n"

// isSetExpression returns a Go expression that is true if the pool p has the setting.
func (s setting) isSetExpression() string {
	if s.goType == "bool" {
		return "p." + s.goName
	}
	return "p." + s.goName + " != 0"
}

// goLiteral returns a value of the setting as Go source.
func (s setting) goLiteral(n uint64) string {
	if s.goType == "bool" {
		return strconv.FormatBool(n != 0)
	}
	return strconv.FormatUint(n, 10)
}

// replayFunctions generates the functions with which reports adapt a pool for a replay, in which they run the
// recorded requests again with another number of seats.
func replayFunctions(settings []setting) string {
	var overrides, conditions []string
	for _, item := range settings {
		switch item.ReplayMode {
		case "":
			// By default, a replay keeps the setting. A pool that uses it must then be replayed with the real state
			// machine, because the simpler simulation doesn't know the setting.
			conditions = append(conditions, item.isSetExpression())
		case replayZero:
			overrides = append(overrides, "p."+item.goName+" = "+item.goLiteral(0))
		case replayMaximum:
			overrides = append(overrides, "p."+item.goName+" = "+item.goLiteral(item.maximum))
		}
	}
	return "package replay\n\n" + fsmpbImport +
		"// overrideSettings replaces the plain settings that would disturb a replay.\n" +
		"func overrideSettings(p *fsmpb.Pool) {\n" + strings.Join(overrides, "\n") + "\n}\n\n" +
		"// needsStateMachine reports whether a pool has a plain setting that only the state machine can replay.\n" +
		"func needsStateMachine(p *fsmpb.Pool) bool {\nreturn " + strings.Join(conditions, " ||\n") + "\n}\n"
}

// workloadSettings generates the table from which random test histories draw settings. A row has a setting's name, a
// function that gives a pool one of its TestValues, and a function that says whether a pool has the setting.
func workloadSettings(settings []setting) string {
	text := "package seatmix\n\n" + fsmpbImport +
		"// plainSettings are the settings that are drawn from a list of values.\nvar plainSettings = []Setting{\n"
	for _, s := range settings {
		if s.TestValues == nil {
			continue
		}
		var values []string
		for _, value := range s.TestValues {
			values = append(values, fmt.Sprint(value))
		}
		name := strings.ReplaceAll(s.name, "_", " ")
		draw := fmt.Sprintf("p.%s = Pick[%s](w.Dice, %q, %s)", s.goName, s.goType, name, strings.Join(values, ", "))
		text += fmt.Sprintf("{%q, func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {\n%s\n}, ", name, draw)
		text += "func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return " + s.isSetExpression() + " }},\n"
	}
	return text + "}\n"
}
