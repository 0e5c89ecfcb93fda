package main

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// steering is JSON text with characters that steer a terminal. JSON allows all but ESC unescaped.
const steering = "\u009b2J\x7f\u202e" + `\u001b[2J`

// Whatever texts a node sends, no command prints a control character, in any form of output.
func TestNoCommandPrintsControlCharacters(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it runs every command")
	}
	t.Parallel()
	texts := regexp.MustCompile(`":"[^"]*`)
	isTime := regexp.MustCompile(`^":"\d{4}-\d\d-\d\dT`)
	check := func(args []string, status int, answer string) commandtest.Result {
		t.Helper()
		// A few commands find the answer malformed, and ask again until their time is up.
		got := run(
			t,
			append(commandtest.EnvironFor(commandtest.NewFake(t, status, answer).Server), "LICET_TIMEOUT=1s"),
			args...)
		if strings.ContainsAny(got.Out+got.Err, "\u009b\x7f\u202e\x1b") {
			t.Errorf("licet %s printed control characters: %q", args, got.Out+got.Err)
		}
		return got
	}
	shown := 0
	for _, g := range slices.Concat(goldens, accountGoldens) {
		answer := texts.ReplaceAllStringFunc(g.answer, func(text string) string {
			if isTime.MatchString(text) {
				return text
			}
			return text + steering
		})
		for _, form := range []string{"table", "json", "csv"} {
			if got := check(append(strings.Fields(g.args), "-o", form), 200, answer); strings.Contains(got.Out, "2J") {
				shown++
			}
		}
	}
	if shown < 50 {
		t.Errorf("only %d outputs had the text", shown)
	}
	for _, form := range []string{"table", "json"} {
		check([]string{"pool", "list", "-o", form}, 409, `{"code":"pool_changed","detail":"`+steering+`"}`)
	}
	var person struct{ Name string }
	got := check([]string{"person", "show", "ann"}, 200, `{"name":"`+steering+`"}`)
	if err := json.Unmarshal([]byte(got.Out), &person); err != nil || person.Name != "\u009b2J\x7f\u202e\x1b[2J" {
		t.Errorf("the JSON has changed its meaning: %+v, %v", got, err)
	}
}
