package scim

import (
	"net/http"
	"strconv"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
)

const defaultPageSize, maxPageSize = 100, 1000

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
	count, err := r.queryInt("count", defaultPageSize)
	if err != nil {
		return nil, err
	}
	dir, err := r.lookUpDirectory()
	if err != nil {
		return nil, err
	}
	// Out-of-range values are clamped, not rejected (RFC 7644, section 3.4.2.4).
	start = max(start, 1)
	count = min(max(count, 0), maxPageSize)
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

// ListGroups answers GET /Groups with an empty list: some providers ask even if they provision no groups.
func ListGroups(r *Request) (*Response, error) {
	empty := apiv1.ScimUserList{Schemas: []string{listSchema}, StartIndex: 1, Resources: []apiv1.ScimUser{}}
	return r.staticResponse(empty)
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
	if requested.attributeErr != nil {
		// readUser tolerates invalid attributes in a deactivation, but a new user must be valid even if inactive.
		return nil, requested.attributeErr
	}
	dir, err := r.lookUpDirectory()
	if err != nil {
		return nil, err
	}
	requested.active = new(!requested.deactivates()) // a new user is active by default
	account, err := dir.addOrReuseAccount(requested)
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

// ReplaceUser answers PUT /Users/{user}.
func ReplaceUser(r *Request) (*Response, error) { return r.updateUser(readUser) }

// PatchUser answers PATCH /Users/{user}.
func PatchUser(r *Request) (*Response, error) { return r.updateUser(readPatch) }

// updateUser changes what the body asks for, and nothing else.
func (r *Request) updateUser(read func(object, *fsmpb.Profile) (*userChange, error)) (*Response, error) {
	// The body is read twice. This first pass rejects a malformed body before the state is read. The second one applies
	// the body to the account's current profile.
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
	if existing != nil && existing != account && requested.externalID() != account.Profile.GetExternalId() {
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

// DeleteUser answers DELETE /Users/{user}.
func DeleteUser(r *Request) (*Response, error) {
	d, a, err := r.lookUpAccount()
	if err != nil {
		return nil, err
	}
	outcome, err := r.Cluster.RunCommand(d.deleteCommand(a.Name, d.area))
	if err != nil {
		return nil, err
	}
	d.activateWaitingAfter(outcome.Index) // the freed license goes to an account that waits for one
	return &Response{Status: http.StatusNoContent}, nil
}

// addOrReuseAccount adds a user. If their external id belongs to an account with another name, it renames and reuses
// that account where it can.
func (d *directory) addOrReuseAccount(requested *userChange) (*accounts.Account, error) {
	existing := d.findByExternalID(requested)
	if existing == nil || existing == d.findByName(requested.name) {
		return d.addUser(requested)
	}
	if existing.ListedAt(d.area) {
		// The person is already in this area, and only changes their name.
		return d.applyChange(existing, requested)
	}
	// The person changes both their name and their area. Rename the account first, so that addUser finds it under the
	// new name and moves it here. That needs an active user.
	if !*requested.active {
		return nil, duplicateIDError(existing)
	}
	renamed, err := d.renameAccount(existing, requested.name)
	if err != nil {
		return nil, err
	}
	requested.name = renamed.Name // in a dry run, the account still has its old name
	return d.addUser(requested)
}

// addUser creates the account of a new user, or takes it over from another area (rule A10).
func (d *directory) addUser(requested *userChange) (*accounts.Account, error) {
	if err := d.deletePreviousNameHolder(requested, nil); err != nil {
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

// applyChange makes the requested changes to an account.
func (d *directory) applyChange(account *accounts.Account, requested *userChange) (_ *accounts.Account, err error) {
	if requested.deactivates() {
		return d.applyDeactivation(account, requested)
	}
	if err := d.deletePreviousNameHolder(requested, account); err != nil {
		return nil, err
	}
	if account, err = d.renameAccount(account, requested.name); err != nil {
		return nil, err
	}
	if account.Dormant() && account.HasOtherExternalID(requested.externalID()) {
		// The account passes to a new person, but licet has blocked it for lack of logins. The provider can't see
		// that block and would never lift it, so licet lifts it in its own name.
		account, err = d.unblockAccount(account, "")
	} else {
		account, err = d.setActive(account, requested.active)
	}
	if err != nil {
		return nil, err
	}
	return d.finishChange(account, requested), nil
}

// applyDeactivation makes a change that deactivates a user. It deactivates them before renaming them, so that a name
// clash can't leave them with a seat.
func (d *directory) applyDeactivation(account *accounts.Account, requested *userChange) (*accounts.Account, error) {
	account, err := d.setActive(account, requested.active)
	if err != nil {
		return nil, err
	}
	if len(account.AreasEnabledBesides(d.area)) > 0 {
		// The user has moved to another area, from which their name and profile now come.
		return account, nil
	}
	account, _ = d.renameAccount(account, requested.name) // if this fails, the account keeps its name
	return d.finishChange(account, requested), nil
}

// finishChange stores the requested profile, and returns the account as the response should show it.
func (d *directory) finishChange(account *accounts.Account, requested *userChange) *accounts.Account {
	account = d.putProfile(account, requested.profile)
	if d.DryRun && requested.name != "" {
		// A dry run has renamed nothing, so show the name that the account would get.
		account = new(*account) // accounts are shared with the state
		account.Name = requested.name
	}
	return account
}
