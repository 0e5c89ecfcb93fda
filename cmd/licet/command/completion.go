package command

import (
	"bytes"
	"context"
	_ "embed" // the scripts
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// CompletionTime bounds how long completion asks the cluster for names, because somebody waits at the keyboard.
const CompletionTime = time.Second

var (
	//go:embed completion.bash
	bashCompletion string
	//go:embed completion.zsh
	zshCompletion string
	//go:embed completion.fish
	fishCompletion string
)

type shell struct {
	script string
	format func(suggestion) string
}

var shells = map[string]shell{
	"bash": {bashCompletion, func(x suggestion) string { return x.word }},
	"fish": {fishCompletion, func(x suggestion) string { return x.word + "\t" + x.description }},
	"zsh": {
		zshCompletion,
		func(x suggestion) string { return strings.ReplaceAll(x.word, ":", `\:`) + ":" + x.description },
	},
}

type suggestion struct{ word, description string }

// Completion is `licet completion`.
func Completion() *cli.Command {
	return Verb{
		Name:  "completion",
		Usage: "print a completion script for your shell",
		Args:  []string{"SHELL", "[WORD...]"},
		Run:   runCompletion,
		About: "SHELL is bash, zsh or fish. Run the command, and add it to the shell's startup file:\n" +
			"  bash  source <(licet completion bash)       in ~/.bashrc\n" +
			"  zsh   source <(licet completion zsh)        in ~/.zshrc, after compinit\n" +
			"  fish  licet completion fish | source        in ~/.config/fish/config.fish\n" +
			"The Linux package does this for you; bash also needs the package bash-completion.\n" +
			"The shell also completes names of pools, products, contracts and instances, if the cluster responds within a second.\n" +
			"The scripts call the command with the WORDs that you have typed.",
	}.Command()
}

// runCompletion prints a shell's script. When that script calls back with the words typed so far, it prints one
// suggestion per line. The line ":files" asks the shell to complete file names.
func runCompletion(s *Session) error {
	sh, ok := shells[s.Args[0]]
	if !ok {
		return s.Usagef("%.40q is not one of the shells bash, zsh and fish", s.Args[0])
	}
	if len(s.Args) == 1 {
		return s.Write([]byte(sh.script))
	}
	c := completer{s, &argParser{app: s.App, seenFlags: map[string]bool{}}}
	found, wantsFile := c.complete(s.Args[1:])
	var p Page
	if wantsFile {
		p.Line(":files")
	}
	for _, x := range found {
		p.Line("%s", sh.format(suggestion{Sanitise(x.word), Sanitise(x.description)}))
	}
	return s.Write(p.Bytes())
}

// completer suggests how to continue an unfinished command line. Its argParser reads the finished words, and then has
// the command, the flags and the positional arguments so far.
type completer struct {
	session *Session
	*argParser
}

// complete returns the suggestions for the last word. wantsFile is true if that word is a file name.
func (c completer) complete(words []string) (found []suggestion, wantsFile bool) {
	last := words[len(words)-1]
	c.line = words[:len(words)-1]
	c.remaining = c.line
	for len(c.remaining) > 0 {
		// A flag that lacks its value is no error here, because the last word is that value.
		if err := c.parseNext(); err != nil && c.flagWithoutValue == nil {
			return nil, false
		}
	}
	isFlag := strings.HasPrefix(last, "-") && !c.afterDashes // no word after "--" is a flag
	switch {
	case c.flagWithoutValue != nil:
		found, wantsFile = c.suggestFlagValues(c.flagWithoutValue)
	case isFlag && strings.Contains(last, "="):
		return c.completeFlagWithValue(last)
	case isFlag:
		found = c.suggestFlags()
	case len(c.nextCommands()) > 0:
		found = suggestCommands(c.nextCommands())
	case c.nextPlaceholder() != "":
		found, wantsFile = c.suggestValues(c.nextPlaceholder())
	case !c.afterDashes: // the command has all its arguments, so only flags can follow
		found = c.suggestFlags()
	}
	return filterByPrefix(last, found), wantsFile
}

// completeFlagWithValue completes a word such as "--output=j" to "--output=json".
func (c completer) completeFlagWithValue(word string) (found []suggestion, wantsFile bool) {
	name, typedValue, _ := strings.Cut(word, "=")
	flag, _ := c.findFlag(strings.TrimLeft(name, "-"))
	if flag == nil {
		return nil, false
	}
	values, wantsFile := c.suggestFlagValues(flag)
	if wantsFile {
		return nil, true
	}
	found = filterByPrefix(typedValue, values)
	for i := range found {
		found[i].word = name + "=" + found[i].word
	}
	return found, false
}

func filterByPrefix(prefix string, all []suggestion) []suggestion {
	return slices.DeleteFunc(all, func(x suggestion) bool { return !strings.HasPrefix(x.word, prefix) })
}

func suggestCommands(commands []*cli.Command) (found []suggestion) {
	for _, c := range commands {
		found = append(found, suggestion{c.Name, c.Usage})
	}
	return found
}

// suggestFlags returns the flags that are not used yet, or can be repeated.
func (c completer) suggestFlags() (found []suggestion) {
	for _, f := range c.allFlags() {
		if _, repeatable := flagArity(f); repeatable || !c.seenFlags[f.Names()[0]] {
			_, meaning := DescribeFlag(f)
			found = append(found, suggestion{"--" + f.Names()[0], meaning})
		}
	}
	return found
}

// nextPlaceholder returns the name of the command's next argument, such as POOL, or "" if it takes no more.
func (c completer) nextPlaceholder() string {
	names := strings.Fields(c.command.ArgsUsage)
	const markers = "[.]" // as in [WORD...]
	if next := len(c.positional); next < len(names) {
		return strings.Trim(names[next], markers)
	}
	// All arguments are present, but the last one may be repeatable.
	if last := len(names) - 1; last >= 0 && strings.Contains(names[last], "...") {
		return strings.Trim(names[last], markers)
	}
	return ""
}

// suggestFlagValues suggests values for a flag. They normally follow from the placeholder in its help, such as POOL.
// --on-loss and --leftovers both have the placeholder ACTION, but take different values.
func (c completer) suggestFlagValues(flag cli.Flag) (found []suggestion, wantsFile bool) {
	switch flag.Names()[0] {
	case "on-loss":
		return suggestWords("terminate", "warn"), false
	case "leftovers":
		return suggestWords("wait", "end", "leave"), false
	}
	placeholder, _ := DescribeFlag(flag)
	return c.suggestValues(placeholder)
}

// suggestValues returns the values for a placeholder of the help, such as POOL or FILE.
func (c completer) suggestValues(placeholder string) (found []suggestion, wantsFile bool) {
	switch placeholder {
	case "FILE", "LEASE|FILE", "DIRECTORY", "CONTRACT.yaml", "PROGRAM":
		return nil, true
	case "SHELL":
		return suggestWords(slices.Sorted(maps.Keys(shells))...), false
	case "FORM": // the format of --output
		return suggestWords(outputShort, outputWide, OutputJSON, OutputYAML, outputCSV), false
	case "ROLE":
		return suggestWords(c.session.Program.Roles...), false
	case "COMMAND":
		// The arguments name a command themselves, as in `licet help pool create`.
		topic := &argParser{app: c.app, remaining: c.positional}
		for len(topic.remaining) > 0 {
			if topic.parseNext() != nil {
				return nil, false
			}
		}
		return suggestCommands(topic.nextCommands()), false
	case "CONTRACT", "POOL", "PRODUCT", "INSTANCE":
		return c.suggestClusterNames(placeholder), false
	}
	return nil, false
}

func suggestWords(list ...string) (found []suggestion) {
	for _, word := range list {
		found = append(found, suggestion{word, ""})
	}
	return found
}

// suggestClusterNames asks the cluster for names. It drops invalid names, which could contain shell syntax.
func (c completer) suggestClusterNames(placeholder string) (found []suggestion) {
	var list struct { // only one of the fields is filled in
		Contracts []apiv1.Contract
		Instances []apiv1.Instance
		Pools     []apiv1.Pool
	}
	if placeholder == "PRODUCT" {
		c.fetchList(&list, "pool")
	} else {
		c.fetchList(&list, strings.ToLower(placeholder))
	}
	for _, x := range list.Contracts {
		found = append(found, suggestion{x.ID, x.Customer})
	}
	for _, x := range list.Instances {
		found = append(found, suggestion{x.Name, "number " + strconv.FormatUint(x.Serial, 10) + " of " + x.Contract})
	}
	for _, x := range list.Pools {
		if placeholder == "POOL" {
			found = append(found, suggestion{x.Definition.Name, string(x.State)})
		} else if len(c.positional) > 0 && c.positional[0] == x.Definition.Name {
			// The placeholder is PRODUCT, and the command's first argument names this pool.
			found = suggestWords(slices.Sorted(maps.Keys(x.Definition.Products))...)
		}
	}
	return slices.DeleteFunc(found, func(x suggestion) bool { return signed.CheckName("", x.word) != nil })
}

// fetchList runs `licet GROUP list` with the global flags typed so far, and decodes its JSON output. It ignores
// errors, because a message would appear in the middle of the user's command line.
func (c completer) fetchList(into any, group string) {
	ctx, cancel := context.WithTimeout(c.session.Ctx(), CompletionTime)
	defer cancel()
	connectionFlags := slices.DeleteFunc(slices.Clone(c.globalFlags), func(flag string) bool {
		return strings.HasPrefix(flag, "--output=") || strings.HasPrefix(flag, "--timeout=")
	})
	var out bytes.Buffer
	args := []string{"licet", group, "list", "--stale", "--output=json", "--timeout=" + CompletionTime.String()}
	streams := Streams{In: strings.NewReader(""), Out: &out, Err: io.Discard, Environ: c.session.Environ}
	c.session.Program.Run(ctx, slices.Concat(args, connectionFlags), streams)
	_ = json.Unmarshal(out.Bytes(), into) // a failure leaves the list empty
}
