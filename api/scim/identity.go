package scim

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/refusals"
)

// This file matches a SCIM user to an account. A name can pass to another person, but externalId is permanent.

// externalID returns the person's permanent id after the change, or "".
func (c *userChange) externalID() string { return c.profile.GetExternalId() }

// findByExternalID returns the account that has the request's permanent id, or nil (rule A3). Older versions
// allowed several such accounts. In that case it prefers the one with the request's name.
func (d *directory) findByExternalID(requested *userChange) (found *accounts.Account) {
	named := d.findByName(requested.name)
	for a := range d.view.FindAccounts(d.serial, accounts.WithExternalID, requested.externalID(), 0) {
		if found == nil || a == named {
			found = a
		}
	}
	return found
}

// findByName returns the instance's account with a name in any spelling, or nil.
func (d *directory) findByName(name string) *accounts.Account {
	a, _ := d.view.Account(d.serial, d.Cluster.StoredName(d.view, d.serial, name))
	return a
}

// duplicateIDError returns the error for a second account with the same permanent id.
func duplicateIDError(existing *accounts.Account) error {
	return &Error{
		Code: apiv1.CodeAccountExists,
		Detail: fmt.Sprintf("User %s in area %s already has this externalId, which must be unique to one person.",
			existing.Name, existing.Area),
		Next: "Delete one of the two users, or configure the identity provider to send a unique externalId for " +
			"each person.",
	}
}

// deletePreviousNameHolder deletes the blocked account of a previous holder of the requested name, so that the new
// person inherits nothing (rule A3). It fails if the previous holder is active or waits for a license. target is the
// account that the request changes, or nil.
func (d *directory) deletePreviousNameHolder(requested *userChange, target *accounts.Account) error {
	earlier := d.findByName(requested.name)
	if earlier == nil || earlier == target || !earlier.HasOtherExternalID(requested.externalID()) {
		return nil
	}
	waitsForLicense := earlier.Blocked == accounts.BlockedByLimit && earlier.AssignedTo(earlier.Area)
	if earlier.Active() || waitsForLicense {
		return newRefusal(refusals.AccountExists, d.serial, "account", requested.name)
	}
	if instance, _ := d.view.Instance(d.serial); instance.Ended {
		// An ended instance accepts no new user, so deleting the old account would achieve nothing.
		return nil
	}
	return d.Cluster.RunPrerequisite(d.stepID("vacate"), d.deleteCommand(earlier.Name, ""))
}
