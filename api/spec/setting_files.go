package main

import (
	"cmp"
	"fmt"
	"go/format"
	"io/fs"
	"slices"
	"strconv"
	"strings"
)

// This file generates the code for the plain settings of pools: numbers with fixed bounds, and booleans.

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
	example := exampleFile(string(template), settings)
	outputs := map[string][]byte{
		"cmd/licet/offline/poolfile/pool.gen.yaml": []byte(generatedYAMLHeader + example),
	}
	generators := map[string]func([]setting) string{
		"fsm/seats/pool_fields.gen.go":                stateMachineTable,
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
	var text strings.Builder
	text.WriteString("package seats\n\n")
	text.WriteString("// poolFields are the plain settings of a pool, in the order in which they are checked.\n")
	text.WriteString("var poolFields = []poolField{\n")
	for _, x := range inCheckOrder(settings) {
		fmt.Fprintf(&text, "{name: %q, least: %d, most: %d, since: %d},\n",
			x.name, x.minimum, x.maximum, *x.SinceRevision)
	}
	return text.String() + "}\n"
}

// poolShowTable generates the table from which `licet pool show` prints the settings.
func poolShowTable(settings []setting) string {
	var text strings.Builder
	text.WriteString("package noun\n\n")
	text.WriteString("// settingLines are the lines of `licet pool show` for plain settings.\n")
	text.WriteString("var settingLines = []settingLine{\n")
	for _, x := range settings {
		if line := x.Show; line != nil {
			fmt.Fprintf(&text, "{field: %q, name: %q, text: %q, always: %t},\n",
				x.name, line.Name, line.Text, line.Always)
		}
	}
	return text.String() + "}\n"
}

// exampleFile puts a line for each setting into the template of the example pool file.
func exampleFile(template string, settings []setting) string {
	for _, item := range settings {
		placeholder := "{{" + item.name + "}}\n"
		if strings.Contains(template, placeholder) {
			template = strings.Replace(template, placeholder, item.exampleLine(), 1)
		} else {
			template += item.exampleLine()
		}
	}
	return template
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

// workloadSettings generates the table from which random test histories draw settings.
func workloadSettings(settings []setting) string {
	var text strings.Builder
	text.WriteString("package seatmix\n\n" + fsmpbImport)
	text.WriteString("// plainSettings are the settings that are drawn from a list of values.\n")
	text.WriteString("var plainSettings = []Setting{\n")
	for _, item := range settings {
		if item.TestValues != nil {
			text.WriteString(item.workloadRow())
		}
	}
	return text.String() + "}\n"
}

// workloadRow returns the setting's row in that table. A row has the setting's name, a function that gives a pool one
// of the values in s.TestValues at random, and a function that says whether a pool has the setting.
func (s setting) workloadRow() string {
	var values []string
	for _, value := range s.TestValues {
		values = append(values, fmt.Sprint(value))
	}
	name := strings.ReplaceAll(s.name, "_", " ")
	assignment := fmt.Sprintf("p.%s = Pick[%s](w.Dice, %q, %s)", s.goName, s.goType, name, strings.Join(values, ", "))
	drawFunc := "func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {\n" + assignment + "\n}"
	isSetFunc := "func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return " + s.isSetExpression() + " }"
	return fmt.Sprintf("{%q, %s, %s},\n", name, drawFunc, isSetFunc)
}
