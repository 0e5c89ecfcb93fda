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
	var userFilter filter
	var err error
	if text := r.Query.Get("filter"); text != "" {
		if userFilter, err = parseFilter(text); err != nil {
			return nil, err
		}
	}
	start, err := r.queryInt("startIndex", 1)
	if err != nil {
		return nil, err
	}
	count, err := r.queryInt("count", defaultCount)
	if err != nil {
		return nil, err
	}
	dir, err := r.lookUpDirectory()
	if err != nil {
		return nil, err
	}
	// Out-of-range values are clamped, not rejected (RFC 7644, section 3.4.2.4).
	start = max(start, 1)
	count = max(count, 0)
	count = min(count, maxCount)
	found, total, err := dir.findPage(userFilter, start-1, count)
	if err != nil {
		return nil, err
	}
	return okResponse(apiv1.ScimUserList{
		Schemas:      []string{listSchema},
		StartIndex:   start,
		TotalResults: total,
		ItemsPerPage: len(found),
		Resources:    dir.convertUsers(found...),
	}), nil
}

// queryInt reads a query parameter, which may be negative.
func (r *Request) queryInt(name string, fallback int) (int, error) {
	text := r.Query.Get(name)
	if text == "" {
		return fallback, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		return 0, malformedError("invalidValue", "%s: %.40q is not a whole number", name, text)
	}
	return n, nil
}

// ListGroups answers GET /Groups with an empty list: some providers ask even if they provision no
// groups.
func ListGroups(r *Request) (*Response, error) {
	return r.staticResponse(apiv1.ScimUserList{
		Schemas:    []string{listSchema},
		StartIndex: 1,
		Resources:  []apiv1.ScimUser{},
	})
}

// GetUser answers GET /Users/{user}.
func GetUser(r *Request) (*Response, error) {
	d, a, err := r.lookUpAccount()
	if err != nil {
		return nil, err
	}
	return okResponse(d.convertUser(a)), nil
}

// CreateUser answers POST /Users. If no seat is free, the account is created blocked. A person who
// already has an account under another name keeps that account (rule A3).
func CreateUser(r *Request) (*Response, error) {
	requested, err := readUser(r.Body, nil)
	if err != nil {
		return nil, err
	}
	if requested.err != nil {
		return nil, requested.err
	}
	dir, err := r.lookUpDirectory()
	if err != nil {
		return nil, err
	}
	requested.active = new(!requested.deactivates()) // a new user is active by default
	var account *accounts.Account
	existing := dir.findByExternalID(requested)
	switch {
	case existing == nil || existing == dir.findByName(requested.name):
		account, err = dir.addUser(requested)
	case existing.ListedAt(dir.area):
		account, err = dir.applyChange(existing, requested)
	case dir.scimArea() != "" && *requested.active:
		// The person changes both their name and their area.
		if existing, err = dir.renameAccount(existing, requested.name); err == nil {
			requested.name = existing.Name
			account, err = dir.addUser(requested)
		}
	default:
		err = duplicateIDError(existing)
	}
	if err != nil {
		return nil, err
	}
	if r.DryRun {
		return okResponse(dir.convertUser(account)), nil
	}
	return &Response{
		Status:   http.StatusCreated,
		Location: userLocation(account, dir.area),
		Body:     dir.convertUser(account),
	}, nil
}

// addUser creates the account of a new user, or takes it over from another area (rule A10).
func (d *directory) addUser(requested *change) (*accounts.Account, error) {
	if err := d.freeName(requested, nil); err != nil {
		return nil, err
	}
	if *requested.active {
		// Accounts that wait for a seat come before new ones.
		if err := d.activateWaiting(); err != nil {
			return nil, err
		}
	}
	a, err := d.createAccount(requested.name, *requested.active)
	if err != nil {
		return nil, err
	}
	return d.putProfile(a, requested.profile), nil
}

// ReplaceUser answers PUT /Users/{user}.
func ReplaceUser(r *Request) (*Response, error) { return r.updateUser(readUser) }

// PatchUser answers PATCH /Users/{user}.
func PatchUser(r *Request) (*Response, error) { return r.updateUser(readPatch) }

// updateUser changes what the body asks for, and nothing else.
func (r *Request) updateUser(read func(object, *fsmpb.Profile) (*change, error)) (*Response, error) {
	// A malformed body is refused before the state is read.
	if _, err := read(r.Body, nil); err != nil {
		return nil, err
	}
	dir, account, err := r.lookUpAccount()
	if err != nil {
		return nil, err
	}
	requested, err := read(r.Body, account.Profile)
	if err != nil {
		return nil, err
	}
	existing := dir.findByExternalID(requested)
	if existing != nil && requested.externalID() != account.Profile.GetExternalId() {
		if !requested.deactivates() {
			return nil, duplicateIDError(existing)
		}
		// A duplicate id must not stop a deactivation, so keep the old id.
		requested.profile.ExternalId = account.Profile.GetExternalId()
	}
	if account, err = dir.applyChange(account, requested); err != nil {
		return nil, err
	}
	return okResponse(dir.convertUser(account)), nil
}

// applyChange makes the requested changes to an account.
func (d *directory) applyChange(account *accounts.Account, requested *change) (_ *accounts.Account, err error) {
	// Deactivate a leaver before renaming them, so that a name clash can't leave them with a seat.
	if !requested.deactivates() {
		if err := d.freeName(requested, account); err != nil {
			return nil, err
		}
		if account, err = d.renameAccount(account, requested.name); err != nil {
			return nil, err
		}
	}
	if account.Dormant() && account.BelongsToAnother(requested.externalID()) && !requested.deactivates() {
		// The account passes to a new person, but licet has blocked it for lack of logins. The provider can't see
		// that block and would never lift it, so lift it here.
		account, err = d.unblockAccount(account, "")
	} else {
		account, err = d.setActive(account, requested.active)
	}
	if err != nil {
		return nil, err
	}
	if requested.deactivates() {
		if len(account.EnabledBesides(d.area)) > 0 {
			// The name and the profile now come from the user's new area.
			return account, nil
		}
		account, _ = d.renameAccount(account, requested.name)
	}
	account = d.putProfile(account, requested.profile)
	if d.DryRun && requested.name != "" {
		account = editedCopy(account, func(account *accounts.Account) { account.Name = requested.name })
	}
	return account, nil
}

// DeleteUser answers DELETE /Users/{user}.
func DeleteUser(r *Request) (*Response, error) {
	d, a, err := r.lookUpAccount()
	if err != nil {
		return nil, err
	}
	outcome, err := r.Cluster.Decide(d.deleteCommand(a.Name, d.scimArea()))
	if err != nil {
		return nil, err
	}
	d.activateWaitingAfter(outcome.Index)
	return &Response{Status: http.StatusNoContent}, nil
}
