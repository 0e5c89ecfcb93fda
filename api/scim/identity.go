package scim

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/refusals"
)

// externalID returns the person's permanent id after the change, or "".
func (x *change) externalID() string { return x.profile.GetExternalId() }

// owner returns the account that has the request's permanent id, or nil (rule A3). Older versions
// allowed several such accounts. In that case it prefers the one with the request's name.
func (d *directory) owner(asked *change) (own *accounts.Account) {
	named := d.named(asked.name)
	for a := range d.view.FindAccounts(d.serial, accounts.WithExternalID, asked.externalID(), 0) {
		if own == nil || a == named {
			own = a
		}
	}
	return own
}

// named returns the instance's account with a name in any spelling, or nil.
func (d *directory) named(name string) *accounts.Account {
	a, _ := d.view.Account(d.serial, d.Cluster.StoredName(d.view, d.serial, name))
	return a
}

// taken returns the error for a second account with the same permanent id.
func taken(own *accounts.Account) error {
	return &Error{
		Code: apiv1.CodeAccountExists,
		Detail: fmt.Sprintf("User %s in area %s already has this externalId, which must be unique to one person.",
			own.Name, own.Area),
		Next: "Delete one of the two users, or configure the identity provider to send a unique externalId for " +
			"each person.",
	}
}

// vacate deletes the blocked account of a previous holder of the requested name, so that the new
// person inherits nothing (rule A3). It fails if the holder is still there. own is the account that
// the request changes, or nil.
func (d *directory) vacate(asked *change, own *accounts.Account) error {
	earlier := d.named(asked.name)
	if earlier == nil || earlier == own || !earlier.BelongsToAnother(asked.externalID()) {
		return nil
	}
	if earlier.Active() || earlier.Blocked == accounts.BlockedByLimit && earlier.AssignedTo(earlier.Area) {
		return refuse(refusals.AccountExists, d.serial, "account", asked.name)
	}
	if i, _ := d.view.Instance(d.serial); i.Ended {
		// The newcomer would be refused after the deletion.
		return nil
	}
	return d.Cluster.Prepare(d.stepID("vacate"), d.deleteCommand(earlier.Name, ""))
}
