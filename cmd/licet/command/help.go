package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command/layout"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/text"
)

const environmentHelp = `Environment variables (they override the saved login, and flags override both):
  LICET_CONNECTION   a connection file with addresses, CA and token; the other variables override it
  LICET_ENDPOINTS    comma-separated addresses of nodes
  LICET_TOKEN        your token
  LICET_TOKEN_FILE   a file with your token
  LICET_LICENSE_KEY  the short license key of a buyer, instead of a token
  LICET_CA           a file with the certificate authorities of https endpoints
  LICET_CLIENT_CERT  a file with your client certificate
  LICET_CLIENT_KEY   a file with the private key of that certificate
  LICET_TIMEOUT      the maximum duration of a request, including retries
  LICET_OUTPUT       short, wide, json, or csv for lists
  LICET_HANDLE       the secret handle of a lease or ticket
  LICET_KEY_PASSWORD the password of a vendor's private key
  LICET_FORCE_TTY    a number of columns, to print into a pipe as on a terminal
  LICET_SUPERVISED   1 in a service: exit with 78 instead of 2 for invalid usage, and write no core file
  NO_COLOR           any value turns colours off
licet run sets these variables for the program that it starts:
  LICET_VALUE_NAME   each custom value that the contract has for the product
  LICET_SEAT         in a resource pool: the numbers of the granted resources
  LICET_SEAT_NAME    the names of the granted resources
  LICET_SEAT_VALUE_NAME  each value of the granted resources, with one line for each resource
  LICET_OF_PRODUCT_POOL  the pool of each product of the job. The variables above also exist with this prefix
  LICET_HELD         the seats that the job already holds, so that a nested licet run does not wait for them
`

// SharedFlags is the help topic of the flags that many commands have. A flag's topic is its Category.
const SharedFlags = "flags"

func helpCommand(app *cli.App) *cli.Command {
	c := Verb{
		Name: "help", Usage: "show help on a command or a topic", Args: []string{"[COMMAND...]"},
		Run: func(s *Session) error { return writeRequestedHelp(s, app) },
	}.Command()
	// List the help command in the last section of the main help.
	if n := len(app.Commands); n > 0 {
		c.Category = app.Commands[n-1].Category
	}
	return c
}

func writeRequestedHelp(s *Session, app *cli.App) error {
	var p Page
	topic := strings.Join(s.Args, " ")
	switch flags := flagsByTopic(app)[topic]; {
	case topic == "":
		printMainHelp(&p, app)
	case topic == "exit-codes":
		fmt.Fprint(&p, ExitCodesHelp)
	case topic == "environment":
		fmt.Fprint(&p, environmentHelp)
	case flags != nil:
		printTopicHelp(&p, app, topic, flags)
	default:
		if err := printCommandHelp(&p, app, s.Args); err != nil {
			return err
		}
	}

	text := s.Program.adaptText(app, p.String())
	if s.AtTerminal() {
		text = layout.Reflow(text, s.outScreen.width())
	}
	return s.Write([]byte(text))
}

func printMainHelp(p *Page, app *cli.App) {
	p.Line("licet - %s\n\nUsage: licet COMMAND [ARGUMENTS] [FLAGS]\n", app.Usage)
	width := 0
	for _, name := range commandNames(app.Commands) {
		width = max(width, len(name))
	}
	for i, c := range app.Commands {
		if i == 0 || c.Category != app.Commands[i-1].Category {
			p.Line("%s:", cmp.Or(c.Category, "Commands"))
		}
		p.Line("  %-*s  %s", width, c.Name, c.Usage)
	}
	p.Line("\n`licet help COMMAND` explains a command, with examples. Other topics: flags, environment, exit-codes.")
}

// flagsByTopic groups the flags of all commands by their help topic, without duplicates.
func flagsByTopic(app *cli.App) map[string][]cli.Flag {
	topics := map[string][]cli.Flag{SharedFlags: {}}
	Walk(app.Commands, func(_ string, c *cli.Command) {
		for _, f := range c.Flags {
			topic := TopicOf(f)
			if topic != "" && flagNamed(topics[topic], f.Names()[0]) == nil {
				topics[topic] = append(topics[topic], f)
			}
		}
	})
	return topics
}

// TopicOf is the help topic that explains a flag, or "" if the help of its command does.
func TopicOf(f cli.Flag) string {
	if c, ok := f.(cli.CategorizableFlag); ok {
		return c.GetCategory()
	}
	return ""
}

func printTopicHelp(p *Page, app *cli.App, topic string, flags []cli.Flag) {
	if topic == SharedFlags {
		p.Line("Flags can come before or after arguments. A duration takes a unit, such as 90s, 30m, 4h or 7d.")
		p.Line("A time can be a date, a month (2026-12), today, yesterday, last-week, last-month or a duration.")
		p.Line("\nFlags of all commands:")
		listFlags(p, app.Flags)
		if len(flags) > 0 {
			p.Line("\nFlags of the commands that read or change the cluster's data:")
			listFlags(p, flags)
		}
		return
	}
	var users []string
	Walk(app.Commands, func(path string, c *cli.Command) {
		if slices.ContainsFunc(c.Flags, func(f cli.Flag) bool { return TopicOf(f) == topic }) {
			users = append(users, "`licet "+path+"`")
		}
	})
	p.Line("Less common flags of %s:", strings.Join(users, ", "))
	listFlags(p, flags)
}

func printCommandHelp(p *Page, app *cli.App, words []string) error {
	parser, err := parseCommandPath(app, words)
	if err != nil {
		return err
	}
	c := parser.command
	name := "licet " + parser.commandName()
	p.Line("%s - %s\n", name, c.Usage)
	if len(c.Subcommands) > 0 {
		p.Line("Usage: %s COMMAND [ARGUMENTS] [FLAGS]\n\nCommands:", name)
		w := p.newColumnWriter()
		for _, c := range c.Subcommands {
			fmt.Fprintf(w, "  %s\t%s\n", c.Name, c.Usage)
		}
		_ = w.Flush()
		if c.Description != "" {
			p.Line("\n%s", c.Description)
		}
		listExamples(p, app, parser.commandName())
		return nil
	}
	usage := c.ArgsUsage + " [FLAGS]"
	if before, runsProgram := strings.CutSuffix(c.ArgsUsage, programArgs); runsProgram {
		usage = before + "[FLAGS] -- PROGRAM [ARGUMENTS]"
	}
	p.Line("Usage: %s", strings.Join(strings.Fields(name+" "+usage), " "))
	if c.Description != "" {
		p.Line("\n%s", strings.TrimSpace(c.Description))
	}
	listExamples(p, app, parser.commandName())
	if PrintsList(parser.commandName(), c) {
		p.Line("\nFor a spreadsheet, add -o FILE.xlsx or -o csv.")
	}
	listOwnFlags(p, c.Flags)
	return nil
}

// listOwnFlags lists a command's flags that have no help topic, and names the topics that explain the others.
func listOwnFlags(p *Page, flags []cli.Flag) {
	var own []cli.Flag
	var topics []string
	for _, f := range flags {
		switch topic := TopicOf(f); topic {
		case "":
			own = append(own, f)
		case SharedFlags: // it is always named, at the end
		default:
			topics = append(topics, "`licet help "+topic+"`")
		}
	}
	if len(own) > 0 {
		p.Line("\nFlags:")
		listFlags(p, own)
	}
	topics = append(slices.Compact(topics), "`licet help "+SharedFlags+"`")
	p.Line("\nMore flags: %s.", strings.Join(topics, " and "))
}

func listFlags(p *Page, flags []cli.Flag) {
	w := p.newColumnWriter()
	for _, f := range flags {
		var names []string
		for _, name := range f.Names() {
			dashes := "--"
			if len(name) == 1 {
				dashes = "-"
			}
			names = append(names, dashes+name)
		}
		placeholder, usage := DescribeFlag(f)
		fmt.Fprintf(w, "  %s\t%s\n", humanize.JoinNonEmpty(" ", strings.Join(names, ", "), placeholder), usage)
	}
	_ = w.Flush()
}

// DescribeFlag returns a flag's placeholder, such as FILE, and its help text. The placeholder is the word in backquotes
// in the flag's usage. It is empty if the flag takes no value.
func DescribeFlag(f cli.Flag) (placeholder, usage string) {
	if d, ok := f.(cli.DocGenerationFlag); ok {
		usage = d.GetUsage()
		if d.TakesValue() {
			placeholder = "VALUE"
		}
	}
	if before, rest, ok := strings.Cut(usage, "`"); ok {
		name, after, _ := strings.Cut(rest, "`")
		return name, before + name + after
	}
	return placeholder, usage
}

// Example is a command line for the help.
type Example struct {
	// Comment begins with # and describes Line, the whole command line.
	Comment, Line string
	// Call is the part of Line after the program's name.
	Call string
}

// ParsedExamples reads the program's examples.
func (p Program) ParsedExamples() (all []Example) {
	comment := ""
	for line := range strings.Lines(p.Examples) {
		line = strings.TrimSpace(line)
		_, call, isCall := strings.Cut(line, cmp.Or(p.Name, "licet")+" ")
		switch {
		case strings.HasPrefix(line, "#"):
			comment = line
		case isCall:
			all = append(all, Example{Comment: comment, Line: line, Call: call})
			comment = ""
		}
	}
	return all
}

// listExamples prints the examples of a command. For a group, it prints the first example of the first few
// subcommands, and of any other if it has a comment, which names an everyday task.
func listExamples(p *Page, app *cli.App, name string) {
	const maxPerGroup = 3
	examples := programOf(app).ParsedExamples()
	examplesOf := func(verb string) []Example {
		return slices.DeleteFunc(slices.Clone(examples), func(example Example) bool {
			return !strings.HasPrefix(example.Call+" ", verb+" ")
		})
	}
	shown := examplesOf(name)
	if subcommands := Find(app, strings.Fields(name)...).Subcommands; len(subcommands) > 0 {
		shown = nil
		for i, c := range subcommands {
			matches := examplesOf(name + " " + c.Name)
			if len(matches) > 0 && (i < maxPerGroup || matches[0].Comment != "") {
				shown = append(shown, matches[0])
			}
		}
		// An example without a comment would seem to belong to the comment above it.
		slices.SortStableFunc(shown, func(a, b Example) int { return min(len(a.Comment), 1) - min(len(b.Comment), 1) })
	}
	if len(shown) > 0 {
		p.Line("\nExamples:")
	}
	for _, example := range shown {
		if example.Comment != "" {
			p.Line("  %s", example.Comment)
		}
		p.Line("  %s", example.Line)
	}
}

// synonyms are words that other programs use for the same thing. They are only suggested, never run.
var synonyms = [][]string{
	{"create", "add", "new", "apply", "set"},
	{"list", "ls", "members"},
	{"show", "get", "describe", "view", "info"},
	{"update", "change", "modify", "edit", "set", "reserve", "allocate"},
	{"move-seats", "update", "move"},
	{"delete", "remove", "rm", "revoke"},
	{"checkin", "return", "release"},
	{"revoke", "end", "kill"},
	{"lease", "session", "sessions"},
	{"account", "user", "users"},
	{"usage", "peak", "peaks"},
}

// similarGroups are groups whose names are easily confused.
var similarGroups = map[string]string{"vendor": "contract vendor", "contract vendor": "vendor"}

func (a *argParser) unknownCommandError(word string) error {
	names := commandNames(a.nextCommands())
	if guess := a.guessCommand(word, names); guess != "" {
		return Usagef(a.helpHint(), "%s command %.40q; did you mean \"%s\"?", a.lacks(), word, guess)
	}
	return Usagef(a.helpHint(), "%s command %.40q; the commands are %s",
		a.lacks(), word, strings.Join(names, ", "))
}

// guessCommand guesses the command for a synonym, a command of another group, or a typo. It may return "".
func (a *argParser) guessCommand(word string, names []string) string {
	similar, hasSimilar := similarGroups[a.commandName()]
	if hasSimilar && Find(a.app, append(strings.Fields(similar), word)...) != nil {
		return "licet " + similar + " " + word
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
		for _, verb := range verbs {
			if slices.Contains(verbs, word) && slices.Contains(names, verb) {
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
		distance := text.Typos(strings.ToLower(word), strings.ToLower(name))
		if distance < bestDistance && distance <= len(name)/2 {
			best = name
			bestDistance = distance
		}
	}
	return best
}
