package noun

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A setting would lose its line if a hand-written column had the same name.
func TestEverySettingIsShown(t *testing.T) {
	for _, line := range settingLines {
		var x pool
		field := PoolDefinitionFields.Named(line.field)
		unset := PoolColumns.Details(x)
		var value any = field.Max
		if field.Kind == KindBool {
			value = true
		}
		field.Set(&x.Definition, value)
		set := PoolColumns.Details(x)
		name := slices.Index(set, any(line.column().String()))
		want := strings.ReplaceAll(line.text, "%d", fmt.Sprint(field.Max))
		if name < 0 || FormatValue(set[name+1]) != want {
			t.Errorf("%s has no line %q with %q; does another column have that name?", line.field, line.name, want)
		} else if shown := FormatValue(unset[name+1]) != ""; shown != line.always {
			t.Errorf("%s is 0, and its line has %q", line.field, unset[name+1])
		}
	}
}
