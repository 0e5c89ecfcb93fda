package scim

import (
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

// This file names the attributes of a SCIM user, and says how filters read and compare them.

// attributeName is the name of an attribute, in lower case.
type attributeName struct {
	// schema is a URN, or empty. name may have a sub-attribute after a dot.
	schema, name string
}

// attributeSyntax matches an optional schema URN, followed by a name such as "name.givenname".
var attributeSyntax = lazy.Regexp(`^(?:(urn:[a-z0-9._:-]+):)?([a-z$][a-z0-9$_-]*(?:\.[a-z$][a-z0-9$_-]*)*)$`)

func parseAttribute(text string) (attributeName, bool) {
	m := attributeSyntax().FindStringSubmatch(names.LowerASCII(text))
	if m == nil {
		return attributeName{}, false
	}
	return attributeName{schema: m[1], name: m[2]}, true
}

// inUserSchema reports whether the attribute belongs to the core schema of users.
func (x attributeName) inUserSchema() bool {
	return x.schema == "" || x.schema == names.LowerASCII(userSchema)
}

// valueType says how values of an attribute are written and compared.
type valueType int

const (
	caseInsensitiveText valueType = iota
	caseSensitiveText
	boolean
	dateTime
)

// userAttributes lists the attributes that filters can use. Each value is rendered as a string that
// sorts in the same order as the value.
var userAttributes = map[string]struct {
	kind   valueType
	values func(candidate) []string
}{
	"id": {caseSensitiveText, func(x candidate) []string { return []string{x.DirectoryID()} }},
	"username": {caseInsensitiveText, func(x candidate) []string {
		return []string{names.LowerASCII(names.Person(x.Name))}
	}},
	"active": {boolean, func(x candidate) []string { return []string{strconv.FormatBool(x.enabled)} }},
	"schemas": {caseInsensitiveText, func(candidate) []string {
		return []string{names.LowerASCII(userSchema)}
	}},
	"meta.resourcetype": {caseInsensitiveText, func(candidate) []string { return []string{"user"} }},
	"meta.created": {dateTime, func(x candidate) []string {
		return []string{sortableTime(time.UnixMilli(x.CreatedMs))}
	}},
	"meta.lastmodified": {dateTime, func(x candidate) []string {
		return []string{sortableTime(time.UnixMilli(x.ChangedMs))}
	}},

	"externalid":      {caseSensitiveText, profileTextReader("externalid")},
	"displayname":     {caseInsensitiveText, profileTextReader("displayname")},
	"name.formatted":  {caseInsensitiveText, profileTextReader("name.formatted")},
	"name.familyname": {caseInsensitiveText, profileTextReader("name.familyname")},
	"name.givenname":  {caseInsensitiveText, profileTextReader("name.givenname")},
	"emails":          {caseInsensitiveText, emailTextReader((*fsmpb.Email).GetValue)},
	"emails.value":    {caseInsensitiveText, emailTextReader((*fsmpb.Email).GetValue)},
	"emails.type":     {caseInsensitiveText, emailTextReader((*fsmpb.Email).GetType)},
	"emails.primary":  {boolean, emailTextReader(func(e *fsmpb.Email) string { return strconv.FormatBool(e.Primary) })},
}

// profileTextReader reads an attribute of a profile in the form that filters compare.
func profileTextReader(name string) func(candidate) []string {
	return func(x candidate) []string {
		if x.Account == nil || x.Profile == nil {
			return nil
		}
		text := *profileTextFields[name](x.Profile)
		switch {
		case text == "":
			return nil
		case name == "externalid":
			return []string{text}
		}
		return []string{names.LowerASCII(text)}
	}
}

// emailTextReader reads a sub-attribute of the e-mail addresses in the form that filters compare.
func emailTextReader(getText func(*fsmpb.Email) string) func(candidate) []string {
	return func(x candidate) (values []string) {
		for _, e := range x.emails {
			if text := getText(e); text != "" {
				values = append(values, names.LowerASCII(text))
			}
		}
		return values
	}
}

func sortableTime(at time.Time) string { return at.UTC().Format("2006-01-02T15:04:05.000") }

// comparisons maps each filter operator to its function.
var comparisons = map[string]func(got, want string) bool{
	"eq": func(got, want string) bool { return got == want },
	"ne": func(got, want string) bool { return got != want },
	"co": strings.Contains,
	"sw": strings.HasPrefix,
	"ew": strings.HasSuffix,
	"gt": func(got, want string) bool { return got > want },
	"ge": func(got, want string) bool { return got >= want },
	"lt": func(got, want string) bool { return got < want },
	"le": func(got, want string) bool { return got <= want },
}
