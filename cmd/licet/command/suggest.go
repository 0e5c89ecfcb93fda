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

// similarGroups are groups whose names are easily confused.
var similarGroups = map[string]string{"vendor": "vendors", "vendors": "vendor"}

// unknownCommandError is the error for a word that names no command.
func (a *argParser) unknownCommandError(word string) error {
	names := visibleNames(a.nextCommands())
	if guess := a.guessCommand(word, names); guess != "" {
		return Usagef(a.helpHint(), "%s has no command %.40q; did you mean \"%s\"?", a.commandName(), word, guess)
	}
	return Usagef(a.helpHint(), "%s has no command %.40q; its commands are %s",
		a.commandName(), word, strings.Join(names, ", "))
}

// guessCommand guesses the command for a synonym, a command of another group, or a typo. It may return "".
func (a *argParser) guessCommand(word string, names []string) string {
	similar := a.app.Command(similarGroups[a.commandName()])
	if similar != nil && slices.Contains(visibleNames(similar.Subcommands), word) {
		return "licet " + similar.Name + " " + word
	}
	if synonym := synonymAmong(word, names); synonym != "" {
		return synonym
	}
	var nestedMatches []string
	Walk(a.nextCommands(), func(path string, c *cli.Command) {
		if c.Name == word {
			nestedMatches = append(nestedMatches, path)
		}
	})
	const maxSuggestions = 3
	if len(nestedMatches) > 0 && len(nestedMatches) <= maxSuggestions {
		return strings.Join(nestedMatches, `" or "`) // the caller adds the outer quotes
	}
	return closestName(word, names)
}

// synonymAmong returns the one of names that means the same as word, such as "delete" for "rm", or "".
func synonymAmong(word string, names []string) string {
	for _, verbs := range synonyms {
		if !slices.Contains(verbs, word) {
			continue
		}
		for _, verb := range verbs {
			if slices.Contains(names, verb) {
				return verb
			}
		}
	}
	return ""
}

// closestName returns the name that word is most likely a typo of, or "" if no name is close enough.
func closestName(word string, names []string) string {
	const maxTypos, maxWordLength = 2, 40
	best := ""
	bestDistance := maxTypos + 1
	if len(word) > maxWordLength {
		return ""
	}
	for _, name := range names {
		distance := editDistance(word, name)
		halfMatches := distance <= len(name)/2
		if distance < bestDistance && halfMatches {
			best = name
			bestDistance = distance
		}
	}
	return best
}

// editDistance returns the Levenshtein distance between two strings.
func editDistance(a, b string) int {
	// row[j] is the distance between the part of a that has been processed and b[:j].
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
			deletion := above + 1
			insertion := row[j] + 1
			substitution := diagonal + cost
			row[j+1] = min(deletion, insertion, substitution)
			diagonal = above
		}
	}
	return row[len(b)]
}
