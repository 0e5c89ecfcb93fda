package warnings

import (
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/humanize"
)

// These warnings are for changes whose author may have edited a file long before, and doesn't see each step's result.

// AfterSettings returns the warnings about a step that has changed the settings.
func AfterSettings(before, after *fsm.View, step *fsmpb.Outcome) (list Sentences) {
	old, next := step.GetBefore().GetSettings(), step.GetAfter().GetSettings()
	if old.GetLoginDomain() != next.GetLoginDomain() {
		list = AfterDomainChange(after, before.LoginDomainOf(""))
	}
	if old.GetDepartments() != next.GetDepartments() {
		list = append(list, unknownDepartments(after)...)
	}
	return list
}

// AfterPutSettings returns the warnings about a request that has changed some settings.
func AfterPutSettings(before, after *fsm.View, command *fsmpb.PutSettings) (list Sentences) {
	if command.Settings.LoginDomain != nil {
		list = AfterDomainChange(after, before.LoginDomainOf(""))
	}
	if command.Settings.Departments != nil {
		list = append(list, unknownDepartments(after)...)
	}

	old, next := before.Settings().Currency, after.CurrencyTerms().Latest()
	list.addIf(next.Text != old && next.FromMs != 0 && command.FromMs == 0,
		"The prices keep their numbers, and earlier charges stay in %s. "+
			"If that was a mistake, set the currency again with an earlier date.", old)
	if command.Settings.Currency != nil {
		list = append(list, NewTerm("currency", command, after, before.CurrencyTerms(), after.CurrencyTerms())...)
	}
	if command.Settings.Departments != nil {
		list = append(list,
			NewTerm("list of departments", command, after, before.DepartmentTerms(), after.DepartmentTerms())...)
	}
	return list
}

// NewTerm warns if a command's value has replaced others that began after it, or keeps a date that has yet to come.
func NewTerm(what string, command *fsmpb.PutSettings, v *fsm.View, before, after base.Terms) (list Sentences) {
	next := after.Latest()
	list.addIf(command.FromMs == 0 && next.FromMs > v.Clock().WallMs,
		"This %s is already set to apply from %s, and not before. To apply it earlier, enter it with a date.",
		what, humanize.FormatTime(time.UnixMilli(next.FromMs).UTC()))
	var dates []string
	for _, x := range before {
		if x.FromMs > next.FromMs && (x.Cents != next.Cents || x.Text != next.Text) {
			dates = append(dates, humanize.FormatTime(time.UnixMilli(x.FromMs).UTC()))
		}
	}
	list.addIf(dates != nil, "This also replaces the %s from %s. If that was right, enter it again with its date.",
		what, humanize.AbbreviateList(dates))
	return list
}

// unknownDepartments warns of the names that are probably mistyped. A pattern may be meant for future groups.
func unknownDepartments(v *fsm.View) (list Sentences) {
	unknown := slices.DeleteFunc(base.DepartmentNames(v.Settings().Departments), func(name string) bool {
		return strings.HasSuffix(name, "*") || v.FindGroup("", name) != nil
	})
	list.addIf(len(unknown) > 0, "These departments match no stored group: %s. "+
		"Check their spelling, unless clients or an identity provider send these groups.",
		humanize.AbbreviateList(unknown))
	return list
}

// AboutSync warns if a definition lists the members of a group that a directory sync has maintained, or creates a group
// that waits for one.
func AboutSync(before, after *fsm.View, name string) (list Sentences) {
	old, next := before.FindGroup("", name), after.FindGroup("", name)
	list.addIf(old != nil && next != nil && old.Synced && !next.Synced,
		"A directory sync has maintained group %s. If it still runs, write `synced: true` instead of the members.", name)
	list.addIf(old == nil && next != nil && next.Synced, "Group %s has no members until you sync it.", name)
	return list
}

// ExcludedHolders warns of the users who keep their seats in a changed pool, but could not get them again.
func ExcludedHolders(x *fsmpb.PoolChanged) (list Sentences) {
	list.addIf(x.UsersTotal > 0, "In pool %s, %s could not check out again what they hold now: %s.",
		x.Pool.Pool.Name, humanize.Plural(x.UsersTotal, "user"), humanize.AbbreviateList(x.Users))
	return list
}

// DormantBlocked warns if a new rule for dormant users has blocked some at once (rule A9).
func DormantBlocked(result *fsmpb.DormantAccounts) (list Sentences) {
	list.addIf(len(result.Names) > 0, "The rule for dormant users blocks %s.", humanize.AbbreviateList(result.Names))
	return list
}

// ExtendedToken warns of a token whose definition has expired, but which was given a later expiry by hand.
func ExtendedToken(name string, id uint64) (list Sentences) {
	list.addIf(true, "Token %s still works, because it has a later expiry than the files say. "+
		"To end it, run `licet token revoke %d`.", name, id)
	return list
}

// Overridden returns the warning about a change by hand of an object that was set from files (rule G4).
func Overridden(kind string) string {
	return "The " + kind + " came from configuration files, so the next apply can undo this change " +
		"unless you also make it there."
}
