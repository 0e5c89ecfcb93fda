package scim

import (
	"github.com/licet/licet/fsm/accounts"
)

// This file applies an identity provider's SCIM requests to licet's accounts. An active account takes a license, and an
// inactive one is called blocked.
//
// An application's licenses are divided into areas, and the type directory is the area that a request was sent to. The
// external id is the provider's permanent id for a person. So a known id with a new name is a rename, whereas a known
// name with a new id is another person.

// addOrReuseAccount adds a user. If their external id belongs to an account with another name, it renames and reuses
// that account where it can.
func (d *directory) addOrReuseAccount(requested *userChange) (*accounts.Account, error) {
	existing := d.findByExternalID(requested)
	hasOtherName := existing != nil && existing != d.findByName(requested.name)
	if !hasOtherName {
		return d.addUser(requested)
	}
	if existing.ListedAt(d.area) {
		// The person is already in this area, and only changes their name.
		return d.applyChange(existing, requested)
	}
	// The person changes both their name and their area. Rename the account first, so that addUser finds it under the
	// new name and moves it here. That needs an active user, and a cluster whose nodes have all been upgraded.
	clusterSupportsMoves := d.providerArea() != ""
	if !clusterSupportsMoves || !*requested.active {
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
	// If a previous holder of the name has left a blocked account, delete it.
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
		// that block and would never lift it, so lift it here.
		const noScimArea = "" // the command comes from licet itself, not from an area's provider
		account, err = d.unblockAccount(account, noScimArea)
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
		account = editedCopy(account, func(account *accounts.Account) { account.Name = requested.name })
	}
	return account
}
