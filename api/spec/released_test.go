package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/rules"
)

// releasedLine is what a file in testdata/released says about a setting.
func releasedLine(x setting) string {
	return fmt.Sprintf("%s: %d to %d, since %d", x.name, x.minimum, x.maximum, *x.SinceRevision)
}

// releasedText is the file that a release with these settings gets.
func releasedText(settings []setting) string {
	lines := []string{fmt.Sprint("rules ", rules.Newest)}
	for _, x := range inCheckOrder(settings) {
		lines = append(lines, releasedLine(x))
	}
	return strings.Join(lines, "\n") + "\n"
}

// incompatibilities lists the ways in which the settings would give a release's log another meaning.
func incompatibilities(settings []setting, file string) (found []string) {
	released := strings.Split(strings.TrimSpace(file), "\n")
	var rules uint32
	if _, err := fmt.Sscanf(released[0], "rules %d", &rules); err != nil {
		return []string{"the first line has no revision of the rules"}
	}
	released = released[1:]
	var kept []string
	for _, x := range inCheckOrder(settings) {
		isReleased := slices.ContainsFunc(released, func(line string) bool { return strings.HasPrefix(line, x.name+":") })
		switch {
		case isReleased:
			kept = append(kept, releasedLine(x))
		case *x.SinceRevision <= rules:
			found = append(found, fmt.Sprintf("%s is new, so its `since` must be above %d", x.name, rules))
		case x.minimum != 0:
			found = append(found, x.name+" is new, so its minimum must be 0, which is its value in existing pools")
		}
	}
	for _, line := range released {
		if !slices.Contains(kept, line) {
			found = append(found, fmt.Sprintf("%q was released, and must not change", line))
		}
	}
	if found == nil && !slices.Equal(kept, released) {
		found = append(found, "the released settings must be checked in the same order")
	}
	return found
}

func mustLoadSettings(t *testing.T) []setting {
	t.Helper()
	settings, err := mustLoad(t).poolSettings()
	if err != nil {
		t.Fatal(err)
	}
	return settings
}

// D1: the log of a release keeps its meaning. `make formats` fails if one of the files changes.
func TestReleasedPoolSettings(t *testing.T) {
	settings := mustLoadSettings(t)
	promised, err := os.ReadFile("../../.ci/promised")
	if err != nil {
		t.Fatal(err)
	}
	releases := strings.Fields(string(promised))
	latest := fmt.Sprintf("testdata/released/%.7s/pool-settings.txt", releases[len(releases)-1])
	if _, err := os.Stat(latest); err != nil {
		t.Errorf("the latest release needs the file api/spec/%s, with this text:\n%s", latest, releasedText(settings))
	}
	paths, err := filepath.Glob("testdata/released/*/pool-settings.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		file, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, problem := range incompatibilities(settings, string(file)) {
			t.Errorf("incompatible with %s: %s, want released settings unchanged", path, problem)
		}
	}
}

func TestIncompatibleSettingsAreFound(t *testing.T) {
	const file = "rules 5\na: 1 to 9, since 0\nb: 0 to 1, since 4\n"
	row := func(name string, least, most uint64, since uint32) setting {
		return setting{name: name, minimum: least, maximum: most, SinceRevision: &since}
	}
	a, b := row("a", 1, 9, 0), row("b", 0, 1, 4)
	for name, c := range map[string]struct {
		settings []setting
		want     string
	}{
		"a new setting":     {[]setting{a, row("c", 0, 9, 6), b}, ""},
		"a lower minimum":   {[]setting{row("a", 0, 9, 0), b}, "was released"},
		"a higher maximum":  {[]setting{row("a", 1, 10, 0), b}, "was released"},
		"another revision":  {[]setting{a, row("b", 0, 1, 6)}, "was released"},
		"a removed setting": {[]setting{a}, "was released"},
		"another order":     {[]setting{b, a}, "same order"},
		"an old revision":   {[]setting{a, b, row("c", 0, 9, 5)}, "must be above 5"},
		"a required value":  {[]setting{a, b, row("c", 1, 9, 6)}, "minimum must be 0"},
	} {
		got := strings.Join(incompatibilities(c.settings, file), "; ")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
