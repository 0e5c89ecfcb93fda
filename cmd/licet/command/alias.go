package command

import (
	"slices"
	"strings"
)

// Alias maps a command's name in an earlier release to its current name. The old spelling keeps working, but help and
// completion don't list it.
type Alias struct {
	// Old and New are full command names, such as "cluster backup". The alias of a group covers its subcommands.
	Old, New string
	// Flag is a boolean flag of the new command that the old spelling implies.
	Flag string
	// SecondArg is the flag of the new command that the old spelling took as its second argument.
	SecondArg string
}

// followAlias checks whether the words typed so far, including word, are an old spelling or the start of one. If so,
// it points the parser at the new command and returns true.
func (a *argParser) followAlias(word string) bool {
	typed := strings.Join(append(slices.Clone(a.typedPath), word), " ")
	aliases := programOf(a.app).Aliases
	i := slices.IndexFunc(aliases, func(alias Alias) bool { return alias.Old == typed })
	complete := i >= 0
	if !complete && commandNamed(a.nextCommands(), word) == nil {
		// The word names no current command, but may begin an old spelling, as "gossip" begins "gossip key".
		i = slices.IndexFunc(aliases, func(alias Alias) bool { return strings.HasPrefix(alias.Old, typed+" ") })
	}
	if i < 0 {
		return false
	}
	a.typedPath = append(a.typedPath, word)
	a.alias = &aliases[i]
	a.aliasIncomplete = !complete
	a.path = strings.Fields(a.alias.New)
	a.command = Find(a.app, a.path...)
	return true
}

// incompleteAliasError is the error for a command line that has only the first words of an old spelling.
func (a *argParser) incompleteAliasError() error {
	return Usagef(a.helpHint(), "`licet %s` is now `licet %s`", a.alias.Old, a.alias.New)
}

// applyAlias adds the flags that an old spelling stands for.
func (a *argParser) applyAlias() error {
	switch {
	case a.alias == nil:
	case a.aliasIncomplete:
		return a.incompleteAliasError()
	case a.alias.Flag != "":
		a.commandFlags = append(a.commandFlags, "--"+a.alias.Flag+"=true")
	case a.alias.SecondArg != "" && len(a.positional) != 2:
		return Usagef(a.helpHint(), "%s: it takes 2 arguments, not %d", a.alias.Old, len(a.positional))
	case a.alias.SecondArg != "":
		a.commandFlags = append(a.commandFlags, "--"+a.alias.SecondArg+"="+a.positional[1])
		a.positional = a.positional[:1]
	}
	return nil
}
