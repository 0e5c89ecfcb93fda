package scim

import (
	"crypto/sha256"
	"encoding/hex"

	"github.com/oklog/ulid/v2"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
)

// createAccount creates an account. If no license is free, the account is created blocked, and waits (rule A3).
func (d *directory) createAccount(name string, active bool) (*accounts.Account, error) {
	command := &fsmpb.CreateAccount{Serial: d.serial, Name: name, Area: d.area, Blocked: !active, ScimArea: d.area}
	outcome, err := d.Cluster.RunCommand(&fsmpb.Body{Kind: &fsmpb.Body_CreateAccount{CreateAccount: command}})
	if err != nil {
		return nil, err
	}
	return accounts.AccountFromProto(outcome.GetAccount().GetAccount()), nil
}

// renameAccount gives an account a new name. After a refusal, and in a dry run, it returns the account unchanged.
func (d *directory) renameAccount(a *accounts.Account, name string) (*accounts.Account, error) {
	if name == "" || name == a.Name {
		return a, nil
	}
	command := &fsmpb.RenameAccount{Serial: a.Serial, Name: a.Name, NewName: name, KeepId: true}
	outcome, err := d.runStep("name", &fsmpb.Body{Kind: &fsmpb.Body_RenameAccount{RenameAccount: command}})
	if err != nil || d.DryRun {
		return a, err
	}
	return accountInOutcome(outcome, a.Profile), nil
}

// putProfile stores the profile as the last step of a change. The earlier steps are already
// committed, so an error here must not fail the request. The response then shows the old profile.
func (d *directory) putProfile(account *accounts.Account, profile *fsmpb.Profile) *accounts.Account {
	profile = trimProfile(profile)
	bothEmpty := account.Profile.SizeVT() == 0 && profile.SizeVT() == 0 // nil is like an empty profile
	if bothEmpty || proto.Equal(account.Profile, profile) {
		return account
	}
	if d.DryRun {
		edited := *account // accounts are shared with the state
		edited.Profile = profile
		return &edited
	}
	command := &fsmpb.PutProfile{Serial: account.Serial, Name: account.Name, Profile: profile}
	outcome, err := d.runStep("profile", &fsmpb.Body{Kind: &fsmpb.Body_PutProfile{PutProfile: command}})
	if err != nil {
		d.Log.Warn("failed to store a user's attributes from the directory",
			"instance", account.Serial, "area", account.Area, "error", err)
		return account
	}
	return accountInOutcome(outcome, profile)
}

// setActive blocks or unblocks an account. If active is nil, the account stays as it is. In every case, the request is
// also an occasion to activate other accounts that wait for a license.
func (d *directory) setActive(a *accounts.Account, active *bool) (*accounts.Account, error) {
	if active == nil || d.activeIsUnchanged(a, *active) {
		d.activateWaitingAfter(0)
		return a, nil
	}
	if *active {
		return d.unblockAccount(a, d.area)
	}
	// An account that was waiting for a license stops waiting.
	command := &fsmpb.BlockAccount{Serial: a.Serial, Name: a.Name, ScimArea: d.area}
	outcome, err := d.Cluster.RunCommand(&fsmpb.Body{Kind: &fsmpb.Body_BlockAccount{BlockAccount: command}})
	if err != nil {
		return nil, err
	}
	d.activateWaitingAfter(outcome.Index)
	return accountInOutcome(outcome, a.Profile), nil
}

// activeIsUnchanged reports whether setting "active" would change nothing. Besides blocking or unblocking the account,
// the attribute records whether the identity provider has assigned the user to this area (rule A10).
func (d *directory) activeIsUnchanged(a *accounts.Account, active bool) bool {
	if active {
		return a.Enabled() && a.AssignedTo(d.area)
	}
	return a.Inactive() && a.Blocked == accounts.BlockedByAdmin && !a.AssignedTo(d.area)
}

// unblockAccount activates an account. If no license is free, the account waits for one and there is no error
// (rule A3). Providers would treat an error as a broken connection and stop provisioning. For the same reason,
// a blocked person's account just stays blocked (rule R7).
func (d *directory) unblockAccount(account *accounts.Account, scimArea string) (*accounts.Account, error) {
	d.activateWaitingAfter(0) // those who already wait go first
	body := &fsmpb.Body{Kind: &fsmpb.Body_UnblockAccount{UnblockAccount: &fsmpb.UnblockAccount{
		Serial:   account.Serial,
		Name:     account.Name,
		Wait:     true,
		ScimArea: scimArea,
	}}}
	outcome, err := d.Cluster.RunCommand(body)
	switch {
	case hasCode(err, apiv1.CodePersonBlocked):
		return account, nil
	case err != nil:
		return nil, err
	}
	return accountInOutcome(outcome, account.Profile), nil
}

// runStep proposes an additional command for the request. Its request id is derived from the
// request's own, so that a retry uses the same id (rule E1).
func (d *directory) runStep(step string, body *fsmpb.Body) (*fsmpb.Outcome, error) {
	return d.Cluster.RunExtraCommand(d.stepID(step), body)
}

func (d *directory) stepID(step string) string {
	sum := sha256.Sum256([]byte(step + " " + d.ID))
	return hex.EncodeToString(sum[:16])
}

func (d *directory) deleteCommand(name, scimArea string) *fsmpb.Body {
	command := &fsmpb.DeleteAccount{Serial: d.serial, Name: name, ScimArea: scimArea}
	return &fsmpb.Body{Kind: &fsmpb.Body_DeleteAccount{DeleteAccount: command}}
}

// accountInOutcome returns the account in an outcome and attaches p, because outcomes carry no profile.
func accountInOutcome(outcome *fsmpb.Outcome, p *fsmpb.Profile) *accounts.Account {
	account := accounts.AccountFromProto(outcome.GetAccount().GetAccount())
	account.Profile = p
	return account
}

// activateWaitingAfter calls activateWaiting once the change at index is applied, or at once if index is 0. The change
// is already committed, so errors are only logged. The next change tries again.
func (d *directory) activateWaitingAfter(index uint64) {
	if d.DryRun {
		return
	}
	if err := d.reloadAndActivateWaiting(index); err != nil {
		d.Log.Warn("failed to activate users who are waiting for a license; will retry on the directory's next change",
			"instance", d.serial, "area", d.area, "error", err)
	}
}

func (d *directory) reloadAndActivateWaiting(index uint64) error {
	view, err := d.Cluster.ViewAt(index)
	if err != nil {
		return err
	}
	reloaded, err := d.directoryIn(view, d.serial, d.area)
	if err != nil {
		return err
	}
	return reloaded.activateWaiting()
}

// maxActivationsPerRequest is how many waiting accounts one request activates. They must fit into one command.
const maxActivationsPerRequest = 1000

// activateWaiting gives free licenses to the accounts that have waited longest. The state machine activates accounts
// by itself only if it knows that they came from SCIM (rule A11). Others wait until a sync lists them again.
func (d *directory) activateWaiting() error {
	free := d.totals.Maximum - min(d.totals.Active, d.totals.Maximum) // never below 0
	if d.DryRun || free == 0 || d.totals.Blocked == 0 {
		return nil
	}
	var list []*fsmpb.ListedAccount
	for a := range d.view.FindAccounts(d.serial, accounts.WaitingIn, d.area, 0) {
		list = append(list, &fsmpb.ListedAccount{Name: a.Name, Area: a.Area})
		if uint64(len(list)) == min(free, maxActivationsPerRequest) {
			break
		}
	}
	if len(list) == 0 {
		return nil
	}
	// The provider may deactivate one of these users before the command is applied.
	command := &fsmpb.SyncAccounts{Serial: d.serial, Accounts: list, OnlyWaiting: true}
	body := &fsmpb.Body{Kind: &fsmpb.Body_SyncAccounts{SyncAccounts: command}}
	_, err := d.Cluster.RunExtraCommand(ulid.Make().String(), body)
	return err
}
