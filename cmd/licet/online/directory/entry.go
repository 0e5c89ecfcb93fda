package directory

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// Person is the entry of somebody who can have a login.
type Person struct {
	// DN is the entry's distinguished name, and Name is the user name. ID is the permanent id, which survives a
	// rename. It is empty if the directory has none.
	DN, Name, ID string
	// Enabled is false if the entry is disabled or has expired.
	Enabled bool
	// NameErr says why the entry has no usable name. It is nil if it has one.
	NameErr error
}

// peopleOf converts LDAP entries to people, and records the entries that it skips.
func (d *Directory) peopleOf(entries []*ldap.Entry) (people []Person) {
	for _, entry := range entries {
		if slices.ContainsFunc(entry.GetEqualFoldAttributeValues("objectClass"), isNonPersonClass) {
			d.skippedEntries[entry.DN] = true
			continue
		}
		p := Person{DN: entry.DN, ID: permanentID(entry), Enabled: isEnabled(entry)}
		p.Name, p.NameErr = nameOf(entry, d.attribute)
		people = append(people, p)
	}
	return people
}

// isNonPersonClass reports whether entries of a class are not people who log in. In Active Directory,
// contacts and computers have the class person too, and groups can have an e-mail address.
func isNonPersonClass(class string) bool {
	return slices.Contains([]string{"contact", "computer", "group"}, strings.ToLower(class))
}

// nameOf returns the value of an entry's name attribute. It fails unless there is exactly one value, which is a valid
// user name.
func nameOf(entry *ldap.Entry, attribute string) (string, error) {
	values := entry.GetEqualFoldAttributeValues(attribute)
	others := slices.DeleteFunc(slices.Clone(entry.Attributes), isExtraAttribute)
	if len(values) == 0 && len(others) == 1 {
		// A directory may return the name attribute under an alias, such as cn for commonName or 2.5.4.3. The search
		// asked only for the name and the extraAttributes, so the one remaining attribute must be the name.
		values = others[0].Values
	}
	switch len(values) {
	case 0:
		return "", fmt.Errorf("the entry has no %s", attribute)
	case 1:
		name := names.Person(values[0])
		return name, accounts.CheckAccountName(attribute, name)
	}
	return "", fmt.Errorf(
		"%s has %d values, but licet needs exactly one; choose another attribute with --name-attribute",
		attribute, len(values))
}

// extraAttributes are requested besides the name: the entry's class, the permanent ids of RFC 4530 and Active
// Directory, and the attributes that mark people who have left. Directories ignore unknown attributes.
var extraAttributes = append([]string{"objectClass", "entryUUID", "objectGUID"}, accountlist.LeaverAttributes...)

func isExtraAttribute(a *ldap.EntryAttribute) bool {
	return slices.ContainsFunc(extraAttributes, func(name string) bool { return strings.EqualFold(name, a.Name) })
}

// isEnabled reports whether an entry is neither disabled nor expired. The default filter can't test that, because it
// would match nothing in directories that lack the attributes.
func isEnabled(entry *ldap.Entry) bool {
	return !slices.ContainsFunc(accountlist.LeaverAttributes, func(attribute string) bool {
		value := entry.GetEqualFoldAttributeValue(attribute)
		return value != "" && accountlist.HasLeft(attribute, value, time.Now())
	})
}

// permanentID returns an entry's id in the format of the directory's own exports, or "" if it has none.
func permanentID(entry *ldap.Entry) string {
	const guidBytes = 16
	if guid := entry.GetEqualFoldRawAttributeValue("objectGUID"); len(guid) == guidBytes {
		return accountlist.FormatGUID([guidBytes]byte(guid))
	}
	return entry.GetEqualFoldAttributeValue("entryUUID")
}
