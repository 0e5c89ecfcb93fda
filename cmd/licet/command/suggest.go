package command

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// synonyms are verbs that other programs use for the same thing. They are only suggested, never run.
var synonyms = [][]string{
	{"create", "add", "new", "apply", "set"},
	{"list", "ls", "members"},
	{"show", "get", "describe", "view", "info"},
	{"update", "change", "modify", "edit", "set"},
	{"delete", "remove", "rm", "revoke"},
	{"checkin", "return", "release"},
}

// twins are groups whose names are easily confused.
var twins = map[string]string{"vendor": "vendors", "vendors": "vendor"}

// unknownCommand is the error for a word that names no command.
func (a *arranger) unknownCommand(word string) error {
	names := namesOf(a.commands())
	if meant := a.meant(word, names); meant != "" {
		return Usagef(a.hint(), "%s has no command %.40q; did you mean \"%s\"?", a.name(), word, meant)
	}
	return Usagef(a.hint(), "%s has no command %.40q; its commands are %s", a.name(), word, strings.Join(names, ", "))
}

// meant guesses the command for a synonym, a command of another group, or a typo. It may return "".
func (a *arranger) meant(word string, names []string) string {
	if twin := a.app.Command(twins[a.name()]); twin != nil && slices.Contains(namesOf(twin.Subcommands), word) {
		return "licet " + twin.Name + " " + word
	}
	for _, verbs := range synonyms {
		i := slices.IndexFunc(verbs, func(verb string) bool { return slices.Contains(names, verb) })
		if i >= 0 && slices.Contains(verbs, word) {
			return verbs[i]
		}
	}
	var below []string
	Walk(a.commands(), func(path string, c *cli.Command) {
		if c.Name == word {
			below = append(below, path)
		}
	})
	const maxSuggestions = 3
	if len(below) > 0 && len(below) <= maxSuggestions {
		return strings.Join(below, `" or "`)
	}
	return nearest(word, names)
}

// closestName returns the name that word is most likely a typo of, or "" if no name is close enough.
func nearest(word string, names []string) string {
	const maxTypos, maxWordLength = 2, 40
	best := ""
	least := maxTypos + 1
	if len(word) > maxWordLength {
		return ""
	}
	for _, name := range names {
		if d := distance(word, name); d < least && 2*d <= len(name) {
			best = name
			least = d
		}
	}
	return best
}

// editDistance returns the Levenshtein distance between two strings.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}
			above := row[j+1]
			row[j+1] = min(above+1, row[j]+1, diagonal+cost)
			diagonal = above
		}
	}
	return row[len(b)]
}
