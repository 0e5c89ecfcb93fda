package spelling

import (
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/input/names"
)

// StoredAccountName returns the name under which an account is stored. This is the normalised name, unless an existing
// account has another spelling of it. serial identifies the account's instance.
func StoredAccountName(v *fsm.View, serial uint64, name string) string {
	if spellings := names.Spellings(name); len(spellings) > 1 {
		for _, spelled := range spellings {
			if a, refusal := v.Account(serial, spelled); refusal == nil {
				return a.Name
			}
		}
	}
	return names.Person(name)
}

// AreaSpeller returns a function that maps a typed area name to the contract's spelling. If contract is
// empty, it uses the instance's contract. Case is ignored, unless two areas differ only in case.
func AreaSpeller(v *fsm.View, contract string, serial uint64) func(typed string) string {
	if instance, refusal := v.Instance(serial); contract == "" && refusal == nil {
		contract = instance.Contract
	}
	group := v.GroupOf(contract)
	if group == nil {
		return func(typed string) string { return typed }
	}
	areas := group.Users(v.Clock())
	return func(typed string) string {
		match := ""
		matchCount := 0
		for _, area := range areas {
			if strings.EqualFold(area.Name, typed) {
				match = area.Name
				matchCount++
			}
		}
		if matchCount != 1 {
			return typed
		}
		return match
	}
}

// AccountsOf returns a person's accounts in an instance, under any spelling. Usually there is only
// one.
func AccountsOf(v *fsm.View, serial uint64, name string) (list []*accounts.Account) {
	for _, spelled := range names.Spellings(name) {
		if a, refusal := v.Account(serial, spelled); refusal == nil {
			list = append(list, a)
		}
	}
	return list
}

// spellRename normalises the names of a rename, and then sets the old name to the spelling under which the account is
// stored. It skips an account that already has the new name, because both names may be spellings of the same one.
func spellRename(v *fsm.View, cmd *fsmpb.RenameAccount) {
	cmd.Name = names.Person(cmd.Name)
	cmd.NewName = names.Person(cmd.NewName)
	for _, a := range AccountsOf(v, cmd.Serial, cmd.Name) {
		if names.LowerASCII(a.Name) != names.LowerASCII(cmd.NewName) {
			cmd.Name = a.Name
			return
		}
	}
}
