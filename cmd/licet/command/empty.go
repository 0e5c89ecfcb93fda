package command

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/internal/humanize"
)

// Empty says what a command lists, so that a terminal gets a sentence in place of an empty table.
type Empty struct {
	// Items is a plural, such as "pools".
	Items string
	// Next says how the first item comes about.
	Next string
}

// notFilters are the flags that choose how a list is shown, and not what it has.
var notFilters = []string{"all", "by", "per", "names", "picture", "summary", "watch", "within", "limit", "zone"}

// describeEmpty returns the lines that stand for the command's list if that is empty. They name the filters.
func (s *Session) describeEmpty() []string {
	if s.empty.Items == "" {
		return nil
	}

	flags, _ := s.filters()
	text := humanize.JoinNonEmpty(" for ", "No "+s.empty.Items+" found", strings.Join(s.Args, " "))
	lines := []string{humanize.JoinNonEmpty(" with ", text, strings.Join(flags, " ")) + "."}
	if s.empty.Next != "" {
		lines = append(lines, "next: "+s.empty.Next)
	}
	return lines
}

// filters returns the flags that narrow the command's list, as the user would type them, and their values alone.
func (s *Session) filters() (flags, values []string) {
	for _, flag := range s.Command.Flags {
		if name := flag.Names()[0]; s.IsSet(name) && !slices.Contains(notFilters, name) && !isSharedFlag(flag) {
			value, _ := s.Value(name).(string) // a boolean flag has none
			flags = append(flags, humanize.JoinNonEmpty(" ", "--"+name, humanize.ShellQuote(value)))
			values = append(values, value)
		}
	}
	return flags, values
}

func isSharedFlag(flag cli.Flag) bool {
	f, ok := flag.(cli.CategorizableFlag)
	return ok && f.GetCategory() == SharedFlags
}
