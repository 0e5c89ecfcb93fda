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
	for path, write := range map[string]func([]setting) string{
		"fsm/seats/pool_fields.gen.go":                stateMachineTable,
		"internal/display/noun/pool_setting.gen.go":   showLines,
		"internal/report/replay/settings.gen.go":      replayFunctions,
		"internal/testsupport/seatmix/setting.gen.go": workloadSettings,
	} {
		outputs[path], err = format.Source([]byte(generatedGoHeader + write(settings)))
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
		fmt.Fprintf(&text, "{name: %q, least: %d, most: %d, since: %d},\n", x.name, x.minimum, x.maximum, *x.Since)
	}
	return text.String() + "}\n"
}

// showLines generates the table from which `licet pool show` prints the settings.
func showLines(settings []setting) string {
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
	const commentColumn = 32
	for _, item := range settings {
		line := fmt.Sprintf("%s: %v", item.name, item.Example.Value)
		if !item.Example.Enabled {
			line = "#" + line
		}
		comment := strings.ReplaceAll(item.Example.Comment, "\n", "\n"+strings.Repeat(" ", commentColumn)+"# ")
		line = fmt.Sprintf("%-*s # %s\n", commentColumn-1, line, comment)
		// If the template doesn't name the setting, before is all of it.
		before, after, _ := strings.Cut(template, "{{"+item.name+"}}\n")
		template = before + line + after
	}
	return template
}

const importMessages = "import \"github.com/licet/licet/fsm/fsmpb\"\n\n"

// isSet returns a Go expression that is true if the pool p has the setting.
func (s setting) isSet() string {
	if s.goType == "bool" {
		return "p." + s.goName
	}
	return "p." + s.goName + " != 0"
}

// literal returns a value of the setting as Go source.
func (s setting) literal(n uint64) string {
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
		switch item.Replay {
		case "":
			// By default, the pool keeps its value, which only the state machine knows how to apply.
			conditions = append(conditions, item.isSet())
		case replayZero:
			overrides = append(overrides, "p."+item.goName+" = "+item.literal(0))
		case replayMaximum:
			overrides = append(overrides, "p."+item.goName+" = "+item.literal(item.maximum))
		}
	}
	return "package replay\n\n" + importMessages +
		"// overrideSettings replaces the plain settings that would disturb a replay.\n" +
		"func overrideSettings(p *fsmpb.Pool) {\n" + strings.Join(overrides, "\n") + "\n}\n\n" +
		"// needsStateMachine reports whether a pool has a plain setting that only the state machine can replay.\n" +
		"func needsStateMachine(p *fsmpb.Pool) bool {\nreturn " + strings.Join(conditions, " ||\n") + "\n}\n"
}

// workloadSettings generates the table from which random test histories draw settings.
func workloadSettings(settings []setting) string {
	// A row has the setting's name, a function that draws a value, and a function that says whether a pool has one.
	const row = `{%[1]q, func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.%[2]s = Pick[%[3]s](w.Dice, %[1]q, %[4]s)
	}, func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return %[5]s }},
	`
	var text strings.Builder
	text.WriteString("package seatmix\n\n" + importMessages)
	text.WriteString("// plainSettings are the settings that are drawn from a list of values.\n")
	text.WriteString("var plainSettings = []Setting{\n")
	for _, item := range settings {
		if item.Draw == nil {
			continue
		}
		var values []string
		for _, value := range item.Draw {
			values = append(values, fmt.Sprint(value))
		}
		name := strings.ReplaceAll(item.name, "_", " ")
		fmt.Fprintf(&text, row, name, item.goName, item.goType, strings.Join(values, ", "), item.isSet())
	}
	return text.String() + "}\n"
}
