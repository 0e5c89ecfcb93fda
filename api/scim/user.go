package scim

import (
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
)

// This file converts accounts to the users in SCIM responses.

func userLocation(a *accounts.Account, area string) string {
	return baseURL(strconv.FormatUint(a.Serial, 10), area) + "/Users/" + a.DirectoryID()
}

// attributeSelection says which attributes a response has besides schemas and id (RFC 7644, section 3.9). It
// selects the named ones, or all others if exclude is set.
type attributeSelection struct {
	named   map[string]bool
	exclude bool
}

func (s attributeSelection) has(name string) bool {
	if s.exclude {
		return !s.named[name]
	}
	return s.named[name]
}

// selectionOf reads the parameters attributes and excludedAttributes.
func selectionOf(query url.Values) attributeSelection {
	list := query.Get("attributes")
	result := attributeSelection{named: map[string]bool{}, exclude: list == ""}
	if result.exclude {
		list = query.Get("excludedAttributes")
	}
	for text := range strings.SplitSeq(list, ",") {
		attribute, ok := parseAttribute(strings.TrimSpace(text))
		root, _, dotted := strings.Cut(attribute.name, ".")
		// Sub-attributes can't be selected separately. Including or excluding one returns the whole
		// attribute.
		excludesOnlyPart := dotted && result.exclude
		if ok && attribute.inUserSchema() && !excludesOnlyPart {
			result.named[root] = true
		}
	}
	return result
}

// convertUsers converts accounts to SCIM users with the attributes that the request selects.
func (d *directory) convertUsers(accounts ...*accounts.Account) []apiv1.ScimUser {
	selected := selectionOf(d.Query)
	users := make([]apiv1.ScimUser, len(accounts))
	for i, a := range accounts {
		users[i] = selected.buildUser(a, d.area, d.Cluster.LoginStatus(d.view, a))
	}
	return users
}

func (d *directory) convertUser(a *accounts.Account) apiv1.ScimUser { return d.convertUsers(a)[0] }

// buildUser converts an account to a SCIM user with the selected attributes.
func (s attributeSelection) buildUser(account *accounts.Account, area string, login *apiv1.Login) apiv1.ScimUser {
	user := apiv1.ScimUser{Schemas: []string{userSchema}, ID: account.DirectoryID()}
	if s.has("username") {
		user.UserName = account.Name
	}
	if s.has("active") {
		active := account.EnabledAt(area)
		user.Active = &active
	}
	wantsDefaultAttributes := s.exclude
	if wantsDefaultAttributes {
		// Login is licet's own extension, which says whether the user may log in. It is separate from "active",
		// because identity providers would otherwise conclude that everyone has left when a contract ends.
		user.Schemas = append(user.Schemas, loginSchema)
		user.Login = login
	}
	if s.has("meta") {
		user.Meta = &apiv1.ScimMeta{
			ResourceType: "User",
			Created:      time.UnixMilli(account.CreatedMs).UTC(),
			LastModified: time.UnixMilli(account.ChangedMs).UTC(),
			Location:     userLocation(account, area),
		}
	}
	s.addProfile(&user, account.Profile)
	return user
}

// addProfile adds the selected attributes of a profile to a user.
func (s attributeSelection) addProfile(user *apiv1.ScimUser, profile *fsmpb.Profile) {
	if s.has("externalid") {
		user.ExternalID = profile.GetExternalId()
	}
	if s.has("displayname") {
		user.DisplayName = profile.GetDisplayName()
	}
	name := apiv1.ScimName{
		Formatted:       profile.GetFormattedName(),
		FamilyName:      profile.GetFamilyName(),
		GivenName:       profile.GetGivenName(),
		MiddleName:      profile.GetMiddleName(),
		HonorificPrefix: profile.GetHonorificPrefix(),
		HonorificSuffix: profile.GetHonorificSuffix(),
	}
	if s.has("name") && name != (apiv1.ScimName{}) {
		user.Name = &name
	}
	if !s.has("emails") {
		return
	}
	for _, e := range profile.GetEmails() {
		user.Emails = append(user.Emails, apiv1.ScimEmail{
			Value:   e.Value,
			Type:    e.Type,
			Primary: e.Primary,
			Display: e.Display,
		})
	}
}
