package noun

import (
	"fmt"
	"slices"
	"strings"
)

// settingLine describes how `licet pool show` prints a simple setting of a pool, such as a number of seconds. The
// list settingLines is generated from the `show` keys in api/spec/pools.yaml.
type settingLine struct {
	// field is the setting's name in the API, and name is its label in the output.
	field, name string
	// text has %d in place of a number.
	text string
	// always shows the line even if the setting is 0.
	always bool
}

func (line settingLine) column() Column[pool] {
	return Column[pool]{Name: line.name, In: inDetails, Value: func(x pool) any {
		value := PoolDefinitionFields.Named(line.field).ValueIn(&x.Definition)
		text := strings.ReplaceAll(line.text, "%d", fmt.Sprint(value.Interface()))
		return showIf(line.always || !value.IsZero(), text)
	}}
}

// settingColumn returns the generated column for a setting.
func settingColumn(field string) Column[pool] {
	i := slices.IndexFunc(settingLines, func(line settingLine) bool { return line.field == field })
	return settingLines[i].column()
}

// withSettingColumns inserts all generated columns that a table lacks, in front of the column called nextColumn.
func withSettingColumns(table Table[pool], nextColumn string) Table[pool] {
	index := func(name string) int {
		return slices.IndexFunc(table, func(c Column[pool]) bool { return c.Name == name })
	}
	var missing Table[pool]
	for _, line := range settingLines {
		if index(line.name) < 0 {
			missing = append(missing, line.column())
		}
	}
	at := index(nextColumn)
	return slices.Concat(table[:at], missing, table[at:])
}
