package contracts

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/accountlist"
	"github.com/licet/licet/internal/names"
	"github.com/licet/licet/internal/noun"
)

// listing is what entries of a directory come to: a list of accounts.
type listing struct {
	accounts []apiv1.StagedAccount
	// faults are the entries that were left out, and why.
	faults []string
	// dns has whose name an account is, by the name as the cluster compares it.
	dns map[string]string
	// seen are the DNs that were looked at.
	seen map[string]bool
	// disabled counts the entries that are disabled or have expired.
	disabled int
	// emptied are the areas in which all entries are disabled.
	emptied []string
}

// askDirectory has a directory list accounts, and says what it left out. As with a file, disabled
// people count as not listed, and emptied are the areas that have no others (rule A3).
func askDirectory(s *command.Session) (list []apiv1.StagedAccount, emptied []string, err error) {
	d, err := directoryOf(s)
	if err != nil {
		return nil, nil, err
	}
	d.shown = s.ProgressOf("entries read", 0, plainNumber)
	all, err := d.ask(s.Ctx())
	d.shown.Done()
	if err != nil {
		return nil, nil, err
	}
	l := listing{dns: map[string]string{}, seen: map[string]bool{}}
	var elsewhere []string
	for _, f := range all {
		l.add(f, d.attribute)
		elsewhere = append(elsewhere, f.referrals...)
	}
	noteAll(s, "entries were skipped", l.faults)
	slices.Sort(elsewhere)
	noteAll(s, "other directories may have more entries; licet did not search them", slices.Compact(elsewhere))
	if l.disabled > 0 && !s.IsSet("block-missing") {
		s.Note("%s in the directory. Disabled accounts get no seat; use --block-missing N to also block those that "+
			"already have one", noun.Count(l.disabled, "disabled account"))
	}
	if len(l.accounts)+len(l.emptied) == 0 {
		return nil, nil, command.Failf(command.ExitRefused,
			"Nothing was changed. Check --base, --filter, --area and --name-attribute, and that the bind DN is "+
				"allowed to read the entries. Directories hide unreadable entries without reporting an error.",
			"the directory %s returned no users", d.host)
	}
	return l.accounts, l.emptied, nil
}

// noteAll tells a person the first of many things.
func noteAll(s *command.Session, what string, all []string) {
	if len(all) == 0 {
		return
	}
	s.Note("%d %s", len(all), what)
	for _, text := range all[:min(len(all), maxShownRows)] {
		s.Note("  %s", text)
	}
	if more := len(all) - maxShownRows; more > 0 {
		s.Note("  and %d more", more)
	}
}

// add takes an area's entries. Who is in several areas belongs to the first.
func (l *listing) add(f found, attribute string) {
	if len(f.entries) > 0 && !slices.ContainsFunc(f.entries, isEnabled) {
		l.emptied = append(l.emptied, f.area)
	}
	for _, entry := range f.entries {
		if l.seen[entry.DN] {
			continue
		}
		l.seen[entry.DN] = true
		if !isEnabled(entry) {
			l.disabled++
			continue
		}
		name, err := nameOf(entry, attribute)
		key := names.Key(name)
		if first, twice := l.dns[key]; err == nil && twice {
			err = fmt.Errorf("%[3]s has the same %[1]s: %[2]s", attribute, name, first)
		}
		if err != nil {
			l.faults = append(l.faults, fmt.Sprintf("%s: %v", entry.DN, err))
			continue
		}
		l.dns[key] = entry.DN
		l.accounts = append(l.accounts, apiv1.StagedAccount{Name: name, Area: f.area, ExternalID: permanentID(entry)})
	}
}

// nameOf is an entry's only value of an attribute, if it is a name of an account.
func nameOf(entry *ldap.Entry, attribute string) (string, error) {
	values := entry.GetEqualFoldAttributeValues(attribute)
	others := slices.DeleteFunc(slices.Clone(entry.Attributes), isFurther)
	if len(values) == 0 && len(others) == 1 {
		// This is the only other attribute that was asked for. A directory may answer under another
		// name, such as cn for commonName or 2.5.4.3.
		values = others[0].Values
	}
	switch len(values) {
	case 0:
		return "", fmt.Errorf("the entry has no %s", attribute)
	case 1:
		name := names.Person(values[0])
		return name, fsm.CheckAccountName(attribute, name)
	}
	return "", fmt.Errorf("%s has %d values, but licet needs exactly one; choose another attribute with --name-attribute", attribute, len(values))
}

// furtherAttributes are asked for besides the name: the permanent ids of RFC 4530 and of Active
// Directory, and the marks of leavers. Directories ignore those that they don't know.
var furtherAttributes = append([]string{"entryUUID", "objectGUID"}, accountlist.Marks...)

func isFurther(a *ldap.EntryAttribute) bool {
	return slices.ContainsFunc(furtherAttributes, func(name string) bool { return strings.EqualFold(name, a.Name) })
}

// isEnabled reports that an entry has no mark of a leaver. A filter for that can't be the default: it
// matches nothing in directories that don't know the attributes.
func isEnabled(entry *ldap.Entry) bool {
	return !slices.ContainsFunc(accountlist.Marks, func(mark string) bool {
		value := entry.GetEqualFoldAttributeValue(mark)
		return value != "" && accountlist.HasLeft(mark, value, time.Now())
	})
}

// permanentID is an entry's id as the directory's own exports write it; empty if it has none.
func permanentID(entry *ldap.Entry) string {
	if g := entry.GetEqualFoldRawAttributeValue("objectGUID"); len(g) == 16 {
		return accountlist.GUID([16]byte(g))
	}
	return entry.GetEqualFoldAttributeValue("entryUUID")
}
