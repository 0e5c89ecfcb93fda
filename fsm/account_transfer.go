package fsm

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
)

// transferAccounts moves named users to another instance, all or none (rule A13).
func (s *State) transferAccounts(cmd *fsmpb.TransferAccounts) (fsmpb.Result, *fsmpb.Refusal) {
	before := s.View()
	result, refusal := s.accounts().TransferAccounts(cmd)
	if refusal != nil {
		s.copyFrom(&before.tables)
	}
	return result, refusal
}

// authoriseTransfer lets a principal move users, and their licenses, only between instances that it manages.
func (v *View) authoriseTransfer(p roles.Principal, cmd *fsmpb.TransferAccounts) (AuthResult, string) {
	for _, serial := range []uint64{cmd.Serial, cmd.To} {
		result, reason := v.authoriseTarget(p, target{right: roles.MayManageInstances, instanceSerial: serial})
		if result != Granted {
			return result, reason
		}
	}
	return Granted, ""
}
