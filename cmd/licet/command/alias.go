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

// followAlias handles a word that completes or begins an old spelling, and reports whether it did.
func (a *arranger) followAlias(word string) bool {
	typed := strings.Join(append(slices.Clone(a.typed), word), " ")
	all := programOf(a.app).Aliases
	i := slices.IndexFunc(all, func(x Alias) bool { return x.Old == typed })
	complete := i >= 0
	if !complete && commandNamed(a.commands(), word) == nil {
		i = slices.IndexFunc(all, func(x Alias) bool { return strings.HasPrefix(x.Old, typed+" ") })
	}
	if i < 0 {
		return false
	}
	a.typed = append(a.typed, word)
	a.alias = &all[i]
	a.incomplete = !complete
	a.path = strings.Fields(a.alias.New)
	a.command = Find(a.app, a.path...)
	return true
}

// incompleteAliasError is the error for a command line that has only the first words of an old spelling.
func (a *arranger) incompleteAlias() error {
	return Usagef(a.hint(), "`licet %s` is now `licet %s`", a.alias.Old, a.alias.New)
}

// applyAlias adds the flags that an old spelling stands for.
func (a *arranger) applyAlias() error {
	switch {
	case a.alias == nil:
	case a.incomplete:
		return a.incompleteAlias()
	case a.alias.Flag != "":
		a.local = append(a.local, "--"+a.alias.Flag+"=true")
	case a.alias.SecondArg != "" && len(a.words) != 2:
		return Usagef(a.hint(), "%s: it takes 2 arguments, not %d", a.alias.Old, len(a.words))
	case a.alias.SecondArg != "":
		a.local = append(a.local, "--"+a.alias.SecondArg+"="+a.words[1])
		a.words = a.words[:1]
	}
	return nil
}
