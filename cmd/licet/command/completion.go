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

// shell is a shell that licet has completion for: its script, and the format in which it expects a suggestion.
type shell struct {
	script string
	format func(suggestion) string
}

var shells = map[string]shell{
	"bash": {bashCompletion, func(x suggestion) string { return x.word }},
	"fish": {fishCompletion, func(x suggestion) string { return x.word + "\t" + x.about }},
	"zsh":  {zshCompletion, func(x suggestion) string { return strings.ReplaceAll(x.word, ":", `\:`) + ":" + x.about }},
}

// suggestion is a possible next word of a command line, with its description.
type suggestion struct{ word, about string }

// Completion is `licet completion`.
func Completion() *cli.Command {
	return Verb{
		Name: "completion", Usage: "print a completion script for your shell", Args: []string{"SHELL", "[WORD...]"}, Run: complete,
		About: "SHELL is bash, zsh or fish. Run the command, and add it to the shell's startup file:\n" +
			"  bash  source <(licet completion bash)       in ~/.bashrc\n" +
			"  zsh   source <(licet completion zsh)        in ~/.zshrc, after compinit\n" +
			"  fish  licet completion fish | source        in ~/.config/fish/config.fish\n" +
			"The Debian package does this for you; bash also needs the package bash-completion.\n" +
			"The shell also completes names of pools, products, contracts and instances, if the cluster responds within a second.\n" +
			"The scripts call the command with the WORDs that you have typed.",
	}.Command()
}

// runCompletion prints a shell's script. When that script calls back with the words typed so far, it prints one
// suggestion per line. The line ":files" asks the shell to complete file names.
func complete(s *Session) error {
	sh, ok := shells[s.Args[0]]
	if !ok {
		return s.Usagef("%.40q is not one of the shells bash, zsh and fish", s.Args[0])
	}
	if len(s.Args) == 1 {
		return s.Write([]byte(sh.script))
	}
	t := typed{s, &arranger{app: s.App, seen: map[string]bool{}}}
	found, files := t.complete(s.Args[1:])
	var p Page
	if files {
		p.Line(":files")
	}
	for _, x := range found {
		p.Line("%s", sh.format(suggestion{Clean(x.word), Clean(x.about)}))
	}
	return s.Write(p.Bytes())
}

// completer suggests how to continue an unfinished command line.
type typed struct {
	s *Session
	*arranger
}

// complete returns the suggestions for the last word. wantsFile is true if that word is a file name.
func (t typed) complete(words []string) (found []suggestion, files bool) {
	last := words[len(words)-1]
	for t.rest = words[:len(words)-1]; len(t.rest) > 0; {
		if err := t.next(); err != nil && t.open == nil {
			return nil, false
		}
	}
	name, value, inOne := strings.Cut(last, "=")
	switch {
	case t.open != nil:
		found, files = t.flagValues(t.open)
	case strings.HasPrefix(last, "-") && inOne && !t.ended:
		flag, _ := t.find(strings.TrimLeft(name, "-"))
		if flag == nil {
			return nil, false
		}
		found, files = t.flagValues(flag)
		if files {
			return nil, true
		}
		return startWith(value, found, name+"="), false
	case strings.HasPrefix(last, "-") && !t.ended:
		found = t.flags()
	case len(t.commands()) > 0:
		found = about(t.commands())
	case t.argument() != "":
		found, files = t.values(t.argument())
	case !t.ended:
		found = t.flags()
	}
	return startWith(last, found, ""), files
}

// filterByPrefix returns the suggestions that start with prefix, and prepends flagPart, such as "--output=", to each.
func startWith(begun string, all []suggestion, before string) []suggestion {
	var found []suggestion
	for _, x := range all {
		if strings.HasPrefix(x.word, begun) {
			found = append(found, suggestion{before + x.word, x.about})
		}
	}
	return found
}

func about(commands []*cli.Command) []suggestion {
	var found []suggestion
	for _, c := range commands {
		found = append(found, suggestion{c.Name, c.Usage})
	}
	return found
}

// suggestFlags returns the flags that are not used yet, or can be repeated.
func (t typed) flags() []suggestion {
	flags := t.app.Flags
	if t.command != nil {
		flags = slices.Concat(t.command.Flags, flags)
	}
	var found []suggestion
	for _, f := range flags {
		if _, many := kindOf(f); many || !t.seen[f.Names()[0]] {
			_, meaning := MeaningOf(f)
			found = append(found, suggestion{"--" + f.Names()[0], meaning})
		}
	}
	return found
}

// nextPlaceholder returns the name of the command's next argument, such as POOL, or "" if it takes no more.
func (t typed) argument() string {
	names := strings.Fields(t.command.ArgsUsage)
	if n := len(names); n > 0 && len(t.words) >= n && strings.Contains(names[n-1], "...") {
		return strings.Trim(names[n-1], "[.]")
	}
	if len(t.words) >= len(names) {
		return ""
	}
	return strings.Trim(names[len(t.words)], "[.]")
}

// flagValues suggests values for a flag. Flags that share the placeholder ACTION are told apart by name.
func (t typed) flagValues(flag cli.Flag) (found []suggestion, files bool) {
	switch flag.Names()[0] {
	case "on-loss":
		return words("terminate", "warn"), false
	case "leftovers":
		return words("wait", "end", "leave"), false
	}
	of, _ := MeaningOf(flag)
	return t.values(of)
}

// suggestValues returns the values for a placeholder of the help, such as POOL or FILE.
func (t typed) values(of string) (found []suggestion, files bool) {
	switch of {
	case "FILE", "DIRECTORY", "CONTRACT.yaml", "PROGRAM":
		return nil, true
	case "SHELL":
		return words(slices.Sorted(maps.Keys(shells))...), false
	case "FORM":
		return words(outputShort, outputWide, OutputJSON, OutputYAML, outputCSV), false
	case "ROLE":
		for _, role := range t.s.Program.Roles {
			found = append(found, suggestion{role, ""})
		}
	case "COMMAND":
		topic := &arranger{app: t.app, rest: t.words}
		for len(topic.rest) > 0 {
			if topic.next() != nil {
				return nil, false
			}
		}
		return about(topic.commands()), false
	case "CONTRACT", "POOL", "PRODUCT", "INSTANCE":
		return t.names(of), false
	}
	return found, false
}

func words(list ...string) []suggestion {
	var found []suggestion
	for _, word := range list {
		found = append(found, suggestion{word, ""})
	}
	return found
}

// suggestClusterNames asks the cluster for names. It drops invalid names, which could contain shell syntax.
func (t typed) names(of string) (found []suggestion) {
	var list struct {
		Contracts []apiv1.Contract
		Instances []apiv1.Instance
		Pools     []apiv1.Pool
	}
	switch of {
	case "CONTRACT":
		t.list(&list, "contract")
	case "INSTANCE":
		t.list(&list, "instance")
	default:
		t.list(&list, "pool")
	}
	for _, x := range list.Contracts {
		found = append(found, suggestion{x.ID, x.Customer})
	}
	for _, x := range list.Instances {
		found = append(found, suggestion{x.Name, "number " + strconv.FormatUint(x.Serial, 10) + " of " + x.Contract})
	}
	for _, x := range list.Pools {
		if of == "POOL" {
			found = append(found, suggestion{x.Definition.Name, string(x.State)})
		} else if len(t.words) > 0 && t.words[0] == x.Definition.Name {
			found = words(slices.Sorted(maps.Keys(x.Definition.Products))...)
		}
	}
	return slices.DeleteFunc(found, func(x suggestion) bool { return signed.CheckName("", x.word) != nil })
}

// fetchList runs `licet GROUP list` with the global flags typed so far, and decodes its JSON output. It ignores
// errors, because a message would appear in the middle of the user's command line.
func (t typed) list(into any, what string) {
	ctx, cancel := context.WithTimeout(t.s.Ctx(), CompletionTime)
	defer cancel()
	whom := slices.DeleteFunc(slices.Clone(t.global), func(flag string) bool {
		return strings.HasPrefix(flag, "--output=") || strings.HasPrefix(flag, "--timeout=")
	})
	var out bytes.Buffer
	args := []string{"licet", what, "list", "--stale", "--output=json", "--timeout=" + CompletionTime.String()}
	streams := Streams{In: strings.NewReader(""), Out: &out, Err: io.Discard, Environ: t.s.Environ}
	t.s.Program.Run(ctx, slices.Concat(args, whom), streams)
	_ = json.Unmarshal(out.Bytes(), into) // a failure leaves the list empty
}
