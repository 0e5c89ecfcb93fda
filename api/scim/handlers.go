package scim

import (
	"net/http"
	"strconv"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
)

// The default and the largest number of users on a page.
const defaultCount, maxCount = 100, 1000

// ListUsers answers GET /Users.
func ListUsers(r *Request) (*Response, error) {
	var f filter
	var err error
	if text := r.Query.Get("filter"); text != "" {
		if f, err = parseFilter(text); err != nil {
			return nil, err
		}
	}
	start, err := r.integer("startIndex", 1)
	if err != nil {
		return nil, err
	}
	count, err := r.integer("count", defaultCount)
	if err != nil {
		return nil, err
	}
	d, err := r.directory()
	if err != nil {
		return nil, err
	}
	// Out-of-range values are clamped, not rejected (RFC 7644, section 3.4.2.4).
	start = max(start, 1)
	count = max(count, 0)
	count = min(count, maxCount)
	found, total, err := d.page(f, start-1, count)
	if err != nil {
		return nil, err
	}
	return ok(apiv1.ScimUserList{
		Schemas:      []string{listSchema},
		StartIndex:   start,
		TotalResults: total,
		ItemsPerPage: len(found),
		Resources:    d.users(found...),
	}), nil
}

// integer reads a query parameter, which may be negative.
func (r *Request) integer(name string, absent int) (int, error) {
	text := r.Query.Get(name)
	if text == "" {
		return absent, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		return 0, malformed("invalidValue", "%s: %.40q is not a whole number", name, text)
	}
	return n, nil
}

// ListGroups answers GET /Groups with an empty list: some providers ask even if they provision no
// groups.
func ListGroups(r *Request) (*Response, error) {
	return r.static(apiv1.ScimUserList{Schemas: []string{listSchema}, StartIndex: 1, Resources: []apiv1.ScimUser{}})
}

// GetUser answers GET /Users/{user}.
func GetUser(r *Request) (*Response, error) {
	d, a, err := r.account()
	if err != nil {
		return nil, err
	}
	return ok(d.user(a)), nil
}

// CreateUser answers POST /Users. If no seat is free, the account is created blocked. A person who
// already has an account under another name keeps that account (rule A3).
func CreateUser(r *Request) (*Response, error) {
	asked, err := readUser(r.Body, nil)
	if err != nil {
		return nil, err
	}
	if asked.fault != nil {
		return nil, asked.fault
	}
	d, err := r.directory()
	if err != nil {
		return nil, err
	}
	asked.active = new(!asked.deactivates())
	var a *accounts.Account
	switch own := d.owner(asked); {
	case own == nil || own == d.named(asked.name):
		a, err = d.add(asked)
	case own.ListedAt(d.area):
		a, err = d.apply(own, asked)
	case d.scimArea() != "" && *asked.active:
		// The person changes both their name and their area.
		if own, err = d.rename(own, asked.name); err == nil {
			asked.name = own.Name
			a, err = d.add(asked)
		}
	default:
		err = taken(own)
	}
	if err != nil {
		return nil, err
	}
	if r.DryRun {
		return ok(d.user(a)), nil
	}
	return &Response{Status: http.StatusCreated, Location: location(a, d.area), Body: d.user(a)}, nil
}

// add creates the account of a new user, or takes it over from another area (rule A10).
func (d *directory) add(asked *change) (*accounts.Account, error) {
	if err := d.vacate(asked, nil); err != nil {
		return nil, err
	}
	if *asked.active {
		// Accounts that wait for a seat come before new ones.
		if err := d.activateWaiting(); err != nil {
			return nil, err
		}
	}
	a, err := d.create(asked.name, *asked.active)
	if err != nil {
		return nil, err
	}
	return d.putProfile(a, asked.profile), nil
}

// ReplaceUser answers PUT /Users/{user}.
func ReplaceUser(r *Request) (*Response, error) { return r.update(readUser) }

// PatchUser answers PATCH /Users/{user}.
func PatchUser(r *Request) (*Response, error) { return r.update(readPatch) }

// update changes what the body asks for, and nothing else.
func (r *Request) update(read func(object, *fsmpb.Profile) (*change, error)) (*Response, error) {
	// A malformed body is refused before the state is read.
	if _, err := read(r.Body, nil); err != nil {
		return nil, err
	}
	d, a, err := r.account()
	if err != nil {
		return nil, err
	}
	asked, err := read(r.Body, a.Profile)
	if err != nil {
		return nil, err
	}
	if own := d.owner(asked); own != nil && asked.externalID() != a.Profile.GetExternalId() {
		if !asked.deactivates() {
			return nil, taken(own)
		}
		asked.profile.ExternalId = a.Profile.GetExternalId()
	}
	if a, err = d.apply(a, asked); err != nil {
		return nil, err
	}
	return ok(d.user(a)), nil
}

// apply makes the requested changes to an account.
func (d *directory) apply(a *accounts.Account, asked *change) (_ *accounts.Account, err error) {
	// Deactivate a leaver before renaming them, so that a name clash can't leave them with a seat.
	if !asked.deactivates() {
		if err := d.vacate(asked, a); err != nil {
			return nil, err
		}
		if a, err = d.rename(a, asked.name); err != nil {
			return nil, err
		}
	}
	if a.Dormant() && a.BelongsToAnother(asked.externalID()) && !asked.deactivates() {
		// The provider can't see a dormant block, so it would never lift it for the new person.
		a, err = d.unblock(a, "")
	} else {
		a, err = d.setActive(a, asked.active)
	}
	if err != nil {
		return nil, err
	}
	if asked.deactivates() {
		if len(a.EnabledBesides(d.area)) > 0 {
			// The name and the profile now come from the user's new area.
			return a, nil
		}
		a, _ = d.rename(a, asked.name)
	}
	a = d.putProfile(a, asked.profile)
	if d.DryRun && asked.name != "" {
		a = edited(a, func(a *accounts.Account) { a.Name = asked.name })
	}
	return a, nil
}

// DeleteUser answers DELETE /Users/{user}.
func DeleteUser(r *Request) (*Response, error) {
	d, a, err := r.account()
	if err != nil {
		return nil, err
	}
	o, err := r.Cluster.Decide(d.deleteCommand(a.Name, d.scimArea()))
	if err != nil {
		return nil, err
	}
	d.activateWaitingAfter(o.Index)
	return &Response{Status: http.StatusNoContent}, nil
}
