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
	anyCase valueType = iota
	exact
	boolean
	dateTime
)

// userAttributes lists the attributes that filters can use. Each value is rendered as a string that
// sorts in the same order as the value.
var userAttributes = map[string]struct {
	kind   valueType
	values func(person) []string
}{
	"id":                {exact, func(x person) []string { return []string{x.DirectoryID()} }},
	"username":          {anyCase, func(x person) []string { return []string{names.LowerASCII(names.Person(x.Name))} }},
	"active":            {boolean, func(x person) []string { return []string{strconv.FormatBool(x.enabled)} }},
	"schemas":           {anyCase, func(person) []string { return []string{names.LowerASCII(userSchema)} }},
	"meta.resourcetype": {anyCase, func(person) []string { return []string{"user"} }},
	"meta.created":      {dateTime, func(x person) []string { return []string{sortableTime(time.UnixMilli(x.CreatedMs))} }},
	"meta.lastmodified": {dateTime, func(x person) []string { return []string{sortableTime(time.UnixMilli(x.ChangedMs))} }},

	"externalid":      {exact, profileText("externalid")},
	"displayname":     {anyCase, profileText("displayname")},
	"name.formatted":  {anyCase, profileText("name.formatted")},
	"name.familyname": {anyCase, profileText("name.familyname")},
	"name.givenname":  {anyCase, profileText("name.givenname")},
	"emails":          {anyCase, emailText((*fsmpb.Email).GetValue)},
	"emails.value":    {anyCase, emailText((*fsmpb.Email).GetValue)},
	"emails.type":     {anyCase, emailText((*fsmpb.Email).GetType)},
	"emails.primary":  {boolean, emailText(func(e *fsmpb.Email) string { return strconv.FormatBool(e.Primary) })},
}

// profileText reads an attribute of a profile in the form that filters compare.
func profileText(name string) func(person) []string {
	return func(x person) []string {
		if x.Account == nil || x.Profile == nil {
			return nil
		}
		text := *profileTexts[name](x.Profile)
		switch {
		case text == "":
			return nil
		case name == "externalid":
			return []string{text}
		}
		return []string{names.LowerASCII(text)}
	}
}

// emailText reads a sub-attribute of the e-mail addresses in the form that filters compare.
func emailText(getText func(*fsmpb.Email) string) func(person) []string {
	return func(x person) (values []string) {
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
