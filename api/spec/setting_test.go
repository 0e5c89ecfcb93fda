package main

import (
	"strings"
	"testing"
	"testing/fstest"
)

// sampleSetting declares a field that the message Pool has, as if it were new.
const sampleSetting = `
schemas:
  PoolDefinition:
    noun: true
    properties:
      idle_after:
        type: integer
        format: uint32
        minimum: 0
        maximum: 900
        unit: minutes
        words: rest time
        setting:
          since: 5
          show: {name: rest, text: for %d minutes}
          example: {value: 5m, comment: how long a seat rests}
          draw: [0, 7]
`

func generateSetting(pools string) (map[string][]byte, error) {
	return generate(fstest.MapFS{
		"document.yaml": {Data: []byte("openapi: 3.0.3")},
		"pools.yaml":    {Data: []byte(pools)},
		exampleTemplate: {Data: []byte("name: design\n")},
	})
}

func TestOneRowDeclaresASetting(t *testing.T) {
	files, err := generateSetting(sampleSetting)
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, text := range files {
		all.Write(text)
	}
	for _, want := range []string{
		`{name: "idle_after", least: 0, most: 900, since: 5}`,
		`{Name: "idle_after", Kind: KindNumber, Min: 0, Max: 900}`,
		`"idle_after": "rest time"`,
		`"idle_after": {units: timeUnits, each: 60}`,
		`{field: "idle_after", name: "rest", plain: "", text: "for %d minutes", always: false}`,
		"name: design\n#idle_after: 5m                 # how long a seat rests\n",
		`return p.IdleAfter != 0` + "\n",
		`p.IdleAfter = Pick[uint32](w.Dice, "idle after", 0, 7)`,
	} {
		if !strings.Contains(all.String(), want) {
			t.Errorf("no generated file has %s", want)
		}
	}
}

func TestMistakesInASettingAreNamed(t *testing.T) {
	for _, c := range []struct{ old, replacement, want string }{
		{"idle_after", "rest", "pool.proto needs the field `uint32 rest`"},
		{"uint32", "uint64", "pool.proto needs the field `uint64 idle_after`"},
		{"uint32", "int32", "a plain setting is a boolean, or"},
		{"minutes\n", "weeks\n", "the unit must be"},
		{"words: rest time", "", "it needs the key `words`"},
		{"setting:", "settings:", "it needs the key `setting`"},
		{"draw: [0, 7]", "", "it needs the key `draw`"},
		{"since: 5", "since: 999", "`since` must be a revision"},
		{"%d ", "", "needs %d for a number"},
		{"name: rest, ", "", "`show` needs a name"},
		{"value: 5m, ", "", "`example` needs a value"},
		{"comment:", "remark:", `unknown field "remark"`},
		{"[0, 7]", "[0, 901]", "`draw` has 901"},
		{"[0, 7]", "[true]", "`draw` has true"},
		{"[0, 7]", "[0]", "turns the setting on"},
		{"[0, 7]", "[0, 7]\n          replay: never", "`replay` must be"},
	} {
		_, err := generateSetting(strings.Replace(sampleSetting, c.old, c.replacement, 1))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q for %q: got %v, want %s", c.replacement, c.old, err, c.want)
		}
	}
}
