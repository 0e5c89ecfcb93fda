package scim

import (
	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
)

// If an identity provider enables a named user (an account) while no license is free, the account waits. This file
// activates waiting accounts during the provider's later requests. It lists them in a sync, the command that imports a
// list of users, which activates as many as there are free licenses.

// activateWaitingAfter calls activateWaiting once the change at index is applied, in case the change freed a
// license. The change is already committed, so errors are only logged. The next change tries again.
func (d *directory) activateWaitingAfter(index uint64) {
	if d.DryRun {
		return
	}
	if err := d.reloadAndActivateWaiting(index); err != nil {
		d.Log.Warn("failed to activate users who are waiting for a license; will retry on the directory's next change",
			"instance", d.serial, "area", d.area, "error", err)
	}
}

// activateWaitingNow is like activateWaitingAfter, but uses the node's current state without waiting for a change.
func (d *directory) activateWaitingNow() {
	const anyIndex = 0
	d.activateWaitingAfter(anyIndex)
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
// by itself only if it knows that they came from SCIM (rule A11). Others, such as those of createWaitingAccount, wait
// until a sync lists them again.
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
	outcome, err := d.Cluster.RunExtraCommand(ulid.Make().String(), d.syncCommand(list))
	if err != nil {
		return err
	}
	return d.deleteRecreatedAccounts(list, outcome.GetSynced().GetResults())
}

// deleteRecreatedAccounts undoes a side effect of activateWaiting. If somebody deleted an account after this node had
// listed it, the sync has created it again. syncResults has one result for each listed account.
func (d *directory) deleteRecreatedAccounts(list []*fsmpb.ListedAccount, syncResults []byte) error {
	const noScimArea = ""
	for i, result := range syncResults {
		if !wasCreated(result) {
			continue
		}
		command := d.deleteCommand(list[i].Name, noScimArea)
		if _, err := d.Cluster.RunExtraCommand(ulid.Make().String(), command); err != nil {
			return err
		}
	}
	return nil
}
