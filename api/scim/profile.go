package scim

import (
	"encoding/json"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
)

// Further e-mail addresses and longer strings are ignored.
const maxEmails, maxProfileTextBytes = 16, 254

// profileTextFields maps the lower-case names of a profile's string attributes to their fields.
var profileTextFields = map[string]func(*fsmpb.Profile) *string{
	"externalid":           func(p *fsmpb.Profile) *string { return &p.ExternalId },
	"displayname":          func(p *fsmpb.Profile) *string { return &p.DisplayName },
	"name.formatted":       func(p *fsmpb.Profile) *string { return &p.FormattedName },
	"name.familyname":      func(p *fsmpb.Profile) *string { return &p.FamilyName },
	"name.givenname":       func(p *fsmpb.Profile) *string { return &p.GivenName },
	"name.middlename":      func(p *fsmpb.Profile) *string { return &p.MiddleName },
	"name.honorificprefix": func(p *fsmpb.Profile) *string { return &p.HonorificPrefix },
	"name.honorificsuffix": func(p *fsmpb.Profile) *string { return &p.HonorificSuffix },
}

// setProfileText sets one of profileTextFields, or several parts of the name from an object. It ignores
// other attributes.
func setProfileText(p *fsmpb.Profile, attribute string, value any) {
	if fieldOf := profileTextFields[attribute]; fieldOf != nil {
		*fieldOf(p) = storableText(singleValue(value))
	}
	if attribute != "name" {
		return
	}
	given, _ := value.(object)
	given, _ = lowerKeys(given) // if a key is repeated, the whole object is ignored
	for name, fieldOf := range profileTextFields {
		part, isNamePart := strings.CutPrefix(name, "name.")
		// A nil value clears all parts of the name.
		if partValue, ok := given[part]; isNamePart && (ok || value == nil) {
			*fieldOf(p) = storableText(partValue)
		}
	}
}

// storableText returns a string or number as text, or "" for other types and for values that are too long.
func storableText(value any) string {
	text, _ := value.(string)
	if number, isNumber := value.(json.Number); isNumber {
		text = number.String()
	}
	if len(text) > maxProfileTextBytes {
		return ""
	}
	return text
}

// changedEmails applies an operation to the e-mail addresses that match valueFilter, or to all. If
// part is set, only that sub-attribute changes. For example, the path emails[type eq "work"].value has the filter in
// brackets and the part "value". A nil value means a removal. The addresses are changed in place.
func changedEmails(emails []*fsmpb.Email, part string, valueFilter *filter, op string, value any) []*fsmpb.Email {
	var unmatched, matched []*fsmpb.Email
	for _, email := range emails {
		if valueFilter == nil || valueFilter.match(candidate{emails: []*fsmpb.Email{email}}) {
			matched = append(matched, email)
		} else {
			unmatched = append(unmatched, email)
		}
	}
	switch {
	case valueFilter == nil && part == "":
		// The operation replaces or extends the whole list.
		if op != "add" {
			return readEmails(value)
		}
		return addEmails(emails, readEmails(value))
	case value == nil && (part == "" || part == "value"):
		// The operation removes the matching addresses.
		return unmatched
	case len(matched) == 0 && value != nil && len(emails) < maxEmails:
		// Entra ID expects an address to be created if none matches.
		email := newEmailMatching(valueFilter)
		matched = append(matched, email)
		emails = append(slices.Clone(emails), email)
	}
	for _, email := range matched {
		setEmail(email, part, value)
	}
	return slices.DeleteFunc(emails, func(email *fsmpb.Email) bool { return email.Value == "" })
}

// newEmailMatching returns an empty address with the type and the primary flag that a filter asks for, if any.
func newEmailMatching(valueFilter *filter) *fsmpb.Email {
	email := new(fsmpb.Email)
	if valueFilter != nil {
		email.Type = valueFilter.requiredValues["emails.type"]
		email.Primary = plain.Lower(valueFilter.requiredValues["emails.primary"]) == "true"
	}
	return email
}

// setEmail sets one sub-attribute of an e-mail address. If part is empty, value is the whole address.
func setEmail(email *fsmpb.Email, part string, value any) {
	switch part {
	case "value":
		email.Value = storableText(singleValue(value))
	case "type":
		email.Type = storableText(value)
	case "display":
		email.Display = storableText(value)
	case "primary":
		email.Primary, _ = parseBool(value)
	case "":
		setWholeEmail(email, value)
	}
}

// setWholeEmail sets an address from a string or an object of sub-attributes. Either may be wrapped in a list of one.
func setWholeEmail(email *fsmpb.Email, value any) {
	value = onlyItem(value)
	parts, isObject := value.(object)
	if !isObject {
		email.Value = storableText(value)
		return
	}
	for name, partValue := range parts {
		if name != "" {
			setEmail(email, plain.Lower(name), partValue)
		}
	}
}

// readEmails reads a list of addresses, or a single one.
func readEmails(value any) (emails []*fsmpb.Email) {
	list, isList := value.([]any)
	if !isList {
		list = []any{value}
	}
	for _, item := range list {
		e := new(fsmpb.Email)
		setWholeEmail(e, item)
		if e.Value != "" && len(emails) < maxEmails {
			emails = append(emails, e)
		}
	}
	return emails
}

// addEmails extends a list. An address that is there already gets the new sub-attributes instead (RFC 7644, section
// 3.5.2.1), unless it has another type: the same address may be the one for both work and home.
func addEmails(emails, more []*fsmpb.Email) []*fsmpb.Email {
	for _, added := range more {
		i := slices.IndexFunc(emails, func(e *fsmpb.Email) bool {
			sameType := e.Type == "" || added.Type == "" || strings.EqualFold(e.Type, added.Type)
			return sameType && strings.EqualFold(e.Value, added.Value)
		})
		if i >= 0 {
			proto.Merge(emails[i], added)
		} else if len(emails) < maxEmails {
			emails = append(emails, added)
		}
	}
	return emails
}

// keepOnePrimary leaves at most one address primary. A new primary address replaces the previous one, which may be nil
// (RFC 7644, section 3.5.2).
func keepOnePrimary(emails []*fsmpb.Email, previous *fsmpb.Email) {
	if chosen := findPrimary(emails, previous); chosen != nil {
		for _, email := range emails {
			email.Primary = email == chosen
		}
	}
}

// findPrimary returns the first primary address other than except, or nil.
func findPrimary(emails []*fsmpb.Email, except *fsmpb.Email) *fsmpb.Email {
	for _, email := range emails {
		if email.Primary && email != except {
			return email
		}
	}
	return nil
}

// trimProfile drops e-mail addresses until the state machine accepts the size of the profile.
func trimProfile(p *fsmpb.Profile) *fsmpb.Profile {
	for len(p.Emails) > 0 && p.SizeVT() > accounts.MaxProfileBytes {
		p.Emails = p.Emails[:len(p.Emails)-1]
	}
	return p
}
