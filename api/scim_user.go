package api

import (
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
)

func scimLocation(a *fsm.Account) string {
	return scimPath + "instances/" + strconv.FormatUint(a.Serial, 10) + "/" + a.Area + "/Users/" + a.DirectoryID()
}

// scimShape says which attributes a request wants back besides schemas and id (RFC 7644, section 3.9): those that are named, or
// all but those.
type scimShape struct {
	named  map[string]bool
	others bool
}

func (x scimShape) has(name string) bool { return x.named[name] != x.others }

func (c *call) scimShape() scimShape {
	list := c.query.values.Get("attributes")
	x := scimShape{named: map[string]bool{}, others: list == ""}
	if x.others {
		list = c.query.values.Get("excludedAttributes")
	}
	for text := range strings.SplitSeq(list, ",") {
		at, ok := parseAttribute(strings.TrimSpace(text))
		root, _, dotted := strings.Cut(at.name, ".")
		// Who wants a part gets the whole, and who wants all but a part does, too.
		if ok && at.ours() && !(dotted && x.others) {
			x.named[root] = true
		}
	}
	return x
}

// user shows an account.
func (x scimShape) user(a *fsm.Account, login *apiv1.Login) apiv1.ScimUser {
	u := apiv1.ScimUser{Schemas: []string{userSchema}, ID: a.DirectoryID()}
	if x.has("username") {
		u.UserName = a.Name
	}
	if x.has("active") {
		active := a.Active()
		u.Active = &active
	}
	if x.others {
		// Not in active: providers would take the end of a contract for a sign that everybody has left.
		u.Schemas, u.Login = append(u.Schemas, loginSchema), login
	}
	if x.has("meta") {
		u.Meta = &apiv1.ScimMeta{
			ResourceType: "User", Created: time.UnixMilli(a.CreatedMs).UTC(), LastModified: time.UnixMilli(a.ChangedMs).UTC(), Location: scimLocation(a),
		}
	}
	x.showProfile(&u, a.Profile)
	return u
}
